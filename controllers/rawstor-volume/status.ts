// Status of a volume from its map.
import { conditions, REASONS, type ConditionDraft } from "#api/meta/index.ts";
import type {
  MapCopy,
  MapStripe,
  RawstorMapSpec,
  RawstorVolumeStatus,
} from "#api/rawstor/v1alpha1/index.ts";
import { parseVolumeTrouble } from "#api/workload/older-texts.ts";
import { isDataDeleted } from "#api/workload/rawstor/claim-volume.ts";
import { isImmutable, isSealed } from "#api/workload/rawstor/volume/immutable-volume.ts";
import { attachmentOf } from "#api/workload/rawstor/volume/volume-attachment.ts";
import { copiesIn } from "#api/workload/rawstor/volume/volume-map.ts";
import { PAUSED_MESSAGE } from "#api/workload/rawstor/volume/volume-pause.ts";
import type { Warning } from "#controllers/objects/index.ts";
import { canonicalQuantity, present, warningsOf, sizeText } from "#controllers/objects/index.ts";

import { damageText } from "./plan/damage-text.ts";
import { fullTargets, leastFree } from "./plan/full-disks.ts";
import { servedCopies, spreadCount } from "./plan/kept-copies.ts";
import { outageOf } from "./plan/outage.ts";
import type { Observed, ObservedMap, VolumePlan } from "./plan/plan.ts";
import { DATA_DELETED, volumeIdOf, wasAllocated } from "./plan/plan.ts";
import { suspectRangesOf } from "./plan/suspect-ranges.ts";

/** The status fields, without those that the framework adds. */
export type VolumeFields = Omit<RawstorVolumeStatus, "conditions" | "observedGeneration">;

const KIB = 1024;

type Word = Omit<ConditionDraft, "type">;

const PAUSED: Word = { status: "False", reason: REASONS.Paused, message: PAUSED_MESSAGE };

/**
 * Computes the status fields and conditions. The framework adds refusals, failures and deletion.
 */
export function computeStatus(
  observed: Observed,
  plan: VolumePlan,
  stripe = observed.map?.spec.stripe,
): {
  readonly fields: VolumeFields;
  readonly conditions: readonly ConditionDraft[];
  readonly events: readonly Warning[];
} {
  const { map } = observed;
  const allocated = allocatedWord(map, plan);
  const redundant = redundantWord(observed, stripe, plan.shortage);
  // A healthy volume with one copy is not redundant, but Redundant=False would report a fault.
  const isSingle = map?.spec.policy.copies === 1 && redundant.status === "True";
  const ready = map?.isPaused === true ? PAUSED : readyWord(observed, allocated, stripe);
  const troubles = [...diskFull(observed), ...mountFailed(map)];
  return {
    fields: { ...fieldsOf(observed), ...present({ locality: plan.locality, move: plan.move }) },
    conditions: [
      { type: conditions.READY, ...ready },
      { type: conditions.ALLOCATED, ...allocated },
      ...(isSingle ? [] : [{ type: conditions.REDUNDANT, ...redundant }]),
      ...troubles,
      ...progress(observed, ready, redundant, plan.shortage),
    ],
    events: warningsOf(troubles, observed.volume.status?.conditions),
  };
}

function diskFull({ map, places }: Observed): readonly ConditionDraft[] {
  const full = fullTargets(map?.spec.copies ?? [], places);
  if (full.length === 0) return [];
  const message = `the disk of OstTarget ${full.join(", ")} is full: free space there, or drain it`;
  return [{ type: conditions.DISK_FULL, status: "True", reason: REASONS.StorageFull, message }];
}

function mountFailed(map: ObservedMap | undefined): readonly ConditionDraft[] {
  const attachment = map && attachmentOf(map.spec);
  if (attachment?.failure === undefined) return [];
  const message =
    `its mount on node ${attachment.node} has failed; delete the pods that use it, and their ` +
    `replacements get a new mount: ${attachment.failure}`;
  return [{ type: conditions.MOUNT_FAILED, status: "True", reason: REASONS.MountFailed, message }];
}

function fieldsOf({ volume, map, places }: Observed): VolumeFields {
  if (map === undefined) {
    // These two fields are the only record that the volume had data.
    const { volumeId, sizeBytes } = volume.status ?? {};
    return wasAllocated(volume) ? present({ volumeId, sizeBytes }) : {};
  }
  const { copies, sizeBytes, policy, epoch } = map.spec;
  const { totalBytes, doneBytes } = map.status?.work ?? {};
  const current = epoch === 0 ? 0 : spreadCount(map.spec, servedCopies({ places }, map), places);
  const isWhole = current >= policy.copies;
  const damage = servedCopies({ places }, map).map(
    ({ target }) => places.find((one) => one.target === target)?.damage ?? [],
  );
  return present({
    volumeId: volumeIdOf(volume),
    size: epoch === 0 ? undefined : canonicalQuantity(`${sizeBytes / KIB}Ki`),
    sizeBytes: epoch === 0 ? undefined : sizeBytes,
    chunks: 1,
    targets: copies.length,
    copies: epoch === 0 ? undefined : copies.map(({ target, state }) => ({ target, state })),
    redundancy: {
      whole: isWhole ? 1 : 0,
      degraded: !isWhole && current > 0 ? 1 : 0,
      lost: current === 0 && epoch > 0 ? 1 : 0,
    },
    sealed: isImmutable(map.spec) ? isSealed(map.spec) : undefined,
    suspectRanges: isImmutable(map.spec)
      ? suspectRangesOf({ id: volumeIdOf(volume), sizeBytes }, damage)
      : undefined,
    node: attachmentOf(map.spec)?.node,
    room: leastFree(copies, places, "availableBytes"),
    diskFree: leastFree(copies, places, "diskFreeBytes"),
    rebuild:
      totalBytes === undefined || copiesIn(map.spec, "Syncing").length === 0
        ? undefined
        : { totalBytes, doneBytes: doneBytes ?? 0, ratio: ratioOf(doneBytes ?? 0, totalBytes) },
  });
}

/** A fraction as text, rounded down to three digits. */
export function ratioOf(done: number, total: number): string {
  if (total === 0 || done >= total) return "1";
  return (Math.floor((done / total) * 1000) / 1000).toString();
}

function allocatedWord(map: ObservedMap | undefined, { trouble }: VolumePlan): Word {
  if (trouble !== undefined) {
    const { path, message, reason } = trouble;
    return {
      status: "False",
      reason,
      message: path === undefined ? message : `${path}: ${message}`,
    };
  }
  if (map === undefined) {
    return { status: "False", reason: REASONS.Pending, message: "its map is being made" };
  }
  const targets = map.spec.copies.map(({ target }) => target).join(", ");
  if (map.spec.epoch > 0) {
    return { status: "True", reason: REASONS.Succeeded, message: `on ${targets}` };
  }
  const { trouble: why } = map.status?.work ?? {};
  const message = `its objects are being made on ${targets}`;
  return {
    status: "False",
    reason: REASONS.Progressing,
    message: why === undefined ? message : `${message}: ${why}`,
  };
}

function redundantWord(
  observed: Observed,
  stripe: MapStripe | undefined,
  shortage: string | undefined,
): Word {
  const { volume, map, places } = observed;
  if (map === undefined && wasAllocated(volume)) {
    if (isDataDeleted(volume.metadata)) return { status: "False", ...DATA_DELETED };
    return { status: "False", reason: REASONS.Lost, message: "its map was deleted" };
  }
  if (map === undefined || map.spec.epoch === 0) {
    return { status: "False", reason: REASONS.Pending, message: "it is not allocated yet" };
  }
  const { spec, status } = map;
  // Check the targets too, since the map marks a copy as out only once a client misses it.
  const served = servedCopies({ places }, map);
  const count = spreadCount(spec, served, places);
  const damage = damageText({ id: volumeIdOf(volume), stripe }, served, places);
  const counted = `${count} of ${spec.policy.copies} copies are current`;
  const message = damage === undefined ? counted : `${counted}; ${damage}`;
  if (count >= spec.policy.copies) {
    return damage === undefined
      ? { status: "True", reason: REASONS.Available, message }
      : { status: "False", reason: REASONS.Degraded, message: damage };
  }
  const stale = spec.copies.filter((copy) => !served.includes(copy));
  const full = fullTargets(stale, places).join(", ");
  if (full !== "") {
    const text = `${message}; the disk of ${full} is full`;
    return { status: "False", reason: REASONS.StorageFull, message: text };
  }
  const isSyncing = copiesIn(spec, "Syncing").length > 0;
  const why = shortage ?? status?.work?.trouble ?? staleText(spec, served);
  return {
    status: "False",
    reason: isSyncing ? REASONS.Resyncing : REASONS.Degraded,
    message: why === "" ? message : `${message}; ${why}`,
  };
}

const STALE_TEXTS = { Current: "is unavailable", Syncing: "is syncing", Out: "is out of date" };

function staleText({ copies }: RawstorMapSpec, served: readonly MapCopy[]): string {
  return copies
    .filter((copy) => !served.includes(copy))
    .map(({ target, state }) => `${target} ${STALE_TEXTS[state]}`)
    .join(", ");
}

function readyWord(observed: Observed, allocated: Word, stripe: MapStripe | undefined): Word {
  const { map } = observed;
  if (map === undefined || allocated.status !== "True") return allocated;
  const { policy } = map.spec;
  const [failed] = mountFailed(map);
  const node = attachmentOf(map.spec)?.node;
  const waits = node === undefined || failed !== undefined ? "" : `; I/O on node ${node} waits`;
  const served = servedCopies(observed, map);
  if (served.length === 0) {
    return {
      status: "False",
      ...outageOf(observed, { ...map.spec, ...present({ stripe }) }, waits),
    };
  }
  if (failed !== undefined) {
    return { status: "False", reason: failed.reason, message: failed.message };
  }
  const count = served.length;
  if (count < policy.minCopies) {
    const current = count === 1 ? "1 copy is" : `${count} copies are`;
    const message = `${current} current, ${policy.minCopies} are needed to write${waits}`;
    return { status: "False", reason: REASONS.Degraded, message };
  }
  const full = fullTargets(served, observed.places);
  if (count - full.length < policy.minCopies) {
    const message = `writes to new blocks wait: the disk of ${full.join(", ")} is full`;
    return { status: "False", reason: REASONS.StorageFull, message };
  }
  const use = useWord(node, observed);
  if (use.status !== "True") return use;
  return mdsWord(observed, map) ?? { ...use, message: `${use.message}${growthText(map)}` };
}

/**
 * Reports that writes wait for mds: a client may skip a copy only after mds has recorded that the
 * copy is Out.
 */
function mdsWord(observed: Observed, { spec }: ObservedMap): Word | undefined {
  const node = attachmentOf(spec)?.node;
  if (node === undefined || observed.isMdsAway !== true) return undefined;
  const away = spec.copies
    .filter(({ state }) => state !== "Out")
    .map(({ target }) => target)
    .filter((name) => {
      const place = observed.places.find(({ target }) => target === name);
      return place === undefined || place.downSinceMs !== undefined;
    });
  if (away.length === 0) return undefined;
  const message =
    `writes on node ${node} wait for mds: the copy on ${away.join(", ")} is unavailable, and no ` +
    "pod of rawstor-mds is Ready to record that";
  return { status: "False", reason: REASONS.Unreachable, message };
}

/** Why the size is not yet that of the spec. */
function growthText({ spec, status }: ObservedMap): string {
  if (spec.growToBytes === undefined) return "";
  const why = status?.work?.trouble;
  const text = `; its size is still ${sizeText(spec.sizeBytes)}, not ${sizeText(spec.growToBytes)}`;
  return why === undefined ? text : `${text}: ${why}`;
}

/** The Ready condition of a volume whose copies all serve, which describes its use. */
function useWord(node: string | undefined, observed: Observed): Word {
  const spec = observed.map?.spec;
  if (spec !== undefined && isImmutable(spec)) {
    const message = isSealed(spec) ? "it is sealed" : "it is open for appending";
    return { status: "True", reason: REASONS.Available, message };
  }
  if (node === undefined) {
    return { status: "True", reason: REASONS.Available, message: "not in use" };
  }
  // The lease of a program that uses the library may name a host that is no Node.
  const isForeign =
    observed.node?.kind === "deleted" && observed.map?.spec.attachment === undefined;
  if (observed.node === undefined || observed.node.kind === "ready" || isForeign) {
    // Only the client knows whether it reaches targets that the operator reaches.
    const { whyIoWaits } = parseVolumeTrouble(observed.map?.status?.work?.trouble);
    if (whyIoWaits !== undefined) {
      const message = `I/O on node ${node} waits: ${whyIoWaits}`;
      return { status: "False", reason: REASONS.Unreachable, message };
    }
    return { status: "True", reason: REASONS.Available, message: `node ${node} uses it` };
  }
  const message =
    `it is attached to node ${node}, which is not Ready; it is released once its pods there are ` +
    "deleted and their grace period is over, or the node is tainted out-of-service";
  return { status: "False", reason: REASONS.NodeNotReady, message };
}

/** The condition Reconciling. Every remaining deviation eventually heals without intervention. */
function progress(
  { map, places }: Observed,
  ready: Word,
  redundant: Word,
  shortage: string | undefined,
): readonly ConditionDraft[] {
  const type = conditions.RECONCILING;
  if (ready.status !== "True") return [{ type, ...ready, status: "True" }];
  if (redundant.status !== "True") return [{ type, ...redundant, status: "True" }];
  const { growToBytes, copies = [] } = map?.spec ?? {};
  const coming = copies.find(({ state, retiring }) => state !== "Current" && retiring !== true);
  if (coming !== undefined) {
    const { target } = coming;
    const isDown = places.some((one) => one.target === target && one.downSinceMs !== undefined);
    const message = isDown
      ? `a new copy waits for ${target}, which is unavailable and is replaced if it stays so`
      : `a copy is being made on ${target}`;
    return [{ type, status: "True", reason: REASONS.Resyncing, message }];
  }
  if (shortage !== undefined && growToBytes === undefined) {
    const message = `a copy cannot leave its target: ${shortage}`;
    return [{ type, status: "True", reason: REASONS.Unschedulable, message }];
  }
  if (growToBytes === undefined) return [];
  const why = map?.status?.work?.trouble;
  const message = `it grows to ${growToBytes} bytes${why === undefined ? "" : `: ${why}`}`;
  return [{ type, status: "True", reason: REASONS.Progressing, message }];
}
