export { bytePool, type BytePool } from './byte-pool.js';
export { isBytes } from './bytes.js';
export { nodeClock } from './clock.js';
export { nodeCpuYield } from './cpu-yield.js';
export { msgpackCodec } from './codec/msgpack.js';
export { codecDefaults, resolveCodecOptions, type CodecOptions } from './codec/options.js';
export { RuntimeError, textOf, type RuntimeErrorCode } from './errors.js';
export { struct, type Field, type FieldKind, type Struct } from './layout.js';
export { nodeRuntime, type NodeRuntime, type NodeRuntimeOptions } from './node-runtime.js';
export { POLL_MS, Poller } from './poller.js';
export { seededRandom } from './random.js';
export { memoryStorage } from './storage/memory-storage.js';
export { cacheDefaults, nodeCache, resolveCacheOptions } from './storage/node-cache.js';
export type { CacheOptions } from './storage/node-cache.js';
export { nodeStorage } from './storage/node-storage.js';
export type { NodeStorageOptions } from './storage/node-storage.js';
export { resolveStorageLimits, storageDefaults, type StorageLimits } from './storage/options.js';
export { nodeThreads, ownThread, threadDefaults } from './threads.js';
export { nodeTimers, resolveTimersOptions, timersDefaults } from './timers.js';
export type { TimersOptions } from './timers.js';
export { isAbsence } from './transport/absence.js';
export { parseHostPort, parseUnixPath, withoutLogin } from './transport/addresses.js';
export { memoryNetwork, memoryTransport } from './transport/memory.js';
export type { MemoryNetwork, MemoryTransportOptions } from './transport/memory.js';
export {
  resolveSocketTransportOptions, resolveTransportLimits, socketTransportDefaults, transportDefaults,
} from './transport/options.js';
export type {
  SecuredTransportOptions, SocketTransportOptions, TransportLimits,
} from './transport/options.js';
export { pollingTransport } from './transport/polling.js';
export { mutualTls, sharedSecret } from './transport/security.js';
export type { MutualTlsOptions, Security } from './transport/security.js';
export { tcpTransport, unixTransport } from './transport/stream.js';
export { wsTransport } from './transport/ws.js';

export type {
  Cache,
  Clock,
  Codec,
  CodecExtension,
  Connection,
  ConnectionHandler,
  Listener,
  LockAttempt,
  Log,
  LogRecord,
  OwnThread,
  Random,
  Refusals,
  Runtime,
  Storage,
  Thread,
  ThreadHandler,
  ThreadOptions,
  Threads,
  Timer,
  Timers,
  Transport,
} from './contract.js';
