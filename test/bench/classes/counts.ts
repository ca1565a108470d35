// Reads the counts of probe.ts from the processes of our servers.
import { existsSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { pathToFileURL } from "node:url";

import type { Server } from "./server.ts";

/** The counted quantities with their units. docs/benchmarks/classes.md defines them. */
export const QUANTITIES = {
  cpu: "us",
  bytes: "bytes",
  promises: "promises",
  encodings: "encodings",
  messages: "messages",
  records: "records",
  syncs: "syncs",
} as const;

/** Some quantities of one process. */
export type Counts = Readonly<Partial<Record<keyof typeof QUANTITIES, number>>>;

/** The passes in the order in which they must run: each slows the processes for good. */
export const PASSES = ["work", "encodings"] as const;
/** One of {@link PASSES}. */
export type Pass = (typeof PASSES)[number];

/** The probes of a group of servers. Each listens on a socket in one folder, named by its pid. */
export class Probes {
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** The environment that loads the probe into a program and its children. */
  get env(): Readonly<Record<string, string>> {
    const probe = pathToFileURL(join(import.meta.dirname, "probe.ts")).href;
    return { NODE_OPTIONS: `--import=${probe}`, BENCH_PROBES: this.#folder };
  }

  /** The totals of the pass, for each process that has a probe. */
  async read(server: Server, pass: Pass): Promise<ReadonlyMap<string, Counts>> {
    const totals = new Map<string, Counts>();
    for (const { name, pid } of server.processes()) {
      const path = join(this.#folder, `${pid}`);
      if (!existsSync(path)) continue;
      const counts = JSON.parse(await text(connect(path).end(pass))) as Counts;
      totals.set(
        name,
        combined(totals.get(name) ?? {}, counts, (one, two) => one + two),
      );
    }
    return totals;
  }
}

/** Combines each quantity of `second` with that of `first`, where a missing one is 0. */
export function combined(
  first: Counts,
  second: Counts,
  combine: (first: number, second: number) => number,
): Counts {
  const entries = Object.entries(second) as [keyof Counts, number][];
  return Object.fromEntries(entries.map(([key, value]) => [key, combine(first[key] ?? 0, value)]));
}
