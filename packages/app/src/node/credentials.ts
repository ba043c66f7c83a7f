/** Secrets are named by their files, and read on the thread that uses them. */
import { isUtf8 } from 'node:buffer';
import { readFile } from 'node:fs/promises';

import type { MutualTlsOptions } from '@ganglion/runtime';

import { invalid, requireKnown } from './refusals.js';

/** Files of PEM texts. */
export interface TlsFiles {
  /** This end's, then those of intermediate authorities. */
  readonly certificateFile: string;
  /** Not encrypted. */
  readonly keyFile: string;
  /** The root from which those of the other ends descend, or several. */
  readonly authorityFile: string;
}

export const TLS_FILES = ['certificateFile', 'keyFile', 'authorityFile'] as const;

async function readBytes(what: string, file: string): Promise<Buffer> {
  try {
    return await readFile(file);
  } catch (error) {
    // Node's message quotes the name, which may be the secret itself by mistake.
    throw invalid(`the ${what} file cannot be read: ${(error as NodeJS.ErrnoException).code}`);
  }
}

/** Without the white space at its ends. @throws AppError APP_OPTION_INVALID */
export async function readCredential(what: string, file: string): Promise<string> {
  return (await readBytes(what, file)).toString().trim();
}

/**
 * The same of a text. Other bytes stay as they are: as a text, half of them would be alike.
 * @throws AppError APP_OPTION_INVALID
 */
export async function readSecret(file: string): Promise<string | Uint8Array> {
  const bytes = await readBytes('secret', file);
  return isUtf8(bytes) ? bytes.toString().trim() : bytes;
}

/** @throws AppError APP_OPTION_INVALID */
export async function readTls(files: TlsFiles): Promise<MutualTlsOptions> {
  requireKnown('tls', files, TLS_FILES);
  const missing = TLS_FILES.find((name) => typeof files[name] !== 'string');
  if (missing !== undefined) throw invalid(`tls needs the option ${missing}`);
  return {
    certificate: await readCredential('certificate', files.certificateFile),
    key: await readCredential('key', files.keyFile),
    authority: await readCredential('authority', files.authorityFile),
  };
}
