/** The conformance kits of backends and devices, and what says what operations and kernels mean. */

import { contractConformance } from './contract-conformance.js';
import { cornerConformance } from './corner-conformance.js';
import { hostConformance } from './host-conformance.js';
import { operationConformance } from './operation-conformance.js';
import { orderConformance } from './order-conformance.js';
import { refusalConformance } from './refusal-conformance.js';
import { roundingConformance } from './rounding-conformance.js';
import type { BackendSubject, ConformanceCase } from './subject.js';

export { collectivesConformance } from './collectives-conformance.js';
export type { CollectivesCase, CollectivesSubject } from './collectives-conformance.js';
export { deviceConformance } from './device-conformance.js';
export { failingDevice } from './failing-device.js';
export type { DeviceFailure, FailingCall } from './failing-device.js';
export { operationCases } from './operation-cases.js';
export type { Filling, OperationCase } from './operation-cases.js';
export { composedErrors, functionErrors, operationErrors } from './operation-errors.js';
export type { OperationError } from './operation-errors.js';
export { runOracle } from './oracle/oracle.js';
export type { OracleValues } from './oracle/values.js';
export { refusedPrograms } from './refusal-conformance.js';
export type { RefusedProgram } from './refusal-conformance.js';
export { BoundProgram, runOnce } from './subject.js';
export type { Elements } from './elements.js';
export type { BackendSubject, ConformanceCase } from './subject.js';

/** What every backend passes; a case is skipped only for a capability that is not declared. */
export const backendConformance: readonly ConformanceCase<BackendSubject>[] = Object.freeze([
  ...contractConformance,
  ...hostConformance,
  ...refusalConformance,
  ...orderConformance,
  ...roundingConformance,
  ...operationConformance,
  ...cornerConformance,
]);
