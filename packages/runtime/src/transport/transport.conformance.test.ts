import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, describe, expect, it } from 'vitest';

import type { Transport } from '../contract.js';
import { byteAccess } from '../fixtures/byte-access.js';
import { certified } from '../fixtures/certificates.js';
import type { ByteAccess, TransportSubject } from '../testing/transport-scene.js';
import { transportConformance } from '../testing/transport.js';
import { memoryNetwork, memoryTransport } from './memory.js';
import type { TransportLimits } from './options.js';
import { pollingTransport } from './polling.js';
import { mutualTls, sharedSecret } from './security.js';
import type { Security } from './security.js';
import { tcpTransport, unixTransport } from './stream.js';
import { wsTransport } from './ws.js';

/** A subject whose transports bind any free port of an address. */
function network(
  make: (limits?: TransportLimits) => Transport,
  free: string,
  malformedAddress: string,
  bytes: ByteAccess,
): TransportSubject {
  return {
    bytes,
    create: make,
    freeAddress: () => free,
    deadAddress: async () => {
      const listener = await make().listen(free, () => {
        throw new Error('nobody knows this address');
      });
      await listener.close();
      return listener.address;
    },
    malformedAddress,
  };
}

const folder = mkdtempSync(join(tmpdir(), 'transport-'));
afterAll(() => rmSync(folder, { recursive: true }));

const memory = memoryNetwork();
let addresses = 0;

const securities: Readonly<Record<string, Security | undefined>> = {
  '': undefined,
  sharedSecret: sharedSecret('one secret for all of them'),
  mutualTls: mutualTls(certified('member')),
};

/** Both transports over the network with one security. */
function secured([name, security]: [string, Security | undefined]): [string, TransportSubject][] {
  const options = security === undefined ? {} : { security };
  const scheme = security === undefined ? 'ws' : 'wss';
  return [
    [`tcpTransport(${name})`, network(
      (limits) => tcpTransport({ ...limits, ...options }),
      'tcp://127.0.0.1:0', 'tcp://127.0.0.1', byteAccess('stream', security),
    )],
    [`wsTransport(${name})`, network(
      (limits) => wsTransport({ ...limits, ...options }),
      `${scheme}://127.0.0.1:0`, 'http://127.0.0.1:0', byteAccess('ws', security),
    )],
  ];
}

const subjects: readonly [string, TransportSubject][] = [
  ['memoryTransport()', {
    create: (limits) => memoryTransport({ network: memory, ...limits }),
    freeAddress: () => `address ${addresses += 1}`,
    deadAddress: async () => 'nobody',
    malformedAddress: '',
  }],
  ['unixTransport()', {
    create: unixTransport,
    freeAddress: () => `unix:${folder}/${addresses += 1}`,
    deadAddress: async () => `unix:${folder}/nobody`,
    malformedAddress: 'unix:relative',
    bytes: byteAccess('stream'),
  }],
  ['pollingTransport(tcpTransport())', network(
    (limits) => pollingTransport(tcpTransport(limits)),
    'tcp://127.0.0.1:0', 'tcp://127.0.0.1', byteAccess('stream'),
  )],
  ...Object.entries(securities).flatMap(secured),
];

describe.each(subjects)('%s', (_name, subject) => {
  it.for(transportConformance)('$name', async ({ requires, run }, { skip }) => {
    skip(requires?.(subject) === false, 'capability not declared');
    await expect((async () => run(subject))()).resolves.toBeUndefined();
  });
});
