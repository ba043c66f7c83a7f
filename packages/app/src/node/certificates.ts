/**
 * What is wrong with a node's certificates. The others would refuse it, and neither end could say
 * why: TLS tells the one who is refused nothing.
 */
import { X509Certificate } from 'node:crypto';
import { duplexPair } from 'node:stream';
import { connect, createServer } from 'node:tls';
import type { TLSSocket } from 'node:tls';

import type { MutualTlsOptions } from '@ganglion/runtime';

import type { PartContext } from './part.js';
import { invalid } from './refusals.js';

const PEM = /-----BEGIN (TRUSTED )?CERTIFICATE-----[^-]+-----END (TRUSTED )?CERTIFICATE-----/g;
/** The wall clock may jump, so no timer waits for a date. */
const LOOK_MS = 10_000;
/** Of a certificate's life, at its end. */
const WARNED_PART = 0.1;
const ADVICE: Readonly<Record<string, string>> = {
  INVALID_PURPOSE: 'it needs both usages, serverAuth and clientAuth, and its signers that of a CA',
  UNABLE_TO_GET_ISSUER_CERT: 'the authority file must have the root',
};

/** @throws AppError APP_OPTION_INVALID */
function certificatesIn(file: string, pem: string): readonly X509Certificate[] {
  return (pem.match(PEM) ?? []).map((text, place) => {
    try {
      return new X509Certificate(text);
    } catch {
      throw invalid(`certificate ${place + 1} of the ${file} file is damaged`);
    }
  });
}

function inOneLine(name: string | undefined): string {
  return name?.replaceAll('\n', ', ') ?? 'no name';
}

/**
 * The node's certificate, and those that it depends on. Both texts may have several: a chain, and
 * the authorities before and after a change. Of two with one key, the one that lasts counts.
 * @throws AppError APP_OPTION_INVALID
 */
export function chainOf(certificate: string, authority: string): readonly X509Certificate[] {
  const chain = certificatesIn('certificate', certificate);
  const trusted = certificatesIn('authority', authority)
    .toSorted((one, other) => Date.parse(other.validTo) - Date.parse(one.validTo));
  for (const [place, own] of chain.entries()) {
    const signer = trusted.find(({ publicKey }) => own.verify(publicKey));
    if (signer !== undefined) return [...chain.slice(0, place + 1), signer];
  }
  const issuer = inOneLine(chain.at(-1)?.issuer);
  throw invalid(`the certificate is signed by ${issuer}, whose key is not in the authority file`);
}

/** @throws AppError APP_OPTION_INVALID */
export function requireInDate(chain: readonly X509Certificate[], wallMs: number): void {
  for (const { subject, validFrom, validTo } of chain) {
    if (wallMs >= Date.parse(validFrom) && wallMs <= Date.parse(validTo)) continue;
    const whose = `the certificate of ${inOneLine(subject)}`;
    throw invalid(`${whose} is valid from ${validFrom} to ${validTo}, and not now`);
  }
}

/**
 * Has the node shake hands with itself, in memory: it connects to others and is connected to.
 * @throws AppError APP_OPTION_INVALID
 */
export async function requireHandshake(texts: MutualTlsOptions): Promise<void> {
  const { certificate: cert, key, authority: ca } = texts;
  const own = { cert, key, ca, minVersion: 'TLSv1.3', rejectUnauthorized: false } as const;
  const [near, far] = duplexPair();
  const server = createServer({ ...own, requestCert: true });
  const client = connect({ ...own, socket: near, checkServerIdentity: () => undefined });
  const fault = await new Promise<unknown>((resolve) => {
    const fail = ({ code }: NodeJS.ErrnoException): void => resolve(code ?? 'an error');
    client.on('error', fail);
    server.on('tlsClientError', fail).on('secureConnection', (accepted: TLSSocket) => {
      accepted.on('error', fail);
      resolve(client.authorizationError ?? accepted.authorizationError ?? undefined);
    });
    server.emit('connection', far);
  });
  client.destroy();
  far.destroy();
  if (fault === undefined) return;
  const advice = ADVICE[String(fault)];
  const text = `no node would accept the certificate: a handshake with itself fails with ${fault}`;
  throw invalid(advice === undefined ? text : `${text}; ${advice}`);
}

/** Warns once before the first of a chain ends, and once when it has. */
export function warnOfExpiry(
  chain: readonly X509Certificate[],
  { clock, timers, warn }: Pick<PartContext, 'clock' | 'timers' | 'warn'>,
): void {
  const { subject, validFrom, validTo } = chain.reduce((first, next) =>
    (Date.parse(next.validTo) < Date.parse(first.validTo) ? next : first));
  const endMs = Date.parse(validTo);
  const soonMs = endMs - WARNED_PART * (endMs - Date.parse(validFrom));
  const whose = `the certificate of ${inOneLine(subject)}`;
  const remedy = 'start this node again with a new one';
  const look = (isWarned: boolean): void => {
    const nowMs = clock.wallMs();
    if (nowMs > endMs)
      return warn(`${whose} has ended on ${validTo}, and every new connection fails: ${remedy}`);
    const isSoon = nowMs >= soonMs;
    if (isSoon && !isWarned) warn(`${whose} ends on ${validTo}: ${remedy} before`);
    timers.after(LOOK_MS, () => look(isWarned || isSoon));
  };
  look(false);
}
