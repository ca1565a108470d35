// Limits how many attempts of stored calls one member runs at once. One number sets the budget. The
// budget is divided by kind of attempt, because calls of one kind wait for those of another and
// must leave room for them.
import type { Clock } from "#api/base/index.ts";

/** The budget of a member whose classes configure none. */
export const BUDGET_DEFAULT = 6_400;
/**
 * The byte budget for the requests of all attempts. It is divided in the same way as the run slots.
 */
export const BUDGET_BYTES = 256 * 1024 * 1024;

/** The part of the budget for each kind of attempt. */
const SHARES = {
  /** The share for alarms that are being delivered to their objects. */
  alarm: 1 / 16,
  /** A durable call that an alarm has stored. It uses a run slot of `durable` while one is free. */
  timed: 1 / 32,
  /**
   * The retry of a call that holds its object. It also uses a run slot of `durable` while one is
   * free.
   */
  resumed: 1 / 32,
  /** A send, or a queued call of a function that is not durable. */
  ordinary: 1 / 8,
  durable: 1 / 2,
  /** A send that waits for the end of its durable target. */
  awaiting: 1 / 4,
  /** A workflow, which may wait for calls of all other kinds. This share comes on top of theirs. */
  workflow: 1 / 4,
} as const;
/** The smallest congestion window of a class. */
const WINDOW_MIN = 64;
/** An attempt that lasts longer than this narrows the congestion window. */
const QUICK_MS = 2_000;
/** So does an event loop that has been running code for this share of a recent period. */
const SATURATED = { share: 0.85, periodMs: 200 };

/** The share of the budget that an attempt is charged to. */
export type AttemptKind = keyof typeof SHARES;

/** Returns a place to the budget. Calling it again does nothing. */
export type Release = () => void;

interface Use {
  count: number;
  bytes: number;
}

interface Pool extends Use {
  /** An entry exists while its class has an attempt here. */
  readonly classes: Map<string, Use & { window: number }>;
}

/**
 * Counts running attempts. A class may use all of a share while it is free, and always its equal
 * part of it, so that one class cannot stop the others. The total is at most twice the shares.
 *
 * Ordinary calls and alarms can fail for good by timing out behind each other. So a class reaches
 * their share through a congestion window, which widens only while attempts end quickly and the
 * member has time to spare. More attempts would then only make its direct calls wait.
 */
export class Budget {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #activeMs: () => number;
  readonly #pools = new Map<AttemptKind, Pool>();
  #limit = BUDGET_DEFAULT;
  #classCount = 1;
  /** The latest look at the event loop. Renewed by `#isSaturated`. */
  #loop = { atMs: 0, activeMs: 0, isSaturated: false };

  /** `activeMs` is the total time for which the event loop has been running code. */
  constructor(clock: Pick<Clock, "monotonicMs">, activeMs = (): number => 0) {
    this.#clock = clock;
    this.#activeMs = activeMs;
  }

  /**
   * Sets the budget from the settings of the served classes, which are NaN if absent. The largest
   * setting wins.
   */
  configure(settings: readonly number[]): void {
    const given = settings.filter((one) => one > 0);
    this.#limit = given.length === 0 ? BUDGET_DEFAULT : Math.max(...given);
    this.#classCount = Math.max(1, settings.length);
  }

  /** Whether the class may start another attempt of this kind. */
  hasRoom(kind: AttemptKind, cls: string): boolean {
    return this.#isFree(this.#charged(kind, cls), cls);
  }

  /**
   * How many attempts of a kind may have just started. Slow durable calls thus fill their share in
   * 25 seconds; a burst would saturate the runners, and an alarm would wait behind it.
   */
  startingMax(kind: AttemptKind): number {
    const count = Math.max(WINDOW_MIN, this.#limit / 100);
    return kind === "durable" || kind === "resumed" ? count / 2 : count;
  }

  /** Counts an attempt, even if it exceeds the budget. */
  take(kind: AttemptKind, cls: string, bytes: number): Release {
    const pool = this.#pool(this.#charged(kind, cls));
    const own = pool.classes.get(cls) ?? { count: 0, bytes: 0, window: WINDOW_MIN };
    pool.classes.set(cls, own);
    const add = (sign: number): void => {
      for (const use of [pool, own]) {
        use.count += sign;
        use.bytes += sign * bytes;
      }
    };
    add(1);
    const takenAtMs = this.#clock.monotonicMs();
    let isReleased = false;
    return () => {
      if (isReleased) return;
      isReleased = true;
      const nowMs = this.#clock.monotonicMs();
      const isQuick = nowMs - takenAtMs < QUICK_MS && !this.#isSaturated(nowMs);
      own.window = Math.max(WINDOW_MIN, Math.min(own.window + (isQuick ? 1 : -1), 2 * own.count));
      add(-1);
      if (own.count === 0) pool.classes.delete(cls);
    };
  }

  #isSaturated(atMs: number): boolean {
    const last = this.#loop;
    if (atMs - last.atMs < SATURATED.periodMs) return last.isSaturated;
    const activeMs = this.#activeMs();
    const isSaturated = activeMs - last.activeMs > SATURATED.share * (atMs - last.atMs);
    this.#loop = { atMs, activeMs, isSaturated };
    return isSaturated;
  }

  #charged(kind: AttemptKind, cls: string): AttemptKind {
    const isReserve = kind === "timed" || kind === "resumed";
    return isReserve && this.#isFree("durable", cls) ? "durable" : kind;
  }

  #isFree(kind: AttemptKind, cls: string): boolean {
    const pool = this.#pool(kind);
    const own = pool.classes.get(cls);
    if (own === undefined) return true;
    if ((kind === "ordinary" || kind === "alarm") && own.count >= own.window) return false;
    const fits = ({ count, bytes }: Use, share: number): boolean =>
      count < this.#limit * share && bytes < BUDGET_BYTES * share;
    return fits(pool, SHARES[kind]) || fits(own, SHARES[kind] / this.#classCount);
  }

  #pool(kind: AttemptKind): Pool {
    const pool: Pool = this.#pools.get(kind) ?? { count: 0, bytes: 0, classes: new Map() };
    this.#pools.set(kind, pool);
    return pool;
  }
}
