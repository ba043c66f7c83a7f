import { beforeEach, expect, it, onTestFinished } from 'vitest';
import type { OpenDevice } from './device.js';
import { driverIn, fakeFolder } from './fixtures/fake-cuda.js';
import type { Platform } from './fixtures/fake-cuda.js';

/** What the addon refuses of channels; what they move is tested by the kit of @ganglion/gpu. */

const codeOf = (code: string): unknown => expect.objectContaining({ code });

beforeEach(({ skip }) =>
  skip(fakeFolder('cuda') === undefined, 'no fakes: build the addon on Linux'));

function open(platform: Platform): OpenDevice {
  const device = driverIn(platform, fakeFolder(platform) ?? '').open(0);
  onTestFinished(() => device.close());
  return device;
}

it('CHANNELS-1: the addon checks what it is given', () => {
  const native = open('cuda');
  const [group, buffer] = [native.createGroup(), native.allocate(8)];
  expect(() => native.connect(group, 1, 1)).toThrow('a rank is below the size of its group');
  expect(() => native.connect(group.subarray(1), 0, 1)).toThrow(codeOf('DEVICE_GROUP_FAILED'));
  const channel = native.connect(group, 0, 1);
  const send = (...words: number[]): void =>
    native.exchange(channel, Uint32Array.from(words), new Uint32Array(0));
  expect(() => send()).toThrow('nothing before the last is done');
  expect([native.poll(channel), native.poll(channel)]).toEqual([false, true]);
  expect(() => send(buffer, 1, 2, 0)).toThrow('a span lies inside its buffer');
  expect(() => send(buffer, 0, 2, 1)).toThrow('a peer is a rank of the group');
  expect(() => send(buffer, 0, 2)).toThrow('transfers have 4 words each');
});

it('ROCm has no groups', () => {
  expect(() => open('rocm').createGroup()).toThrow(codeOf('DEVICE_NOT_SUPPORTED'));
});
