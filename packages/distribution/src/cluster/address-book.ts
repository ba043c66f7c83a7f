/**
 * Where some of the other members were last, on disk. A node that starts again asks there too: a
 * founder has no seeds, and those of another may all be gone.
 *
 * ADDRESS-BOOK-1: it is a hint, and discovery is the authority (CLUSTER-C3). A file that cannot be
 *   read or written harms nothing, nor does an address that has passed to another cluster; and a
 *   member does not ask there any more.
 */
import type { Storage } from '@ganglion/runtime/contract';
import { seal, unseal } from '../sealed.js';

const FILE = 'cluster/addresses';
/** More than there are voters, most of which must run for anybody to come back. */
export const ADDRESSES_MAX = 8;

/** See the file's header. */
export class AddressBook {
  readonly #storage: Storage;
  /** What was read, or noted last. */
  #text = '';
  /** A save that has not begun takes in all later ones. */
  #isSaveDue = false;
  #saved: Promise<void> = Promise.resolve();

  constructor(storage: Storage) {
    this.#storage = storage;
  }

  /** Resolves when the saves so far have ended. */
  get saved(): Promise<void> {
    return this.#saved;
  }

  async load(): Promise<readonly string[]> {
    const file = await this.#storage.read(FILE).catch(() => undefined);
    this.#text = new TextDecoder().decode(file && unseal(file));
    return this.#text === '' ? [] : this.#text.split('\n');
  }

  /** Who knows nobody else keeps what it has. */
  note(others: readonly { readonly address: string }[]): void {
    const text = others.slice(0, ADDRESSES_MAX).map(({ address }) => address).join('\n');
    if (text === '' || text === this.#text) return;
    this.#text = text;
    if (this.#isSaveDue) return;
    this.#isSaveDue = true;
    this.#saved = this.#saved.then(() => {
      this.#isSaveDue = false;
      return this.#storage.replace(FILE, seal(Buffer.from(this.#text)));
    }).catch(() => undefined);
  }
}
