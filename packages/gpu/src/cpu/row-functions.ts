import type { RowFunction } from '../contract.js';
import { LANES } from '../lanes.js';
import { foldLanes, larger } from './plain-rows.js';

/** Functions of a row that is given strip by strip, all but its last a multiple of LANES long. */
export interface RowFunctionRun {
  /** Forgets the row before. */
  begin(): void;
  add(from: { readonly data: Float32Array; readonly at: number }, count: number): void;
  end(): number;
}

export const rowFunctions: Readonly<Record<RowFunction, () => RowFunctionRun>> = Object.freeze({
  rowSum: () => {
    const lanes = new Float32Array(LANES);
    return {
      begin: () => void lanes.fill(0),
      add: ({ data, at }, count) => {
        for (let i = 0; i < count; i += 1) {
          lanes[i % LANES] = (lanes[i % LANES] as number) + (data[at + i] as number); // in range
        }
      },
      end: () => foldLanes(lanes),
    };
  },
  rowMax: () => {
    let most = -Infinity;
    return {
      begin: () => {
        most = -Infinity;
      },
      add: ({ data, at }, count) => {
        for (let i = at; i < at + count; i += 1) most = larger(data[i] as number, most); // in range
      },
      end: () => most + 0, // of zeros +0
    };
  },
});
