/** What is written on the command line: one sentence for whatever is wrong with it. */
import { parseArgs } from 'node:util';

import { withoutLogin } from '@ganglion/runtime';

import { AppError } from '../errors.js';

/** The options of a command: those of type `string` take a value. */
export type FlagKinds = Readonly<Record<string, { readonly type: 'string' | 'boolean' }>>;

export function usage(message: string): AppError {
  return new AppError('APP_USAGE', message);
}

/** The options that were given. */
export class Flags<Kinds extends FlagKinds> {
  /** What is no option, in order. */
  readonly positionals: readonly string[];
  readonly #texts = new Map<keyof Kinds & string, string>();

  /** @throws AppError APP_USAGE naming what is unknown, given twice, or has no value */
  constructor(kinds: Kinds, args: readonly string[]) {
    const { tokens } = parseArgs({
      args: [...args], options: { ...kinds }, strict: false, allowPositionals: true, tokens: true,
    });
    const positionals: string[] = [];
    for (const token of tokens) {
      if (token.kind === 'positional') positionals.push(token.value);
      if (token.kind !== 'option') continue;
      const isNextOption = token.inlineValue === false && token.value.startsWith('--');
      this.#take(kinds, token.name, token.rawName, isNextOption ? undefined : token.value);
    }
    this.positionals = positionals;
  }

  #take(kinds: Kinds, name: string, rawName: string, value: string | undefined): void {
    if (!Object.hasOwn(kinds, name)) {
      const known = Object.keys(kinds).map((option) => `--${option}`).join(', ');
      throw usage(`unknown option ${rawName}; known are ${known}`);
    }
    if (this.#texts.has(name)) throw usage(`--${name} was given twice`);
    const isText = kinds[name]?.type === 'string';
    if (isText && (value === undefined || value === '')) throw usage(`--${name} needs a value`);
    if (!isText && value !== undefined) {
      throw usage(`--${name} takes no value, it was given ${withoutLogin(value)}`);
    }
    this.#texts.set(name, value ?? '');
  }

  has(name: keyof Kinds & string): boolean {
    return this.#texts.has(name);
  }

  text(name: keyof Kinds & string): string | undefined {
    return this.#texts.get(name);
  }

  /** @throws AppError APP_USAGE unless it is from 1 to `max` */
  integer(name: keyof Kinds & string, max: number): number | undefined {
    const text = this.#texts.get(name);
    if (text === undefined) return undefined;
    const value = Number(text);
    if (/^\d{1,15}$/.test(text) && value >= 1 && value <= max) return value;
    throw usage(`--${name} is "${withoutLogin(text)}", it must be an integer from 1 to ${max}`);
  }
}
