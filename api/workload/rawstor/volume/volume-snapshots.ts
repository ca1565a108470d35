// The snapshots of a volume in its map. Anyone requests and deletes them; the client that holds the
// lease takes them and removes their layers from the targets (docs/design/snapshots.md).
// `changeMap` of volume-map.ts applies these changes.
import type { MapCopy, MapSnapshot, RawstorMapSpec } from "../../../rawstor/v1alpha1/index.ts";
import { isImmutable } from "./immutable-volume.ts";
import { FAILURE_LENGTH_MAX } from "./volume-attachment.ts";
import { usesFeature, withFeature } from "./volume-features.ts";
import type { MapOutcome, MapRefusal } from "./map-outcome.ts";
import { isCopyingBack, isNeededByRevert, isReverting, REVERTING_MESSAGE } from "./revert-state.ts";
import { isLaterStripe } from "./volume-stripes.ts";

/** The most snapshots of one volume, including those that are being deleted. */
export const SNAPSHOTS_MAX = 64;
/** The most namespaces that may clone one snapshot. */
export const SNAPSHOT_NAMESPACES_MAX = 16;
/** Limits what requesters write, because targets store the entries in a document of 64 KiB. */
const REQUESTS_BYTES_MAX = 32 << 10;

/** Prefix of a snapshot's `failure` if a target has too little free space. */
export const NO_ROOM = "no room: ";

const ID = /^[a-z0-9][-a-z0-9]{0,62}$/;
const NAME = /^[ -~]{1,128}$/;
const OWNER = /^[ -~]{0,400}$/;
const NAMESPACE = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/;

/** The fields of a snapshot that its requester sets. */
export type SnapshotRequest = Pick<MapSnapshot, "id" | "name" | "owner" | "namespaces">;

/** The snapshot changes that any party may make without a lease. Both are idempotent. */
export type SnapshotChange =
  /** Lists a Pending snapshot. A repeated request adds its namespaces to those of the entry. */
  | { readonly kind: "request-snapshot"; readonly snapshot: SnapshotRequest }
  /**
   * Marks the snapshot as Deleting; its entry goes once the lease holder has removed its layer.
   * While clones or a revert read it, it only gets `deleteWhenRead`.
   */
  | { readonly kind: "delete-snapshot"; readonly id: string };

/** mds fails all Pending snapshots, because it cannot open the unused volume to take them. */
export interface PendingFailure {
  readonly kind: "fail-pending";
  readonly message: string;
}

/** The snapshot changes that the holder of the lease makes. */
export type SnapshotHolderChange = { readonly holder: string; readonly id: string } & (
  | TakenSnapshot
  /** An attempt failed and the snapshot stays Pending, or (`isLost`) its data no longer exists. */
  | { readonly kind: "fail-snapshot"; readonly message: string; readonly isLost?: boolean }
  /**
   * Removes a Deleting entry whose layer is gone. With `layer` it marks the entry with that layer
   * as Deleting instead: a further stripe follows the decision of stripe 0.
   */
  | { readonly kind: "drop-snapshot"; readonly layer?: string }
);

/** The copies on `targets` have the layer, which makes the snapshot Ready in a new epoch. */
interface TakenSnapshot {
  readonly kind: "take-snapshot";
  readonly layer: string;
  readonly targets: readonly string[];
  readonly sizeBytes: number;
  readonly time: string;
  /** True for a stripe other than stripe 0, whose map has no Pending entry. */
  readonly isFollower?: boolean;
}

/** The entry of a snapshot. */
export function snapshotOf(
  { snapshots }: Pick<RawstorMapSpec, "snapshots">,
  id: string,
): MapSnapshot | undefined {
  return snapshots?.find((one) => one.id === id);
}

/** The layers that every current copy must have, oldest first. */
export function readyLayers({ snapshots = [] }: Pick<RawstorMapSpec, "snapshots">): string[] {
  return snapshots.flatMap(({ state, layer }) => (state === "Ready" ? (layer ?? []) : []));
}

/** Whether a snapshot waits for a lease holder to take or delete it. A revert comes first. */
export function hasSnapshotWork(spec: Pick<RawstorMapSpec, "snapshots" | "reverts">): boolean {
  const { snapshots = [] } = spec;
  if (isCopyingBack(spec)) return false;
  return snapshots.some(({ state }) => state === "Pending" || state === "Deleting");
}

/** Applies the request or deletion of a snapshot to a map. */
export function changeSnapshots(spec: RawstorMapSpec, change: SnapshotChange): MapOutcome {
  if (change.kind === "request-snapshot") return request(spec, change.snapshot);
  const entry = snapshotOf(spec, change.id);
  if (entry === undefined || entry.state === "Deleting") return { kind: "same" };
  const isRead = (entry.readers?.length ?? 0) > 0 || isNeededByRevert(spec, entry.id);
  if (entry.state !== "Lost" && isRead) {
    if (entry.deleteWhenRead === true) return { kind: "same" };
    return replace(spec, { ...entry, deleteWhenRead: true });
  }
  const { failure: _, deleteWhenRead: _deleteWhenRead, ...rest } = entry;
  return replace(spec, { ...rest, state: "Deleting" });
}

/** Records a failure in every Pending entry, unless a client has opened the volume since. */
export function failPending(spec: RawstorMapSpec, { message }: PendingFailure): MapOutcome {
  const failure = message.slice(0, FAILURE_LENGTH_MAX);
  const isDue = (one: MapSnapshot): boolean => one.state === "Pending" && one.failure !== failure;
  const { snapshots = [], lease } = spec;
  if (lease !== undefined || !snapshots.some(isDue)) return { kind: "same" };
  const failed = snapshots.map((one) => (isDue(one) ? { ...one, failure } : one));
  return { kind: "changed", spec: withSnapshots(spec, failed) };
}

/** Applies the lease holder's snapshot change to a map. The caller has checked the lease. */
export function changeHeldSnapshots(
  spec: RawstorMapSpec,
  change: SnapshotHolderChange & { readonly seenEpoch?: number },
): MapOutcome {
  const entry = snapshotOf(spec, change.id);
  switch (change.kind) {
    case "take-snapshot":
      return take(spec, change);
    case "fail-snapshot": {
      const failure = change.message.slice(0, FAILURE_LENGTH_MAX);
      if (change.isLost === true && entry?.state === "Ready") {
        return replace({ ...spec, epoch: spec.epoch + 1 }, { ...entry, state: "Lost", failure });
      }
      if (change.isLost === true || entry?.state !== "Pending") return { kind: "same" };
      return entry.failure === failure ? { kind: "same" } : replace(spec, { ...entry, failure });
    }
    case "drop-snapshot": {
      if (change.layer !== undefined) {
        if (entry?.layer !== change.layer) return { kind: "same" };
        return changeSnapshots(spec, { kind: "delete-snapshot", id: change.id });
      }
      if (entry?.state !== "Deleting") return { kind: "same" };
      const others = spec.snapshots?.filter((one) => one !== entry) ?? [];
      return { kind: "changed", spec: withSnapshots({ ...spec, epoch: spec.epoch + 1 }, others) };
    }
  }
}

/**
 * Returns the copy as one that is no longer current. It keeps the snapshots that are Ready in
 * `spec`.
 */
export function copyLeftOut(spec: RawstorMapSpec, copy: MapCopy): MapCopy {
  const isRecorded = copy.state === "Current" && usesFeature(spec, "snapshots");
  return { ...copy, state: "Out", ...(isRecorded ? { currentUntilEpoch: spec.epoch } : {}) };
}

/** The Ready snapshots that were taken while the copy on `target` was not current. */
export function snapshotsMissingOn(spec: RawstorMapSpec, target: string): readonly MapSnapshot[] {
  const copy = spec.copies.find((one) => one.target === target);
  if (copy?.state === "Current") return [];
  const untilEpoch = copy?.currentUntilEpoch ?? 0;
  return (
    spec.snapshots?.filter((one) => one.state === "Ready" && (one.epoch ?? 0) > untilEpoch) ?? []
  );
}

/** The layers of Ready snapshots that the copy on `target` had when it was last current. */
export function readyLayersOn(spec: RawstorMapSpec, target: string): string[] {
  const missing = snapshotsMissingOn(spec, target);
  return readyLayers({ snapshots: spec.snapshots?.filter((one) => !missing.includes(one)) ?? [] });
}

/** Marks the snapshots that the copy on `target` lacks as Lost, before its promotion. */
export function withLossByPromotion(spec: RawstorMapSpec, target: string): RawstorMapSpec {
  const lost = snapshotsMissingOn(spec, target);
  const failure = `the copy on ${target} was promoted, and does not have this snapshot`;
  const all = spec.snapshots ?? [];
  return withSnapshots(
    spec,
    all.map((one) => (lost.includes(one) ? { ...one, state: "Lost", failure } : one)),
  );
}

/**
 * The map with the features and snapshots that a target stored with a newer epoch. The target knows
 * which snapshots have layers; the map keeps the requests and deletions that it has had since.
 */
export function withNewerSnapshots(
  spec: RawstorMapSpec,
  newer: Pick<RawstorMapSpec, "features" | "snapshots">,
): RawstorMapSpec {
  const features = [...new Set([...(spec.features ?? []), ...(newer.features ?? [])])];
  const base = features.length === 0 ? spec : { ...spec, features };
  // A client without the feature stores no snapshots, so its record says nothing about them.
  if (!usesFeature(newer, "snapshots")) return base;
  const stored = (newer.snapshots ?? []).map((one): MapSnapshot => {
    const known = snapshotOf(spec, one.id);
    if (known === undefined) return one;
    if (known.state === "Deleting") return { ...one, state: "Deleting" };
    if (known.layer === one.layer && known.state === one.state) return known;
    return known.readers === undefined ? one : { ...one, readers: known.readers };
  });
  const requested = (spec.snapshots ?? []).filter(
    ({ id, state }) => state === "Pending" && snapshotOf(newer, id) === undefined,
  );
  return withSnapshots(base, [...stored, ...requested].slice(0, SNAPSHOTS_MAX));
}

function request(spec: RawstorMapSpec, wanted: SnapshotRequest): MapOutcome {
  const { id, name, owner = "" } = wanted;
  const known = snapshotOf(spec, id);
  const namespaces = [...new Set([...(known?.namespaces ?? []), ...(wanted.namespaces ?? [])])];
  const fault = faultOf({ id, name, owner, namespaces });
  if (fault !== undefined) return refused("Invalid", fault);
  if (isImmutable(spec)) return refused("Invalid", "a volume of mode Immutable has no snapshots");
  if (spec.epoch === 0) return refused("NotMade", "its objects are being made");
  if (isLaterStripe(spec)) return refused("Invalid", "snapshots belong to the map of stripe 0");
  if ("source" in spec) return refused("NotMade", "it is still being filled from its source");
  if (known === undefined && isReverting(spec)) return refused("NotMade", REVERTING_MESSAGE);
  const all = spec.snapshots ?? [];
  const rival = all.find((one) => (one.id === id) !== (one.name === name));
  if (rival !== undefined) {
    return refused("Exists", `the volume has the snapshot ${rival.id} named "${rival.name}"`);
  }
  if (known?.state === "Deleting" || known?.deleteWhenRead === true) {
    return refused("NoSnapshot", `snapshot ${id} is being deleted`);
  }
  if (known !== undefined && namespaces.length === (known.namespaces?.length ?? 0)) {
    return { kind: "same" };
  }
  const entry: MapSnapshot = {
    ...(known ?? { id, name, ...(owner === "" ? {} : { owner }), state: "Pending" }),
    ...(namespaces.length === 0 ? {} : { namespaces }),
  };
  const next =
    known === undefined ? [...all, entry] : all.map((one) => (one === known ? entry : one));
  const requests = JSON.stringify(next.map((one) => [one.id, one.name, one.owner, one.namespaces]));
  if (next.length > SNAPSHOTS_MAX || requests.length > REQUESTS_BYTES_MAX) {
    const limit = `${String(SNAPSHOTS_MAX)} snapshots, with 32 KiB of names and namespaces`;
    return refused("TooMany", `a volume has at most ${limit}: delete a snapshot first`);
  }
  return withFeature({ ...spec, snapshots: next }, "snapshots");
}

function faultOf({ id, name, owner, namespaces }: Required<SnapshotRequest>): string | undefined {
  if (!ID.test(id)) return "id: must be 1 to 63 lower-case letters, digits and hyphens";
  if (!NAME.test(name)) return "name: must be 1 to 128 printable ASCII characters";
  if (!OWNER.test(owner)) return "owner: must be at most 400 printable ASCII characters";
  if (namespaces.length > SNAPSHOT_NAMESPACES_MAX) {
    return `namespaces: at most ${String(SNAPSHOT_NAMESPACES_MAX)} may clone a snapshot`;
  }
  const areNames = namespaces.every((one) => NAMESPACE.test(one));
  return areNames ? undefined : "namespaces: each must be the name of a namespace";
}

function take(
  spec: RawstorMapSpec,
  change: TakenSnapshot & { readonly id: string; readonly seenEpoch?: number },
): MapOutcome {
  const { id, layer, targets, sizeBytes, time, seenEpoch = spec.epoch } = change;
  const known = snapshotOf(spec, id);
  if (known?.layer === layer) return { kind: "same" };
  if (isCopyingBack(spec)) return refused("NotMade", REVERTING_MESSAGE);
  // A late request must not commit a layer that the client has since begun to delete.
  if (spec.epoch > seenEpoch) {
    return refused("Stale", `the map has moved on to epoch ${String(spec.epoch)}`);
  }
  const entry: MapSnapshot | undefined =
    known ?? (change.isFollower === true ? { id, name: id, state: "Pending" } : undefined);
  if (entry?.state !== "Pending") return refused("NoSnapshot", `snapshot ${id} is not pending`);
  const lacking = spec.copies.find(
    (one) => one.state === "Current" && !targets.includes(one.target),
  );
  if (lacking !== undefined) {
    return refused("NoCopy", `the current copy on ${lacking.target} lacks the snapshot`);
  }
  const epoch = spec.epoch + 1;
  const { failure: _, ...rest } = entry;
  const others = spec.snapshots?.filter((one) => one.id !== id) ?? [];
  // The entry moves to the end, so that the order of the entries is that of their layers.
  const snapshots = [
    ...others,
    { ...rest, state: "Ready", layer, sizeBytes, time, epoch } as const,
  ];
  return withFeature({ ...spec, epoch, snapshots }, "snapshots");
}

function replace(spec: RawstorMapSpec, entry: MapSnapshot): MapOutcome {
  const snapshots = spec.snapshots?.map((one) => (one.id === entry.id ? entry : one)) ?? [];
  return { kind: "changed", spec: withSnapshots(spec, snapshots) };
}

function withSnapshots(spec: RawstorMapSpec, snapshots: readonly MapSnapshot[]): RawstorMapSpec {
  const { snapshots: _, ...rest } = spec;
  return snapshots.length === 0 ? rest : { ...rest, snapshots };
}

function refused(reason: MapRefusal, message: string): MapOutcome {
  return { kind: "refused", reason, message };
}
