// The phases that compare two sides in one run. docs/benchmarks/classes.md has the method.
import type { Trial } from "./bed.ts";
import { fanOut } from "./fan-out.ts";
import { indexWrites } from "./index-writes.ts";
import { mismatches } from "./mismatches.ts";
import { query } from "./query.ts";
import { sleepers } from "./sleepers.ts";
import { streams } from "./streams.ts";
import { workflows } from "./workflows.ts";

/** With fewer objects, a tenth of them would not give each caller an object of its own. */
export const TRIAL_OBJECTS_MIN = 1_000;

/** All trials by the names of their phases. */
export const TRIALS: ReadonlyMap<string, Trial> = new Map([
  ["sleepers", sleepers],
  ["query", query],
  ["index-writes", indexWrites],
  ["workflows", workflows],
  ["streams", streams],
  ["fan-out", fanOut],
  ["mismatches", mismatches],
]);
