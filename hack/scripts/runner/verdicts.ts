// Follows the results that hack/jest-file-reporter.mjs writes while Jest runs.
import { readFileSync, writeFileSync } from "node:fs";

/** How one suite ended: its tests by outcome, and its duration. */
export interface Verdict {
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
  readonly seconds: number;
  /** Measured on Linux only. */
  readonly cpuSeconds?: number;
}

/** The verdict of a test file, named by its path below the root. */
export interface FileVerdict extends Verdict {
  readonly file: string;
}

const POLL_MS = 500;

/** Empties the file at `path`, and reports each line that is added to it while `run` runs. */
export async function followVerdicts<Result>(
  path: string,
  report: (verdict: FileVerdict) => void,
  run: () => Promise<Result>,
): Promise<Result> {
  writeFileSync(path, "");
  let reported = 0;
  const poll = (): void => {
    // The text after the last newline is empty, or a line that is still being written.
    const lines = readFileSync(path, "utf8").split("\n").slice(reported, -1);
    reported += lines.length;
    for (const line of lines) report(JSON.parse(line) as FileVerdict);
  };
  const timer = setInterval(poll, POLL_MS);
  try {
    return await run();
  } finally {
    clearInterval(timer);
    poll();
  }
}
