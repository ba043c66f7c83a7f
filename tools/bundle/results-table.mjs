/** The table of docs/results.md: the goals for an NVIDIA GPU, and what a run says of each. */

const number = (value) => value.toLocaleString('en-US', { maximumSignificantDigits: 4 });

/** A goal's `read` takes the main lines of both sides, and gives its text and whether it is met. */
const ratio = (figure, bench, peer, least) => ({
  figure, bench, peer, goal: `≥ ${least} of \`${peer}\``,
  read: (ours, theirs) => [
    `${(ours.value / theirs.value).toFixed(3)}: ${number(ours.value)} against ` +
      `${number(theirs.value)} ${ours.unit} (${theirs.note.split(';')[0]})`,
    ours.value >= least * theirs.value,
  ],
});

export const GOALS = Object.freeze([
  ratio('bf16 product, 4,096', 'gemm/bf16-4096', 'cublaslt', 0.95),
  ratio('bf16 product, 8,192', 'gemm/bf16-8192', 'cublaslt', 0.95),
  ratio('attention, forward and backward', 'attention/bf16', 'pytorch', 0.9),
  ratio('GPT-2 124M, tokens a second', 'train/gpt2-124m', 'pytorch', 1),
  {
    figure: 'launch of a step with graphs', bench: 'dispatch/launch-cuda', goal: '≤ 20 µs',
    read: ({ value: nanoseconds }) => [`${number(nanoseconds / 1_000)} µs`, nanoseconds <= 20_000],
  },
  {
    // The case refuses a sample whose weights are not those of the run that warmed it up.
    // Shorter runs neither meet the goal nor miss it.
    figure: 'two runs of 100 steps', bench: 'train/gpt2-124m', goal: 'the same weights',
    read: ({ samples, completed, check }) =>
      [`${samples + 1} runs of ${completed} steps: ${check}`, completed >= 100 || undefined],
  },
]);

export const argumentsOf = (bench) => bench.replace('/', ' --case ').split(' ');

function benchCells({ peer, read }, lines) {
  const subjects = peer === undefined ? ['ganglion'] : ['ganglion', peer];
  const sides = subjects.map((name) => lines.find(({ subject }) => subject === name));
  for (const [index, line] of sides.entries()) {
    const ours = index === 0 ? '' : `; ours ${number(sides[0].value)} ${sides[0].unit}`;
    if (line === undefined || line.completed !== line.intended)
      return [`${subjects[index]} failed${ours}`, false];
    if (line.skipped !== undefined) return [`not measured (${line.skipped})${ours}`];
  }
  return read(...sides);
}

function kitCells({ status, passed, failed, skipped }) {
  return [`${passed} passed, ${failed} failed, ${skipped} skipped`, status === 0 && passed > 1];
}

const row = (figure, goal, command, [text, isMet] = ['not measured']) =>
  [figure, goal, text, { true: 'yes', false: 'no' }[isMet] ?? '', `\`ganglion ${command}\``];

/**
 * `run` has the counts of the `kit`, and the JSON `lines` of each benchmark by its name. Without
 * one nothing is measured.
 */
export function resultsTable(run) {
  const head = ['figure', 'goal', 'result', 'met', 'command'];
  return [
    head,
    head.map(() => '---'),
    row('conformance kits', 'no case fails', 'kits cuda', run && kitCells(run.kit)),
    ...GOALS.map((one) => row(one.figure, one.goal, `bench ${argumentsOf(one.bench).join(' ')}`,
      run && benchCells(one, run.lines[one.bench]))),
  ].map((cells) => `| ${cells.join(' | ')} |\n`).join('');
}
