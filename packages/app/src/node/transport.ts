/** Transports as parts of a node, and who may use them. */
import { isIPv4 } from 'node:net';

import {
  mutualTls, parseHostPort, sharedSecret, tcpTransport, unixTransport, withoutLogin, wsTransport,
} from '@ganglion/runtime';
import type { SecuredTransportOptions, Security, SocketTransportOptions } from '@ganglion/runtime';

import { requireAccepted, warnOfExpiry } from './certificates.js';
import { readSecret, readTls } from './credentials.js';
import type { TlsFiles } from './credentials.js';
import { nodePart } from './part.js';
import type { NodePart, PartContext, PartFactory } from './part.js';
import { invalid } from './refusals.js';

/** A node that other machines reach needs one of the two credentials. */
export interface TransportPartOptions extends SocketTransportOptions {
  /** As in `NodeOptions`. */
  readonly secretFile?: string | undefined;
  /** Lets in whoever has a certificate of the authority, which must sign for no other purpose. */
  readonly tls?: TlsFiles | undefined;
}

const ALL_ADDRESSES: ReadonlySet<string> = new Set(['0.0.0.0', '[::]']);

/** Such as `tcp`; empty if there is none. */
export function schemeOf(address: string): string {
  return /^([a-z]+):/.exec(address)?.[1] ?? '';
}

function hostOf(address: string): string {
  return URL.canParse(address) ? new URL(address).hostname : '';
}

/** Whether only this machine reaches an address. */
function isLocal(address: string): boolean {
  if (address.startsWith('unix:')) return true;
  // As it is bound: a URL would take `127.0.0.1.` for a number, and a resolver for a name.
  const place = parseHostPort(address, schemeOf(address));
  const host = 'host' in place ? place.host.toLowerCase() : '';
  return host === 'localhost' || host === '::1' || (isIPv4(host) && host.startsWith('127.'));
}

async function certified(files: TlsFiles, node: PartContext): Promise<Security> {
  const texts = await readTls(files);
  const security = mutualTls(texts);
  warnOfExpiry(await requireAccepted(texts, node.clock.wallMs()), node);
  return security;
}

async function secured(
  { secretFile, tls, ...limits }: TransportPartOptions,
  node: PartContext,
): Promise<SecuredTransportOptions> {
  const { listen, publicAddress } = node;
  // Or a mistyped port would pass for a host that others reach, or be told to them.
  for (const address of [listen, publicAddress])
    if (schemeOf(address) !== 'unix') parseHostPort(address, schemeOf(address) || 'scheme');
  if (secretFile !== undefined && tls !== undefined) {
    throw invalid('a secret file and certificates were both given');
  }
  let security: Security | undefined;
  if (secretFile !== undefined) security = sharedSecret(await readSecret(secretFile));
  if (tls !== undefined) security = await certified(tls, node);
  if (security === undefined && !isLocal(listen)) {
    throw invalid(
      `other machines reach ${listen}, so the node needs a secret file or certificates`);
  }
  if (schemeOf(publicAddress) !== schemeOf(listen) || ALL_ADDRESSES.has(hostOf(publicAddress))) {
    throw invalid(`other nodes cannot reach this one at ${withoutLogin(publicAddress)}: ` +
      `it needs a public address with ${schemeOf(listen)}: and one host`);
  }
  return { ...limits, ...(security && { security }) };
}

/** For `tcp://host:port`. */
export const tcp: PartFactory<'transport', TransportPartOptions> = nodePart(
  'transport', import.meta.url, 'tcp',
  async (options, node) => tcpTransport(await secured(options, node)));

/** For `ws://host:port`, with a credential `wss://host:port`. */
export const ws: PartFactory<'transport', TransportPartOptions> = nodePart(
  'transport', import.meta.url, 'ws', async (options, node) => {
    const settings = await secured(options, node);
    if (schemeOf(node.listen) === (settings.security ? 'wss' : 'ws')) return wsTransport(settings);
    throw invalid(`listen is ${node.listen}, must be wss: with a credential and ws: without`);
  });

/** For `unix:/path`. */
export const unix: PartFactory<'transport', SocketTransportOptions> = nodePart(
  'transport', import.meta.url, 'unix', async (options, node) => {
    const { security, ...limits } = await secured(options, node);
    if (security === undefined) return unixTransport(limits);
    throw invalid('a Unix socket takes no secret: who may write to its file may connect');
  });

/**
 * These transports connect within one scheme; one from outside may know more.
 * @throws AppError APP_OPTION_INVALID
 */
export function requireScheme(
  { module }: NodePart<'transport'>,
  listen: string,
  seeds: readonly string[],
): void {
  const scheme = schemeOf(listen);
  const other = seeds.find((seed) => schemeOf(seed) !== scheme);
  if (other === undefined || module !== import.meta.url) return;
  throw invalid(
    `the seed ${withoutLogin(other)} and listen ${withoutLogin(listen)} must have one scheme`);
}

const BY_SCHEME = new Map([['tcp', tcp], ['unix', unix], ['ws', ws], ['wss', ws]]);

/** The transport that an address asks for. @throws AppError APP_OPTION_INVALID */
export function transportFor(listen: string, options: TransportPartOptions): NodePart<'transport'> {
  const part = BY_SCHEME.get(schemeOf(listen));
  if (part !== undefined) return part(options);
  const known = [...BY_SCHEME.keys()].map((scheme) => `${scheme}:`).join(', ');
  throw invalid(`listen is ${withoutLogin(listen)}, it must begin with one of ${known}`);
}
