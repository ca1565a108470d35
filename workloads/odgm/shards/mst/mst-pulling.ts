import type { CancelTimer } from "#api/base/index.ts";

import type { Timers } from "../../base/timers.ts";

/** After a write or a hint the others are asked this soon. */
const HINT_MS = 20;

/** The shard, as far as it asks. */
interface AskingShard {
  /** Until then it pulls from no replica. */
  isReady(): boolean;
  /** Before the others are asked at an interval. */
  tick(): void;
  /** Asks them. */
  pull(): void;
}

/** When a replica of an Mst partition asks the others: at its interval, and soon after a change. */
export class MstPulling {
  readonly #timers: Pick<Timers, "schedule" | "every">;
  readonly #shard: AskingShard;
  #stopTicks: CancelTimer | undefined;
  #stopHint: CancelTimer | undefined;

  constructor(timers: Pick<Timers, "schedule" | "every">, shard: AskingShard) {
    this.#timers = timers;
    this.#shard = shard;
  }

  /** At this interval from now on. */
  every(intervalMs: number): void {
    this.rest();
    this.#stopTicks = this.#timers.every(intervalMs, () => {
      if (!this.#shard.isReady()) return;
      this.#shard.tick();
      this.#shard.pull();
    });
  }

  /** Schedules one pull for all requests until then. */
  soon(): void {
    this.#stopHint ??= this.#timers.schedule(HINT_MS, () => {
      this.#stopHint = undefined;
      if (this.#shard.isReady()) this.#shard.pull();
    });
  }

  /** At no interval any more. */
  rest(): void {
    this.#stopTicks?.();
  }

  close(): void {
    this.rest();
    this.#stopHint?.();
  }
}
