/**
 * The time that a peer has to take what waits for it. It takes nothing while this thread stands
 * still, and Node runs timers before it looks at sockets: so the time is counted in steps, of which
 * a pause of any length takes one.
 */

const STEPS = 4;

/** Calls `expire` once, after `ms` or more, unless the timer is cleared. */
export function closeTimer(ms: number, expire: () => void): NodeJS.Timeout {
  let steps = 0;
  const timer = setInterval(() => {
    if ((steps += 1) < STEPS) return;
    clearInterval(timer);
    expire();
  }, Math.ceil(ms / STEPS));
  return timer;
}
