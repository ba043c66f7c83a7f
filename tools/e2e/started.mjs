/** A started process of which tests wait for what it says, never for a time. */
import { spawn } from 'node:child_process';

/** The watchdog says on a busy machine that a turn was long; that is no fault. */
const LONG_TURN = /^ganglion: \S+ on worker \d+ has been in one turn for \d+ ms.*\n/gm;

/** What a process has said on stderr, whatever the load of its machine. */
export const withoutLongTurns = (stderr) => stderr.replace(LONG_TURN, '');

/**
 * Starts `command`. `waitForOutput(stream, text)` resolves when the stream has said the text, and
 * rejects if it never will; `ended` resolves to `{ status, signal, stdout, stderr }`, the last
 * without long turns.
 */
export function startProcess([file, ...args], options) {
  const child = spawn(file, args, options);
  const output = { stdout: '', stderr: '' };
  const waiting = [];
  const settle = () => {
    for (const { name, text, resolve } of waiting) if (output[name].includes(text)) resolve();
  };
  for (const name of ['stdout', 'stderr']) {
    child[name].setEncoding('utf8').on('data', (text) => {
      output[name] += text;
      settle();
    });
  }
  const ended = new Promise((resolve) => {
    child.once('close', (status, signal) =>
      resolve({ status, signal, stdout: output.stdout, stderr: withoutLongTurns(output.stderr) }));
  });
  const waitForOutput = (name, text) => new Promise((resolve, reject) => {
    waiting.push({ name, text, resolve });
    settle();
    ended.then(({ status, signal, stderr }) => reject(new Error(
      `${file} ended with ${signal ?? status} before it said ${JSON.stringify(text)}: ${stderr}`)));
  });
  return { child, waitForOutput, ended };
}
