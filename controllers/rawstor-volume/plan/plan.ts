// Plans the next step for one RawstorVolume. Pure.
//
// The operator decides where the copies should be and how large they are. mds, or the client that
// uses the volume, creates, fills and releases the objects, and records their state in the map.
import { ANNOTATIONS, LABELS, REASONS } from "#api/meta/index.ts";
import type {
  EffectiveRawstorVolume,
  MapPolicy,
  MapVolume,
  RawstorMapSpec,
  RawstorMapStatus,
  RawstorVolume,
  VolumeLocality,
  VolumeMove,
} from "#api/rawstor/v1alpha1/index.ts";
import { effectiveRawstorVolume } from "#api/rawstor/v1alpha1/index.ts";
import { isClaimVolume, isDataDeleted } from "#api/workload/rawstor/claim-volume.ts";
import { creationFeaturesOf } from "#api/workload/rawstor/volume/immutable-volume.ts";
import type { AttachmentChange } from "#api/workload/rawstor/volume/volume-attachment.ts";
import type { MakingChange, WantedChange } from "#api/workload/rawstor/volume/volume-map.ts";
import { newMap } from "#api/workload/rawstor/volume/volume-map.ts";
import { mayShrink, requestSize } from "#api/workload/rawstor/volume/volume-size.ts";
import type { SnapshotChange } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import type { ReaderChange } from "#api/workload/rawstor/volume/volume-source.ts";
import type { StripeLayout } from "#api/workload/rawstor/volume/volume-stripes.ts";
import {
  stripeBytesOf,
  stripeIdOf,
  volumeBytesOf,
} from "#api/workload/rawstor/volume/volume-stripes.ts";
import { parseQuantity, present, sizeText, type Warning } from "#controllers/objects/index.ts";

import { accessChanges, accessOf, accessProblem } from "./access.ts";
import { planCopies, type Copies, type Timing } from "./copies.ts";
import type { CreateExportKey, ObservedExport } from "./export-model.ts";
import { modeProblem, startingCopies, waitsForTargets, withoutOvercommitted } from "./immutable.ts";
import type { NodeState } from "./handover.ts";
import { passphraseChanges } from "./passphrase.ts";
import type { Place } from "./placement.ts";
import { promotions } from "./promotion.ts";
import { layoutProblem } from "./stripe-layout.ts";
import { placeVolume, type PlacedStripe } from "./stripe-placement.ts";

/** A RawstorVolume with the metadata that the API server sets. */
export type ObservedVolume = RawstorVolume & {
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly uid: string;
    readonly annotations?: Readonly<Record<string, string>>;
    readonly deletionTimestamp?: string;
  };
};

/** The map of the volume. */
export interface ObservedMap {
  readonly spec: RawstorMapSpec;
  readonly status?: RawstorMapStatus;
  /** True if the map was deleted and waits for its objects to be released. */
  readonly isGoing: boolean;
  /** True if the map has the annotation rawstor.io/paused. */
  readonly isPaused?: boolean;
  /** The namespace that may adopt it; undefined if its origin is not recorded. */
  readonly adoptableBy?: string;
}

/** The PersistentVolume that owns the data of a claim. Tenants cannot edit it. */
export interface ProvisionedVolume {
  readonly name: string;
  /** The namespace of the PersistentVolume's current or last claim. */
  readonly namespace: string | undefined;
}

/** The map that lists, or will list, the snapshot of a clone. */
export interface ObservedSource {
  readonly id: string;
  readonly map: ObservedMap;
  /** The size of that volume, summed over its stripes. */
  readonly volumeBytes: number;
}

/** A map that belongs, or once belonged, to a volume with the same namespace and name. */
export interface Namesake {
  readonly id: string;
  readonly ownerUid: string | undefined;
  /** The RawstorVolume that has taken the map over under another name, unless it is deleted. */
  readonly renamedTo?: string | undefined;
}

/** The state that one reconcile pass has observed. */
export interface Observed {
  readonly volume: ObservedVolume;
  /** The volume's only map, or that of stripe 0. */
  readonly map?: ObservedMap;
  /** The maps of stripe 1 and above, with undefined for one that does not exist. */
  readonly laterStripes?: readonly (ObservedMap | undefined)[];
  /**
   * The source of a clone that is not complete yet; undefined if there is none that it may read.
   */
  readonly source?: ObservedSource;
  /** All targets, as places for copies. */
  readonly places: readonly Place[];
  /** The node that the volume is attached to; undefined if there is no attachment. */
  readonly node?: NodeState;
  /** The PersistentVolume that names its map, if the driver provisioned one. */
  readonly provisioned?: ProvisionedVolume;
  /** While the volume is being deleted: kind and name of another object that names its map. */
  readonly neededBy?: string;
  /** The other maps that belong, or once belonged, to a volume of this namespace and name. */
  readonly namesakes?: readonly Namesake[];
  /** The nodeStageSecretRef of each PersistentVolume that names its map. */
  readonly stageSecrets?: readonly { readonly name?: string; readonly namespace?: string }[];
  /** Whether mds has no Ready pod. */
  readonly isMdsAway?: boolean;
  /** The objects of its NBD export. */
  readonly export?: ObservedExport;
}

/** A call that the controller makes besides server-side apply. */
export type VolumeCall =
  | CreateExportKey
  | { readonly kind: "create-map"; readonly id: string; readonly spec: RawstorMapSpec }
  | {
      readonly kind: "change-map";
      readonly id: string;
      readonly change:
        | WantedChange
        | MakingChange
        | ReaderChange
        | SnapshotChange
        | Extract<AttachmentChange, { kind: "revoke" }>;
    }
  /**
   * Deleting a map releases its objects on all targets. With `ownerUid`, the call is refused unless
   * the map still belongs to that volume, and no PersistentVolume names it.
   */
  | { readonly kind: "delete-map"; readonly id: string; readonly ownerUid?: string };

type Problem = {
  readonly reason: string;
  readonly message: string;
  readonly path?: string;
  /** True for a refusal that can end without an event that wakes the volume. */
  readonly isPolled?: true;
};

/** The decisions of one pass over a volume. */
export interface VolumePlan {
  readonly refusal?: Problem;
  readonly calls: readonly VolumeCall[];
  /** A problem that keeps the volume from its desired state but needs no edit of the spec. */
  readonly trouble?: Problem;
  /** Why there is no place for a copy that is missing. */
  readonly shortage?: string;
  /** The time until the plan changes without an event, such as when a target counts as lost. */
  readonly dueInMs?: number;
  /** The locality to report in the status of an attached volume that prefers a local copy. */
  readonly locality?: VolumeLocality;
  /** The copy that moves, or that should and cannot. */
  readonly move?: VolumeMove;
  /** For a striped volume, the part of this plan that concerns each stripe. */
  readonly stripes?: readonly VolumePlan[];
}

/** Settings of the operator. */
export interface VolumeDefaults {
  /** A target that has not served for this long is replaced. */
  readonly replaceAfterMs: number;
  /** The namespace in which mds runs; rawstor-system by default. */
  readonly namespace?: string;
  /** The image of NBD exports, which is that of the targets. Default: its development name. */
  readonly exportImage?: string;
  /** Secrets of that namespace with which exports pull their image. */
  readonly imagePullSecrets?: readonly string[];
  /** Whether a retained map that names no namespace is closed to adoption. Default false. */
  readonly requireAdoptableBy?: boolean;
  /** Whether copies move from fuller targets to emptier ones. Default false. */
  readonly rebalance?: boolean;
}

/** Why a volume has no map after DeleteVolume. */
export const DATA_DELETED: Problem = {
  reason: REASONS.Deleting,
  message: "its data is being deleted with its PersistentVolume",
};

/** Sizes of objects are multiples of this. */
const BLOCK_BYTES = 4096;

/** The id of the volume: the one that it adopts, or else its own uid, which never changes. */
export function volumeIdOf({ spec, metadata }: ObservedVolume): string {
  return spec.volumeId ?? metadata.uid;
}

/** Bytes of the volume: what the user wants, rounded up to whole blocks. */
export function wantedBytes({ spec }: RawstorVolume): number {
  const nano = parseQuantity(spec.size)?.nano ?? 0n;
  const bytes = Number((nano + 999_999_999n) / 1_000_000_000n);
  return Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES;
}

/** Decides what happens next to the only map of a volume, or to that of stripe 0. */
export function plan(observed: Observed, now: Date, defaults: VolumeDefaults): VolumePlan {
  const { volume, map } = observed;
  const effective = effectiveRawstorVolume(volume.spec);
  const released = releasesOf(observed);
  if (released.length > 0) return { calls: released };
  const refusal =
    invalid(volume, effective) ??
    layoutProblem(volume, map?.spec) ??
    foreign(observed, defaults) ??
    retainedData(observed) ??
    modeProblem(volume, map?.spec) ??
    accessProblem(volume, map?.spec);
  if (refusal !== undefined) return { refusal, calls: [] };
  if (volume.metadata.deletionTimestamp !== undefined) return { calls: [] };
  if (map === undefined && !wasAllocated(volume)) return make(observed, effective);
  if (map === undefined || map.isGoing) {
    // DeleteVolume marks the volume, deletes the map, and only then deletes the volume.
    if (isDataDeleted(volume.metadata)) return { calls: [], trouble: DATA_DELETED };
    const message = "its map was deleted; docs/runbooks/lost-maps.md says when its data remains";
    return { calls: [], trouble: { reason: REASONS.Lost, message } };
  }
  const avoid = observed.laterStripes?.flatMap(
    (one) => one?.spec.copies.map(({ target }) => target) ?? [],
  );
  return planMap(observed, { id: volumeIdOf(volume), map, avoid }, { now, ...defaults });
}

/**
 * Plans the changes that bring one existing map in line with the spec. New copies use the targets
 * in `avoid` last.
 */
export function planMap(
  observed: Observed,
  { id, map, avoid }: Pick<Copies, "id" | "avoid"> & { readonly map: ObservedMap },
  timing: Timing,
): VolumePlan {
  const { volume } = observed;
  const effective = effectiveRawstorVolume(volume.spec);
  const promoted = promotions(observed, map);
  if (promoted.length > 0) {
    return { calls: promoted.map((change) => ({ kind: "change-map", id, change })) };
  }
  const { selector } = volume.spec.policy ?? {};
  const { work, snapshots } = map.status ?? {};
  const copies = { id, spec: map.spec, selector, work, snapshots, avoid };
  const { changes: ofCopies, ...waits } = planCopies(copies, observed.places, timing);
  const changes = [...changesOf(observed, map, effective), ...ofCopies];
  const calls = changes.map((change): VolumeCall => ({ kind: "change-map", id, change }));
  return { calls, ...waits };
}

/**
 * Whether the status records that this volume's own map was allocated. Such a volume never gets a
 * second map, which would present an empty volume in place of the deleted data.
 */
export function wasAllocated({ spec, metadata, status }: ObservedVolume): boolean {
  const isOwn = spec.volumeId === undefined && status?.volumeId === metadata.uid;
  return isOwn && status.sizeBytes !== undefined;
}

/**
 * Whether the volume's PersistentVolume was given to a claim of another namespace. The data is then
 * that namespace's, and this RawstorVolume gives no access to it.
 */
export function isReassigned({
  volume,
  provisioned,
}: Pick<Observed, "volume" | "provisioned">): boolean {
  return (
    provisioned?.namespace !== undefined && provisioned.namespace !== volume.metadata.namespace
  );
}

/**
 * The observation from which the status is computed. The API server holds the spec fixed once the
 * status has a `volumeId`, so a refused volume shows only an own map that it has shown already.
 */
export function shownOf(observed: Observed, { refusal }: VolumePlan): Observed {
  const { map, laterStripes: _, ...mapless } = observed;
  const { metadata, status } = observed.volume;
  const isOwn = map?.spec.volume?.uid === metadata.uid && status?.volumeId !== undefined;
  return refusal === undefined || isOwn ? observed : mapless;
}

/** The volume as the map names it. */
export function mapVolumeOf({ metadata }: ObservedVolume): MapVolume {
  return { namespace: metadata.namespace ?? "", name: metadata.name, uid: metadata.uid };
}

function make(observed: Observed, effective: EffectiveRawstorVolume): VolumePlan {
  const { volume } = observed;
  const id = volumeIdOf(volume);
  if (volume.spec.volumeId !== undefined) {
    const message = `there is no RawstorMap ${id}`;
    const trouble = { reason: REASONS.NotFound, path: "spec.volumeId", message };
    return { calls: [], trouble };
  }
  const sizeBytes = wantedBytes(volume);
  const { selector } = volume.spec.policy ?? {};
  const isImmutable = effective.mode === "Immutable";
  const places = isImmutable ? withoutOvercommitted(observed.places) : observed.places;
  const full = policyOf(effective);
  const policy = isImmutable ? { ...full, copies: startingCopies(full, selector, places) } : full;
  const found = placeVolume(
    { volumeId: id, sizeBytes, policy, selector },
    effective.policy,
    places,
  );
  if (found.kind === "short") {
    const isWaiting = isImmutable && waitsForTargets(full, selector, places);
    const reason = isWaiting ? REASONS.Unreachable : REASONS.Unschedulable;
    return { calls: [], trouble: { reason, message: found.message } };
  }
  // The map of stripe 0 fixes the layout. The others follow once that map has been observed.
  return { calls: found.stripes.slice(0, 1).map((one) => createMap(volume, one, found.layout)) };
}

/** The call that creates the map of one stripe. A volume of one stripe is a whole volume. */
export function createMap(
  volume: ObservedVolume,
  { index, sizeBytes, places }: PlacedStripe,
  { count, chunkBytes }: StripeLayout,
): VolumeCall {
  const volumeId = volumeIdOf(volume);
  const spec = newMap({
    sizeBytes,
    ...(count === 1 ? {} : { stripe: { volumeId, index, count, chunkBytes } }),
    policy: policyOf(effectiveRawstorVolume(volume.spec)),
    copies: places.map(({ target, address = "" }) => ({ target, address })),
    volume: mapVolumeOf(volume),
    ...present({ selector: volume.spec.policy?.selector }),
  });
  const id = stripeIdOf(volumeId, index);
  const features = creationFeaturesOf(effectiveRawstorVolume(volume.spec));
  if (features.length > 0) return { kind: "create-map", id, spec: { ...spec, features } };
  return { kind: "create-map", id, spec: { ...spec, ...accessOf(volume) } };
}

function changesOf(
  { volume, stageSecrets = [] }: Observed,
  { spec }: ObservedMap,
  effective: EffectiveRawstorVolume,
): readonly WantedChange[] {
  const wanted: WantedChange[] = [];
  if (spec.volume === undefined) wanted.push({ kind: "own", volume: mapVolumeOf(volume) });
  const policy = policyOf(effective);
  const isSame =
    policy.copies === spec.policy.copies &&
    policy.minCopies === spec.policy.minCopies &&
    policy.failureDomain === spec.policy.failureDomain &&
    policy.locality === spec.policy.locality;
  // The map keeps the selector, which its healing needs if the volume goes without a finalizer.
  const { selector } = volume.spec.policy ?? {};
  if (!isSame || JSON.stringify(selector) !== JSON.stringify(spec.selector)) {
    wanted.push({ kind: "policy", policy, selector });
  }
  const toBytes = stripeBytesOf(spec.stripe, wantedBytes(volume), spec.stripe?.index ?? 0);
  // A stripe of an adopted volume may be larger already, if its growth was interrupted.
  if (requestSize(spec, toBytes).kind === "changed") wanted.push({ kind: "grow", toBytes });
  const ofPassphrase = passphraseChanges(volume, stageSecrets, spec);
  return [...wanted, ...accessChanges(volume, spec), ...ofPassphrase];
}

function policyOf({ policy }: EffectiveRawstorVolume): MapPolicy {
  const { redundancy, failureDomain, locality } = policy;
  // Other kinds of redundancy were already refused.
  const { copies, minCopies } =
    redundancy.kind === "copies" ? redundancy : { copies: 1, minCopies: 1 };
  return { copies, minCopies, failureDomain, ...(locality === "None" ? {} : { locality }) };
}

/** Refuses values that the schema accepts but the controller does not serve. */
function invalid(volume: ObservedVolume, effective: EffectiveRawstorVolume): Problem | undefined {
  const { mode, policy } = effective;
  const unserved: readonly (readonly [boolean, string, string])[] = [
    [policy.checksum === "Xxh3", "policy.checksum", "Xxh3"],
    [mode === "Immutable" || policy.compression === "None", "policy.compression", "None"],
  ];
  for (const [isServed, field, values] of unserved) {
    if (isServed) continue;
    const message = `this value is not supported; supported: ${values}`;
    return { reason: REASONS.Unsupported, path: `spec.${field}`, message };
  }
  const bytes = wantedBytes(volume);
  if (bytes > 0 && Number.isSafeInteger(bytes)) return undefined;
  const message = `${volume.spec.size} is not a valid size: use a positive quantity such as 10Gi`;
  return { reason: REASONS.Invalid, path: "spec.size", message };
}

/**
 * Retains the maps whose recorded owner is wrong: the map of a predecessor that lost its finalizer,
 * and one that this volume took just before its `volumeId` was changed.
 */
export function releasesOf({ volume, map, namesakes = [] }: Observed): readonly VolumeCall[] {
  const { namespace, name, uid } = volume.metadata;
  const disown = (id: string, ownerUid: string): VolumeCall => {
    return { kind: "change-map", id, change: { kind: "disown", uid: ownerUid } };
  };
  const owner = map?.spec.volume;
  const isSameName = owner !== undefined && owner.namespace === namespace && owner.name === name;
  const isInherited =
    isSameName && owner.uid !== uid && volume.metadata.deletionTimestamp === undefined;
  return [
    ...(isInherited ? [disown(volumeIdOf(volume), owner.uid)] : []),
    ...namesakes.filter(({ ownerUid }) => ownerUid === uid).map(({ id }) => disown(id, uid)),
  ];
}

/** Refuses to start blank beside the data of an earlier volume of this name. */
function retainedData({ volume, map, namesakes = [] }: Observed): Problem | undefined {
  const { metadata, spec } = volume;
  const isBlank = spec.volumeId === undefined && spec.source === undefined;
  const isNew = map === undefined && isBlank && !wasAllocated(volume);
  // Programs name the volumes of claims and stores, and find their retained maps themselves.
  const isGenerated = isClaimVolume(metadata) || metadata.labels?.[LABELS.s3Store] !== undefined;
  const ids = namesakes.filter(({ renamedTo }) => renamedTo === undefined).map(({ id }) => id);
  if (!isNew || isGenerated || ids.length === 0) return undefined;
  const listed = ids.toSorted().join(" or ");
  const message =
    `the data of an earlier volume of this name is kept in RawstorMap ${listed}: adopt it with ` +
    `"spec.volumeId: ${ids.length === 1 ? listed : "ID"}", or use another name for a blank volume`;
  return { reason: REASONS.RetainedData, message, isPolled: true };
}

/** Tells a new, blank volume where the data of a renamed volume of its name is. */
export function renamedDataWarnings({ volume, map, namesakes = [] }: Observed): readonly Warning[] {
  const { spec, status } = volume;
  const isNew = map !== undefined && status?.volumeId === undefined;
  if (!isNew || spec.volumeId !== undefined || spec.source !== undefined) return [];
  return namesakes.flatMap(({ id, renamedTo }) => {
    if (renamedTo === undefined) return [];
    const message =
      `it starts blank; the data of an earlier volume of this name is RawstorMap ${id}, which ` +
      `RawstorVolume ${renamedTo} uses`;
    return [{ type: "Warning", reason: REASONS.RetainedData, message }];
  });
}

/** Refuses to adopt a volume that has another owner or is larger than the spec. */
function foreign(observed: Observed, defaults: VolumeDefaults): Problem | undefined {
  const { volume, map, laterStripes = [] } = observed;
  if (map === undefined) return undefined;
  const { volume: owner, stripe } = map.spec;
  const sizes = [map, ...laterStripes].map((one) => one?.spec.sizeBytes ?? 0);
  const sizeBytes = volumeBytesOf(stripe, sizes);
  if (owner !== undefined && owner.uid !== volume.metadata.uid) {
    const message =
      `it is used by RawstorVolume ${owner.namespace}/${owner.name}; ` +
      "if that has lost its finalizer and is gone, adopt the data under that name";
    return { reason: REASONS.InUse, path: "spec.volumeId", message };
  }
  const obstacle = owner === undefined ? adoptionObstacle(observed, map, defaults) : undefined;
  if (obstacle !== undefined) {
    return { reason: REASONS.InUse, path: "spec.volumeId", message: obstacle };
  }
  // An own map is larger if its growth was withdrawn too late. A refusal would stop its healing.
  if (owner !== undefined || wantedBytes(volume) >= sizeBytes || mayShrink(map.spec)) {
    return undefined;
  }
  const message = `the volume has ${sizeText(sizeBytes)}, and volumes only grow`;
  return { reason: REASONS.Invalid, path: "spec.size", message };
}

/** Why the volume's namespace may not adopt a retained map. A PersistentVolume takes precedence. */
function adoptionObstacle(
  { volume, provisioned }: Observed,
  { adoptableBy }: ObservedMap,
  { requireAdoptableBy = false }: VolumeDefaults,
): string | undefined {
  const { namespace = "" } = volume.metadata;
  if (provisioned !== undefined) {
    if (provisioned.namespace === namespace) return undefined;
    return (
      `it belongs to PersistentVolume ${provisioned.name} of another namespace: ` +
      "bind that to a claim in this namespace"
    );
  }
  if (adoptableBy === namespace) return undefined;
  // A map that is named after the volume's uid was made for this volume.
  const isOwn = volumeIdOf(volume) === volume.metadata.uid;
  if (adoptableBy === undefined && (isOwn || !requireAdoptableBy)) return undefined;
  const why =
    adoptableBy === undefined ? "its namespace is not recorded" : "it belongs to another namespace";
  return (
    `${why}; a cluster administrator can hand it over: kubectl annotate ` +
    `--overwrite rmap ${volumeIdOf(volume)} ${ANNOTATIONS.adoptableBy}=${namespace}`
  );
}
