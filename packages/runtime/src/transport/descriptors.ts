import { readFileSync } from 'node:fs';

/** Files and sockets that this process may have open; `Infinity` where the system does not say. */
export function descriptorsMax(): number {
  try {
    const limits = readFileSync('/proc/self/limits', 'latin1');
    return Number(/^Max open files +(\d+)/m.exec(limits)?.[1] ?? Infinity);
  } catch {
    return Infinity; // no Linux, or this process may not read there
  }
}
