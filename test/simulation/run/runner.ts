// Runs many seeds on all cores, in plain processes: Jest's module registry and transforms would
// cost more than the seeds, and threads in one process contend with each other, which takes a third
// more time.
import { fork } from "node:child_process";
import { availableParallelism } from "node:os";
import { fileURLToPath } from "node:url";

import type { SeedOptions, SeedReport } from "./suite.ts";

/**
 * V8 flags for the workers. A run creates much short-lived garbage, so a large nursery is collected
 * less often, and an old space that starts large is not marked while it grows. With a worker on
 * every core, no core is left for background threads that collect or compile.
 */
const FLAGS = [
  "--min-semi-space-size=64",
  "--max-semi-space-size=64",
  "--initial-old-space-size=512",
  "--single-threaded",
  "--disable-warning=ExperimentalWarning",
];

/** Options of a run over many seeds. */
export interface RunOptions extends Omit<SeedOptions, "seed"> {
  /** A key of SUITES. */
  readonly suite: string;
  readonly start: number;
  readonly seeds: number;
  /** Seeds to run besides the range. */
  readonly also?: readonly number[];
  /** The number of workers. The default is one per core. */
  readonly workers?: number;
  /** Called for each report, in the order in which they come. */
  readonly onReport?: (report: SeedReport) => void;
}

/** The result of a run over many seeds. */
export interface RunResult {
  readonly seeds: number;
  /** The reports of the failed seeds, sorted by seed. */
  readonly failed: readonly SeedReport[];
  readonly faults: Readonly<Record<string, number>>;
  readonly writes: number;
  readonly elapsedMs: number;
}

/** Runs seeds `start` to `start + seeds - 1`, and those of `also`. Rejects if a seed throws. */
export async function runSeeds(options: RunOptions): Promise<RunResult> {
  const { suite, start, seeds: length, also = [], onReport, workers, ...rest } = options;
  const outside = also.filter((seed) => seed < start || seed >= start + length);
  const seeds = length + outside.length;
  const startedAtMs = performance.now();
  const failed: SeedReport[] = [];
  const faults: Record<string, number> = {};
  let writes = 0;
  let next = start;
  const take = (): SeedOptions | undefined => {
    const seed = next < start + length ? next++ : outside.shift();
    return seed === undefined ? undefined : { ...omitUndefined(rest), seed };
  };
  const see = (report: SeedReport): void => {
    writes += report.writes;
    for (const [name, times] of Object.entries(report.faults)) {
      faults[name] = (faults[name] ?? 0) + times;
    }
    if (report.violations.length > 0) failed.push(report);
    onReport?.(report);
  };
  const count = Math.min(workers ?? availableParallelism(), seeds);
  await Promise.all(Array.from({ length: count }, () => work(suite, take, see)));
  failed.sort((a, b) => a.seed - b.seed);
  return { seeds, failed, faults, writes, elapsedMs: performance.now() - startedAtMs };
}

function omitUndefined<T extends object>(value: T): T {
  return Object.fromEntries(
    Object.entries(value).filter(([, part]) => part !== undefined),
  ) as unknown as T;
}

async function work(
  suite: string,
  take: () => SeedOptions | undefined,
  see: (report: SeedReport) => void,
): Promise<void> {
  const path = fileURLToPath(new URL("worker.ts", import.meta.url));
  const worker = fork(path, [suite], { execArgv: FLAGS });
  try {
    await new Promise<void>((resolve, reject) => {
      let seed: SeedOptions | undefined;
      const give = (): void => {
        seed = take();
        if (seed === undefined) resolve();
        else worker.send(seed);
      };
      worker.on("message", (report: SeedReport) => {
        see(report);
        give();
      });
      worker.on("error", reject);
      worker.on("exit", (code, signal) => {
        reject(new Error(`the worker that ran seed ${seed?.seed} ended with ${code ?? signal}`));
      });
      give();
    });
  } finally {
    worker.kill();
  }
}
