/**
 * Places the fields of a state or message. The same declaration gives the same layout on every
 * thread.
 */
import { ActorsError } from './errors.js';
import type { FieldKind, Fields, MessageFields } from './contract/messages.js';
import { GpuRefPayload, RdmaPayload, ZeroCopyPayload } from './layouts.js';
import { INLINE_BYTES } from './limits.js';

/** A placed field; `offset` is in bytes from the start, which is 8-byte aligned. */
export interface PlacedField {
  readonly name: string;
  readonly kind: Exclude<FieldKind['kind'], 'rdmaRef'>;
  readonly offset: number;
}

/** A placed declaration. `bytes` is a multiple of 4. */
export interface FieldsLayout {
  readonly fields: readonly PlacedField[];
  readonly bytes: number;
}

/** The fields of a message. A buffer is not among them, and lies before them. */
export interface MessageLayout extends FieldsLayout {
  /** Name of the field that is a buffer. */
  readonly buffer: string | undefined;
}

const BYTES: Readonly<Record<FieldKind['kind'], number>> = {
  gpuRef: GpuRefPayload.size,
  rdmaRef: RdmaPayload.size,
  f64: 8,
  ref: 8,
  i32: 4,
  u32: 4,
  f32: 4,
  u8: 1,
};
const WIDTHS: readonly number[] = [GpuRefPayload.size, 8, 4, 1];
/** With four times as many, the class of their views is more than V8's stack takes. */
const FIELDS_MAX = 16_384;
/** What views have besides their fields. */
const RESERVED: readonly string[] =
  ['at', 'reply', 'value', ...Object.getOwnPropertyNames(Object.prototype)];

/**
 * Widest fields first, then in order of declaration, without padding between them.
 * @throws ActorsError ACTORS_DEFINITION_INVALID naming `owner`, the field and the limit;
 *   ACTORS_NOT_SUPPORTED for an `rdmaRef`.
 */
export function layoutFields(owner: string, fields: Fields, limitBytes: number): FieldsLayout {
  return placeFields(owner, fields, 0, limitBytes);
}

/** The same of a message. */
export function layoutMessage(owner: string, fields: MessageFields): MessageLayout {
  const buffer = Object.keys(fields).find((name) => fields[name]?.kind === 'buffer');
  if (buffer === undefined) return { ...placeFields(owner, fields, 0, INLINE_BYTES), buffer };
  requireName(owner, buffer);
  const { [buffer]: _, ...others } = fields;
  return { ...placeFields(owner, others, ZeroCopyPayload.size, INLINE_BYTES), buffer };
}

function requireName(owner: string, name: string): void {
  if (/^[A-Za-z_$][\w$]*$/.test(name) && !RESERVED.includes(name)) return;
  throw new ActorsError('ACTORS_DEFINITION_INVALID', `${owner}: "${name}" cannot name a field`);
}

function placeFields(
  owner: string,
  fields: MessageFields,
  start: number,
  limitBytes: number,
): FieldsLayout {
  const entries = Object.entries(fields).map(([name, { kind }]) => {
    requireName(owner, name);
    if (kind !== 'buffer' && Object.hasOwn(BYTES, kind)) return { name, kind };
    const fault = kind === 'buffer'
      ? 'is a buffer; a message has one at most, a state or a reply none'
      : 'has no known kind';
    throw new ActorsError('ACTORS_DEFINITION_INVALID', `${owner}: field ${name} ${fault}`);
  });
  const placed: PlacedField[] = [];
  let at = start;
  for (const width of WIDTHS) {
    for (const { name, kind } of entries) {
      if (BYTES[kind] !== width) continue;
      if (kind === 'rdmaRef') {
        const message = `${owner}: field ${name} is memory for RDMA, which is not built yet`;
        throw new ActorsError('ACTORS_NOT_SUPPORTED', message);
      }
      placed.push({ name, kind, offset: at });
      at += width;
    }
  }
  const bytes = (at + 3) & ~3;
  if (bytes > limitBytes) {
    throw new ActorsError(
      'ACTORS_DEFINITION_INVALID',
      `${owner} takes ${bytes} bytes, at most ${limitBytes} fit`,
    );
  }
  if (entries.length > FIELDS_MAX) {
    const message = `${owner} has ${entries.length} fields, at most ${FIELDS_MAX}`;
    throw new ActorsError('ACTORS_DEFINITION_INVALID', message);
  }
  return { fields: placed, bytes };
}

/** Word offsets of the actors that fields name. */
export function refsOf({ fields }: FieldsLayout): readonly number[] {
  return fields
    .filter(({ kind }) => kind === 'ref' || kind === 'gpuRef')
    .map(({ offset }) => offset / 4);
}
