import { conditions as types, REASONS } from "#api/meta/index.ts";

import { hasFinalizer, removeFinalizer } from "../finalizers/finalizers.ts";
import type { Live } from "../kinds/kind.ts";
import { followUpMs, type Work } from "./follow-up.ts";
import type { Pass, PassResult, Steps, StepsOptions } from "./steps.ts";
import { conditionsOf, retryOf, sooner } from "./steps.ts";
import { labelPrefixOf, type Finalization, type Outcome } from "./types.ts";

const FINALIZING_REQUEUE_MS = 10_000;

/** The reason why an object's finalizer cannot be removed yet. */
interface Obstacle {
  readonly reason: string;
  readonly message: string;
}

/** The finalization result for controllers that declare no finalizer of their own. */
const DONE: Finalization<unknown> = { kind: "done" };

/**
 * Finalizes a deleted object that carries our finalizer. Deletes the children that the garbage
 * collector cannot reach, makes the calls that clean up outside Kubernetes, and finally removes the
 * finalizer.
 */
export class Ending {
  readonly #options: StepsOptions;
  readonly #steps: Steps;

  constructor(options: StepsOptions, steps: Steps) {
    this.#options = options;
    this.#steps = steps;
  }

  /** True if our finalizer holds the deleted object, and a user has asked to skip it. */
  isEscaped(live: Live): boolean {
    const { escapeAnnotation } = this.#steps.finalizer;
    return this.#isFinalizing(live) && live.metadata.annotations?.[escapeAnnotation] === "true";
  }

  /** The time until the finalizer is overdue, or 0; undefined unless the object waits for it. */
  timeLeftMs(live: Live): number | undefined {
    if (!this.#isFinalizing(live)) return undefined;
    const deletedAtMs = Date.parse(live.metadata.deletionTimestamp ?? "");
    const waitedMs = this.#options.world.clock.nowMs() - deletedAtMs;
    return Math.max(0, this.#steps.finalizer.timeoutMs - waitedMs);
  }

  /** True if the finalizer is overdue and the status, or else an Event, has not said so. */
  isSilentlyOverdue(live: Live): boolean {
    if (this.timeLeftMs(live) !== 0) return false;
    const { controller, passEvents } = this.#options;
    if (controller.writesStatus === false) return !passEvents.hasReportedOverdue(live);
    const stalled = conditionsOf(live).find(({ type }) => type === types.STALLED);
    return stalled?.reason !== REASONS.CleanupTimedOut;
  }

  /** Releases an object without its cleanup. Needs no observation, as the backend may be dead. */
  async escape(pass: Pass, signal: AbortSignal): Promise<PassResult> {
    await this.#abandon(pass, signal);
    return this.#release(pass, this.#steps.finalizer.name, signal);
  }

  /**
   * Runs one pass for an object that is being deleted and carries our finalizer. Cleans up, and
   * removes the finalizer once the cleanup is complete.
   */
  async pass(pass: Pass, signal: AbortSignal): Promise<PassResult> {
    const { name } = this.#steps.finalizer;
    const now = this.#steps.now();
    const verdict = this.#finalize(pass, now);
    const undone = await this.#undo(pass, verdict, signal);
    const { failure, changed = false } = undone;
    let { problem } = undone;
    if (verdict.kind === "done" && problem === undefined) {
      problem = (await this.#cleanUp(pass, signal)) ?? (await this.#unseen(pass, signal));
      if (problem === undefined) {
        this.#options.passEvents.draft(pass.live, verdict.events);
        return this.#release(pass, name, signal);
      }
    }
    const afterCallsMs = problem === undefined ? await this.#followUp(pass, verdict, now) : [];
    const overdue = this.timeLeftMs(pass.live) === 0;
    const said =
      problem ??
      (verdict.kind === "waiting"
        ? { reason: verdict.reason, message: verdict.message }
        : { reason: REASONS.Deleting, message: "" });
    const outcome: Outcome = { kind: "finalizing", ...said, overdue };
    const statusWaitMs = await this.#steps.writeStatus(pass, outcome, signal);
    if (failure !== undefined) return { kind: "failed", ...retryOf(failure) };
    const wishMs = verdict.kind === "waiting" ? verdict.requeueAfterMs : undefined;
    const result: PassResult = { kind: "done", requeueAfterMs: wishMs ?? FINALIZING_REQUEUE_MS };
    return sooner(result, [
      ...(statusWaitMs > 0 ? [statusWaitMs] : []),
      ...(changed && verdict.kind === "waiting" ? [0] : []),
      ...afterCallsMs,
    ]);
  }

  #isFinalizing(live: Live): boolean {
    const isDeleted = live.metadata.deletionTimestamp !== undefined;
    return isDeleted && hasFinalizer(live, this.#steps.finalizer.name);
  }

  #finalize(pass: Pass, now: Date): Finalization<unknown> {
    const { defaults, finalizer } = this.#steps.spec;
    return finalizer?.finalize(pass.observed, now, defaults) ?? DONE;
  }

  /** Observes the effect of the verdict's calls. Returns the next pass's delay if they had one. */
  async #followUp(
    pass: Pass,
    verdict: Finalization<unknown>,
    now: Date,
  ): Promise<readonly number[]> {
    const done = workOf(verdict);
    if (done.calls.length === 0 || !(await this.#steps.observeEffect(pass))) return [];
    return followUpMs(this.#options.limits, pass.key, done, workOf(this.#finalize(pass, now)));
  }

  /**
   * Deletes the children that the garbage collector cannot reach, and waits for them to go. An
   * orphaning deletion keeps them.
   */
  async #cleanUp(pass: Pass, signal: AbortSignal): Promise<Obstacle | undefined> {
    if (isOrphaning(pass.live)) return undefined;
    const { applier } = this.#options;
    const parent = this.#steps.parent(pass);
    const message = applier.problem;
    if (message !== undefined) return { reason: REASONS.Unreachable, message };
    const result = await applier.prune(parent, "out-of-reach", signal);
    this.#steps.tell(pass, result.changeSet);
    if (result.kind === "refused") return result.refusal;
    if (result.kind === "failed") return result;
    const left = applier.outOfReach(parent).length;
    return left === 0
      ? undefined
      : { reason: REASONS.Deleting, message: `${left} children are still being deleted` };
  }

  /** Waits for a child whose create was never answered, because it may exist and would leak. */
  async #unseen(pass: Pass, signal: AbortSignal): Promise<Obstacle | undefined> {
    if (isOrphaning(pass.live)) return undefined;
    const child = await this.#options.applier.unseen(this.#steps.parent(pass), signal);
    if (child === undefined) return undefined;
    return { reason: REASONS.Deleting, message: `${child} exists and was not seen yet` };
  }

  /** Handles the escape annotation: skips the cleanup, but still deletes the children it can. */
  async #abandon(pass: Pass, signal: AbortSignal): Promise<void> {
    const { applier, passEvents } = this.#options;
    const { name } = this.#steps.finalizer;
    let note = "released by annotation; its children stay";
    if (!isOrphaning(pass.live)) {
      const which = this.#steps.spec.finalizer === undefined ? "out-of-reach" : "all";
      const result = await applier.prune(this.#steps.parent(pass), which, signal);
      this.#steps.tell(pass, result.changeSet);
      const left =
        result.kind === "done"
          ? applier.problem
          : result.kind === "refused"
            ? result.refusal.message
            : result.message;
      const told = left === undefined ? "its children were deleted" : `left behind: ${left}`;
      note = `released by annotation; ${told}`;
    }
    pass.log.warn("finalizer skipped by annotation", { finalizer: name, note });
    passEvents.abandoned(pass.live, note);
  }

  /** Applies the children and makes the calls of a finalization. Returns any remaining obstacle. */
  async #undo(
    pass: Pass,
    verdict: Finalization<unknown>,
    signal: AbortSignal,
  ): Promise<{
    readonly problem?: Obstacle;
    readonly failure?: unknown;
    readonly changed?: boolean;
  }> {
    let changed = false;
    if (verdict.children !== undefined) {
      const parent = this.#steps.parent(pass);
      const result = await this.#options.applier.apply(parent, verdict.children, signal);
      this.#steps.tell(pass, result.changeSet);
      changed = result.changeSet.changed;
      if (changed) await this.#steps.observeAgain(pass);
      if (result.kind === "refused") {
        return { problem: { reason: result.refusal.reason, message: result.refusal.message } };
      }
      if (result.kind === "failed") {
        return {
          problem: { reason: result.reason, message: result.message },
          failure: result.cause,
        };
      }
      const left = this.#leftOver(pass, verdict.children.length);
      if (verdict.kind === "done" && left > 0) {
        return {
          problem: {
            reason: REASONS.Deleting,
            message: `${left} children are still being deleted`,
          },
        };
      }
    }
    if (verdict.kind === "done") return {};
    try {
      await this.#steps.call(verdict.calls ?? [], signal);
      return { changed };
    } catch (cause) {
      if (signal.aborted) throw cause;
      const problem = this.#steps.callFailed(pass, cause);
      return { problem, failure: cause };
    }
  }

  /** Counts the children that are neither kept nor still wanted. */
  #leftOver(pass: Pass, wanted: number): number {
    const keep = `${labelPrefixOf(this.#options.controller)}/prune`;
    const inventory = this.#options.applier
      .inventory(this.#steps.parent(pass))
      .filter(({ live }) => live.metadata.annotations?.[keep] !== "Keep");
    return Math.max(0, inventory.length - wanted);
  }

  async #release(pass: Pass, name: string, signal: AbortSignal): Promise<PassResult> {
    const { client, informers, ownWrites, controller } = this.#options;
    const { fieldManager } = controller;
    const options = { name, fieldManager, signal };
    const left = await removeFinalizer(client, this.#steps.kind, pass.live, options);
    const { uid } = pass.live.metadata;
    pass.log.info("finalizer removed", { finalizer: name });
    if (left !== undefined && isLingering(left)) {
      ownWrites.wrote(informers, this.#steps.kind, left, pass.key);
      return { kind: "done" };
    }
    // With its last finalizer removed, the server deleted the object in the same request.
    ownWrites.deleted(informers, this.#steps.kind, { key: pass.key, uid }, pass.key);
    return { kind: "gone" };
  }
}

function workOf(verdict: Finalization<unknown>): Work {
  const calls = verdict.kind === "done" ? [] : (verdict.calls ?? []);
  // A new message is no reason to repeat a call.
  return { calls, wanted: calls.length === 0 ? verdict : verdict.children };
}

/**
 * True if the object stays: for finalizers, a Pod's grace period or a Namespace's content, or
 * because a restore of the API server has undone its deletion.
 */
function isLingering({ apiVersion, kind, metadata }: Live): boolean {
  const { finalizers = [], deletionGracePeriodSeconds = 0 } = metadata;
  if (metadata.deletionTimestamp === undefined) return true;
  const isNamespace = apiVersion === "v1" && kind === "Namespace";
  return finalizers.length > 0 || deletionGracePeriodSeconds > 0 || isNamespace;
}

/** True if the object was deleted with `kubectl delete --cascade=orphan`. */
function isOrphaning(live: Live): boolean {
  return live.metadata.finalizers?.includes("orphan") ?? false;
}
