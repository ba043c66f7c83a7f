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

const PEM = /-----BEGIN ((?:TRUSTED |X509 )?CERTIFICATE)-----[^-]+-----END \1-----/g;
/** The wall clock may jump, so no timer waits for a date. */
const LOOK_MS = 10_000;
/** Of a certificate's life, at its end. */
const WARNED_PART = 0.1;
const [NODES, ETCDS] = ['certificate', 'etcd certificate'];
const USAGES = 'it needs both usages, serverAuth and clientAuth, and its signers that of a CA';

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
 * From the node's certificate to a root that it trusts, if there is a way. Both files may have
 * several issues of one signer, and some that are not needed. As in OpenSSL a trusted one comes
 * first; of two in one file, the one that lasts.
 */
function pathOf(
  [own, ...intermediates]: readonly X509Certificate[],
  trusted: readonly X509Certificate[],
): readonly X509Certificate[] | undefined {
  const unseen = new Set([trusted, intermediates].flatMap((file) =>
    file.toSorted((one, other) => Date.parse(other.validTo) - Date.parse(one.validTo))));
  const from = (signed: X509Certificate): readonly X509Certificate[] | undefined => {
    if (trusted.includes(signed) && signed.issuer === signed.subject) return [signed];
    for (const signer of unseen) {
      if (signer.subject !== signed.issuer || !signed.verify(signer.publicKey)) continue;
      unseen.delete(signer);
      const rest = from(signer);
      if (rest !== undefined) return [signed, ...rest];
    }
    return undefined;
  };
  return from(own);
}

/** @throws AppError APP_OPTION_INVALID */
function requireInDate(chain: readonly X509Certificate[], wallMs: number, what = NODES): void {
  for (const { subject, validFrom, validTo } of chain) {
    if (wallMs >= Date.parse(validFrom) && wallMs <= Date.parse(validTo)) continue;
    const whose = `the ${what} of ${inOneLine(subject)}`;
    throw invalid(`${whose} is valid from ${validFrom} to ${validTo}, and not now`);
  }
}

/** Has the node shake hands with itself, in memory. Gives the code of what fails, if anything. */
async function handshakeFault(texts: MutualTlsOptions): Promise<string | undefined> {
  const { certificate: cert, key, authority: ca } = texts;
  const own = { cert, key, ca, minVersion: 'TLSv1.3', rejectUnauthorized: false } as const;
  const [near, far] = duplexPair();
  const server = createServer({ ...own, requestCert: true });
  const client = connect({ ...own, socket: near, checkServerIdentity: () => undefined });
  const fault = await new Promise<Error | string | undefined>((resolve) => {
    const fail = ({ code }: NodeJS.ErrnoException): void => resolve(code ?? 'an error');
    client.on('error', fail);
    server.on('tlsClientError', fail).on('secureConnection', (accepted: TLSSocket) => {
      accepted.on('error', fail);
      resolve(client.authorizationError ?? accepted.authorizationError);
    });
    server.emit('connection', far);
  });
  client.destroy();
  far.destroy();
  return fault?.toString();
}

/**
 * TLS decides, at both ends of a connection; what is looked at here only says why.
 * @returns the node's certificate, and those that it depends on
 * @throws AppError APP_OPTION_INVALID
 */
export async function requireAccepted(
  texts: MutualTlsOptions,
  wallMs: number,
): Promise<readonly X509Certificate[]> {
  const chain = certificatesIn('certificate', texts.certificate);
  if (chain.length === 0) throw invalid('the certificate file has no certificate');
  const own = chain.slice(0, 1);
  const path = pathOf(chain, certificatesIn('authority', texts.authority));
  requireInDate(own, wallMs);
  const fault = await handshakeFault(texts);
  if (fault === undefined) return path ?? own;
  if (path === undefined) {
    throw invalid(`the certificate is signed by ${inOneLine(chain[0].issuer)}, ` +
      'from which no chain leads to a root in the authority file');
  }
  requireInDate(path, wallMs);
  const text = `no node would accept the certificate: a handshake with itself fails with ${fault}`;
  throw invalid(fault === 'INVALID_PURPOSE' ? `${text}; ${USAGES}` : text);
}

type Standing = 'early' | 'valid' | 'ending' | 'ended';

/** Warns whenever a chain's standing changes, which a clock that is set can do in any order. */
export function warnOfExpiry(
  chain: readonly X509Certificate[],
  { clock, timers, warn }: Pick<PartContext, 'clock' | 'timers' | 'warn'>,
  what: string = NODES,
): void {
  const { subject, validFrom, validTo } = chain.reduce((first, next) =>
    (Date.parse(next.validTo) < Date.parse(first.validTo) ? next : first));
  // Only its start: of a signer, the chain may have an issue that TLS does not use yet.
  const [own] = chain;
  const endMs = Date.parse(validTo);
  const soonMs = endMs - WARNED_PART * (endMs - Date.parse(validFrom));
  const standingAt = (nowMs: number): Standing => {
    if (nowMs > endMs) return 'ended';
    if (nowMs < Date.parse(own.validFrom)) return 'early';
    return nowMs >= soonMs ? 'ending' : 'valid';
  };
  const whose = `the ${what} of ${inOneLine(subject)}`;
  const remedy = 'start this node again with a new one';
  const textsAt = (nowMs: number): Record<Standing, string> => {
    const time = `this machine's time is ${new Date(nowMs).toISOString()}`;
    return {
      early: `the ${what} of ${inOneLine(own.subject)} is not valid yet, ` +
        `and new connections fail: it begins on ${own.validFrom}, and ${time}`,
      valid: `the ${what}s of this node are in date after all: ${time}`,
      ending: `${whose} ends on ${validTo}: ${remedy} before`,
      ended: `${whose} has ended on ${validTo}, and every new connection fails: ${remedy}; ${time}`,
    };
  };
  const look = (told: Standing): void => {
    const nowMs = clock.wallMs();
    const standing = standingAt(nowMs);
    if (standing !== told) warn(textsAt(nowMs)[standing]);
    timers.after(LOOK_MS, () => look(standing));
  };
  look('valid');
}

/**
 * The dates of the certificate that etcd is shown; who may have signed it, only etcd knows.
 * @throws AppError APP_OPTION_INVALID
 */
export function watchEtcdCertificate(
  pem: string,
  node: Pick<PartContext, 'clock' | 'timers' | 'warn'>,
): void {
  const own = certificatesIn(ETCDS, pem).slice(0, 1);
  if (own.length === 0) throw invalid(`the ${ETCDS} file has no certificate`);
  requireInDate(own, node.clock.wallMs(), ETCDS);
  warnOfExpiry(own, node, ETCDS);
}
