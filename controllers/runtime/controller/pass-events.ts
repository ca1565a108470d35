import {
  conditions as types,
  REASONS,
  type Condition,
  type ConditionDraft,
} from "#api/meta/index.ts";

import { ApiError, NotLeaderError } from "../client/errors.ts";
import type { Live } from "../kinds/kind.ts";
import type { EventInput, EventRecorder } from "../lifecycle/events.ts";
import { failureTextOf } from "./failure-text.ts";
import type { ChangeSet, EventDraft, Outcome } from "./types.ts";

/** The known reasons for which an object is not ready although nothing is wrong. */
const HARMLESS: ReadonlySet<string> = new Set([
  REASONS.Asleep,
  REASONS.Deleting,
  REASONS.Disabled,
  REASONS.Pending,
  REASONS.Progressing,
  REASONS.Suspended,
  REASONS.WaitingForChildren,
  REASONS.WaitingForData,
  REASONS.WaitingForDependency,
  REASONS.WaitingForPods,
]);

/**
 * Records the Events of a pass: changed conditions, reverted and pruned children, Events that the
 * controller drafts, and passes that failed before a status could be computed.
 */
export class PassEventRecorder {
  readonly #events: EventRecorder;
  /** The uids of the objects without a status whose overdue finalizer was reported. */
  readonly #overdue = new Set<string>();

  constructor(events: EventRecorder) {
    this.#events = events;
  }

  /** Records an Event for each child that was reverted or pruned. */
  changes(regarding: Live, changeSet: ChangeSet): void {
    for (const { action, kind, name, paths } of changeSet.changes) {
      if (action === "Reverted") {
        const where = (paths ?? []).join(", ");
        this.#record(regarding, {
          type: "Warning",
          reason: REASONS.Reverted,
          action: "Revert",
          note: `${kind} ${name} was changed by another client at ${where}`,
        });
      } else if (action === "Deleted") {
        this.#record(regarding, {
          type: "Normal",
          reason: REASONS.Pruned,
          action: "Prune",
          note: `${kind} ${name} is no longer wanted`,
        });
      }
    }
  }

  /**
   * Records an Event when Ready or Stalled changes, unless the pass has already warned with that
   * reason. Other changes appear only in the status.
   */
  conditions(
    regarding: Live,
    previous: readonly Condition[],
    current: readonly Condition[],
    toldReason?: string,
  ): void {
    const before = new Map(previous.map((condition) => [condition.type, condition]));
    const stalled = current.find((condition) => condition.type === types.STALLED);
    const told = stalled ?? current.find((condition) => condition.type === types.READY);
    if (told === undefined || told.reason === toldReason) return;
    const old = before.get(told.type);
    if (old?.status === told.status && old.reason === told.reason) return;
    const well = told.type === types.READY && told.status === "True";
    const working = stalled === undefined && current.some(({ type }) => type === types.RECONCILING);
    // Warn when a ready object stops being ready, even if it is being reconciled. A deletion is no
    // warning, because a user asked for it.
    const lost =
      told.type === types.READY && old?.status === "True" && told.reason !== REASONS.Deleting;
    const { reason, message: note } = told;
    // A reason that the controller's author chose says nothing about how serious it is.
    const isProblem = Object.hasOwn(REASONS, reason) && !HARMLESS.has(reason);
    const isHarmless = working || (stalled === undefined && !isProblem);
    const type = well || (isHarmless && !lost) ? "Normal" : "Warning";
    this.#record(regarding, { type, reason, action: "Reconcile", note });
  }

  /** Warns of a call that failed, whether or not it changes a condition. */
  failedCall(regarding: Live, cause: unknown): void {
    if (isPassing(cause)) return;
    const note = failureTextOf(cause);
    this.#record(regarding, { type: "Warning", reason: REASONS.Unreachable, action: "Call", note });
  }

  /** For an object without a status, warns of the trouble that these conditions would show. */
  trouble(
    regarding: Live,
    conditions: readonly ConditionDraft[],
    outcome: Outcome,
    toldReason?: string,
  ): void {
    const stalled = conditions.find(({ type }) => type === types.STALLED);
    if (stalled?.reason === REASONS.CleanupTimedOut) this.#overdue.add(regarding.metadata.uid);
    const hasFailed = outcome.kind === "failed" && !HARMLESS.has(outcome.reason);
    const told = stalled ?? (hasFailed ? outcome : undefined);
    if (told === undefined || told.reason === toldReason) return;
    const { reason, message: note } = told;
    this.#record(regarding, { type: "Warning", reason, action: "Reconcile", note });
  }

  /** True if {@link trouble} has reported that the object's finalizer is overdue. */
  hasReportedOverdue(regarding: Live): boolean {
    return this.#overdue.has(regarding.metadata.uid);
  }

  /** Records the Events that the controller drafted. */
  draft(regarding: Live, events: readonly EventDraft[] = []): void {
    for (const { type, reason, action, message: note } of events) {
      this.#record(regarding, { type, reason, action: action ?? "Reconcile", note });
    }
  }

  /** Warns of a pass that threw or timed out. */
  failure(regarding: Live, cause: unknown): void {
    this.#record(regarding, {
      type: "Warning",
      reason: REASONS.ReconcileFailed,
      action: "Reconcile",
      note: failureTextOf(cause),
    });
  }

  /** Warns that the stored status lacks a part of what the controller computed. */
  incompleteStatus(regarding: Live, note: string): void {
    const reason = "StatusIncomplete";
    this.#record(regarding, { type: "Warning", reason, action: "Reconcile", note });
  }

  /** Records that the escape annotation removed a finalizer before its cleanup was complete. */
  abandoned(regarding: Live, note: string): void {
    this.#record(regarding, { type: "Warning", reason: "Abandoned", action: "Finalize", note });
  }

  /** Drops the Event state of a deleted object. */
  forget(uid: string): void {
    this.#overdue.delete(uid);
    this.#events.forget(uid);
  }

  #record(regarding: Live, input: Omit<EventInput, "regarding">): void {
    this.#events.record({ regarding, ...input });
  }
}

/** True for errors that are part of normal operation: a newer object, or a change of leader. */
export function isPassing(cause: unknown): boolean {
  return (cause instanceof ApiError && cause.status === 409) || cause instanceof NotLeaderError;
}
