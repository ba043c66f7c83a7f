/**
 * A cache in one folder, which any number of processes and threads use at once, without locks.
 *
 * Invariants: (1) a file gets its name by a rename, when it is whole; (2) its checksum is of its
 * key and its bytes; (3) all files that end with SUFFIX, and no others, are the cache's: they count
 * and may go, those of a writer that has ended too.
 */
import { createHash, randomUUID } from 'node:crypto';
import {
  mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync,
} from 'node:fs';
import { join, resolve } from 'node:path';

import type { Cache } from '../contract.js';
import { RuntimeError } from '../errors.js';
import { overlay, requireInteger, requireOptions, requirePath } from '../options.js';
import { crc32c } from './crc32c.js';

/** Where bytes are kept, and how many. */
export interface CacheOptions {
  /** The folder; it is made for its user alone if it is not there. */
  readonly root: string;
  /**
   * Bytes of all files.
   * @default 268435456
   */
  readonly sizeBytesMax?: number;
}

/** Defaults of `CacheOptions`. */
export const cacheDefaults: Omit<Required<CacheOptions>, 'root'> = Object.freeze({
  sizeBytesMax: 256 * 1_024 * 1_024,
});

/** @throws RuntimeError RUNTIME_OPTION_INVALID */
export function resolveCacheOptions(options: CacheOptions): Required<CacheOptions> {
  requireOptions('cache', options);
  const { root, ...limits } = options;
  requirePath('root', root);
  const resolved = overlay('cache', cacheDefaults, limits);
  requireInteger('sizeBytesMax', resolved.sizeBytesMax, { min: 0, max: Number.MAX_SAFE_INTEGER });
  return { root: resolve(root), ...resolved };
}

const SUFFIX = '.cached';
const CHECKSUM_BYTES = 4;

class NodeCache implements Cache {
  readonly #options: Required<CacheOptions>;

  constructor(options: Required<CacheOptions>) {
    this.#options = options;
  }

  read(key: string): Uint8Array | undefined {
    const file = unlessFailed(() => readFileSync(this.#pathOf(key)));
    if (file === undefined || file.length < CHECKSUM_BYTES) return undefined;
    const bytes = file.subarray(CHECKSUM_BYTES);
    return file.readUInt32LE(0) === checksumOf(key, bytes) ? bytes : undefined;
  }

  write(key: string, bytes: Uint8Array): void {
    // It would drive out all others, and then itself.
    if (CHECKSUM_BYTES + bytes.length > this.#options.sizeBytesMax) return;
    const checksum = Buffer.alloc(CHECKSUM_BYTES);
    checksum.writeUInt32LE(checksumOf(key, bytes));
    const temporary = join(this.#options.root, `${randomUUID()}${SUFFIX}`);
    unlessFailed(() => {
      try {
        writeFileSync(temporary, Buffer.concat([checksum, bytes]));
        renameSync(temporary, this.#pathOf(key));
      } finally {
        rmSync(temporary, { force: true });
      }
      this.#trim();
    });
  }

  #pathOf(key: string): string {
    const name = createHash('sha256').update(key).digest('hex');
    return join(this.#options.root, `${name}${SUFFIX}`);
  }

  /** Removes the oldest files until the others are within the limit. */
  #trim(): void {
    const { root, sizeBytesMax } = this.#options;
    const files = readdirSync(root).filter((name) => name.endsWith(SUFFIX)).flatMap((name) => {
      const path = join(root, name);
      const found = statSync(path, { throwIfNoEntry: false }); // another may have removed it
      return found === undefined ? [] : [{ path, size: found.size, writtenMs: found.mtimeMs }];
    });
    let sizeBytes = files.reduce((sum, { size }) => sum + size, 0);
    for (const { path, size } of files.toSorted((a, b) => a.writtenMs - b.writtenMs)) {
      if (sizeBytes <= sizeBytesMax) break;
      rmSync(path, { force: true });
      sizeBytes -= size;
    }
  }
}

function checksumOf(key: string, bytes: Uint8Array): number {
  return crc32c(bytes, crc32c(new TextEncoder().encode(key)));
}

/** CACHE-2: whatever the file system says, what is not kept is made again. */
function unlessFailed<Result>(run: () => Result): Result | undefined {
  try {
    return run();
  } catch {
    return undefined;
  }
}

/**
 * A cache in files of the folder `root`. Other files there are left alone.
 * @throws RuntimeError RUNTIME_OPTION_INVALID, or RUNTIME_STORAGE_FAILED where there can be no such
 *   folder.
 */
export function nodeCache(options: CacheOptions): Cache {
  const resolved = resolveCacheOptions(options);
  try {
    mkdirSync(resolved.root, { recursive: true, mode: 0o700 });
  } catch (cause) {
    const message = cause instanceof Error ? cause.message : String(cause);
    throw new RuntimeError('RUNTIME_STORAGE_FAILED', `cache: ${message}`, { cause });
  }
  return new NodeCache(resolved);
}
