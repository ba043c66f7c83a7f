import { actor, buffer, ref, reply, u32 } from '@ganglion/actors';

export const Meter = actor(import.meta.url, 'Meter', {
  state: {},
  messages: { brightest: reply({ pixels: buffer }, u32) },
  receive: {
    brightest: (_self, message) => {
      message.reply(message.pixels.read((bytes) => bytes.reduce((a, b) => Math.max(a, b))));
    },
  },
});

export const Dimmer = actor(import.meta.url, 'Dimmer', {
  state: {},
  messages: { dim: reply({ pixels: buffer, by: u32, next: ref<typeof Meter>() }, u32) },
  receive: {
    dim: async (_self, message) => {
      const { pixels, by, next } = message;
      pixels.write((bytes) => {
        for (let at = 0; at < bytes.length; at++) bytes[at] = (bytes[at] ?? 0) / by;
      });
      message.reply(await next.ask.brightest({ pixels })); // the meter's from here on
    },
  },
});
