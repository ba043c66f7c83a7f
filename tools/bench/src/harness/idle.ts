/**
 * Pools of threads spin for a while after their work, those of OpenBLAS for a tenth of a second. A
 * sample that began meanwhile would share its cores with the contestant before it.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

/** Threads are read one by one, so a single look can miss work that passes between them. */
const QUIET_LOOKS = 3;

/** Waits until no thread of the process runs, for at most `limitMs`. Only Linux tells. */
export async function awaitIdle(pid: number, limitMs: number): Promise<void> {
  const deadline = performance.now() + limitMs;
  let quiet = 0;
  while (quiet < QUIET_LOOKS && performance.now() < deadline) {
    await sleep(1);
    quiet = isRunning(pid) ? 0 : quiet + 1;
  }
}

function isRunning(pid: number): boolean {
  try {
    const folder = `/proc/${pid}/task`;
    return readdirSync(folder).some((thread) =>
      readFileSync(`${folder}/${thread}/status`, 'utf8').includes('\nState:\tR'),
    );
  } catch {
    return false; // it is ending, or this is not Linux
  }
}
