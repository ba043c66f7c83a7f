/** The syntax of routines (routines.ts), and its parser. What is not named here is refused. */
import assert from 'node:assert/strict';

/** A word of an array. */
export interface Element {
  readonly kind: 'element';
  readonly array: string;
  readonly index: Expression;
}

/** An integer, or a condition. */
export type Expression =
  | Element
  | { readonly kind: 'number'; readonly value: number }
  | { readonly kind: 'variable'; readonly name: string }
  | { readonly kind: 'atomic'; readonly name: string; readonly operands: readonly Expression[] }
  | {
    readonly kind: 'binary'; readonly operator: string;
    readonly left: Expression; readonly right: Expression;
  };

/** `declare` is `const` or `let`; `assign` is `=`, `+=` or `-=`. */
export type Statement =
  | { readonly kind: 'block'; readonly body: readonly Statement[] }
  | { readonly kind: 'declare'; readonly name: string; readonly value: Expression }
  | { readonly kind: 'assign'; readonly target: Expression; readonly value: Expression }
  | { readonly kind: 'return' | 'effect'; readonly value: Expression }
  | { readonly kind: 'prefetchRead' | 'prefetchWrite'; readonly index: Expression }
  | { readonly kind: 'while'; readonly test: Expression; readonly body: Statement }
  | {
    readonly kind: 'if'; readonly test: Expression;
    readonly body: Statement; readonly otherwise: Statement;
  };

/** A function declaration. */
export interface Routine {
  readonly name: string;
  readonly parameters: readonly string[];
  readonly body: Statement;
}

const TOKEN = /\w+|[=!]==|[-+<>]=|&&|\|\||--|<<|>>|\S/g;
const NAME = /^[a-z]\w*$/i;
const DECIMAL = /^(0|[1-9]\d*)$/;
/** From the weakest. */
const LEVELS = ['||', '&&', '|', '^', '&', '=== !==', '< <= > >=', '<< >>', '+ -', '*'];
const PRECEDENCE = new Map(LEVELS.flatMap((operators, level) =>
  operators.split(' ').map((operator) => [operator, level] as const)));
const NOTHING: Statement = { kind: 'block', body: [] };

/** @throws AssertionError with the tokens around the first that does not fit */
export function parseRoutines(text: string): readonly Routine[] {
  return new Parser(text).routines();
}

/** Recursive descent, with precedence climbing for operators. */
class Parser {
  readonly #tokens: readonly string[];
  #at = 0;

  constructor(text: string) {
    this.#tokens = text.match(TOKEN) ?? [];
  }

  routines(): readonly Routine[] {
    const routines: Routine[] = [];
    while (this.#at < this.#tokens.length) {
      this.#expect('function');
      const name = this.#take(NAME);
      const parameters = this.#list(() => this.#take(NAME));
      routines.push({ name, parameters, body: this.#statement() });
    }
    return routines;
  }

  #statement(): Statement {
    if (this.#accept('{')) {
      const body: Statement[] = [];
      while (!this.#accept('}')) body.push(this.#statement());
      return { kind: 'block', body };
    }
    if (this.#accept('if')) {
      const test = this.#between('(', ')');
      const body = this.#statement();
      const otherwise = this.#accept('else') ? this.#statement() : NOTHING;
      return { kind: 'if', test, body, otherwise };
    }
    if (this.#accept('while'))
      return { kind: 'while', test: this.#between('(', ')'), body: this.#statement() };
    if (this.#accept('const') || this.#accept('let'))
      return { kind: 'declare', name: this.#take(NAME), value: this.#between('=', ';') };
    if (this.#accept('return')) return { kind: 'return', value: this.#before(';') };
    for (const kind of ['prefetchRead', 'prefetchWrite'] as const) {
      if (!this.#accept(kind)) continue;
      const index = this.#between('(', ')');
      this.#expect(';');
      return { kind, index };
    }
    const target = this.#operand();
    if (this.#accept(';')) return { kind: 'effect', value: target };
    if (this.#accept('=')) return { kind: 'assign', target, value: this.#before(';') };
    const [operator] = this.#take(/^[-+]=$/);
    const right = this.#before(';');
    return { kind: 'assign', target, value: { kind: 'binary', operator, left: target, right } };
  }

  #expression(weakest = 0): Expression {
    let left = this.#operand();
    for (;;) {
      const operator = this.#tokens[this.#at];
      const level = PRECEDENCE.get(operator) ?? -1;
      if (level < weakest) return left;
      this.#at += 1;
      left = { kind: 'binary', operator, left, right: this.#expression(level + 1) };
    }
  }

  #operand(): Expression {
    if (this.#accept('(')) return this.#before(')');
    if (this.#accept('atomics')) {
      this.#expect('.');
      const name = this.#take(NAME);
      return { kind: 'atomic', name, operands: this.#list(() => this.#expression()) };
    }
    if (!NAME.test(this.#tokens[this.#at])) {
      const value = (this.#accept('-') ? -1 : 1) * Number(this.#take(DECIMAL));
      return value === (value | 0) ? { kind: 'number', value } : this.#refuse('32 bits');
    }
    const name = this.#take(NAME);
    if (this.#accept('[')) return { kind: 'element', array: name, index: this.#before(']') };
    return { kind: 'variable', name };
  }

  #list<T>(item: () => T): readonly T[] {
    const items: T[] = [];
    this.#expect('(');
    while (!this.#accept(')')) {
      if (items.length > 0) this.#expect(',');
      items.push(item());
    }
    return items;
  }

  #between(open: string, close: string): Expression {
    this.#expect(open);
    return this.#before(close);
  }

  #before(close: string): Expression {
    const expression = this.#expression();
    this.#expect(close);
    return expression;
  }

  #accept(token: string): boolean {
    if (this.#tokens[this.#at] !== token) return false;
    this.#at += 1;
    return true;
  }

  #expect(token: string): void {
    if (!this.#accept(token)) this.#refuse(token);
  }

  #take(pattern: RegExp): string {
    if (!pattern.test(this.#tokens[this.#at] ?? '')) this.#refuse(String(pattern));
    return this.#tokens[this.#at++];
  }

  #refuse(expected: string): never {
    const around = this.#tokens.slice(Math.max(0, this.#at - 4), this.#at + 4).join(' ');
    return assert.fail(`a routine needs ${expected} in: ${around}`);
  }
}
