// The changes of a map that revert its volume in place (docs/design/snapshots.md). A request closes
// the volume and asks for a safety snapshot. Once that is Ready, mds copies the changed blocks back
// and opens the volume again. `changeMap` of volume-map.ts applies these changes.
//
// A revert does not use the `source` of clones, because older programs discard a volume that has
// one, and fill it without writing zeros.
import type { MapRevert, MapReverts, RawstorMapSpec } from "../../../rawstor/v1alpha1/index.ts";
import type { MapOutcome } from "./map-outcome.ts";
import { isCopyingBack, isReverting } from "./revert-state.ts";
import { attachmentOf, FAILURE_LENGTH_MAX } from "./volume-attachment.ts";
import { usesFeature, withFeature } from "./volume-features.ts";
import { changeSnapshots, snapshotOf, type SnapshotRequest } from "./volume-snapshots.ts";
import { readObstacleOf } from "./volume-source.ts";
import { isLaterStripe } from "./volume-stripes.ts";

/** The most requests that a map remembers. A further one displaces the oldest. */
export const REVERT_REQUESTS_MAX = 256;

/** The changes that decide a request. A request that the map remembers changes nothing. */
export type RevertRequest =
  /** Begins the revert, or records why it is refused. */
  | {
      readonly kind: "request-revert";
      readonly id: string;
      readonly snapshotId: string;
      /** Is not taken if the request replaces an unfinished revert, whose safety snapshot stays. */
      readonly safety: SnapshotRequest;
    }
  | { readonly kind: "refuse-revert"; readonly id: string; readonly message: string };

/** The changes that mds makes while it copies `snapshotId` back. */
export type RevertStep = { readonly holder: string; readonly snapshotId: string } & (
  | { readonly kind: "revert-progress"; readonly doneBytes: number; readonly totalBytes: number }
  /** Every current copy of every stripe durably has the snapshot's content. */
  | { readonly kind: "reverted" }
);

/** Applies a request to a map. */
export function requestRevert(spec: RawstorMapSpec, change: RevertRequest): MapOutcome {
  const { requests: known = [], last } = spec.reverts ?? {};
  if (known.includes(change.id)) return { kind: "same" };
  const requests = [...known, change.id].slice(-REVERT_REQUESTS_MAX);
  const next = change.kind === "refuse-revert" ? change.message : accept(spec, change, requests);
  if (typeof next !== "string") return { kind: "changed", spec: next };
  const refusal = next.slice(0, FAILURE_LENGTH_MAX);
  const reverts = { requests, refusal, ...(last === undefined ? {} : { last }) };
  return { kind: "changed", spec: { ...spec, reverts } };
}

/** Applies a step of the copying to a map. */
export function changeRevert(spec: RawstorMapSpec, step: RevertStep): MapOutcome {
  const last = spec.reverts?.last;
  const isWanted = last?.state === "Copying" && last.snapshotId === step.snapshotId;
  if (!isWanted || step.holder !== spec.lease?.holder) {
    const message = "another instance of mds or another request has taken over the revert";
    return { kind: "refused", reason: "Fenced", message };
  }
  const next: MapRevert =
    step.kind === "reverted"
      ? { ...withoutProgress(last), state: "Ended", endedEpoch: spec.epoch }
      : { ...last, doneBytes: step.doneBytes, totalBytes: step.totalBytes };
  return { kind: "changed", spec: withLast(spec, next) };
}

/**
 * Lets a revert follow its snapshots in the write that changes them. It begins to copy when the
 * safety snapshot is Ready, and ends if that fails. If the wanted snapshot is lost, it goes back to
 * the safety snapshot.
 */
export function withSettledRevert(outcome: MapOutcome): MapOutcome {
  const last = outcome.kind === "changed" ? outcome.spec.reverts?.last : undefined;
  if (outcome.kind !== "changed" || last === undefined || last.state === "Ended") return outcome;
  return { kind: "changed", spec: settled(outcome.spec, last) };
}

/**
 * The map with the revert that a target stored with a newer epoch; only the targets know whether
 * the content is a mix. `spec` already has the target's snapshots. A client's lease and attachment
 * end if the volume turns out to be closed.
 */
export function withNewerReverts(spec: RawstorMapSpec, newer?: MapReverts): RawstorMapSpec {
  if (spec.reverts === undefined && newer === undefined) return spec;
  const { requests: known = [], last: own } = spec.reverts ?? {};
  const all = new Set([...(newer?.requests ?? []), ...known]);
  const requests = [...all].slice(-REVERT_REQUESTS_MAX);
  const last = newer?.last;
  const next = { ...spec, reverts: { requests, ...(last === undefined ? {} : { last }) } };
  const isDropped = own?.state === "Preparing" && (own.id !== last?.id || !isReverting(next));
  const tidy = isDropped ? withoutPending(next, own.safetyId) : next;
  if (!isReverting(tidy) || tidy.lease?.background === true) return tidy;
  const { lease: _, attachment: _attachment, ...free } = tidy;
  return free;
}

/**
 * A client without the feature can neither report a target's revert nor notice it. So its
 * correction only takes its lease away and keeps it out; undefined for every other client.
 */
export function refuseOlderCorrection(
  spec: RawstorMapSpec,
  newer: Pick<RawstorMapSpec, "features">,
): MapOutcome | undefined {
  const { lease, ...free } = spec;
  if (!usesFeature(newer, "revert") || usesFeature(lease ?? {}, "revert")) return undefined;
  return withFeature(free, "revert");
}

/**
 * Continues the last revert before the promotion of a copy that was left out during it. It does not
 * with stripes, whose other maps have newer writes, nor if both snapshots are gone, because the
 * volume would never open again.
 */
export function withRevertOfPromoted(spec: RawstorMapSpec, target: string): RawstorMapSpec {
  const last = spec.reverts?.last;
  // A request that has failed before its copying has the epochs of an earlier one.
  const hasCopied = last?.failure === undefined || last.snapshotId === last.safetyId;
  if (last?.state !== "Ended" || !hasCopied || spec.stripe !== undefined) return spec;
  const isReady = (id: string): boolean => snapshotOf(spec, id)?.state === "Ready";
  if (!isReady(last.snapshotId) && !isReady(last.safetyId)) return spec;
  const copy = spec.copies.find((one) => one.target === target && one.state !== "Current");
  const epoch = copy?.currentUntilEpoch ?? -1;
  const isMixed = epoch >= (last.beganEpoch ?? 0) && epoch <= (last.endedEpoch ?? -1);
  return isMixed ? withLast(spec, copying(last, spec.epoch + 1)) : spec;
}

/**
 * Whether the promotion of a copy may open a mix of the states before and after a revert, because
 * no revert would run on it. `reverts` are those of stripe 0. A map has the epochs only of its last
 * revert, and a later stripe has none, so other copies that are old enough count as mixed too.
 */
export function mayStayMixed(spec: RawstorMapSpec, target: string): boolean {
  const { requests = [], last } = spec.reverts ?? {};
  const copy = spec.copies.find((one) => one.target === target && one.state !== "Current");
  const epoch = copy?.currentUntilEpoch;
  if (epoch === undefined || last?.beganEpoch === undefined || isCopyingBack(spec)) return false;
  if (isLaterStripe(spec)) return true;
  if (withRevertOfPromoted(spec, target) !== spec) return false;
  return epoch <= (last.endedEpoch ?? -1) && (epoch >= last.beganEpoch || requests.length > 1);
}

/** The map with the revert, or why it is refused. */
function accept(
  spec: RawstorMapSpec,
  { id, snapshotId, safety }: Extract<RevertRequest, { kind: "request-revert" }>,
  requests: readonly string[],
): RawstorMapSpec | string {
  const obstacle = obstacleOf(spec, snapshotId);
  if (obstacle !== undefined) return obstacle;
  const before = spec.reverts?.last;
  if (before !== undefined && before.state !== "Ended") {
    const { failure: _, ...running } = withoutProgress(before);
    return { ...spec, reverts: { requests, last: { ...running, id, snapshotId } } };
  }
  const asked = changeSnapshots(spec, { kind: "request-snapshot", snapshot: safety });
  if (asked.kind === "same") return `the safety snapshot ${safety.name} exists already`;
  const outcome = asked.kind === "changed" ? withFeature(asked.spec, "revert") : asked;
  if (outcome.kind === "refused") return `no safety snapshot can be taken: ${outcome.message}`;
  const { failure: _, ...epochs } = before ?? { failure: "" };
  const last = { ...epochs, id, state: "Preparing", snapshotId, safetyId: safety.id } as const;
  return { ...outcome.spec, reverts: { requests, last } };
}

function obstacleOf(spec: RawstorMapSpec, snapshotId: string): string | undefined {
  if (spec.export !== undefined) return "the volume is exported over NBD: remove spec.export";
  const node = attachmentOf(spec)?.node;
  if (node !== undefined && !isCopyingBack(spec)) {
    return `the volume is in use on node ${node}: stop its pods first`;
  }
  const entry = snapshotOf(spec, snapshotId);
  if (entry === undefined) return "the volume has no such snapshot";
  const why = entry.state === "Pending" ? "is not taken yet" : readObstacleOf(entry);
  return why === undefined ? undefined : `the snapshot ${why}`;
}

function settled(spec: RawstorMapSpec, last: MapRevert): RawstorMapSpec {
  const safety = snapshotOf(spec, last.safetyId);
  const isGone = snapshotOf(spec, last.snapshotId)?.state !== "Ready";
  const gone = "the snapshot was lost or deleted";
  if (last.state === "Copying") {
    if (!isGone || safety?.state !== "Ready") return spec;
    return withLast(spec, { ...withoutProgress(last), snapshotId: safety.id, failure: gone });
  }
  if (!isGone && safety?.state === "Ready") return withLast(spec, copying(last, spec.epoch));
  if (!isGone && safety?.state === "Pending" && safety.failure === undefined) return spec;
  const why = isGone ? gone : `the safety snapshot failed: ${safety?.failure ?? "it was deleted"}`;
  const failure = why.slice(0, FAILURE_LENGTH_MAX);
  return withoutPending(withLast(spec, { ...last, state: "Ended", failure }), last.safetyId);
}

function copying({ endedEpoch: _, ...last }: MapRevert, beganEpoch: number): MapRevert {
  return { ...last, state: "Copying", beganEpoch };
}

function withoutProgress({ doneBytes: _, totalBytes: _total, ...last }: MapRevert): MapRevert {
  return last;
}

function withoutPending(spec: RawstorMapSpec, id: string): RawstorMapSpec {
  if (snapshotOf(spec, id)?.state !== "Pending") return spec;
  const outcome = changeSnapshots(spec, { kind: "delete-snapshot", id });
  return outcome.kind === "changed" ? outcome.spec : spec;
}

function withLast(spec: RawstorMapSpec, last: MapRevert): RawstorMapSpec {
  return { ...spec, reverts: { requests: [], ...spec.reverts, last } };
}
