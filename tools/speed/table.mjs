/**
 * Goals beside what was measured. `runs` has, by the name of a case, the `date` and `machine` of
 * its last run and the `lines` that it printed.
 */

const number = (value) => value.toLocaleString('en-US', { maximumSignificantDigits: 3 });

function lineOf(run, subject, metric) {
  const lines = run?.lines.filter((line) => line.subject === subject) ?? [];
  const named = lines.find((line) => line.metric === metric);
  return subject === 'ganglion' && metric !== undefined ? named : named ?? lines[0];
}

/** Our line, the peer's, and the figure that the goal is about; undefined where one is missing. */
function measure({ bench, metric, peer }, runs) {
  const ours = lineOf(runs[bench], 'ganglion', metric);
  if (ours === undefined) return undefined;
  if (peer === undefined) return { ours, figure: ours.value };
  const theirs = lineOf(runs[bench], peer, ours.metric);
  return theirs && { ours, theirs, figure: ours.value / theirs.value };
}

const isBounded = ({ least, most }) => (least ?? most) !== undefined;
const meets = ({ least = -Infinity, most = Infinity }, figure) => figure >= least && figure <= most;

function boundOf({ least, most }) {
  if (least !== undefined) return `≥ ${number(least)}`;
  return most === undefined ? '' : `≤ ${number(most)}`;
}

function cellsOf(goal, runs) {
  const name = `\`${goal.bench}\`${goal.metric === undefined ? '' : `, ${goal.metric}`}`;
  const found = measure(goal, runs);
  if (found === undefined) return [name, 'not measured', '', '', '', boundOf(goal), ''];
  const { ours, theirs, figure } = found;
  const verdict = meets(goal, figure) ? 'yes' : '**no**';
  return [
    name,
    `${number(ours.value)} ${ours.unit}`,
    `${number(ours.min)} to ${number(ours.max)}`,
    ...(theirs ? [`\`${goal.peer}\` ${number(theirs.value)}`, number(figure)] : ['', '']),
    boundOf(goal),
    isBounded(goal) ? verdict : '',
  ];
}

/** A table with a row for each goal, and below it how many are met, and where and when. */
export function speedTable(goals, runs) {
  const head = ['case', 'median', 'samples from', "peer's median", 'ratio', 'goal', 'met'];
  const rows = [head, head.map(() => '---'), ...goals.map((goal) => cellsOf(goal, runs))];
  const met = rows.filter((cells) => cells.at(-1) === 'yes').length;
  const places = new Set(goals.flatMap(({ bench }) =>
    bench in runs ? [` Run on ${runs[bench].date}: ${runs[bench].machine}.`] : []));
  const summary = `${met} of ${goals.filter(isBounded).length} goals are met.`;
  return `${rows.map((cells) => `| ${cells.join(' | ')} |\n`).join('')}\n` +
    `${summary}${[...places].join('')}\n`;
}

/** The document with the table of its goals at each `<!-- speed: name -->`. */
export function withSpeed(text, goals, runs) {
  return text.replace(/(<!-- speed: (\w+) -->\n)[\s\S]*?(<!-- \/speed -->)/g,
    (_all, open, name, close) => `${open}${speedTable(goals[name], runs)}${close}`);
}
