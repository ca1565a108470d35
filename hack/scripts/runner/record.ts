// The record of passes. A suite is proven while its inputs have the hash of its last pass. Each
// suite has its own file in the cache folder, so clones share the record without a lock.
import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { errorMessage } from "#api/base/index.ts";

import type { Verdict } from "./verdicts.ts";

/** The recorded history of one suite. Empty if the suite has never run. */
export interface Entry {
  /** The last pass: the hash of its inputs, and its number of tests. A failure removes it. */
  readonly pass?: { readonly inputs: string; readonly tests: number };
  /** The wall time of the last run that passed tests and failed none, and on Linux its CPU time. */
  readonly seconds?: number;
  readonly cpuSeconds?: number;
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
  { passed, failed, skipped, ...duration }: Verdict,
  inputs: string | undefined,
  runStartMs: number,
): Entry {
  if (failed > 0) return { ...timesOf(before), hasFailed: true };
  if (skipped > 0 || passed === 0 || inputs === undefined) {
    return { ...timesOf(passed === 0 ? before : duration), unprovenSinceMs: runStartMs };
  }
  return { pass: { inputs, tests: passed }, ...timesOf(duration) };
}

function timesOf({ seconds, cpuSeconds }: Entry): Entry {
  if (seconds === undefined) return {};
  return cpuSeconds === undefined ? { seconds } : { seconds, cpuSeconds };
}

/**
 * Orders unproven suites, lowest first: failed ones, those that never ran, then by age. A date in
 * the future comes from a wrong clock, and counts as never.
 */
export function unprovenSinceOf(entry: Entry, runStartMs: number): number {
  if (entry.hasFailed === true) return -1;
  const sinceMs = entry.unprovenSinceMs ?? (entry.pass === undefined ? 0 : runStartMs);
  return sinceMs > runStartMs ? 0 : sinceMs;
}

/** The entries in a folder. The record is a cache, so a fault of its files never ends a run. */
export class PassRecord {
  readonly #folder: string;
  readonly #warn: (line: string) => void;
  /** Set by the first write that fails, so that only this one is reported. */
  #hasWarned = false;

  constructor(folder: string, warn: (line: string) => void = console.error) {
    this.#folder = folder;
    this.#warn = warn;
  }

  /** A file that is missing, damaged or unreadable counts as empty, so its suite runs again. */
  read(name: string): Entry {
    try {
      return (JSON.parse(readFileSync(this.#pathOf(name), "utf8")) as Entry | null) ?? {};
    } catch {
      return {};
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
    try {
      mkdirSync(this.#folder, { recursive: true });
      writeFileSync(`${path}.${process.pid}`, JSON.stringify(entry));
      renameSync(`${path}.${process.pid}`, path);
    } catch (cause) {
      if (!this.#hasWarned) this.#warn(`results are not recorded: ${errorMessage(cause)}`);
      this.#hasWarned = true;
    }
  }

  #pathOf(name: string): string {
    return join(this.#folder, `${encodeURIComponent(name)}.json`);
  }
}
