import type { CancelTimer } from "#api/base/index.ts";

import type { Timers } from "../../base/timers.ts";

/** The delay between a write or a hint and the pull that it causes. */
const HINT_MS = 20;

/** The parts of a shard that the pull schedule needs. */
interface AskingShard {
  /** No pull is started while this is false. */
  isReady(): boolean;
  /** Called before each periodic pull. */
  tick(): void;
  /** Starts a pull from the other replicas. */
  pull(): void;
}

/** Schedules the pulls of an Mst replica: at a fixed interval, and soon after a change. */
export class MstPulling {
  readonly #timers: Pick<Timers, "schedule" | "every">;
  readonly #shard: AskingShard;
  #stopTicks: CancelTimer | undefined;
  #stopHint: CancelTimer | undefined;

  constructor(timers: Pick<Timers, "schedule" | "every">, shard: AskingShard) {
    this.#timers = timers;
    this.#shard = shard;
  }

  /** Starts the periodic pulls, or changes their interval. */
  every(intervalMs: number): void {
    this.rest();
    this.#stopTicks = this.#timers.every(intervalMs, () => {
      if (!this.#shard.isReady()) return;
      this.#shard.tick();
      this.#shard.pull();
    });
  }

  /** Schedules a pull shortly. Further calls until then share that pull. */
  soon(): void {
    this.#stopHint ??= this.#timers.schedule(HINT_MS, () => {
      this.#stopHint = undefined;
      if (this.#shard.isReady()) this.#shard.pull();
    });
  }

  /** Stops the periodic pulls. */
  rest(): void {
    this.#stopTicks?.();
  }

  close(): void {
    this.rest();
    this.#stopHint?.();
  }
}
