// Turns an error that escapes from a seed into a violation of that seed. Otherwise the error would
// end the worker and the whole run without naming the seed.
import type { EventEmitter } from "node:events";
import { setImmediate } from "node:timers/promises";
import { inspect } from "node:util";

import type { SeedOptions, SeedReport } from "./suite.ts";

/** Runs a seed and never rejects. The process must run no other seed meanwhile. */
export async function runCatchingEscapes(
  run: (options: SeedOptions) => Promise<SeedReport>,
  options: SeedOptions,
  events: EventEmitter = process,
): Promise<SeedReport> {
  const escaped: string[] = [];
  const record = (cause: unknown): void => void escaped.push(`escaped: ${inspect(cause)}`);
  events.on("uncaughtException", record);
  const report = await run(options).catch((cause: unknown): SeedReport => {
    record(cause);
    return { seed: options.seed, violations: [], trace: [], faults: {}, writes: 0, digest: "" };
  });
  // Node raises an unhandled rejection only after the pending microtasks have run.
  await setImmediate();
  events.off("uncaughtException", record);
  return { ...report, violations: [...escaped, ...report.violations] };
}
