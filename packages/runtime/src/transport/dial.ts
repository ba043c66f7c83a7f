/**
 * How a socket comes to a place. The addresses of a name are tried side by side, each a little
 * after the one before, and the first that takes the connection has it (RFC 8305, section 5).
 *
 * DIAL-1: no attempt is given up for a later one. Node's own ends each after 250 ms: a host that is
 *   far away, or has lost one packet, would pass for absent.
 */
import dns from 'node:dns';
import { connect, isIPv6 } from 'node:net';
import type { OnReadOpts, Socket } from 'node:net';
import os from 'node:os';

import type { Place } from './addresses.js';

type Failure = NodeJS.ErrnoException;

/** RFC 8305, section 8. */
const ATTEMPT_DELAY_MS = 250;

/** Like one of the system. */
function failureOf(code: string, message: string): Failure {
  return Object.assign(new Error(message), { code, syscall: 'connect' });
}

/** The two families in turns, for one may be lost on the way (RFC 8305, section 4). */
function inTurns(hosts: readonly string[]): readonly string[] {
  const first = hosts.filter((host) => isIPv6(host) === isIPv6(hosts[0]));
  const other = hosts.filter((host) => !first.includes(host));
  return hosts.flatMap((_, at) => [...first.slice(at, at + 1), ...other.slice(at, at + 1)]);
}

function placesOf(place: Place, timeoutMs: number): Promise<readonly Place[]> {
  if ('path' in place) return Promise.resolve([place]);
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      reject(failureOf('EAI_AGAIN', `no resolver has answered for its name in ${timeoutMs} ms`));
    }, timeoutMs);
    dns.lookup(place.host, { all: true, hints: dns.ADDRCONFIG }, (error, found) => {
      clearTimeout(timer);
      if (error !== null) return reject(error);
      resolve(inTurns(found.map(({ address }) => address)).map((host) => ({ ...place, host })));
    });
  });
}

function mayHaveIPv6(): boolean {
  try {
    return Object.values(os.networkInterfaces()).flat().some((own) => own?.family === 'IPv6');
  } catch {
    return true; // a sandbox may forbid the question
  }
}

/** The system has one code for a machine without IPv6 and for one that is out of ports. */
function toldApart(failure: Failure, place: Place): Failure {
  if (failure.code !== 'EADDRNOTAVAIL' || !('host' in place) || !isIPv6(place.host)) return failure;
  return mayHaveIPv6() ? failure : Object.assign(failure, { code: 'EAFNOSUPPORT' });
}

function inOne(failures: readonly Failure[]): Failure {
  const [{ code, syscall }] = failures;
  if (failures.length === 1) return failures[0];
  const message = [...new Set(failures.map((failure) => failure.message))].join(', ');
  return Object.assign(new AggregateError(failures, message), { code, syscall });
}

/**
 * Gives a socket that is connected, with the time that is left. Its errors are the caller's.
 * @throws the system's error, or ETIMEDOUT; for several addresses an AggregateError of those
 */
export async function dial(
  place: Place,
  timeoutMs: number,
  onread?: OnReadOpts,
): Promise<{ readonly socket: Socket; readonly leftMs: number }> {
  const endMs = performance.now() + timeoutMs;
  const leftMs = (): number => Math.max(0, endMs - performance.now());
  const untried = [...await placesOf(place, timeoutMs)];
  const open = new Set<Socket>();
  const failures: Failure[] = [];
  let [limit, delay]: (NodeJS.Timeout | undefined)[] = [];
  return new Promise((resolve, reject) => {
    const end = (): void => {
      clearTimeout(limit);
      clearTimeout(delay);
      for (const socket of open) socket.destroy();
      open.clear();
    };
    const fail = (): void => {
      end();
      reject(inOne(failures));
    };
    const tryNext = (): void => {
      clearTimeout(delay);
      const next = untried.shift();
      if (next === undefined) return open.size === 0 ? fail() : undefined;
      delay = setTimeout(tryNext, ATTEMPT_DELAY_MS);
      const socket = connect({ ...next, ...(onread && { onread }), noDelay: true });
      open.add(socket);
      socket.on('error', (failure) => {
        if (!open.delete(socket)) return;
        failures.push(toldApart(failure, next));
        tryNext();
      });
      socket.once('connect', () => {
        open.delete(socket);
        end();
        resolve({ socket, leftMs: leftMs() });
      });
    };
    limit = setTimeout(() => {
      failures.push(failureOf('ETIMEDOUT', `it has not answered in ${timeoutMs} ms`));
      if (untried.length > 0)
        failures.push(failureOf('ECANCELED', `${untried.length} of its addresses had no turn`));
      fail();
    }, leftMs());
    tryNext();
  });
}
