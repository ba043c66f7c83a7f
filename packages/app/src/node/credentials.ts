/** Secrets are named by their files, and read on the thread that uses them. */
import { X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';

import type { MutualTlsOptions } from '@ganglion/runtime';

import { invalid } from './refusals.js';

/** Files of PEM texts. */
export interface TlsFiles {
  readonly certificateFile: string;
  readonly keyFile: string;
  /** The certificate of who has signed those of the other ends. */
  readonly authorityFile: string;
}

/** Without the white space at its ends. @throws AppError APP_OPTION_INVALID */
export async function readCredential(what: string, file: string): Promise<string> {
  try {
    return (await readFile(file, 'utf8')).trim();
  } catch (error) {
    // Node's message quotes the name, which may be the secret itself by mistake.
    throw invalid(`the ${what} file cannot be read: ${(error as NodeJS.ErrnoException).code}`);
  }
}

/** @throws AppError APP_OPTION_INVALID */
export async function readTls(files: TlsFiles): Promise<MutualTlsOptions> {
  return {
    certificate: await readCredential('certificate', files.certificateFile),
    key: await readCredential('key', files.keyFile),
    authority: await readCredential('authority', files.authorityFile),
  };
}

/**
 * A node with a certificate that is out of date would start, and be refused by all others.
 * @throws AppError APP_OPTION_INVALID
 */
export function requireInDate(certificate: string, wallMs: number): void {
  const { validFrom, validTo } = new X509Certificate(certificate);
  if (wallMs >= Date.parse(validFrom) && wallMs <= Date.parse(validTo)) return;
  throw invalid(`the certificate is valid from ${validFrom} to ${validTo}, and not now`);
}

function certificatesIn(pem: string): readonly X509Certificate[] {
  const texts = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  return texts.map((text) => new X509Certificate(text));
}

/**
 * The others would refuse this node, and neither end could say why. Both texts may have several
 * certificates: a chain, and the authorities before and after a change.
 * @throws AppError APP_OPTION_INVALID
 */
export function requireAuthority(certificate: string, authority: string): void {
  const [chain, trusted] = [certificatesIn(certificate), certificatesIn(authority)];
  if (chain.some((own) => trusted.some(({ publicKey }) => own.verify(publicKey)))) return;
  const issuer = chain.at(-1)?.issuer.replaceAll('\n', ', ');
  throw invalid(`the certificate is signed by ${issuer}, whose key is not in the authority file`);
}
