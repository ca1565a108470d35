// From source to report: compile, write, load, construct.
import { writeFile } from "node:fs/promises";

import { errorMessage } from "#api/base/index.ts";
import type { CodeReport } from "#api/workload/code.ts";

import { compileClass } from "./compile.ts";
import { loadClass, reportOf } from "./load.ts";

const PROBLEMS_SHOWN = 5;

/** A source that cannot run; the message says file, line and fault. */
export class SourceError extends Error {
  override readonly name = "SourceError";
}

/** Compiles the source of `file` to the module `path`, loads it, returns the class's methods. */
export async function checkSource(source: string, file: string, path: string): Promise<CodeReport> {
  const compiled = await compileClass(source, file);
  if (compiled.kind === "invalid") {
    throw new SourceError(compiled.problems.slice(0, PROBLEMS_SHOWN).join("\n"));
  }
  await writeFile(path, compiled.code);
  try {
    return reportOf(await loadClass(path));
  } catch (cause: unknown) {
    throw new SourceError(faultOf(cause, file), { cause });
  }
}

/** What is wrong with a module that does not load, after its place in the source. */
export function faultOf(cause: unknown, file: string): string {
  return `${placeOf(cause, file)}: ${errorMessage(cause)}`;
}

/** File, line and column of the source in the stack of an error; the file where it has none. */
function placeOf(cause: unknown, file: string): string {
  const stack = cause instanceof Error ? (cause.stack ?? "") : "";
  const at = stack.indexOf(`${file}:`);
  return /^[^\s:)]+:\d+:\d+/.exec(at === -1 ? "" : stack.slice(at))?.[0] ?? file;
}
