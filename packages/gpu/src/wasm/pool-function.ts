import { LANES, laneAdditions } from '../lanes.js';
import type { PoolSize } from '../pool-size.js';
import { larger } from './element-step.js';
import type { Local } from './frame.js';
import { advance, Frame } from './frame.js';
import type { Code } from './instructions.js';
import { i32, lanes } from './instructions.js';
import type { WasmFunction } from './module.js';

/** All channels of one window of a pooling or its gradient, with the bits of plain-pool.ts. */

const FLOAT_BYTES = 4;
const VECTOR_BYTES = 16;
/** For the lanes of a sum. */
export const POOL_SCRATCH_BYTES: number = LANES * VECTOR_BYTES;

/** How four channels are read and written, or one. */
interface Access {
  readonly bytes: number;
  load(address: Code): Code;
  store(address: Code, value: Code): Code;
}

const FOUR: Access = { bytes: VECTOR_BYTES, load: lanes.load, store: lanes.store };
const ONE: Access = { bytes: FLOAT_BYTES, load: lanes.loadSplat, store: lanes.storeFirst };
const PARAMS = ['image', 'out', 'pooled', 'rows', 'columns', 'scratch'] as const;
type Params = Readonly<Record<(typeof PARAMS)[number], Local>>;

/**
 * `pool(image, out, pooled, rows, columns, scratch)`: the addresses of the window's first
 * element in the image and in the image's gradient, and of its own numbers or their gradients;
 * then as in a `WindowFunction`.
 */
export function poolFunction(size: PoolSize): WasmFunction {
  const frame = new Frame(PARAMS.length);
  const given = Object.fromEntries(PARAMS.map((name, at) => [name, frame.params[at]])) as Params;
  const channels = (count: number, access: Access): Code => frame.repeat(i32.constant(count), [
    ...new Channels(frame, given, size, access).code(),
    ...[given.image, given.out, given.pooled].flatMap((address) => advance(address, access.bytes)),
  ]);
  const body = [...channels(size.channels >> 2, FOUR), ...channels(size.channels & 3, ONE)];
  return { name: 'pool', params: PARAMS.length, locals: frame.types, body };
}

/** The code for those of one `Access`. */
class Channels {
  readonly #frame: Frame;
  readonly #given: Params;
  readonly #size: PoolSize;
  readonly #access: Access;
  /** Within `#eachPlace`: bytes from the first element, and the number of the place. */
  readonly #offset: Local;
  readonly #place: Local;

  constructor(frame: Frame, given: Params, size: PoolSize, access: Access) {
    this.#frame = frame;
    this.#given = given;
    this.#size = size;
    this.#access = access;
    this.#offset = frame.local('i32');
    this.#place = frame.local('i32');
  }

  code(): Code {
    const { how, isGradient, area } = this.#size;
    const { load, store } = this.#access;
    const pooled = this.#given.pooled.get;
    const [most, share] = [this.#frame.local('v128'), this.#frame.local('v128')];
    const [zero, places] = [lanes.constant(0), lanes.constant(area)];
    if (how === 'average') {
      return isGradient
        ? [...share.set(lanes.divide(load(pooled), places)), ...this.#addToAll(share.get)]
        : [...this.#sum(share), ...store(pooled, lanes.divide(share.get, places))];
    }
    if (!isGradient) return [...this.#largest(most), ...store(pooled, lanes.add(most.get, zero))];
    const asLarge = lanes.choose(lanes.equal(this.#element(), most.get), lanes.constant(1), zero);
    return [
      ...this.#largest(most),
      ...share.set(zero),
      ...this.#eachPlace(share.set(lanes.add(share.get, asLarge))),
      ...share.set(lanes.divide(load(pooled), share.get)),
      ...this.#addToAll(lanes.multiply(asLarge, share.get)),
    ];
  }

  #element(): Code {
    return this.#access.load(i32.add(this.#given.image.get, this.#offset.get));
  }

  #eachPlace(body: Code): Code {
    const { rows, columns } = this.#given;
    const { width, channels, size } = this.#size;
    const pixel = i32.constant((channels * FLOAT_BYTES) | 0);
    const beyond = (all: number): Code => i32.subtract(i32.constant(all), columns.get);
    const one = [...body, ...advance(this.#offset, pixel), ...advance(this.#place, 1)];
    return [
      ...this.#offset.set(i32.constant(0)),
      ...this.#place.set(i32.constant(0)),
      ...this.#frame.repeat(rows.get, [
        ...this.#frame.repeat(columns.get, one),
        ...advance(this.#offset, i32.multiply(beyond(width), pixel)),
        ...advance(this.#place, beyond(size[1])),
      ]),
    ];
  }

  #largest(most: Local): Code {
    const x = this.#frame.local('v128');
    return [
      ...most.set(lanes.constant(-Infinity)),
      ...this.#eachPlace([...x.set(this.#element()), ...most.set(larger(x.get, most.get))]),
    ];
  }

  #sum(sum: Local): Code {
    const { area } = this.#size;
    const scratch = this.#given.scratch.get;
    const offsets = Array.from({ length: Math.min(area, LANES) }, (_, at) => at * VECTOR_BYTES);
    const sums = offsets.map((offset) => lanes.load(scratch, offset));
    for (const { to, from } of laneAdditions(area)) {
      sums[to] = lanes.add(sums[to] ?? [], sums[from] ?? []);
    }
    const lane = i32.and(this.#place.get, i32.constant(LANES - 1));
    const address = i32.add(scratch, i32.multiply(lane, i32.constant(VECTOR_BYTES)));
    return [
      ...offsets.flatMap((offset) => lanes.store(scratch, lanes.constant(0), offset)),
      ...this.#eachPlace(lanes.store(address, lanes.add(lanes.load(address), this.#element()))),
      ...sum.set(sums[0] ?? []),
    ];
  }

  #addToAll(share: Code): Code {
    const { load, store } = this.#access;
    const address = i32.add(this.#given.out.get, this.#offset.get);
    return this.#eachPlace(store(address, lanes.add(load(address), share)));
  }
}
