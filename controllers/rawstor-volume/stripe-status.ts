// The status of a striped volume. Each stripe is evaluated like a volume of its own. The volume is
// as healthy as its worst stripe, and its counts are the sums over all stripes.
import { conditions, REASONS, type ConditionDraft } from "#api/meta/index.ts";
import type { MapStripe, RedundancyCounts } from "#api/rawstor/v1alpha1/index.ts";
import { stripeIdOf, volumeBytesOf } from "#api/workload/rawstor/volume/volume-stripes.ts";
import { canonicalQuantity, present, warningsOf } from "#controllers/objects/index.ts";

import { leastFree } from "./plan/full-disks.ts";
import type { Observed, ObservedMap, VolumePlan } from "./plan/plan.ts";
import { computeStatus, ratioOf, type VolumeFields } from "./status.ts";

type Status = ReturnType<typeof computeStatus>;

const KIB = 1024;

/** Conditions that hold for the volume only if they hold for every stripe. */
const OF_ALL: readonly string[] = [conditions.READY, conditions.ALLOCATED, conditions.REDUNDANT];
/** Conditions that hold for the volume if they hold for one stripe. */
const OF_ANY: readonly string[] = [conditions.DISK_FULL, conditions.RECONCILING];

/** The status of any volume, with or without stripes. */
export function computeVolumeStatus(observed: Observed, plan: VolumePlan): Status {
  const { map: first, laterStripes = [] } = observed;
  const layout = first?.spec.stripe;
  // A volume that names a later stripe is refused, and has no stripes.
  if (first === undefined || layout?.index !== 0) return computeStatus(observed, plan);
  const own = computeStatus(observed, plan.stripes?.[0] ?? plan);
  const later = laterStripes.map((map, at) => {
    const stripePlan = plan.stripes?.[at + 1] ?? plan;
    if (map === undefined) return missingStatus(stripePlan);
    return computeStatus(asVolume(observed, [first, map], layout), stripePlan, map.spec.stripe);
  });
  const all = [own, ...later];
  // Stripe 0 is created last, so until then the other stripes show what the volume waits for.
  const order = first.spec.epoch === 0 ? [...all.keys()].reverse() : [...all.keys()];
  const merged = [...OF_ALL, ...OF_ANY].flatMap((type) => mergeCondition(type, all, order) ?? []);
  const others = own.conditions.filter(({ type }) => !merged.some((one) => one.type === type));
  const isFull = ({ type }: ConditionDraft): boolean => type === conditions.DISK_FULL;
  const full = own.conditions.some(isFull) ? [] : merged.filter(isFull);
  return {
    ...own,
    fields: {
      ...fieldsOf(observed, [first, ...laterStripes], { layout, all }),
      ...present({ move: plan.move }),
    },
    conditions: [...merged, ...others],
    events: [...own.events, ...warningsOf(full, observed.volume.status?.conditions)],
  };
}

/** Presents a later stripe as a volume of its own, in use on the node that has stripe 0. */
function asVolume(
  observed: Observed,
  [first, map]: readonly [ObservedMap, ObservedMap],
  layout: MapStripe,
): Observed {
  const { stripe, attachment: _, lease: _lease, ...spec } = map.spec;
  const { attachment, lease, reverts } = first.spec;
  const volumeId = stripeIdOf(layout.volumeId, stripe?.index ?? 0);
  return {
    ...observed,
    volume: { ...observed.volume, spec: { ...observed.volume.spec, volumeId } },
    map: { ...map, spec: { ...spec, ...present({ attachment, lease, reverts }) } },
  };
}

function missingStatus({ trouble }: VolumePlan): Status {
  const { reason, message } = trouble ?? {
    reason: REASONS.Pending,
    message: "its map is being made",
  };
  const drafts = OF_ALL.map((type): ConditionDraft => ({ type, status: "False", reason, message }));
  const type = conditions.RECONCILING;
  return {
    fields: {},
    conditions: [...drafts, { type, status: "True", reason, message }],
    events: [],
  };
}

/** The condition of the worst stripe, which the message names unless all stripes agree. */
function mergeCondition(
  type: string,
  all: readonly Status[],
  order: readonly number[],
): ConditionDraft | undefined {
  const drafts = all.map((one) => one.conditions.find((draft) => draft.type === type));
  const badStatus = OF_ALL.includes(type) ? "False" : "True";
  const bad = order.filter((index) => drafts[index]?.status === badStatus);
  const isUnready = (index: number): boolean =>
    all[index]?.conditions.some((one) => one.type === conditions.READY && one.status !== "True") ??
    false;
  const index =
    bad.find((one) => drafts[one]?.reason === REASONS.Lost) ?? bad.find(isUnready) ?? bad[0];
  const worst = drafts[index ?? 0];
  if (worst === undefined) return undefined;
  if (index === undefined && type === conditions.ALLOCATED) {
    return { ...worst, message: `${all.length} stripes; kubectl get rmap -o wide lists them` };
  }
  if (index === undefined || drafts.every((one) => one?.message === worst.message)) return worst;
  const more = bad.length === 1 ? "" : ` (and ${bad.length - 1} more of ${all.length})`;
  return { ...worst, message: `stripe ${index}${more}: ${worst.message}` };
}

function fieldsOf(
  { volume, places }: Observed,
  maps: readonly (ObservedMap | undefined)[],
  { layout, all }: { readonly layout: MapStripe; readonly all: readonly Status[] },
): VolumeFields {
  const { copies: _, ...own } = all[0]?.fields ?? {};
  const copies = maps.flatMap((map) => map?.spec.copies ?? []);
  const sizes = maps.map((map) => map?.spec.sizeBytes ?? 0);
  // Without the map of a stripe, the last known size stays as the record that the volume had data.
  const knownBytes = maps.includes(undefined)
    ? volume.status?.sizeBytes
    : volumeBytesOf(layout, sizes);
  const sizeBytes = own.sizeBytes === undefined ? undefined : knownBytes;
  const chunks = Math.ceil((knownBytes ?? 0) / layout.chunkBytes);
  const rebuilds = all.flatMap(({ fields }) => fields.rebuild ?? []);
  const totalBytes = sum(rebuilds.map((one) => one.totalBytes));
  const doneBytes = sum(rebuilds.map((one) => one.doneBytes));
  const counted = (kind: keyof RedundancyCounts): number =>
    sum(
      all.map(({ fields }, index) => {
        const isLost = kind === "lost" && sizeBytes !== undefined;
        const share = fields.redundancy?.[kind] ?? Number(isLost);
        return share * Math.ceil((chunks - index) / layout.count);
      }),
    );
  return present({
    ...own,
    size: sizeBytes === undefined ? undefined : canonicalQuantity(`${sizeBytes / KIB}Ki`),
    sizeBytes,
    stripes: layout.count,
    chunks,
    targets: new Set(copies.map(({ target }) => target)).size,
    redundancy: { whole: counted("whole"), degraded: counted("degraded"), lost: counted("lost") },
    room: leastFree(copies, places, "availableBytes"),
    diskFree: leastFree(copies, places, "diskFreeBytes"),
    rebuild:
      rebuilds.length === 0
        ? undefined
        : { totalBytes, doneBytes, ratio: ratioOf(doneBytes, totalBytes) },
  });
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, one) => total + one, 0);
}
