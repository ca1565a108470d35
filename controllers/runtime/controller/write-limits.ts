import type { Clock, Logger } from "#api/base/index.ts";

import type { Metrics } from "../base/metrics.ts";
import { Budget, type BudgetPolicy } from "../queue/budget.ts";
import type { ChangeSet } from "./types.ts";

/**
 * The budget for an object's writes that no edit caused: enough for a rolling update, not a loop.
 */
const WRITES: BudgetPolicy = { burst: 30, refillMs: 10_000 };
/** The reserve for changes of Ready, so that busy counts and messages do not delay them. */
const READINESS: BudgetPolicy = { burst: 10, refillMs: 30_000 };
/** The budget for requeues that a pass requests with a delay of under a second. */
const PASSES: BudgetPolicy = { burst: 100, refillMs: 1_000 };
/**
 * The budget for passes with calls outside Kubernetes, whose effect may be undone again at once.
 */
const CALLS: BudgetPolicy = { burst: 30, refillMs: 2_000 };
/**
 * The budget for passes that recreate children. It lasts about ten seconds, longer than watch lag.
 */
const REMADE: BudgetPolicy = { burst: 15, refillMs: 60_000 };
const DOUBT_EVERY_MS = 300_000;
const SOON_MS = 1_000;
const WARN_EVERY_MS = 300_000;
const SWEEP_AT = 1_024;
const PATHS_MAX = 16;

/** The activity that exceeded its budget; the value of the metric's `what` label. */
type What = "status" | "children" | "calls" | "requeue";

/** Settings of a {@link WriteLimits}; one per controller. */
export interface WriteLimitsOptions {
  readonly controller: string;
  readonly clock: Clock;
  readonly metrics: Metrics;
  readonly logger: Logger;
}

/**
 * Rate-limits the writes for each object. A correct controller stops writing once nothing changes.
 * A bug, such as a time or random value in a status, a render that is not repeatable, or two
 * operators that overwrite each other, would otherwise keep the API server busy forever. An edit of
 * the object is never delayed.
 */
export class WriteLimits {
  readonly #options: WriteLimitsOptions;
  readonly #status: Budget;
  readonly #readiness: Budget;
  readonly #children: Budget;
  readonly #calls: Budget;
  readonly #passes: Budget;
  readonly #remade: Budget;
  #doubtedAtMs = Number.NEGATIVE_INFINITY;
  readonly #warnings = new Map<string, { readonly atMs: number; readonly hasPaths: boolean }>();
  /** When each object's grace period began. {@link graceLeftMs} sets and resets it. */
  readonly #graceSinceMs = new Map<string, number>();
  /** The follow-ups of each object since it was edited or last needed none. */
  readonly #followUps = new Map<string, number>();

  constructor(options: WriteLimitsOptions) {
    this.#options = options;
    this.#status = new Budget(WRITES, options.clock);
    this.#readiness = new Budget(READINESS, options.clock);
    this.#children = new Budget(WRITES, options.clock);
    this.#calls = new Budget(CALLS, options.clock);
    this.#passes = new Budget(PASSES, options.clock);
    this.#remade = new Budget(REMADE, options.clock);
  }

  /**
   * False if the status write must be deferred. `paths` are the differing fields, for the warning.
   */
  mayWriteStatus(key: string, paths: readonly string[], changesReady: boolean): boolean {
    if (this.#status.take(key)) return true;
    if (changesReady && this.#readiness.take(key)) return true;
    this.#restless(key, "status", paths);
    return false;
  }

  /** The rest of a grace period, which begins with the first call. A `graceMs` of 0 ends it. */
  graceLeftMs(key: string, graceMs: number): number {
    if (graceMs === 0) {
      this.#graceSinceMs.delete(key);
      return 0;
    }
    const nowMs = this.#options.clock.monotonicMs();
    const sinceMs = this.#graceSinceMs.get(key) ?? nowMs;
    this.#graceSinceMs.set(key, sinceMs);
    return Math.max(0, Math.ceil(sinceMs + graceMs - nowMs));
  }

  /** The delay until a deferred status may be written. */
  statusWaitMs(key: string): number {
    return this.#status.waitMs(key);
  }

  /**
   * Counts child updates that no edit of the parent caused. Returns how long the next must wait.
   */
  changedChildren(key: string, changeSet: ChangeSet): number {
    const changed = changeSet.changes.filter((one) => one.action === "Configured");
    if (changed.length === 0 || this.#children.take(key)) return 0;
    const paths = changed.flatMap(({ kind, name, paths: at }) =>
      (at ?? []).map((path) => `${kind} ${name} ${path}`),
    );
    this.#restless(key, "children", paths);
    return this.#children.waitMs(key);
  }

  /**
   * Counts a pass that recreated children. Returns true if this keeps happening, so that the caller
   * relists: the parent may be gone, with the garbage collector deleting each new child. Returns
   * true at most every five minutes, because another client may be deleting them instead.
   */
  remadeChildren(key: string, remade: ChangeSet["changes"]): boolean {
    if (this.#remade.take(key)) return false;
    const names = remade.map(({ kind, name }) => `${kind} ${name}`);
    this.#restless(key, "children", names);
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs - this.#doubtedAtMs < DOUBT_EVERY_MS) return false;
    this.#doubtedAtMs = nowMs;
    return true;
  }

  /** False if the object has made so many calls recently that it must wait for its next change. */
  mayCallAgain(key: string): boolean {
    if (this.#calls.take(key)) return true;
    this.#restless(key, "calls", []);
    return false;
  }

  /** Counts a pass whose calls ask for another pass. Returns how many did so in a row. */
  countFollowUp(key: string): number {
    const count = (this.#followUps.get(key) ?? 0) + 1;
    this.#followUps.set(key, count);
    return count;
  }

  /** Resets the count of {@link countFollowUp}. */
  endFollowUps(key: string): void {
    this.#followUps.delete(key);
  }

  /** Renews the budget for children, for an edit that no `observedGeneration` reveals. */
  edited(key: string): void {
    this.#children.forget(key);
  }

  /** The delay of a requeue: `wishMs`, or longer if quick requeues have used up their budget. */
  requeueMs(key: string, wishMs: number): number {
    if (wishMs >= SOON_MS || this.#passes.take(key)) return wishMs;
    this.#restless(key, "requeue", []);
    return Math.max(wishMs, this.#passes.waitMs(key));
  }

  /** Drops the budgets of a deleted object. */
  forget(key: string): void {
    for (const budget of this.#budgets) budget.forget(key);
    this.#graceSinceMs.delete(key);
    this.#warnings.delete(key);
    this.#followUps.delete(key);
  }

  get #budgets(): readonly Budget[] {
    return [this.#status, this.#readiness, this.#children, this.#calls, this.#passes, this.#remade];
  }

  #restless(key: string, what: What, paths: readonly string[]): void {
    const { controller, clock, metrics, logger } = this.#options;
    metrics.restless.inc({ controller, what });
    const nowMs = clock.monotonicMs();
    const last = this.#warnings.get(key);
    const hasPaths = paths.length > 0;
    // A warning without paths must not suppress the one that shows what keeps changing.
    const isRepeat = last !== undefined && (last.hasPaths || !hasPaths);
    if (isRepeat && nowMs - last.atMs < WARN_EVERY_MS) return;
    if (this.#warnings.size >= SWEEP_AT) this.#sweep(nowMs);
    this.#warnings.set(key, { atMs: nowMs, hasPaths });
    logger.warn("object keeps changing", {
      object: key,
      what,
      paths: paths.slice(0, PATHS_MAX),
    });
  }

  #sweep(nowMs: number): void {
    for (const budget of this.#budgets) budget.sweep();
    for (const [key, { atMs }] of this.#warnings) {
      if (nowMs - atMs >= WARN_EVERY_MS) this.#warnings.delete(key);
    }
  }
}
