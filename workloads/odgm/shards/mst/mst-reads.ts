// Checks whether an Mst replica has the writes that a read must see, and waits for them if not.
import type { MstReplica } from "#workloads/core/grid/mst/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import { refuse } from "../../base/errors.ts";
import type { Time } from "../../base/timers.ts";
import type { ReadRequest, Standing } from "../shard.ts";

/** The longest time that a read waits for writes of other replicas. */
const WAIT_MS = 500;

interface Missing {
  readonly failure: GrpcFailure;
  /** Whether another pull may bring the missing writes. */
  readonly mayCome: boolean;
}

/** The reads of one shard. */
export class MstReads {
  readonly #partition: number;
  readonly #replica: () => MstReplica;
  readonly #standing: () => Standing;
  readonly #hasGone: (replica: string) => boolean;
  readonly #isOwed: () => boolean;
  readonly #pullSoon: () => void;
  readonly #time: Time;
  readonly #waiting = new Set<() => void>();

  /**
   * `pullSoon` schedules one pull for all calls until it runs. `isOwed` is true if slots have
   * arrived for which another replica may have newer writes. `hasGone` is true if that replica is
   * no longer a member and all its writes are here.
   */
  constructor(options: {
    readonly partition: number;
    readonly replica: () => MstReplica;
    readonly standing: () => Standing;
    readonly hasGone: (replica: string) => boolean;
    readonly isOwed: () => boolean;
    readonly pullSoon: () => void;
    readonly time: Time;
  }) {
    this.#partition = options.partition;
    this.#replica = options.replica;
    this.#standing = options.standing;
    this.#hasGone = options.hasGone;
    this.#isOwed = options.isOwed;
    this.#pullSoon = options.pullSoon;
    this.#time = options.time;
  }

  /** Calls back once: when the required writes are here, or with a failure after the timeout. */
  whenReadable(demand: ReadRequest, done: (failure: GrpcFailure | undefined) => void): void {
    const first = this.#missingFor(demand);
    if (first?.mayCome !== true) {
      done(first?.failure);
      return;
    }
    const end = (failure: GrpcFailure | undefined): void => {
      stop();
      this.#waiting.delete(look);
      done(failure);
    };
    const look = (): void => {
      const missing = this.#missingFor(demand);
      if (missing?.mayCome === true) this.#pullSoon();
      else end(missing?.failure);
    };
    const late = (): void => end(this.#missingFor(demand)?.failure);
    const stop = this.#time.timers.schedule(Math.min(demand.waitMs, WAIT_MS), late);
    this.#waiting.add(look);
    this.#pullSoon();
  }

  /** Checks the waiting reads again, after a reply that may have brought their writes. */
  wake(): void {
    for (const look of [...this.#waiting]) look();
  }

  #missingFor(demand: ReadRequest): Missing | undefined {
    // Checked at each look, because the replica can be emptied while a read waits.
    const standing = this.#standing();
    if (standing.kind === "starting") {
      const text = `partition ${this.#partition}: ${standing.message}`;
      return { failure: refuse("SHARD_NOT_READY", text), mayCome: false };
    }
    for (const { incarnation, index } of demand.marks) {
      const known = this.#replica().hasFrom(incarnation, index);
      const has = known ?? (this.#hasGone(incarnation) || undefined);
      if (has === undefined) {
        const text = "the replica that accepted the session's write is no longer a member";
        return { failure: refuse("SESSION_LOST", text), mayCome: false };
      }
      if (has) continue;
      const text = `partition ${this.#partition}: the session's writes have not arrived yet`;
      return { failure: refuse("REPLICA_BEHIND", text), mayCome: true };
    }
    const { boundMs } = demand;
    const nowMs = this.#time.clock.monotonicMs();
    if (boundMs === undefined) return undefined;
    if (!this.#isOwed() && this.#replica().isFresh(boundMs, nowMs)) return undefined;
    const text = `partition ${this.#partition}: no contact with another replica for ${boundMs} ms`;
    return { failure: refuse("STALE", text), mayCome: true };
  }
}
