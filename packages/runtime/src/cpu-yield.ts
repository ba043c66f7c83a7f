/** The operating system's `sched_yield`, which Node has in one place: its WASI (decision 0018). */
import { createRequire } from 'node:module';
import type { WASI } from 'node:wasi';

declare const WebAssembly: { readonly Memory: new (pages: { initial: number }) => object };

/**
 * A function that lets threads that wait for the caller's CPU run first, and returns at once if
 * none does. Undefined where this Node has no WASI or does not permit it.
 * @param spare WASI wants a WebAssembly memory, which it does not touch here. If this is one, no
 *   other is made, which would reserve 8 GiB of addresses.
 */
export function nodeCpuYield(spare?: object): (() => void) | undefined {
  const { emitWarning } = process;
  // Node would tell the user that WASI is experimental, once for each thread.
  process.emitWarning = () => undefined;
  try {
    const loaded = createRequire(import.meta.url)('node:wasi') as { WASI: typeof WASI };
    const wasi = new loaded.WASI({ version: 'preview1' });
    const { Memory } = WebAssembly;
    const memory = spare instanceof Memory ? spare : new Memory({ initial: 0 });
    wasi.initialize({ exports: { memory } });
    return wasi.wasiImport['sched_yield'] as () => void;
  } catch {
    return undefined;
  } finally {
    process.emitWarning = emitWarning;
  }
}
