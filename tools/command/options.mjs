/**
 * The command line of a verb: `--help` prints the usage, anything not understood ends the process
 * with one sentence and status 2.
 */
import { parseArgs } from 'node:util';

export const MISUSED = 2;

/** Ends the process with one sentence on standard error. */
export function fail(message, status) {
  process.stderr.write(`${message}\n`);
  process.exit(status);
}

/**
 * What `argv` says, or the sentence about it: `{ values }`, `{ help: true }` or `{ fault }`.
 * `options` are those of parseArgs; none of them is called help.
 */
export function parseOptions(argv, options) {
  try {
    const known = { ...options, help: { type: 'boolean' } };
    const { values } = parseArgs({ args: argv, options: known });
    return values.help ? { help: true } : { values };
  } catch (error) {
    const names = [...Object.keys(options), 'help'].map((name) => `--${name}`);
    return { fault: `${firstSentence(error.message)}: known are ${names.join(', ')}` };
  }
}

/** parseArgs goes on about `--` and positional arguments, which no verb takes. */
const firstSentence = (message) => message.split(/[.\n]/)[0].replaceAll("'", '');

/** The options of this process. `check` gives a sentence about values that contradict, if any. */
export function readOptions(usage, options, check = () => undefined) {
  const { values, help, fault } = parseOptions(process.argv.slice(2), options);
  if (help) {
    process.stdout.write(`${usage}\n`);
    process.exit(0);
  }
  const sentence = fault ?? check(values);
  if (sentence !== undefined) fail(sentence, MISUSED);
  return values;
}

/**
 * `readOptions` for a command whose options are integers, each within its `[min, max]`, but for
 * `choices`: each of those is one of its words, the first by default.
 */
export function readIntegers(usage, ranges, defaults, choices = {}) {
  const names = Object.keys({ ...ranges, ...choices });
  const known = Object.fromEntries(names.map((name) => [name, { type: 'string' }]));
  const given = readOptions(usage, known);
  const chosen = Object.entries(choices).map(([name, words]) => {
    const word = given[name] ?? words[0];
    if (!words.includes(word)) fail(`--${name} is ${word}, must be ${words.join(' or ')}`, MISUSED);
    return [name, word];
  });
  const integers = Object.entries(ranges).map(([name, [min, max]]) => {
    const value = given[name] === '' ? Number.NaN : Number(given[name] ?? defaults[name]);
    const isFine = Number.isInteger(value) && value >= min && value <= max;
    if (!isFine) fail(`--${name} is ${given[name]}, must be an integer ${min} to ${max}`, MISUSED);
    return [name, value];
  });
  return Object.fromEntries([...integers, ...chosen]);
}
