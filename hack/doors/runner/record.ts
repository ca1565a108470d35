// The record of passes. A suite is proven while its inputs have the hash of its last pass. Each
// suite has its own file in the cache folder, so clones share the record without a lock.
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import type { Verdict } from "./verdicts.ts";

/** What the record knows of one suite. Empty if the suite has never run. */
export interface Entry {
  /** The last pass: the hash of its inputs, and its number of tests. A failure removes it. */
  readonly pass?: { readonly inputs: string; readonly tests: number };
  /** The duration of the last pass. */
  readonly seconds?: number;
  /** The start of the first run that found the suite unproven. A pass removes it. */
  readonly unprovenSinceMs?: number;
  /** Set by a failure, and removed by the next run without one. */
  readonly hasFailed?: true;
}

/**
 * The entry after a suite has ended in the run that began at `runStartMs`. `inputs` is undefined if
 * they changed meanwhile. A suite that skipped tests stays unproven, but loses its place.
 */
export function entryAfter(
  before: Entry,
  { passed, failed, skipped, seconds }: Verdict,
  inputs: string | undefined,
  runStartMs: number,
): Entry {
  const duration = before.seconds === undefined ? {} : { seconds: before.seconds };
  if (failed > 0) return { ...duration, hasFailed: true };
  if (skipped > 0 || passed === 0 || inputs === undefined) {
    return { ...duration, unprovenSinceMs: runStartMs };
  }
  return { pass: { inputs, tests: passed }, seconds };
}

/** Orders unproven suites, lowest first: failed ones, those that never ran, then by age. */
export function unprovenSinceOf(entry: Entry, runStartMs: number): number {
  if (entry.hasFailed === true) return -1;
  return entry.unprovenSinceMs ?? (entry.pass === undefined ? 0 : runStartMs);
}

/** The entries in a folder. */
export class PassRecord {
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** A file that a power failure has torn counts as empty, so its suite runs again. */
  read(name: string): Entry {
    const path = this.#pathOf(name);
    try {
      return existsSync(path) ? (JSON.parse(readFileSync(path, "utf8")) as Entry) : {};
    } catch (cause) {
      if (cause instanceof SyntaxError) return {};
      throw cause;
    }
  }

  /** Stores the result of {@link entryAfter}. */
  add(name: string, verdict: Verdict, inputs: string | undefined, runStartMs: number): void {
    this.#write(name, entryAfter(this.read(name), verdict, inputs, runStartMs));
  }

  /** Starts the suite's waiting time if this is the first run to find its pass outdated. */
  markOutdated(name: string, inputs: string, runStartMs: number): void {
    const entry = this.read(name);
    if (entry.pass === undefined || entry.pass.inputs === inputs) return;
    this.#write(name, { unprovenSinceMs: runStartMs, ...entry });
  }

  #write(name: string, entry: Entry): void {
    const path = this.#pathOf(name);
    mkdirSync(this.#folder, { recursive: true });
    writeFileSync(`${path}.${process.pid}`, JSON.stringify(entry));
    renameSync(`${path}.${process.pid}`, path);
  }

  #pathOf(name: string): string {
    return join(this.#folder, `${encodeURIComponent(name)}.json`);
  }
}
