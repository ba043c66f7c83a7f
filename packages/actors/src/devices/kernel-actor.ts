/**
 * An actor that owns the context of a device, and runs programs there for others.
 *
 * LOSS-1: what the backend refuses (memory that does not suffice, a kernel that does not
 *   compile, a buffer or launch that does not fit) is answered to who asked, as the code and text
 *   of a GpuError. The context goes on.
 * LOSS-2: a device that was lost or has failed is answered in the same way, and ends the actor;
 *   the cause is in the text of the exit.
 * LOSS-3: `run`, `runBoth` and `unload` answer a number, without room for a cause. There every
 *   refusal is an exit. What they run works in arenas, which outlive contexts, and in resident
 *   buffers, which do not.
 * LOSS-4: context n is that of incarnation n. Memory of another context, or of another device,
 *   is refused with GPU_STALE_SLOT, and nothing is read or written.
 * LOSS-5: every start makes a new context, by the same factory. Where there is no device the
 *   start fails; how often it is tried again is for the supervisor to say.
 * LOSS-6: memory that was allocated for an owner is freed when that exits.
 * LOSS-7: an actor that is killed does not terminate. Its context is closed before the next one is
 *   made on its thread, which may need the same memory.
 */
import { createAllocator } from '@ganglion/memory';
import type { Allocator, Block, HostArena } from '@ganglion/memory/contract';
import { endsContext, GpuError } from '@ganglion/gpu/contract';
import { actor } from '../behaviour.js';
import { ActorsError, textOf } from '../errors.js';
import type { ActorRef } from '../contract/ref.js';
import type { Relating } from '../contract/relations.js';
import { f64, ref, reply, u32, value } from '../kinds.js';
import type { Answer } from './answer.js';
import { passBarrier } from './barrier.js';
import { DeviceContext } from './device-context.js';
import type {
  CopyRequest, KernelInfo, LaunchRequest, LoadedProgram, LoadRequest,
} from './device-context.js';
import type { GpuRef } from '../contract/gpu-ref.js';
import { importBackends, openBackend } from './open-backend.js';
import type { BackendName } from './open-backend.js';

/** What a kernel actor is started with. */
export interface KernelArguments {
  readonly backend: BackendName;
  /** Which of several backends: its name, or 'auto' for the first that this machine has. */
  readonly device: string;
  /** Memory for the backend's own use; nobody else allocates from it (KERNELS-M3). */
  readonly memory: Block;
}

const DONE = 0;
const NOT_LOADED = 1;
const FIRST_ONLY = 2;

/** Of this thread. Weak: where no start follows a kill, the collector closes the device. */
const contexts = new Set<WeakRef<DeviceContext>>();

/** What answering needs of `self`. */
interface Answerer {
  readonly state: DeviceContext;
  native<T>(call: () => T): T;
}

/**
 * `run` replies 0 when the results are in host memory, and 1 if the program or the bindings are not
 * loaded, as after a restart. `resultOf` reads the answers of the others.
 */
export const KernelActor = actor(import.meta.url, 'KernelActor', {
  init: async (self, args: KernelArguments): Promise<DeviceContext> => {
    const { arenas } = self;
    const device = self.ref;
    const exported = await importBackends(args.backend);
    const allocator = allocatorOf(arenas, args.memory);
    self.native(closeOrphans);
    const backend = self.native(() =>
      openBackend(exported, args.device, { arenas, allocator }));
    const generation = device.incarnation + 1;
    const context = new DeviceContext({ backend, arenas, device, generation });
    contexts.add(new WeakRef(context));
    return context;
  },
  terminate: (self) => self.state.close(),
  messages: {
    allocate: reply({ sizeBytes: f64 }, value<Answer<GpuRef>>()),
    /** For an actor (LOSS-6). */
    allocateFor: reply({ sizeBytes: f64, owner: ref() }, value<Answer<GpuRef>>()),
    free: reply(value<GpuRef>(), value<Answer<void>>()),
    /** From an arena to the device. */
    write: reply(value<CopyRequest>(), value<Answer<void>>()),
    /** From the device to an arena. */
    read: reply(value<CopyRequest>(), value<Answer<void>>()),
    load: reply(value<LoadRequest>(), value<Answer<LoadedProgram>>()),
    /** Runs a loaded program on memory of the device. */
    launch: reply(value<LaunchRequest>(), value<Answer<void>>()),
    run: reply({ program: u32, bindings: u32 }, u32),
    /**
     * As `run`, of `first` and then, when all parties of `round` have run theirs, of `second`. The
     * word of `openBarrier` is at byte `offset` of `arena`. The worker waits there for up to 10 ms;
     * if that was in vain it replies 2, and `second` has not run.
     */
    runBoth: reply(
      { first: u32, second: u32, bindings: u32, arena: u32, offset: u32, round: u32 }, u32),
    unload: reply({ program: u32 }, u32),
    info: reply(value<KernelInfo>()),
  },
  receive: {
    allocate: (self, message) =>
      answer(self, message, (context) => context.allocate(message.sizeBytes)),
    allocateFor: (self, message) =>
      answer(self, message, (context) => allocateFor(self, context, message)),
    free: (self, message) => answer(self, message, (context) => {
      context.free(message.value);
      context.owners.remove(self, message.value.pointer);
    }),
    write: (self, message) => answer(self, message, (context) => context.write(message.value)),
    read: (self, message) => answer(self, message, (context) => context.read(message.value)),
    load: (self, message) => answer(self, message, (context) => context.load(message.value)),
    launch: (self, message) => answer(self, message, (context) => context.launch(message.value)),
    run: (self, message) => {
      const { program, bindings } = message;
      const hasRun = orExit(self, (context) => context.run(program, bindings));
      message.reply(hasRun ? DONE : NOT_LOADED);
    },
    runBoth: (self, message) => {
      const { first, second, bindings, arena, offset, round } = message;
      message.reply(orExit(self, (context) => {
        const barrier = new Int32Array(arenaOf(self.arenas, arena).memory.buffer, offset, 1);
        if (!context.run(first, bindings)) return NOT_LOADED;
        if (!passBarrier(barrier, round)) return FIRST_ONLY;
        return context.run(second, bindings) ? DONE : NOT_LOADED;
      }));
    },
    unload: (self, message) => {
      const wasLoaded = orExit(self, (context) => context.unload(message.program));
      message.reply(wasLoaded ? DONE : NOT_LOADED);
    },
    info: (self, message) => message.reply(self.state.info),
  },
  down: (self, { ref: owner }) => orExit(self, (context) => context.freeOf(self, owner)),
});

/** LOSS-7. A backend may be closed twice. */
function closeOrphans(): void {
  for (const weak of contexts) {
    const context = weak.deref();
    if (context?.isOrphan === false) continue;
    contexts.delete(weak);
    context?.close();
  }
}

/** LOSS-6. */
function allocateFor(
  self: Relating,
  context: DeviceContext,
  { sizeBytes, owner }: { readonly sizeBytes: number; readonly owner: ActorRef },
): GpuRef {
  const buffer = context.allocate(sizeBytes);
  try {
    context.owners.add(self, owner, buffer.pointer);
  } catch (error) {
    context.free(buffer);
    throw new GpuError('GPU_OUT_OF_MEMORY', `its owner is not watched: ${textOf(error)}`);
  }
  return buffer;
}

/** LOSS-1 and LOSS-2. */
function answer<T>(
  self: Answerer,
  message: { reply(answer: Answer<T>): void },
  call: (context: DeviceContext) => T,
): void {
  const { state } = self;
  let result: T;
  try {
    result = self.native(() => call(state));
  } catch (error) {
    if (!(error instanceof GpuError)) throw error;
    message.reply({ refused: state.refusal(error) });
    if (endsContext(error)) throw exitOf(state, error);
    return;
  }
  message.reply({ result });
}

/** LOSS-3. */
function orExit<T>(self: Answerer, call: (context: DeviceContext) => T): T {
  const { state } = self;
  try {
    return self.native(() => call(state));
  } catch (error) {
    throw error instanceof GpuError ? exitOf(state, error) : error;
  }
}

/** The text of an exit is all that its watchers are told: it has the code too. */
function exitOf(context: DeviceContext, error: GpuError): GpuError {
  const { code, message } = context.refusal(error);
  return new GpuError(code, `${code}: ${message}`, { cause: error });
}

function allocatorOf(arenas: readonly HostArena[], { arena, offset, sizeBytes }: Block): Allocator {
  return createAllocator({ arena: arenaOf(arenas, arena), offset, sizeBytes });
}

function arenaOf(arenas: readonly HostArena[], id: number): HostArena {
  const arena = arenas.find((candidate) => candidate.id === id);
  if (arena !== undefined) return arena;
  throw new ActorsError('ACTORS_OPTION_INVALID', `the system has no arena ${id} (option arenas)`);
}
