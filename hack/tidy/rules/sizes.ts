// Limits on length. Blank lines and comments do not count, so a limit is never a reason to shorten
// an explanation. Tests and golden data have no limit.
import type { FileFacts, Finding, RuleName } from "../model.ts";
import { isTestOnly } from "./layers.ts";

const LINE_COLUMNS_MAX = 100;
const FUNCTION_LINES_MAX = 70;
const FILE_LINES_MAX = 500;
const BLANK_OR_COMMENT = /^\s*($|\/\/|\/\*|\*([ /]|$))/;

/** Lines, functions and files that are too long. */
export function checkSizes(files: readonly FileFacts[]): readonly Finding[] {
  return files
    .filter((file) => file.syntax !== undefined && !isTestOnly(file.path))
    .filter((file) => !file.path.startsWith("test/"))
    .flatMap((file) => [...longLines(file), ...longFunctions(file), ...longFile(file)]);
}

function longLines(file: FileFacts): readonly Finding[] {
  return file.lines.flatMap((text, index) => {
    const columns = [...text].length;
    if (columns <= LINE_COLUMNS_MAX) return [];
    return [tooLong("line-length", file.path, index + 1, "line", columns, LINE_COLUMNS_MAX)];
  });
}

function longFunctions(file: FileFacts): readonly Finding[] {
  return (file.syntax?.functions ?? []).flatMap(({ name, line, lineCount }) => {
    const size = countCodeLines(file.lines.slice(line - 1, line - 1 + lineCount));
    if (size <= FUNCTION_LINES_MAX) return [];
    return [tooLong("function-length", file.path, line, name, size, FUNCTION_LINES_MAX)];
  });
}

function longFile(file: FileFacts): readonly Finding[] {
  const size = countCodeLines(file.lines);
  if (size <= FILE_LINES_MAX) return [];
  return [tooLong("file-length", file.path, 1, "file", size, FILE_LINES_MAX)];
}

function countCodeLines(lines: readonly string[]): number {
  return lines.filter((line) => !BLANK_OR_COMMENT.test(line)).length;
}

function tooLong(
  rule: RuleName,
  path: string,
  line: number,
  what: string,
  size: number,
  max: number,
): Finding {
  return { rule, path, line, message: `${what}: ${size}, at most ${max}` };
}
