/** Trains a script with a person watching: what `ganglion train` and the quickstart do. */
import { closeSync } from 'node:fs';
import { isatty } from 'node:tty';

import { nodeClock } from '@ganglion/runtime';

import type { RunEvent } from '../contract.js';
import { AppError } from '../errors.js';
import type { TrainOptions } from '../trainer/options.js';
import { train } from '../trainer/train.js';
import type { TrainResult } from '../trainer/train.js';
import { interruptListener } from './interrupts.js';
import { ExitStatus } from './status.js';
import { Terminal } from './terminal.js';
import type { TextOutput } from './terminal.js';

/** The status of a command that ended with `error`. */
export function statusOf(error: unknown): number {
  const isUsage = error instanceof AppError &&
    (error.code === 'APP_USAGE' || error.code === 'APP_OPTION_INVALID');
  return isUsage ? ExitStatus.usage : ExitStatus.failed;
}

/** One sentence on one line for what ended a command. */
export function sentenceOf(error: unknown): string {
  const text = error instanceof Error ? error.message : String(error);
  return text.split('\n').map((line) => line.trim()).filter((line) => line !== '').join(' ');
}

/**
 * Trains with progress on `terminal` and ends it with the summary. The first Ctrl-C or `kill`
 * ends the run after the steps in hand, with a checkpoint; the second at once.
 */
export async function trainOnTerminal(
  script: string | URL,
  options: TrainOptions,
  terminal: Terminal,
): Promise<TrainResult> {
  const interrupt = new AbortController();
  const onInterrupt = interruptListener(nodeClock(), () => interrupt.abort());
  const { observer = terminal } = options;
  const onEvent = (event: RunEvent): void => {
    // Until then there is nothing to keep, and `kill` ends the process as it ends any.
    if (event.kind === 'started') process.on('SIGTERM', onInterrupt).on('SIGHUP', onInterrupt);
    observer.onEvent(event);
  };
  process.on('SIGINT', onInterrupt);
  try {
    const signal = AbortSignal.any([interrupt.signal, options.signal ?? interrupt.signal]);
    const result = await train(script, { ...options, signal, observer: { onEvent } });
    terminal.end();
    const { summary, heldOut, folder, step } = result;
    if (summary === undefined) {
      const text = `after step ${step}; continue with --resume (${folder})`;
      terminal.labelled('stopped', text, 'yellow');
      process.exitCode = ExitStatus.interrupted;
    } else {
      terminal.summary(summary, heldOut.count, folder);
    }
    return result;
  } finally {
    terminal.end();
    process.off('SIGINT', onInterrupt).off('SIGTERM', onInterrupt).off('SIGHUP', onInterrupt);
  }
}

/** The reader may leave, as `head` does, or a disk fill up: the work goes on without its output. */
function outliveOutput(name: string, errors: TextOutput): void {
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);
  process.stdout.once('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') errors.write(`${name}: output is lost: ${sentenceOf(error)}\n`);
  });
}

/** At its exit Node restores the modes of its terminals, and aborts if one has hung up. */
function outliveTerminal(): void {
  const descriptors = [0, 1, 2].filter((descriptor) => isatty(descriptor));
  process.once('exit', () => {
    for (const descriptor of descriptors) if (!isatty(descriptor)) closeSync(descriptor);
  });
}

/**
 * Runs a command and sets the process's status; what goes wrong is one sentence on `errors`.
 * @param command gets a terminal on `output`.
 */
export async function runCommand(
  name: string,
  command: (terminal: Terminal) => Promise<void>,
  output: TextOutput = process.stdout,
  errors: TextOutput = process.stderr,
): Promise<void> {
  if (output === process.stdout) {
    outliveOutput(name, errors);
    outliveTerminal();
  }
  try {
    await command(new Terminal(output, nodeClock()));
  } catch (error) {
    errors.write(`${name}: ${sentenceOf(error)}\n`);
    process.exitCode = statusOf(error);
  }
}
