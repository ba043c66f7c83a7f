/**
 * How both ends of a connection prove that they belong together: by TLS 1.3, with a secret that
 * both have or with certificates of one authority. What an end has to keep secret is in private
 * fields and in OpenSSL, and reaches no error, log or inspection.
 */
import { createPrivateKey, constants, hkdfSync, X509Certificate } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import type { ConnectionOptions, TlsOptions, TLSSocket } from 'node:tls';

import type { Refusals } from '../contract.js';
import { RuntimeError } from '../errors.js';
import { requireOptions } from '../options.js';

/** Made by `sharedSecret` or `mutualTls`. */
export interface Security {
  readonly kind: 'mutualTls' | 'sharedSecret';
}

/** What Node needs to know at each end of a connection. */
export class TlsSecurity implements Security {
  readonly kind: Security['kind'];
  readonly #connecting: ConnectionOptions;
  readonly #listening: TlsOptions;

  constructor(kind: Security['kind'], connecting: ConnectionOptions, listening: TlsOptions) {
    this.kind = kind;
    // Said here too, because an environment variable can change the default.
    this.#connecting = { ...connecting, rejectUnauthorized: true };
    this.#listening = listening;
  }

  connecting(): ConnectionOptions {
    return this.#connecting;
  }

  listening(): TlsOptions {
    return this.#listening;
  }
}

function invalid(message: string): RuntimeError {
  return new RuntimeError('RUNTIME_OPTION_INVALID', message);
}

/** @throws RuntimeError RUNTIME_OPTION_INVALID */
export function requireSecurity(security: Security | undefined): TlsSecurity | undefined {
  if (security === undefined || security instanceof TlsSecurity) return security;
  throw invalid('security is neither a sharedSecret nor a mutualTls'); // and may be a secret
}

const SECRET_BYTES_MIN = 16;
/**
 * The only version in which a secret comes with keys that are new for each connection. Without
 * tickets no connection resumes another: each peer proves its credential anew.
 */
const VERSION = {
  minVersion: 'TLSv1.3', maxVersion: 'TLSv1.3', secureOptions: constants.SSL_OP_NO_TICKET,
} as const;
/** Node has keys that were agreed before for suites with SHA-256 alone. */
const SECRET_SUITE = { ...VERSION, ciphers: 'TLS_AES_128_GCM_SHA256' };
const IDENTITY = 'ganglion';
/** Keeps the key apart from what others derive from the same secret. */
const KEY_LABEL = 'ganglion transport tls 1.3 psk';

/**
 * Lets those connect who have the same secret, which is proved and never sent. It must be random,
 * such as 32 random bytes in hexadecimal: who records a connection can try out guesses.
 * @throws RuntimeError RUNTIME_OPTION_INVALID under 16 bytes
 */
export function sharedSecret(secret: string | Uint8Array): Security {
  const bytes = typeof secret === 'string' ? Buffer.from(secret) : secret;
  if (!(bytes instanceof Uint8Array)) throw invalid('the secret must be a text or a Uint8Array');
  if (bytes.length < SECRET_BYTES_MIN) {
    throw invalid(`the secret has ${bytes.length} bytes, must have at least ${SECRET_BYTES_MIN}`);
  }
  const psk = new Uint8Array(hkdfSync('sha256', bytes, '', KEY_LABEL, 32));
  return new TlsSecurity('sharedSecret', {
    // No certificate is trusted, and Node asks for the identity only where one took the place of
    // the secret: the listener could be anybody's.
    secureContext: createSecureContext({ ...SECRET_SUITE, ca: [] }),
    checkServerIdentity: () => new Error('it has not proved the secret'),
    pskCallback: () => ({ psk, identity: IDENTITY }),
  }, {
    ...SECRET_SUITE,
    pskCallback: (_socket, identity) => (identity === IDENTITY ? psk : null),
  });
}

/** In the heading of PKCS #8, or in a header of the older forms. */
const ENCRYPTED = /BEGIN ENCRYPTED |^Proc-Type: 4,ENCRYPTED/m;

/** Of an error only the code is told: its message may quote what was read. */
function orRefuse<T>(refusal: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw invalid(`${refusal}: ${(error as NodeJS.ErrnoException).code ?? 'unknown format'}`);
  }
}

/** PEM texts. */
export interface MutualTlsOptions {
  /** Of this end, signed by the authority. */
  readonly certificate: string;
  /** The private key of the certificate. */
  readonly key: string;
  /** Whoever has a valid certificate of this authority may connect and be connected to. */
  readonly authority: string;
}

/**
 * Lets those connect who have a certificate of the authority. Neither names nor addresses in
 * certificates are compared with anything, so the authority must sign for this purpose alone.
 * @throws RuntimeError RUNTIME_OPTION_INVALID
 */
export function mutualTls(options: MutualTlsOptions): Security {
  requireOptions('mutualTls', options);
  const { certificate, key, authority } = options;
  if (ENCRYPTED.test(key)) throw invalid('the key is encrypted, which is not supported');
  const leaf =
    orRefuse('the certificate is no certificate in PEM', () => new X509Certificate(certificate));
  const privateKey = orRefuse('the key is no private key in PEM', () => createPrivateKey(key));
  // The context passes over an authority that is none, and over a key of another algorithm.
  orRefuse('the authority is no certificate in PEM', () => new X509Certificate(authority));
  if (!leaf.checkPrivateKey(privateKey)) throw invalid("the key is not the certificate's");
  const own = { ...VERSION, cert: certificate, key, ca: authority };
  const secureContext =
    orRefuse('TLS refuses the certificate or its chain', () => createSecureContext(own));
  // A certificate proves membership; those of a cluster name no hosts.
  return new TlsSecurity('mutualTls', { secureContext, checkServerIdentity: () => undefined }, {
    ...own, requestCert: true, rejectUnauthorized: true,
  });
}

/** Why a client has failed in TLS, for the counts of a listener. */
export function handshakeRefusal(error: Error, socket: TLSSocket): keyof Refusals {
  const { code = '' } = error as NodeJS.ErrnoException;
  if (/^ERR_SSL_(HTTP|PACKET_LENGTH|UNSUPPORTED_PROTOCOL|WRONG_VERSION)/.test(code)) {
    return 'protocol';
  }
  // Node closes a client whose certificate does not verify and gives no other reason.
  const isUnverified = Boolean(socket.authorizationError);
  return isUnverified || code.startsWith('ERR_SSL_') ? 'credential' : 'unfinished';
}
