/** Type-checks examples that stand in documents, each as a module of its own. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import {
  API, flattenDiagnosticMessage, ModuleKind, ModuleResolutionKind, ScriptTarget,
} from 'typescript/sync';

const OPTIONS = {
  target: ScriptTarget.ES2025,
  lib: ['lib.es2025.d.ts'],
  types: ['node'],
  module: ModuleKind.NodeNext,
  moduleResolution: ModuleResolutionKind.NodeNext,
  strict: true,
  noEmit: true,
  skipLibCheck: true,
};

function diagnosticsOf(names) {
  using compiler = new API();
  const program = compiler.createProgram(names, OPTIONS);
  return [
    ...program.getProgramDiagnostics(),
    ...program.getSyntacticDiagnostics(),
    ...program.getGlobalDiagnostics(),
    ...program.getSemanticDiagnostics(),
  ];
}

/**
 * Sentences about blocks that do not compile. `blocks` are `[{ path, line, code }]`; packages are
 * resolved from `folder`, which is emptied.
 */
export function compileBlocks(blocks, folder) {
  if (blocks.length === 0) return [];
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }\n');
  const files = new Map();
  for (const [index, block] of blocks.entries()) {
    const file = join(folder, `block-${index}.ts`);
    writeFileSync(file, `${block.code}\nexport {};\n`);
    files.set(basename(file), block);
  }
  const names = [...files.keys()].map((name) => join(folder, name));
  return diagnosticsOf(names).map((diagnostic) => {
    const { fileName, startPosition } = diagnostic;
    const text = flattenDiagnosticMessage(diagnostic, ' ');
    const block = fileName === undefined ? undefined : files.get(basename(fileName));
    if (block === undefined) return `example: ${text}`;
    return `${block.path}:${block.line + 1 + startPosition.line} does not compile: ${text}`;
  });
}
