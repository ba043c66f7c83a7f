/** The transport that a node's address asks for, and who may use it. */
import { readFile } from 'node:fs/promises';
import { isIPv4 } from 'node:net';

import { sharedSecret, tcpTransport, unixTransport, wsTransport } from '@ganglion/runtime';
import type { Security, Transport } from '@ganglion/runtime';

import { AppError, textOf } from '../errors.js';
import type { NodePlace } from './options.js';

type Create = (security: Security | undefined) => Transport;

const unix: Create = (security) => {
  if (security === undefined) return unixTransport();
  throw invalid('a Unix socket takes no secret: who may write to its file may connect');
};
const tcp: Create = (security) => tcpTransport(security && { security });
const ws: Create = (security) => wsTransport(security && { security });

const TRANSPORTS: ReadonlyMap<string, Create> =
  new Map([['tcp:', tcp], ['unix:', unix], ['ws:', ws], ['wss:', ws]]);

const ALL_ADDRESSES: ReadonlySet<string> = new Set(['0.0.0.0', '[::]']);

function invalid(message: string): AppError {
  return new AppError('APP_OPTION_INVALID', message);
}

async function securityOf(file: string | undefined): Promise<Security | undefined> {
  if (file === undefined) return undefined;
  let secret: string;
  try {
    secret = await readFile(file, 'utf8');
  } catch (error) {
    throw invalid(`the secret file cannot be read: ${textOf(error)}`);
  }
  return sharedSecret(secret.trim());
}

function hostOf(address: string): string {
  return URL.canParse(address) ? new URL(address).hostname : '';
}

/** Whether only this machine reaches an address. */
function isLocal(address: string): boolean {
  if (address.startsWith('unix:')) return true;
  const host = hostOf(address);
  return host === 'localhost' || host === '[::1]' || (isIPv4(host) && host.startsWith('127.'));
}

/** @throws AppError APP_OPTION_INVALID; RuntimeError RUNTIME_OPTION_INVALID for a short secret */
export async function transportOf(place: NodePlace): Promise<Transport> {
  const { listen, publicAddress = listen, secretFile } = place;
  const scheme = /^[a-z]+:/.exec(listen)?.[0] ?? '';
  const create = TRANSPORTS.get(scheme);
  if (create === undefined) {
    const known = [...TRANSPORTS.keys()].join(', ');
    throw invalid(`listen is ${listen}, it must begin with one of ${known}`);
  }
  const security = await securityOf(secretFile);
  if (security === undefined && !isLocal(listen)) {
    throw invalid(`other machines reach ${listen}, so the node needs a secret file`);
  }
  if (!publicAddress.startsWith(scheme) || ALL_ADDRESSES.has(hostOf(publicAddress))) {
    throw invalid(`other nodes cannot reach this one at ${publicAddress}: ` +
      `it needs a public address with ${scheme} and one host`);
  }
  return create(security);
}
