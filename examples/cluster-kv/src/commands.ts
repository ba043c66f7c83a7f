/** What members agree on, and how one that the log has left behind gets the values of another. */
import type { Consensus } from '@ganglion/distribution';

export type Command = { kind: 'set'; key: string; value: string } | { kind: 'want' }
  | { kind: 'part'; at: number; number: number; text: string };
export type Snapshot = [index: number, entries: [key: string, value: string][]];

export const encode = (data: Command | Snapshot): Uint8Array => Buffer.from(JSON.stringify(data));
export const decode = <T>(bytes: Uint8Array): T => JSON.parse(new TextDecoder().decode(bytes));

/** The answer to the `want` at an index, the same on all members. An empty part ends it. */
export function partsOf(at: number, values: ReadonlyMap<string, string>): readonly Command[] {
  const texts = JSON.stringify([...values]).match(/[^]{1,131072}/g) ?? [];
  return [...texts, ''].map((text, number) => ({ kind: 'part', at, number, text }));
}

/** Undefined if the consensus stops first. It asks again now and then: who answers may die. */
export async function fetchSnapshot(consensus: Consensus): Promise<Snapshot | undefined> {
  const ask = (): Promise<number> => consensus.propose(encode({ kind: 'want' }));
  const from = await ask();
  let asking: Promise<unknown> | undefined;
  const askAgain = (): unknown => asking ??= ask().catch(() => {}).then(() => (asking = undefined));
  using _ = setInterval(askAgain, 10_000);
  const [later, answers] = [new Map<string, string>(), {} as Record<number, string[]>];
  for await (const { index, command: bytes } of consensus.committed(from)) {
    const command = decode<Command>(bytes);
    if (command.kind === 'set') later.set(command.key, command.value);
    if (command.kind !== 'part' || command.at < from) continue;
    const texts = answers[command.at] ??= [];
    texts[command.number] = command.text;
    if (command.text === '') return [index, [...JSON.parse(texts.join('')), ...later]];
  }
  return undefined;
}
