/**
 * The behaviours of a system in shared memory: index → module URL, export name and shape.
 * Append-only.
 *
 * DIRECTORY-1: an entry is read only after its `published` word is 1, and never changes then, but
 *   for the names of its messages, which are for people, and DIRECTORY-4.
 * DIRECTORY-2: a behaviour has one index. An entry counts when a compare-and-swap has made it the
 *   last of a list, in which its thread has seen no other of that behaviour.
 * DIRECTORY-3: a thread that loses that race, or ends before, leaves an entry that nobody refers
 *   to.
 * DIRECTORY-4: whether its actors take letters back is said by this node's own code, before one of
 *   them runs. Another node's of the same shape, which may have made the entry, can differ in that.
 */
import type { Region } from '@ganglion/memory';
import { isBehaviour } from './behaviour.js';
import { packShape, shapeOf, unpackShape } from './behaviour-shape.js';
import type { BehaviourShape } from './behaviour-shape.js';
import type { AnyBehaviour } from './contract/behaviour.js';
import type { ExportName } from './contract/scheduling.js';
import { ActorsError } from './errors.js';
import { BehaviourEntry, SystemBlock } from './layouts.js';
import { MAX_BEHAVIOURS } from './limits.js';
import { decodeUtf8 } from './utf8.js';

const ENTRY_WORDS = BehaviourEntry.size / 4;
const TEXT_BYTES = BehaviourEntry.size - BehaviourEntry.offset.text;
/** One thread's view of the directory. */
export class BehaviourDirectory {
  private readonly region: Region<'system' | 'behaviours'>;
  private readonly indices = new Map<string, number>();
  /** The same by object, which costs no text. */
  private readonly known = new WeakMap<AnyBehaviour, number>();
  /** The behaviour that was looked up last. */
  private last: object = {};
  private lastIndex = 0;
  /** The word of the list that names the first entry which this thread has not seen. */
  private link: number;
  /** By index, of the entries that were read (DIRECTORY-1). */
  private readonly names = new Map<number, ExportName>();

  constructor(region: Region<'system' | 'behaviours'>) {
    this.region = region;
    this.link = region.plan.sections.system.word + SystemBlock.word.firstBehaviour;
  }

  /**
   * The behaviour's index, published now if it is new. @throws ActorsError
   * ACTORS_DEFINITION_INVALID
   */
  indexOf(behaviour: AnyBehaviour): number {
    if (behaviour === this.last) return this.lastIndex;
    let index = this.known.get(behaviour);
    if (index === undefined) {
      if (!isBehaviour(behaviour)) {
        throw new ActorsError('ACTORS_DEFINITION_INVALID',
          `${behaviour === undefined ? 'undefined' : 'this'} is no behaviour; actor(…) makes one`);
      }
      index = this.indexOfVersion(behaviour, shapeOf(behaviour));
      this.known.set(behaviour, index);
    }
    this.last = behaviour;
    this.lastIndex = index;
    return index;
  }

  /**
   * The same of a behaviour that this thread has not imported. Versions of another shape, which
   * other nodes may have, are others.
   * @throws ActorsError ACTORS_DEFINITION_INVALID
   */
  indexOfVersion(behaviour: ExportName, shape: BehaviourShape): number {
    const texts = new TextEncoder().encode(behaviour.module + behaviour.name);
    const fits = packShape(shape).length + texts.length <= TEXT_BYTES;
    const key = keyOf(behaviour, fits ? shape.hash : undefined);
    return this.indices.get(key) ?? this.look(key) ?? this.publish(behaviour, shape, key);
  }

  private publish({ module, name }: ExportName, shape: BehaviourShape, key: string): number {
    const { words, plan, bytes } = this.region;
    const encoder = new TextEncoder();
    const texts = [encoder.encode(module), encoder.encode(name)] as const;
    const textBytes = texts[0].length + texts[1].length;
    if (textBytes > TEXT_BYTES) {
      throw new ActorsError(
        'ACTORS_DEFINITION_INVALID',
        `behaviour ${name}: URL and name take ${textBytes} bytes, at most ${TEXT_BYTES} fit`,
      );
    }
    const index = Atomics.add(words, plan.sections.system.word + SystemBlock.word.behaviours, 1);
    if (index >= MAX_BEHAVIOURS) {
      throw new ActorsError(
        'ACTORS_DEFINITION_INVALID',
        `behaviour ${name} is number ${index + 1}, at most ${MAX_BEHAVIOURS} fit`,
      );
    }
    const packed = packShape(shape);
    const shapeBytes = packed.length + textBytes <= TEXT_BYTES ? packed.length : 0;
    const entry = this.entryOf(index);
    const text = entry * 4 + BehaviourEntry.offset.text;
    bytes.set(packed.subarray(0, shapeBytes), text);
    bytes.set(texts[0], text + shapeBytes);
    bytes.set(texts[1], text + shapeBytes + texts[0].length);
    words[entry + BehaviourEntry.plain.urlBytes] = texts[0].length;
    words[entry + BehaviourEntry.plain.nameBytes] = texts[1].length;
    words[entry + BehaviourEntry.plain.shapeBytes] = shapeBytes;
    Atomics.store(words, entry + BehaviourEntry.word.published, 1);
    while (Atomics.compareExchange(words, this.link, 0, index + 1) !== 0) {
      const earlier = this.look(key);
      if (earlier !== undefined) return earlier;
    }
    this.indices.set(key, index);
    return index;
  }

  /** What a published index names. */
  at(index: number): ExportName {
    const known = this.names.get(index);
    if (known !== undefined) return known;
    if (!this.has(index)) return { module: '', name: 'unpublished' };
    const { words, bytes } = this.region;
    const entry = this.entryOf(index);
    const text =
      entry * 4 + BehaviourEntry.offset.text + words[entry + BehaviourEntry.plain.shapeBytes];
    const middle = text + words[entry + BehaviourEntry.plain.urlBytes];
    const end = middle + words[entry + BehaviourEntry.plain.nameBytes];
    const name = Object.freeze({
      module: decodeUtf8(bytes.slice(text, middle)),
      name: decodeUtf8(bytes.slice(middle, end)),
    });
    this.names.set(index, name);
    return name;
  }

  /** The shape of a published index; undefined if there was no room for it. */
  shapeAt(index: number): BehaviourShape | undefined {
    const { words, bytes } = this.region;
    const entry = this.entryOf(index);
    const text = entry * 4 + BehaviourEntry.offset.text;
    const length = words[entry + BehaviourEntry.plain.shapeBytes];
    return length === 0 ? undefined : unpackShape(bytes.slice(text, text + length));
  }

  /** Writes as many names of messages as fit the rest of an entry. Every thread writes the same. */
  private nameMessages(index: number, names: readonly string[]): void {
    const rest = this.restOf(index);
    rest.set(new TextEncoder().encode(`${names.join('\n')}\n`).subarray(0, rest.length));
  }

  /** Those that were written whole. */
  messagesAt(index: number): readonly string[] {
    return decodeUtf8(this.restOf(index).slice()).split('\n').slice(0, -1);
  }

  private restOf(index: number): Uint8Array {
    const { words, bytes } = this.region;
    const entry = this.entryOf(index);
    const { shapeBytes, urlBytes, nameBytes } = BehaviourEntry.plain;
    const used = words[entry + shapeBytes] + words[entry + urlBytes] + words[entry + nameBytes];
    const text = entry * 4 + BehaviourEntry.offset.text;
    return bytes.subarray(text + used, text + TEXT_BYTES);
  }

  /** True for a published index, of any number. */
  has(index: number): boolean {
    if (index < 0 || index >= MAX_BEHAVIOURS) return false;
    return Atomics.load(this.region.words, this.entryOf(index) + BehaviourEntry.word.published) > 0;
  }

  /** A thread has the code of an index (DIRECTORY-4). */
  declare(index: number, { code, messages }: AnyBehaviour): void {
    this.nameMessages(index, Object.keys(messages));
    if (code.returned !== undefined)
      this.region.words[this.entryOf(index) + BehaviourEntry.plain.returns] = 1;
  }

  /** True if this node's actors of a published index take their letters back. */
  returns(index: number): boolean {
    return this.region.words[this.entryOf(index) + BehaviourEntry.plain.returns] === 1;
  }

  private entryOf(index: number): number {
    return this.region.plan.sections.behaviours.word + index * ENTRY_WORDS;
  }

  /** Looks at the entries that have come to the list since. */
  private look(key: string): number | undefined {
    const { words } = this.region;
    for (let next; (next = Atomics.load(words, this.link)) !== 0;) {
      const index = next - 1;
      this.indices.set(keyOf(this.at(index), this.shapeAt(index)?.hash), index);
      this.link = this.entryOf(index) + BehaviourEntry.word.next;
    }
    return this.indices.get(key);
  }
}

function keyOf({ module, name }: ExportName, hash: number | undefined): string {
  return `${module}\n${name}\n${hash}`;
}
