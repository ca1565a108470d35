// Rebuilds maps from the records that targets store with their volumes. Pure. The newest epoch on
// any target is authoritative; an equally new map only adopts a newer wrapped key.
import { isRecord } from "#api/base/index.ts";
import type {
  CopyState,
  MapAttachment,
  MapPolicy,
  RawstorMap,
  RawstorMapSpec,
} from "#api/rawstor/v1alpha1/index.ts";
import type { NewerMap } from "#api/workload/rawstor/volume/volume-map.ts";
import { isNewerWrapping } from "#api/workload/rawstor/volume/volume-passphrase.ts";
import { isReleasing } from "#api/workload/rawstor/volume/volume-release.ts";
import { isLaterStripe, stripeIdsOf } from "#api/workload/rawstor/volume/volume-stripes.ts";
import { RELEASED, type VolumeRecord } from "#workloads/core/rawstor/ost/index.ts";
import { storedAttachment } from "#workloads/rawstor/volume/stored-attachment.ts";

import { storedFieldsOf, type StoredFields } from "./stored-fields.ts";

/** The volume records of one target. */
export interface TargetRecords {
  readonly target: string;
  readonly address: string;
  readonly volumes: readonly VolumeRecord[];
}

/**
 * Targets do not learn of a detach, so the recovered attachment may have ended. Its node's driver
 * then releases it; without it, a second node could open a volume that is still mounted.
 */
export type FoundMap = NewerMap & StoredFields & { readonly attachment?: MapAttachment };

/** The planned action for the map of one volume. */
export type MapStep =
  | { readonly kind: "create"; readonly spec: RawstorMapSpec }
  | { readonly kind: "correct"; readonly newer: FoundMap }
  | { readonly kind: "keep"; readonly why: string }
  /** The volume has no map and gets none. */
  | { readonly kind: "skip"; readonly why: string }
  /** An administrator must intervene first. */
  | { readonly kind: "refuse"; readonly why: string };

/** One volume that targets have, or one stripe of it. */
export interface FoundVolume {
  readonly id: string;
  /** NAMESPACE/NAME of the RawstorVolume that it belonged to, if the targets know. */
  readonly owner: string;
  readonly newer: FoundMap;
  readonly step: MapStep;
}

/** The well-formed fields that a target has stored in addition to the epoch. */
interface Stored {
  readonly sizeBytes: number;
  readonly policy?: MapPolicy;
  readonly copies: readonly { readonly target: string; readonly state: CopyState }[];
  readonly owner: string;
}

/**
 * Plans the maps to store. `known` are the existing maps, and copies on the targets in `without`
 * are abandoned. The result is sorted by volume and stripe.
 */
export function planMaps(
  found: readonly TargetRecords[],
  known: readonly RawstorMap[],
  without: ReadonlySet<string>,
): readonly FoundVolume[] {
  const all = found
    .flatMap((one) => one.volumes.map((record) => ({ ...one, record })))
    .filter(({ record }) => record.map[RELEASED] !== true);
  const volumes = Map.groupBy(all, ({ record }): string => record.volume);
  const planned = [...volumes].map(([id, records]): FoundVolume => {
    const [newest] = records.toSorted((a, b) => b.record.epoch - a.record.epoch);
    const { epoch = 0, map = {} } = newest?.record ?? {};
    const stored = storedOf(map) ?? neverOpened(records);
    const copies = stored.copies.flatMap(({ target, state }) => {
      const address = found.find((one) => one.target === target)?.address;
      if (without.has(target)) return [];
      return [{ target, state, ...(address === undefined ? {} : { address }) }];
    });
    const attachment = storedAttachment(map);
    const attached = attachment === undefined ? {} : { attachment };
    const current = records
      .filter(({ target }) =>
        copies.some((one) => one.target === target && one.state === "Current"),
      )
      .map(({ record }) => record);
    const fields = storedFieldsOf(map, current);
    const newer = { epoch, sizeBytes: stored.sizeBytes, copies, ...attached, ...fields };
    const map_ = known.find(({ metadata }) => metadata.name === id);
    return { id, owner: stored.owner, newer, step: stepOf(newer, stored.policy, map_) };
  });
  const indexOf = ({ newer }: FoundVolume): number => newer.stripe?.index ?? 0;
  const hasObject = (id: string): boolean =>
    volumes.get(id)?.some(({ record }) => record.objects.length > 0) === true;
  const decided = skipEmpty(planned, hasObject);
  const existing = decided.filter(({ step }) => step.kind !== "skip");
  return [...aboveAttachments(decided), ...missingStripes(existing, known)].sort((a, b) => {
    if (wholeIdOf(a) === wholeIdOf(b)) return indexOf(a) - indexOf(b);
    return wholeIdOf(a) < wholeIdOf(b) ? -1 : 1;
  });
}

/** Returns the id of the whole volume, also for a map that is only one of its stripes. */
export function wholeIdOf({ id, newer }: FoundVolume): string {
  return newer.stripe?.volumeId ?? id;
}

/**
 * The order in which maps are stored. Stripe 0 follows the others, so that a volume appears whole.
 * Incomplete clones precede their sources, whose temporary snapshots would otherwise be deleted.
 */
export function inStoringOrder(volumes: readonly FoundVolume[]): readonly FoundVolume[] {
  const rankOf = ({ newer }: FoundVolume): number => {
    if (isLaterStripe(newer)) return 0;
    return newer.source === undefined ? 2 : 1;
  };
  return volumes.toSorted((a, b) => rankOf(a) - rankOf(b));
}

/**
 * Creates no map for a volume of which no stripe has an object. A target forgets a volume's epoch
 * with its object, so a client that installs one after the deletion leaves such a record behind.
 */
function skipEmpty(
  found: readonly FoundVolume[],
  hasObject: (id: string) => boolean,
): readonly FoundVolume[] {
  const step = { kind: "skip", why: "no target lists a readable object" } as const;
  // A copy without an address is on a target that was not asked, which may have older data.
  const isEmpty = (one: FoundVolume): boolean =>
    one.step.kind === "create" &&
    !hasObject(one.id) &&
    one.newer.copies.every(({ address }) => address !== undefined);
  return [...Map.groupBy(found, wholeIdOf).values()].flatMap((stripes) =>
    stripes.every(isEmpty) ? stripes.map((one) => ({ ...one, step })) : stripes,
  );
}

/**
 * Raises the epoch of a new stripe 0 to the attachment numbers of the later stripes, which refuse
 * lower ones. The epoch is below those numbers if the stripe's newest copy was abandoned.
 */
function aboveAttachments(found: readonly FoundVolume[]): readonly FoundVolume[] {
  const stripes = Map.groupBy(found, wholeIdOf);
  return found.map((one) => {
    if (one.step.kind !== "create") return one;
    const { spec } = one.step;
    const numbers = (stripes.get(one.id) ?? []).map(({ newer }) => newer.attachment?.number ?? 0);
    const epoch = Math.max(spec.epoch, ...numbers);
    return { ...one, step: { kind: "create", spec: { ...spec, epoch } } };
  });
}

/** The stripes that other stripes name, and that neither a target nor a map has. */
function missingStripes(
  found: readonly FoundVolume[],
  known: readonly RawstorMap[],
): readonly FoundVolume[] {
  const seen = new Set([
    ...found.map(({ id }) => id),
    ...known.map(({ metadata }) => metadata.name),
  ]);
  const why = "no target has this stripe, and the volume cannot be opened without it";
  const missing: FoundVolume[] = [];
  for (const {
    id: sibling,
    owner,
    newer: { stripe },
  } of found) {
    if (stripe === undefined) continue;
    for (const [index, id] of stripeIdsOf(sibling, { stripe }).entries()) {
      if (seen.has(id)) continue;
      seen.add(id);
      const newer = { epoch: 0, sizeBytes: 0, copies: [], stripe: { ...stripe, index } };
      missing.push({ id, owner, newer, step: { kind: "refuse", why } });
    }
  }
  return missing;
}

function stepOf(
  newer: FoundMap,
  policy: MapPolicy | undefined,
  known: RawstorMap | undefined,
): MapStep {
  if (known !== undefined && known.spec.epoch >= newer.epoch) {
    if (isNewerWrapping(newer.encryption, known.spec.encryption)) return { kind: "correct", newer };
    return { kind: "keep", why: `its map has epoch ${known.spec.epoch}` };
  }
  // mds would release the newer data as soon as the map has its epoch.
  if (known !== undefined && isReleasing(known)) {
    const why = "its map is deleted, but the volume was used since: remove the map's finalizer";
    return { kind: "refuse", why: `${why}, and run this again` };
  }
  const missing = newer.copies.filter(({ state, address }) => {
    return state === "Current" && address === undefined;
  });
  if (missing.length > 0) {
    const names = missing.map(({ target }) => target).join(", ");
    return { kind: "refuse", why: `no OstTarget ${names}: make it again, or give --without` };
  }
  const copies = newer.copies.flatMap(({ address, ...copy }) => {
    return address === undefined ? [] : [{ ...copy, address }];
  });
  const current = copies.filter(({ state }) => state === "Current").length;
  if (current === 0) return { kind: "refuse", why: "no current copy is left" };
  if (known !== undefined) return { kind: "correct", newer: { ...newer, copies } };
  const usual: MapPolicy = { copies: current, minCopies: 1, failureDomain: "Host" };
  return {
    kind: "create",
    spec: { ...newer, policy: policy ?? usual, epoch: newer.epoch + 1, copies },
  };
}

const STATES: readonly unknown[] = ["Current", "Syncing", "Out"] satisfies CopyState[];

/** Parses a target's stored map; undefined if no client has opened the volume yet. */
function storedOf(map: VolumeRecord["map"]): Stored | undefined {
  const { sizeBytes, policy, copies, volume } = map;
  if (typeof sizeBytes !== "number" || !Array.isArray(copies)) return undefined;
  const whole = copies.filter((one: unknown): one is Stored["copies"][number] => {
    return isRecord(one) && typeof one["target"] === "string" && STATES.includes(one["state"]);
  });
  const { namespace, name } = isRecord(volume) ? volume : {};
  const owner = typeof name === "string" ? `${String(namespace)}/${name}` : "";
  const isPolicy = isRecord(policy) && typeof policy["copies"] === "number";
  return {
    sizeBytes,
    owner,
    copies: whole.map(({ target, state }) => ({ target, state })),
    ...(isPolicy ? { policy: policy as unknown as MapPolicy } : {}),
  };
}

/** The map of a volume that was never opened, and whose objects are therefore all equal. */
function neverOpened(
  records: readonly { readonly target: string; readonly record: VolumeRecord }[],
): Stored {
  const copies = records.flatMap(({ target, record }) => {
    return record.objects.length > 0 ? [{ target, state: "Current" as const }] : [];
  });
  const sizes = records.flatMap(({ record }) => record.objects.map(({ sizeBytes }) => sizeBytes));
  return { sizeBytes: Math.max(0, ...sizes), copies, owner: "" };
}
