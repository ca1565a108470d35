import type { GrpcFailure } from "#workloads/platform/index.ts";

import { refuse } from "../../base/errors.ts";
import type { Shard } from "../shard.ts";

/** Most operations that wait for the successor. Each belongs to a call that is running. */
const WAITING_MAX = 10_000;

/**
 * Ends the writes of a Basic shard whose partition is converted to Raft. A closed gate never opens
 * again: the Raft shard succeeds the Basic one, and calls that were running finish there.
 */
export class WriteGate {
  readonly #partition: number;
  /** Filled by `defer` while the gate is closed, and emptied by `handOver`. */
  #waiting: ((successor: Shard) => void)[] = [];
  #successor: Shard | undefined;
  #isClosed = false;

  constructor(partition: number) {
    this.#partition = partition;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** The refusal of new writes; undefined while the gate is open. Callers wait and retry. */
  get refusal(): GrpcFailure | undefined {
    return this.#isClosed ? this.#converting() : undefined;
  }

  close(): void {
    this.#isClosed = true;
  }

  /** Runs an operation on the successor once there is one. Calls `refused` if too many wait. */
  defer(run: (successor: Shard) => void, refused: (failure: GrpcFailure) => void): void {
    if (this.#successor !== undefined) run(this.#successor);
    else if (this.#waiting.length < WAITING_MAX) this.#waiting.push(run);
    else refused(this.#converting());
  }

  /** Runs the deferred operations, in order, on a shard that accepts writes. */
  handOver(successor: Shard): void {
    this.#successor = successor;
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const run of waiting) run(successor);
  }

  /**
   * Gateways and members of every release wait for a moving slot, so the refusal uses the reason of
   * a moving slot.
   */
  #converting(): GrpcFailure {
    return refuse("SLOT_MOVING", `partition ${this.#partition} is being converted to Raft`);
  }
}
