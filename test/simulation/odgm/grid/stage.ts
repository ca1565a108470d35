// The parts of a simulated grid that a story may use. A story runs once the clients have begun and
// before the random faults do, so it can also say how soon something must happen.
import type { Rng } from "#api/base/index.ts";

import type { Network } from "./network.ts";
import type { World } from "./world.ts";

/** The parts that grids of Raft and of Mst have in common. */
export interface Stage<M> {
  readonly world: World;
  readonly network: Network;
  readonly rng: Rng;
  machines(): readonly M[];
  violation(text: string): void;
  /** Counts a fault that was injected. */
  count(fault: string): void;
  trace(line: string): void;
}

/** A story on a stage of this type. */
export interface Story<S> {
  /** Called before any machine sends a message. */
  prepare(stage: S): void;
  tell(stage: S): Promise<void>;
}
