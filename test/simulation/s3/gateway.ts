import { type Clock, type Logger, PlatformError, type Scheduler } from "#api/base/index.ts";
import type { Dice } from "#controllers/runtime/testing/simulation/dice.ts";
import { PREFIX } from "#workloads/core/s3/layout/entries.ts";
import type { IndexFeed } from "#workloads/s3/index/feed.ts";
import { type Index, type IndexBatch, IndexError } from "#workloads/s3/index/port.ts";
import { Journal } from "#workloads/s3/journal/index.ts";
import { SegmentError } from "#workloads/s3/segments/port.ts";
import { openStore, type Store } from "#workloads/s3/store/index.ts";
import { startSweeper, type Sweeper } from "#workloads/s3/sweeper/index.ts";
import { MemoryRecordSegments } from "#workloads/s3/testing/memory-records.ts";

import type { Scene, Sender } from "./scene.ts";
import {
  JOURNAL_TUNING,
  RECLAIM_DELAY_MS,
  SKEW_MS,
  STORE_TUNING,
  SWEEPER_TUNING,
} from "./tuning.ts";

/** One gateway: the real store, sweeper and journal, with their own clock and connections. */
export class Gateway {
  readonly name: string;
  readonly store: Store;
  readonly sweeper: Sweeper;
  readonly journal: Journal;
  /**
   * A dead gateway gets no answer and no timer again. Requests that it has already sent still
   * arrive.
   */
  isDead = false;
  /** The gateway is paused until this time, which delays its answers and timers. */
  pausedUntilMs = 0;
  /** The index refuses every call of this gateway until this time. */
  cutUntilMs = 0;
  readonly #world: Scene;
  readonly #dice: Dice;

  constructor(world: Scene, name: string, dice: Dice) {
    this.name = name;
    this.#world = world;
    this.#dice = dice;
    const { time } = world;
    const offsetMs = dice.int(-SKEW_MS / 2, SKEW_MS / 2);
    const clock: Clock = { nowMs: () => world.wallMs + offsetMs, monotonicMs: () => time.nowMs };
    const scheduler: Scheduler = {
      schedule: (delayMs, run) => {
        let isCancelled = false;
        time.after(delayMs, () => this.#deliver(() => isCancelled || run()));
        return () => (isCancelled = true);
      },
    };
    const shared = {
      segments: this.#segments(),
      log: this.#log(),
      rng: dice.fork().rng,
      clock,
      scheduler,
    };
    this.store = openStore({
      index: this.#index("store"),
      ...shared,
      segmentPrefix: "s",
      tuning: STORE_TUNING,
    });
    this.journal = new Journal({
      store: "s",
      index: this.#index("journal"),
      ...shared,
      tuning: JOURNAL_TUNING,
    });
    this.sweeper = startSweeper({
      index: this.#index("sweeper"),
      ...shared,
      placements: this.store.placements,
      allowsReclaim: () => this.journal.allowsReclaim(),
      reclaimDelayMs: RECLAIM_DELAY_MS,
      tuning: { ...SWEEPER_TUNING, compactionKeyBytes: dice.pick([200, 1000, 1e6]) },
    });
  }

  /** Stops the gateway in the way that the process does on SIGTERM. */
  async stop(): Promise<void> {
    await Promise.all([this.journal.close(), this.sweeper.close()]);
    await this.store.close();
  }

  #deliver(run: () => unknown): void {
    const { time } = this.#world;
    if (this.isDead) return;
    if (time.nowMs >= this.pausedUntilMs) run();
    else time.after(this.pausedUntilMs - time.nowMs, () => this.#deliver(run));
  }

  /** The effect happens between the call and its answer, and both directions can be slow. */
  #call<T>(effect: () => T): Promise<T> {
    const { time, weather } = this.#world;
    const dice = this.#dice;
    const delayMs = (): number => dice.int(1, dice.chance(weather.slow) ? 900 : 15);
    return new Promise<() => T>((resolve) => {
      if (this.isDead) return;
      time.after(delayMs(), () => {
        const answer = outcomeOf(effect);
        const deliver = (): void => this.#deliver(() => resolve(answer));
        if (dice.chance(0.3)) time.after(delayMs(), deliver);
        else deliver();
      });
    }).then((answer) => answer());
  }

  #index(sender: Sender): Index & IndexFeed {
    const world = this.#world;
    const call = <T>(effect: () => T): Promise<T> =>
      this.#call(() => {
        const isCut = world.time.nowMs < this.cutUntilMs;
        if (!isCut && !this.#dice.chance(world.weather.refused)) return effect();
        throw new IndexError("UNAVAILABLE", "the index does not answer");
      });
    // The sweeper's races need a whole request between two of its calls, which chance rarely gives.
    const stalled = <T>(isRacy: boolean, effect: () => T): Promise<T> => {
      const { stall = 0 } = world.weather;
      if (sender !== "sweeper" || !isRacy || !this.#dice.chance(stall)) return call(effect);
      return world.time.sleep(this.#dice.int(300, 2500)).then(() => call(effect));
    };
    return {
      get: (key) => stalled(key.startsWith(PREFIX.upload), () => world.index.getNow(key)),
      scan: (scan) =>
        stalled(scan.prefix === PREFIX.part || scan.prefix === PREFIX.version, () =>
          world.index.scanNow(scan),
        ),
      commit: (batch) => {
        const isRacy = batch.remove.some((key) => key.startsWith(PREFIX.object));
        return stalled(isRacy, () => this.#commit(sender, batch));
      },
      changes: (after) =>
        call(() => {
          const isDown = after !== undefined && world.time.nowMs < world.feedDownUntilMs;
          if (isDown) throw new IndexError("UNAVAILABLE", "the feed does not answer");
          return world.index.changesNow(after, this.#dice.pick([5, 1000]));
        }),
      close: () => Promise.resolve(),
    };
  }

  #commit(sender: Sender, batch: IndexBatch): ReturnType<Scene["commit"]> {
    const world = this.#world;
    const apply = (): ReturnType<Scene["commit"]> => world.commit(this.name, sender, batch);
    if (!this.#dice.chance(world.weather.unknown)) return apply();
    const fate = this.#dice.pick(["applied", "lost", "late"]);
    world.count(`unknown-${fate}`);
    if (fate === "applied") outcomeOf(apply);
    if (fate === "late") {
      // A late batch waits in a socket or the log of the index's pods, so it is lost with them.
      const { history } = world.index.head;
      world.time.after(this.#dice.int(1, 8000), () => {
        if (world.index.head.history === history) outcomeOf(apply);
      });
    }
    throw new IndexError("OUTCOME_UNKNOWN", "the answer was lost");
  }

  #segments(): MemoryRecordSegments {
    const world = this.#world;
    const segments = new MemoryRecordSegments(world.disks);
    segments.gate = (call, effect) =>
      this.#call(() => {
        const fails = this.#dice.chance(world.weather.disk);
        if (!fails || this.#dice.chance(0.5)) {
          world.beforeSegmentCall(this.name, call);
          const result = effect();
          if (!fails) return result;
        }
        world.count("disk-error");
        throw new SegmentError("UNAVAILABLE", `${call.kind} was not answered`);
      });
    return segments;
  }

  /** The sweeper logs the exceptions that it catches, so a logged bug is a violation. */
  #log(): Logger {
    const world = this.#world;
    const write: Logger["warn"] = (message, fields = {}) => {
      const { cause, error, segment } = fields;
      world.note(() => `${this.name}: ${message} ${JSON.stringify({ segment, error })}`);
      if (cause instanceof Error && !(cause instanceof PlatformError)) {
        world.violate("bug", `${message}: ${cause.stack ?? ""}`);
      }
    };
    const log: Logger = { debug: write, info: write, warn: write, error: write, child: () => log };
    return log;
  }
}

/** Runs `effect` now. The result repeats its value or its failure; a bug is thrown at once. */
function outcomeOf<T>(effect: () => T): () => T {
  try {
    const value = effect();
    return () => value;
  } catch (cause: unknown) {
    if (!(cause instanceof PlatformError)) throw cause;
    return () => {
      throw cause;
    };
  }
}
