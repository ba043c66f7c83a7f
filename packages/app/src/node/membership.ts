/** How a node finds out who answers, as parts. */
import { phiAccrual as createDetector, swimPresets } from '@ganglion/distribution';
import type { PhiAccrualOptions, SwimTimings } from '@ganglion/distribution';

import { makePart, nodePart, requirePart } from './part.js';
import type { NodePart, PartFactory } from './part.js';
import { invalid } from './refusals.js';

/** Timings that are left out are those of the network. */
export interface SwimPartOptions extends Partial<Omit<SwimTimings, 'phi' | 'detector'>> {
  /** @default 'lan' */
  readonly network?: keyof typeof swimPresets;
  /** @default phi accrual, as it suits the network */
  readonly detector?: NodePart<'detector'>;
}

/** Gossip, probes and heartbeats. */
export const swim: PartFactory<'membership', SwimPartOptions> = nodePart(
  'membership', import.meta.url, 'swim', async ({ network = 'lan', detector, ...given }, node) => {
    if (!Object.hasOwn(swimPresets, network)) {
      throw invalid(`network is ${network}, must be one of ${Object.keys(swimPresets).join(', ')}`);
    }
    const timings = { ...swimPresets[network], ...given };
    if (detector === undefined) return timings;
    return { ...timings, detector: await makePart(requirePart('detector', detector), node) };
  });

/** Options that are left out are those for a local network. */
export const phiAccrual: PartFactory<'detector', PhiAccrualOptions> =
  nodePart('detector', import.meta.url, 'phiAccrual', (options) => {
    createDetector(options); // refuses them now, and not when a second node comes
    return () => createDetector(options);
  });
