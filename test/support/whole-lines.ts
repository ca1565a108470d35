// Reads a log that another program is writing: its last line may be half written.
import { readFile } from "node:fs/promises";

const NEWLINE = 10;

/** The complete lines of a file from byte `from` on, and the byte at which the next one begins. */
export async function readWholeLines(
  path: string,
  from = 0,
): Promise<{ readonly lines: readonly string[]; readonly end: number }> {
  const bytes = (await readFile(path)).subarray(from);
  const whole = bytes.subarray(0, bytes.lastIndexOf(NEWLINE) + 1);
  const lines = whole.toString().split("\n");
  return { lines: lines.filter((line) => line !== ""), end: from + whole.length };
}
