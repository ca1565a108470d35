// What an interrupted `npm test -- --all` has finished. The next such run on the same tree
// continues behind it. A failure is remembered like a success: continuing is no retry.
import { randomInt } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";

import type { StepResult } from "./tally.ts";

/** A finished batch. */
export interface Finished {
  readonly names: readonly string[];
  readonly result: StepResult;
}

/** The state of one run of `--all`. */
export interface Progress {
  /** Names the content of the tree and the steps of the run. */
  readonly key: string;
  /** Drawn when the run begins, and kept when it continues. */
  readonly firstNewSeed: number;
  readonly finished: readonly Finished[];
}

/** The saved progress if it has this key, or else that of a new run with new seeds. */
export function parseProgress(saved: string | undefined, key: string): Progress {
  const progress = saved === undefined ? undefined : (JSON.parse(saved) as Progress);
  if (progress?.key === key) return progress;
  return { key, firstNewSeed: randomInt(10_000_000, 2_000_000_000), finished: [] };
}

/** Keeps progress in a file, which is replaced as a whole so that a kill cannot tear it. */
export class ProgressFile {
  readonly #path: string;
  #progress: Progress;

  constructor(path: string, key: string) {
    this.#path = path;
    this.#progress = parseProgress(existsSync(path) ? readFileSync(path, "utf8") : undefined, key);
  }

  get progress(): Progress {
    return this.#progress;
  }

  add(finished: Finished): void {
    this.#progress = { ...this.#progress, finished: [...this.#progress.finished, finished] };
    mkdirSync(dirname(this.#path), { recursive: true });
    writeFileSync(`${this.#path}.part`, JSON.stringify(this.#progress));
    renameSync(`${this.#path}.part`, this.#path);
  }

  /** The run has ended: the next one starts from the beginning. */
  remove(): void {
    rmSync(this.#path, { force: true });
  }
}
