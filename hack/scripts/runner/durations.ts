// The measured duration of each suite. It plans the runs of a machine that has no record yet, and
// divides the shards. `npm test -- --save-durations` takes the figures from this machine's record.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import type { Entry } from "./record.ts";

/** A suite's wall time and CPU time on two cores. */
type Duration = Pick<Entry, "seconds" | "cpuSeconds">;

/** The durations by the name of the suite. */
export type Durations = Readonly<Record<string, Duration>>;

const PATH = join(import.meta.dirname, "durations.json");

/** The committed durations. */
export function readDurations(): Durations {
  return JSON.parse(readFileSync(PATH, "utf8")) as Durations;
}

/** The durations of these suites: from the record where it has both times, or else as they were. */
export function withRecorded(
  durations: Durations,
  names: readonly string[],
  entryOf: (name: string) => Entry,
): Durations {
  const entries = names.toSorted().flatMap((name): (readonly [string, Duration])[] => {
    const { seconds, cpuSeconds } = entryOf(name);
    if (seconds !== undefined && cpuSeconds !== undefined) {
      return [[name, { seconds: Math.ceil(seconds), cpuSeconds: Math.ceil(cpuSeconds) }]];
    }
    const former = durations[name];
    return former === undefined ? [] : [[name, former]];
  });
  return Object.fromEntries(entries);
}

/** Writes one line per suite, as the formatter would, and returns a line with the sums. */
export function saveDurations(durations: Durations): string {
  const lines = Object.entries(durations).map(([name, duration]) => {
    const fields = Object.entries(duration).map(([key, value]) => `"${key}": ${value}`);
    return `  ${JSON.stringify(name)}: { ${fields.join(", ")} }`;
  });
  writeFileSync(PATH, `{\n${lines.join(",\n")}\n}\n`);
  const minutesOf = (key: keyof Duration): number =>
    Math.round(Object.values(durations).reduce((sum, one) => sum + (one[key] ?? 0), 0) / 60);
  const [wall, cpu] = [minutesOf("seconds"), minutesOf("cpuSeconds")];
  return `${lines.length} suites take ${wall} minutes one after the other, and ${cpu} of CPU time`;
}
