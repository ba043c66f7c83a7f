import type { Device } from '../contract/device.js';
import { clusterCases } from './device/cluster-cases.js';
import { controlCases } from './device/control-cases.js';
import { functionCases } from './device/function-cases.js';
import { graphCases } from './device/graph-cases.js';
import { halfCases } from './device/half-cases.js';
import { launchCases } from './device/launch-cases.js';
import { memoryCases } from './device/memory-cases.js';
import { operatorCases } from './device/operator-cases.js';
import { refusalCases } from './device/refusal-cases.js';
import type { ConformanceCase } from './subject.js';

/** What every device passes. A case that passes leaves nothing on it. */
export const deviceConformance: readonly ConformanceCase<Device>[] = Object.freeze([
  ...refusalCases,
  ...launchCases,
  ...graphCases,
  ...controlCases,
  ...memoryCases,
  ...operatorCases,
  ...halfCases,
  ...functionCases,
  ...clusterCases,
]);
