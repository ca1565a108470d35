import { errorMessage } from "#api/base/index.ts";
import { conditions as types, REASONS, type Condition } from "#api/meta/index.ts";

import { ApiError, NotLeaderError } from "../client/errors.ts";
import type { Live } from "../kinds/kind.ts";
import type { EventInput, EventRecorder } from "../lifecycle/events.ts";
import type { ChangeSet, StatusDraft } from "./types.ts";

/**
 * Records the Events of a pass: changed conditions, reverted and pruned children, Events that the
 * controller drafts, and passes that failed before a status could be computed.
 */
export class Teller {
  readonly #events: EventRecorder;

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

  /** Records an Event when Ready or Stalled changes. Other changes appear only in the status. */
  conditions(regarding: Live, previous: readonly Condition[], current: readonly Condition[]): void {
    const before = new Map(previous.map((condition) => [condition.type, condition]));
    const stalled = current.find((condition) => condition.type === types.STALLED);
    const told = stalled ?? current.find((condition) => condition.type === types.READY);
    if (told === undefined) return;
    const old = before.get(told.type);
    if (old?.status === told.status && old.reason === told.reason) return;
    const well = told.type === types.READY && told.status === "True";
    const working = stalled === undefined && current.some(({ type }) => type === types.RECONCILING);
    // Warn when a ready object stops being ready, even if it is being reconciled. A deletion is no
    // warning, because a user asked for it.
    const lost =
      told.type === types.READY && old?.status === "True" && told.reason !== REASONS.Deleting;
    const type = well || (working && !lost) ? "Normal" : "Warning";
    const { reason, message: note } = told;
    this.#record(regarding, { type, reason, action: "Reconcile", note });
  }

  /** Records the Events that the controller drafted with its status. */
  draft(regarding: Live, draft: StatusDraft): void {
    for (const { type, reason, action, message: note } of draft.events ?? []) {
      this.#record(regarding, { type, reason, action: action ?? "Reconcile", note });
    }
  }

  /**
   * Records a failed pass as an Event, because no status can be computed without an observation.
   */
  failure(regarding: Live | undefined, cause: unknown, signal: AbortSignal): void {
    const passing = cause instanceof ApiError && cause.status === 409;
    if (passing || cause instanceof NotLeaderError || signal.aborted) return;
    if (regarding === undefined) return;
    this.#record(regarding, {
      type: "Warning",
      reason: "ReconcileFailed",
      action: "Reconcile",
      note: errorMessage(cause),
    });
  }

  /** Records that the escape annotation removed a finalizer before its cleanup was complete. */
  abandoned(regarding: Live, note: string): void {
    this.#record(regarding, { type: "Warning", reason: "Abandoned", action: "Finalize", note });
  }

  /** Drops the Event state of a deleted object. */
  forget(uid: string): void {
    this.#events.forget(uid);
  }

  #record(regarding: Live, input: Omit<EventInput, "regarding">): void {
    this.#events.record({ regarding, ...input });
  }
}
