// Decides when a target that is being deleted may be removed. Pure.
//
// Its program is first ordered to accept no new objects, and only an object count taken after that
// is final. The order is stored on the disk, so that it survives a restart of the program or of the
// operator.
import { ANNOTATIONS, REASONS } from "#api/meta/index.ts";

import type { Observed, ObservedTarget, TargetCall } from "./plan.ts";

/**
 * The annotation that lets a target and its children be deleted although its disk holds, or may
 * hold, objects. Its value is the disk's incarnation, or {@link UNKNOWN}. The disk is never wiped.
 */
export const ACCEPT_DATA_LOSS = ANNOTATIONS.acceptDataLoss;

/** The placeholder for an incarnation that neither the record nor the program reports. */
export const UNKNOWN = "unknown";

/** The finalizer's result; mirrors the framework's type Finalization. */
export type TargetFinalization =
  | { readonly kind: "done"; readonly children: readonly [] }
  | {
      readonly kind: "waiting";
      readonly reason: string;
      readonly message: string;
      readonly calls?: readonly TargetCall[];
    };

/**
 * Returns `done` if the disk is empty and closed to new objects, if it was never formatted, or if a
 * user accepts the loss by naming its incarnation. The result then stays `done` until all children
 * are deleted.
 */
export function finalize(observed: Observed): TargetFinalization {
  const { seen, target, claim } = observed;
  const done: TargetFinalization = { kind: "done", children: [] };
  // The claim is deleted before the pod, so its deletion shows that the target was already
  // released.
  if (claim !== "kept") return done;
  const incarnation = incarnationOf(observed);
  if (incarnation === undefined) return done;
  if (target.metadata.annotations?.[ACCEPT_DATA_LOSS] === incarnation) return done;
  const way = `annotation ${ACCEPT_DATA_LOSS}=${incarnation} removes it anyway`;
  if (seen.kind !== "known" || seen.status.incarnation !== incarnation) {
    const message = `its disk is not served, and may have objects; ${way}`;
    return { kind: "waiting", reason: REASONS.Unreachable, message };
  }
  const { objects, closedFor } = seen.status;
  const holder = endOf(target);
  const isClosed = closedFor === holder;
  if (isClosed && objects === 0) return done;
  const calls: readonly TargetCall[] = isClosed
    ? []
    : [{ kind: "close-disk", target: target.metadata.name, holder }];
  if (objects === 0) {
    const message = `its disk is being closed for new objects; ${way}`;
    return { kind: "waiting", reason: REASONS.Draining, message, calls };
  }
  const count = objects === 1 ? "1 object is" : `${objects} objects are`;
  const message =
    `${count} on it; it goes once the copies of volumes have moved to other targets, and ` +
    `condition Drained names those that remain; ${way}`;
  return { kind: "waiting", reason: REASONS.InUse, message, calls };
}

/**
 * The disk's incarnation; undefined if it was never formatted. A lost record does not prove that.
 */
function incarnationOf({ record, seen, target }: Observed): string | undefined {
  if (record !== undefined && !("malformed" in record)) return record.incarnation;
  const isOwn = seen.kind === "known" && seen.status.target === target.metadata.uid;
  return isOwn ? seen.status.incarnation : UNKNOWN;
}

/**
 * Identifies this deletion of this target. A target that is restored from a backup and deleted
 * again gets another id, so that the disk's reply to the earlier deletion is not mistaken for a new
 * one.
 */
function endOf({ metadata }: ObservedTarget): string {
  return `${metadata.uid}@${metadata.deletionTimestamp ?? ""}`;
}
