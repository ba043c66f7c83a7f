/** A client of one member. What is proposed in one turn goes in one frame. */
import assert from 'node:assert/strict';
import { tcpTransport } from '@ganglion/runtime';
import type { Connection } from '@ganglion/runtime/contract';
import { COMMAND_BYTES, TICKET_BYTES } from './workload.js';

const IN_FLIGHT_MAX = 1_024;

/** See the file's header. */
export class Client {
  #connection: Connection | undefined;
  #lastTicket = 0;
  /** A ring by ticket. With a Map, a sixth of all garbage outlived a young collection. */
  readonly #waiting = Array.from<(() => void) | undefined>({ length: IN_FLIGHT_MAX });
  #unsent = 0;

  static async connect(door: string): Promise<Client> {
    const client = new Client();
    client.#connection = await tcpTransport().connect(door, {
      onFrame: (frame) => client.#take(frame),
      onClose: () => undefined,
    });
    return client;
  }

  /** Resolves when the next command is committed. */
  propose(): Promise<void> {
    return new Promise((resolve) => {
      const place = (this.#lastTicket += 1) % IN_FLIGHT_MAX;
      if (this.#waiting[place] !== undefined) assert.fail('an earlier command has had no answer');
      this.#waiting[place] = resolve;
      if ((this.#unsent += 1) === 1) process.nextTick(() => this.#flush());
    });
  }

  close(): void {
    this.#connection?.close();
  }

  #flush(): void {
    const frame = Buffer.alloc(this.#unsent * COMMAND_BYTES);
    const first = this.#lastTicket - this.#unsent + 1;
    for (let at = 0; at < this.#unsent; at += 1) {
      frame.writeUInt32BE(first + at, at * COMMAND_BYTES);
    }
    this.#unsent = 0;
    this.#connection?.send(frame);
  }

  #take(frame: Uint8Array): void {
    const view = new DataView(frame.buffer, frame.byteOffset, frame.length);
    for (let at = 0; at < frame.length; at += TICKET_BYTES) {
      const place = view.getUint32(at) % IN_FLIGHT_MAX;
      const resolve = this.#waiting[place] ?? assert.fail('an answer to no command');
      this.#waiting[place] = undefined;
      resolve();
    }
  }
}
