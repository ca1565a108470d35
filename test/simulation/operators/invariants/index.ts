// The invariants of the oaas operator, in addition to those that hold for every operator.
import type { Invariant } from "#controllers/runtime/testing/index.ts";

import type { World } from "../world/world.ts";
import { foreignLabelsStay } from "./foreign-labels.ts";
import { formatByRecord } from "./format-by-record.ts";
import { generations } from "./generations.ts";
import { oneGeneration } from "./one-generation.ts";
import { refusedUntouched } from "./refused-untouched.ts";
import { retention } from "./retention.ts";
import { statusAccepted } from "./status-accepted.ts";

/** All invariants. Each is defined in its own file, which names its source. */
export const INVARIANTS: readonly Invariant<World>[] = [
  foreignLabelsStay,
  formatByRecord,
  generations,
  oneGeneration,
  refusedUntouched,
  retention,
  statusAccepted,
];
