// Every change of a RawstorMap, as a pure function. The operator decides where the copies should
// be; the client that holds the lease records which of them are current. Each change is stored by
// compare-and-swap and touches at most one copy, so that two writers never undo each other.
import type {
  CopyMove,
  CopyState,
  MapCopy,
  MapPolicy,
  MapVolume,
  RawstorMapSpec,
} from "../../../rawstor/v1alpha1/index.ts";
import { refuseWriter, seal, sealedAfterWriter, type SealChange } from "./immutable-volume.ts";
import type { MapOutcome, MapRefusal } from "./map-outcome.ts";
import { isReverting, REVERTING_MESSAGE } from "./revert-state.ts";
import { changeAccess, withKey, type AccessChange, type KeyChange } from "./volume-access.ts";
import type { AttachmentChange, AttachRequest } from "./volume-attachment.ts";
import { attachmentOf, changeAttachment, refuseClient, withClient } from "./volume-attachment.ts";
import type { AcknowledgeLoss, ExportHolderChange } from "./volume-export.ts";
import { changeExport, withLostWrites } from "./volume-export.ts";
import { refuseOlderClient } from "./volume-features.ts";
import type { PassphraseChange, PassphraseRequest } from "./volume-passphrase.ts";
import { changePassphrase, isNewerWrapping, withNewerWrapping } from "./volume-passphrase.ts";
import type { RevertRequest, RevertStep } from "./volume-revert.ts";
import {
  changeRevert,
  refuseOlderCorrection,
  requestRevert,
  withNewerReverts,
  withRevertOfPromoted,
  withSettledRevert,
} from "./volume-revert.ts";
import { recordSize, requestSize, withSize } from "./volume-size.ts";
import type { PendingFailure, SnapshotChange, SnapshotHolderChange } from "./volume-snapshots.ts";
import {
  changeHeldSnapshots,
  changeSnapshots,
  copyLeftOut,
  failPending,
  withLossByPromotion,
  withNewerSnapshots,
} from "./volume-snapshots.ts";
import { changeFill, changeReaders, type FillChange, type ReaderChange } from "./volume-source.ts";
import { isLaterStripe } from "./volume-stripes.ts";

/** Finalizer of a RawstorMap: mds releases the objects on all targets, then takes it off. */
export const MAP_FINALIZER = "rawstor.io/objects";

/** Prefix of a map's `status.work.trouble` while its client can neither read nor write. */
export const IO_WAITS = "I/O waits: ";

/** The location of a copy. */
export type CopyPlace = Pick<MapCopy, "target" | "address">;

/**
 * The changes that any party may make until a client has used the volume. `made` records that its
 * objects exist, and `place` moves its copies to other targets.
 */
export type MakingChange =
  | { readonly kind: "made"; readonly sizeBytes?: number }
  | { readonly kind: "place"; readonly copies: readonly CopyPlace[] };

/** The changes by the operator and by mds, which set the desired state or record a removal. */
export type WantedChange =
  | AccessChange
  | AcknowledgeLoss
  | PassphraseRequest
  | { readonly kind: "own"; readonly volume: MapVolume }
  /** The RawstorVolume is deleted. Its data stays, on targets that match its selector. */
  | {
      readonly kind: "disown";
      readonly uid: string;
      readonly selector?: RawstorMapSpec["selector"];
    }
  | {
      readonly kind: "policy";
      readonly policy: MapPolicy;
      readonly selector?: RawstorMapSpec["selector"];
    }
  | { readonly kind: "grow"; readonly toBytes: number }
  /** Adds a copy, which the client then fills. With `move`, only if all copies are in place. */
  | { readonly kind: "add"; readonly copy: CopyPlace; readonly move?: CopyMove }
  /** Records that the copy no longer takes the place of another. */
  | { readonly kind: "end-move"; readonly target: string }
  /** Removes the copy once there are enough others or, with `isWanted`, keeps it after all. */
  | { readonly kind: "retire"; readonly target: string; readonly isWanted?: boolean }
  /** Records a new address of the target. */
  | { readonly kind: "move"; readonly copy: CopyPlace }
  /** Records the disk that the target serves. A copy that was on another disk is lost. */
  | { readonly kind: "disk"; readonly target: string; readonly disk: string }
  /** Removes a copy that is Out and retiring, once its object is released or its disk is gone. */
  | { readonly kind: "forget"; readonly target: string }
  /** Makes this copy current, in a volume that has lost the copies with its last writes. */
  | { readonly kind: "promote"; readonly target: string }
  /** Updates the map to the newer epoch that the targets know, at an administrator's request. */
  | ({ readonly kind: "restore" } & NewerMap & Pick<RawstorMapSpec, "attachment" | "source">);

/** The changes by a client that requests the lease or holds it. */
export type HolderChange = (LeaseChange | SnapshotHolderChange) & {
  /**
   * The epoch at which the client decided. `open` and `synced` are refused if the map has a newer
   * one: they arrive late. A map with an older one is from a backup, and changes of its copies do
   * nothing until the client has corrected it.
   */
  readonly seenEpoch?: number;
};

type LeaseChange =
  | KeyChange
  | ExportHolderChange
  /**
   * Takes the lease, also from another client, which is fenced off by the new epoch. With
   * `isBackground` only if no client uses the volume; never from another node's attachment.
   */
  | {
      readonly kind: "open";
      readonly holder: string;
      readonly node: string;
      readonly isBackground?: boolean;
      readonly attach?: AttachRequest;
      /** The features that the client has. */
      readonly features?: readonly string[];
    }
  /** Releases the lease. */
  | { readonly kind: "close"; readonly holder: string }
  /** Marks the copy as Out, because it has missed a write. */
  | { readonly kind: "leave-out"; readonly holder: string; readonly target: string }
  /** Marks the copy as Syncing: it receives every write from now on. */
  | { readonly kind: "join"; readonly holder: string; readonly target: string }
  /** Marks the copy as Current: it has all data. */
  | { readonly kind: "synced"; readonly holder: string; readonly target: string }
  /** Records that every copy that receives writes has grown to this size. Starts a new epoch. */
  | { readonly kind: "grown"; readonly holder: string; readonly sizeBytes: number }
  /** Begins a new epoch, with which the targets store their record of the copies again. */
  | { readonly kind: "renew"; readonly holder: string }
  /** Corrects a map that was restored from a backup, because a target has a newer epoch. */
  | ({ readonly kind: "correct"; readonly holder: string } & NewerMap);

/** The state of the map that a target stored with an epoch. */
export interface NewerMap extends Pick<
  RawstorMapSpec,
  "features" | "snapshots" | "reverts" | "encryption"
> {
  readonly epoch: number;
  readonly sizeBytes: number;
  readonly copies: readonly (Pick<MapCopy, "target" | "state"> & { readonly address?: string })[];
}

/** Any change of a map. */
export type MapChange =
  | MakingChange
  | WantedChange
  | HolderChange
  | AttachmentChange
  | SnapshotChange
  | PendingFailure
  | ReaderChange
  | FillChange
  | RevertRequest
  | RevertStep
  | PassphraseChange
  | SealChange;

export type { MapOutcome, MapRefusal };

/** The map of a new volume, whose objects do not exist yet. */
export function newMap(
  wanted: Pick<RawstorMapSpec, "sizeBytes" | "stripe" | "policy" | "volume" | "selector"> & {
    readonly copies: readonly CopyPlace[];
  },
): RawstorMapSpec {
  return { ...wanted, epoch: 0, copies: wanted.copies.map(fresh) };
}

/** Copies in this state, retiring ones included. */
export function copiesIn(
  spec: Pick<RawstorMapSpec, "copies">,
  state: CopyState,
): readonly MapCopy[] {
  return spec.copies.filter((copy) => copy.state === state);
}

/** Whether the map has exactly the copies of its policy, all current, and none comes or goes. */
export function isInPlace({ epoch, copies, policy }: RawstorMapSpec): boolean {
  const held = copies.filter(({ state, retiring }) => state !== "Out" || retiring !== true);
  const stays = ({ state, retiring, move }: MapCopy): boolean =>
    state === "Current" && retiring !== true && move === undefined;
  return epoch > 0 && held.length === policy.copies && held.every(stays);
}

/**
 * Targets without which a degraded volume would stop. A volume with all its copies has none, even
 * with one copy only: waiting would not make it safer.
 */
export function lastCopyTargets(spec: RawstorMapSpec): readonly string[] {
  const current = copiesIn(spec, "Current").map(({ target }) => target);
  const { copies, minCopies } = spec.policy;
  return current.length < copies && current.length <= minCopies ? current : [];
}

/** Applies `change` to a map. */
export function changeMap(spec: RawstorMapSpec, change: MapChange): MapOutcome {
  return withSettledRevert(sealedAfterWriter(spec, outcomeOf(spec, change)));
}

function outcomeOf(spec: RawstorMapSpec, change: MapChange): MapOutcome {
  switch (change.kind) {
    case "seal":
      return seal(spec);
    case "made":
      if (spec.epoch !== 0) return same;
      if ((change.sizeBytes ?? spec.sizeBytes) !== spec.sizeBytes) {
        return refused("NotMade", "it was made larger meanwhile");
      }
      return changed({ ...spec, epoch: 1 });
    case "place":
      return place(spec, change.copies);
    case "open":
    case "close":
    case "leave-out":
    case "join":
    case "synced":
    case "grown":
    case "renew":
    case "key":
    case "export-clients":
    case "lost-writes":
    case "correct":
    case "take-snapshot":
    case "fail-snapshot":
    case "drop-snapshot":
      return changeHeld(spec, change);
    case "request-snapshot":
    case "delete-snapshot":
      return changeSnapshots(spec, change);
    case "fail-pending":
      return failPending(spec, change);
    case "request-passphrase":
    case "secret-namespace":
    case "rewrap":
    case "report-passphrase":
      return changePassphrase(spec, change);
    case "add-reader":
    case "remove-reader":
      return changeReaders(spec, change);
    case "fill":
    case "filled":
      return changeFill(spec, change);
    case "request-revert":
    case "refuse-revert":
      return requestRevert(spec, change);
    case "revert-progress":
    case "reverted":
      return changeRevert(spec, change);
    case "detach":
    case "fail":
    case "revoke":
    case "revoke-stripe":
    case "fenced": {
      const next = changeAttachment(spec, change);
      return next === undefined ? same : changed(next);
    }
    default:
      return changeWanted(spec, change);
  }
}

function changeWanted(
  spec: RawstorMapSpec,
  change: Exclude<WantedChange, PassphraseRequest>,
): MapOutcome {
  switch (change.kind) {
    case "own":
      return own(spec, change.volume);
    case "disown": {
      const { volume, ...rest } = spec;
      const { uid, selector } = change;
      if (volume?.uid !== uid) return same;
      return changed(selector === undefined ? rest : { ...rest, selector });
    }
    case "secret":
    case "qos":
    case "healing":
    case "export":
      return sameUnless(changeAccess(spec, change));
    case "acknowledge-loss":
      return sameUnless(changeExport(spec, change));
    case "policy": {
      const { selector: known, ...rest } = spec;
      const { policy, selector } = change;
      if (selector !== undefined) return unlessEqual(spec, { policy, selector });
      return known === undefined ? unlessEqual(spec, { policy }) : changed({ ...rest, policy });
    }
    case "grow":
      return requestSize(spec, change.toBytes);
    case "add":
      return add(spec, change.copy, change.move);
    case "end-move":
      if (find(spec, change.target) === undefined) return same;
      return update(spec, change.target, ({ move: _, ...copy }) => copy);
    case "retire":
      return update(spec, change.target, ({ retiring: _, ...copy }) =>
        change.isWanted === true ? copy : { ...copy, retiring: true },
      );
    case "move":
      return update(spec, change.copy.target, (copy) => ({
        ...copy,
        address: change.copy.address,
      }));
    case "disk":
      return recordDisk(spec, change.target, change.disk);
    case "forget":
      return forget(spec, change.target);
    case "promote":
      return promote(spec, change.target);
    case "restore":
      return restore(spec, change);
  }
}

function changeHeld(spec: RawstorMapSpec, change: HolderChange): MapOutcome {
  if (change.kind === "open") return open(spec, change);
  if (spec.lease?.holder !== change.holder) {
    if (change.kind === "close") return same;
    const by = spec.lease === undefined ? "no client" : `a client on node ${spec.lease.node}`;
    return refused("Fenced", `the volume is held by ${by} since epoch ${String(spec.epoch)}`);
  }
  const isBackup = spec.epoch < (change.seenEpoch ?? 0);
  if (isBackup && change.kind !== "close" && change.kind !== "correct") return same;
  switch (change.kind) {
    case "close": {
      const { lease: _, attachment, ...rest } = spec;
      const isValid =
        attachment !== undefined && (isLaterStripe(spec) || attachment === attachmentOf(spec));
      return changed(isValid ? { ...rest, attachment } : rest);
    }
    case "leave-out":
      return leaveOut(spec, change.target);
    case "join":
      return nextEpoch(moveState(spec, change.target, ["Out", "Syncing"]));
    case "synced":
      if (find(spec, change.target)?.state === "Syncing" && isStale(spec, change))
        return stale(spec);
      return nextEpoch(moveState(spec, change.target, ["Syncing", "Current"]));
    case "grown":
      return recordSize(spec, change.sizeBytes);
    case "key":
      return sameUnless(withKey(spec, change.wrappedKey));
    case "export-clients":
    case "lost-writes":
      return sameUnless(changeExport(spec, change));
    case "renew":
      return nextEpoch(changed(spec));
    case "correct":
      return refuseOlderCorrection(spec, change) ?? correct(spec, change);
    case "take-snapshot":
    case "fail-snapshot":
    case "drop-snapshot":
      return changeHeldSnapshots(spec, change);
  }
}

const same: MapOutcome = { kind: "same" };

function changed(spec: RawstorMapSpec): MapOutcome {
  return { kind: "changed", spec };
}

function sameUnless(next: RawstorMapSpec | undefined): MapOutcome {
  return next === undefined ? same : changed(next);
}

function refused(reason: MapRefusal, message: string): MapOutcome {
  return { kind: "refused", reason, message };
}

function isStale({ epoch }: RawstorMapSpec, change: { readonly seenEpoch?: number }): boolean {
  return epoch > (change.seenEpoch ?? epoch);
}

function stale({ epoch }: RawstorMapSpec): MapOutcome {
  return refused("Stale", `the map has moved on to epoch ${String(epoch)}`);
}

/** A copy of a volume without writes. It starts as current, because all copies are equal. */
function fresh({ target, address }: CopyPlace): MapCopy {
  return { target, address, state: "Current" };
}

/**
 * Sets the copies of a volume that is not created yet. A target that is dropped may already have an
 * object, so its copy is kept as retiring until the target is up and releases it.
 */
function place(spec: RawstorMapSpec, wanted: readonly CopyPlace[]): MapOutcome {
  if (spec.epoch !== 0) return refused("Made", "its objects exist: add and retire copies");
  const left = spec.copies
    .filter(({ target }) => !wanted.some((one) => one.target === target))
    .map((copy): MapCopy => ({ ...copy, state: "Out", retiring: true }));
  return unlessEqual(spec, { copies: [...wanted.map(fresh), ...left] });
}

/** A move that was planned from an outdated map is dropped, so a map never has two. */
function add(spec: RawstorMapSpec, copy: CopyPlace, move: CopyMove | undefined): MapOutcome {
  if (find(spec, copy.target) !== undefined) return same;
  if (move !== undefined && !(isInPlace(spec) && find(spec, move.from)?.state === "Current")) {
    return same;
  }
  const added: MapCopy = { ...copy, state: "Out", ...(move === undefined ? {} : { move }) };
  return changed({ ...spec, copies: [...spec.copies, added] });
}

function find({ copies }: RawstorMapSpec, target: string): MapCopy | undefined {
  return copies.find((copy) => copy.target === target);
}

function unlessEqual(spec: RawstorMapSpec, part: Partial<RawstorMapSpec>): MapOutcome {
  const next = { ...spec, ...part };
  return JSON.stringify(next) === JSON.stringify(spec) ? same : changed(next);
}

function update(
  spec: RawstorMapSpec,
  target: string,
  next: (copy: MapCopy) => MapCopy,
): MapOutcome {
  if (find(spec, target) === undefined) return refused("NoCopy", `no copy is on ${target}`);
  const copies = spec.copies.map((copy) => (copy.target === target ? next(copy) : copy));
  return unlessEqual(spec, { copies });
}

function moveState(
  spec: RawstorMapSpec,
  target: string,
  [from, to]: readonly [CopyState, CopyState],
): MapOutcome {
  const copy = find(spec, target);
  if (copy?.state === to) return same;
  if (copy?.state !== from) {
    return refused("NoCopy", `the copy on ${target} is ${copy?.state ?? "not there"}, not ${from}`);
  }
  // A copy is filled on the disk that its target serves now, which the operator records again.
  return update(spec, target, ({ disk: _, ...one }) => ({ ...one, state: to }));
}

function nextEpoch(outcome: MapOutcome): MapOutcome {
  if (outcome.kind !== "changed") return outcome;
  return changed({ ...outcome.spec, epoch: outcome.spec.epoch + 1 });
}

function own(spec: RawstorMapSpec, volume: MapVolume): MapOutcome {
  if (spec.volume !== undefined && spec.volume.uid !== volume.uid) {
    const { namespace, name } = spec.volume;
    return refused("Owned", `it belongs to RawstorVolume ${namespace}/${name}`);
  }
  return unlessEqual(spec, { volume });
}

function open(spec: RawstorMapSpec, change: Extract<HolderChange, { kind: "open" }>): MapOutcome {
  const { holder, node, isBackground = false, attach } = change;
  if (spec.epoch === 0) return refused("NotMade", "its objects are being made");
  if (spec.source !== undefined && !isBackground) {
    return refused("NotMade", "it is still being filled from its source");
  }
  if (isReverting(spec) && !isBackground) return refused("NotMade", REVERTING_MESSAGE);
  const { lease } = spec;
  if (lease?.holder === holder) return same;
  const unsupported = refuseOlderClient(spec, change) ?? refuseWriter(spec, change);
  if (unsupported !== undefined) return unsupported;
  if (isBackground && lease !== undefined && lease.background !== true) {
    return refused("InUse", `a client on node ${lease.node} uses it`);
  }
  const refusal = isBackground ? undefined : refuseClient(spec, change);
  if (refusal !== undefined) return refused(refusal.reason, refusal.message);
  if (isStale(spec, change)) return stale(spec);
  const epoch = spec.epoch + 1;
  const next = {
    holder,
    node,
    epoch,
    ...(isBackground ? { background: true } : {}),
    ...(change.features === undefined ? {} : { features: change.features }),
  };
  const opened = { ...spec, epoch, lease: next };
  return changed(isBackground ? opened : withClient(opened, node, attach));
}

function leaveOut(spec: RawstorMapSpec, target: string): MapOutcome {
  const copy = find(spec, target);
  if (copy?.state === "Current") {
    // Below minCopies the client takes no writes; a copy that has lost its data has to go even so.
    if (copiesIn(spec, "Current").length === 1) {
      return refused("LastCopy", `no other copy than that on ${target} is current`);
    }
  }
  // mds forgets a retired copy as soon as it is out, so a repeated request may find none.
  if (copy === undefined || copy.state === "Out") return same;
  return nextEpoch(update(spec, target, (one) => copyLeftOut(spec, one)));
}

/**
 * A lost copy keeps the record of its old disk while it cannot be left out: if it is the last one,
 * or if a client holds the lease and so decides which copies are current.
 */
function recordDisk(spec: RawstorMapSpec, target: string, disk: string): MapOutcome {
  const copy = find(spec, target);
  if (copy?.state !== "Current" || spec.epoch === 0 || copy.disk === disk) return same;
  if (copy.disk === undefined) return update(spec, target, (one) => ({ ...one, disk }));
  if (spec.lease !== undefined || copiesIn(spec, "Current").length === 1) return same;
  return leaveOut(spec, target);
}

/**
 * Takes the copies and the size from the newer epoch. The other fields are the user's, and are
 * kept.
 */
function correct(spec: RawstorMapSpec, newer: NewerMap): MapOutcome {
  if (newer.epoch < spec.epoch) return same;
  const copies: MapCopy[] = [];
  for (const { target, state, address } of newer.copies) {
    const known = find(spec, target);
    const where = known?.address ?? address;
    if (where === undefined) {
      const since = `epoch ${String(newer.epoch)} has a copy there`;
      return refused("NoCopy", `there is no OstTarget ${target}, and ${since}`);
    }
    const next = { ...known, target, address: where, state };
    copies.push(known?.state === "Current" && state === "Out" ? copyLeftOut(spec, known) : next);
  }
  for (const copy of spec.copies) {
    // This copy was added since the restore, or removed since the backup. It is marked Out, and is
    // then either filled or removed again.
    if (!copies.some(({ target }) => target === copy.target))
      copies.push({ ...copy, state: "Out" });
  }
  const sizeBytes = Math.max(spec.sizeBytes, newer.sizeBytes);
  const keyed = withNewerWrapping(spec, newer.encryption);
  return changed({
    ...withSize(withNewerReverts(withNewerSnapshots(keyed, newer), newer.reverts), sizeBytes),
    epoch: newer.epoch + 1,
    copies,
  });
}

/**
 * Restores the map from the targets, including their attachment. A lease is dropped if another node
 * has that attachment.
 */
function restore(
  spec: RawstorMapSpec,
  change: Extract<WantedChange, { kind: "restore" }>,
): MapOutcome {
  // A client corrects the epoch of a restored map, but not its key.
  if (change.epoch <= spec.epoch && isNewerWrapping(change.encryption, spec.encryption)) {
    return changed(withNewerWrapping(spec, change.encryption));
  }
  // A clone that the targets know to be complete must not be filled again.
  const { source: _source, ...filled } = spec;
  const outcome = correct(change.source === undefined ? filled : spec, change);
  if (outcome.kind !== "changed") return outcome;
  const { attachment } = change;
  const { attachment: _, ...unattached } = outcome.spec;
  if (attachment === undefined) return changed(unattached);
  const { lease, ...free } = unattached;
  return changed({ ...(lease?.node === attachment.node ? unattached : free), attachment });
}

function forget(spec: RawstorMapSpec, target: string): MapOutcome {
  const copy = find(spec, target);
  if (copy === undefined) return same;
  if (copy.state !== "Out" || copy.retiring !== true) {
    return refused("NoCopy", `the copy on ${target} is ${copy.state} and is not being removed`);
  }
  return changed({ ...spec, copies: spec.copies.filter((one) => one !== copy) });
}

/** Makes one copy current and marks the formerly current ones as out, since they must be lost. */
function promote(spec: RawstorMapSpec, target: string): MapOutcome {
  const copy = find(spec, target);
  if (copy === undefined) return refused("NoCopy", `no copy is on ${target}`);
  if (copy.state === "Current" && copiesIn(spec, "Current").length === 1) return same;
  const copies = spec.copies.map((one): MapCopy => {
    return one.target === target ? { ...one, state: "Current" } : copyLeftOut(spec, one);
  });
  // A mounted file system must not continue on data that lacks its last writes.
  const promoted = withLossByPromotion(withRevertOfPromoted(spec, target), target);
  const { lease: _, attachment: _attachment, ...rest } = promoted;
  return changed(withLostWrites({ ...rest, epoch: spec.epoch + 1, copies }));
}
