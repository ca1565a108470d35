// Compares a map with the targets' records of its volume. A map that was restored from a backup of
// etcd can be older, and work that follows it would overwrite or delete newer data.
//
// A new epoch is installed on a replica that was in the map before it. So if every current replica
// still has the volume and no replica has a newer epoch, the map is the newest. Otherwise the
// volume may have moved, and the other targets are asked too.
import { randomUUID } from "node:crypto";

import { errorMessage } from "#api/base/index.ts";
import type { MapCopy, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { copiesIn } from "#api/workload/rawstor/volume/volume-map.ts";
import { RELEASED, type ObjectId, type VolumeRecord } from "#workloads/core/rawstor/ost/index.ts";
import { RawstorError } from "#workloads/rawstor/index.ts";
import type { Connect } from "#workloads/rawstor/volume/ports.ts";

import type { MapStore } from "./maps.ts";
import { downForMs } from "./target-health.ts";

type Place = Pick<MapCopy, "target" | "address">;

/** The answer of one target. It has neither field if the target does not know the volume. */
export interface Witness {
  readonly target: string;
  readonly record?: VolumeRecord;
  /** Why the target did not answer. */
  readonly failure?: string;
}

/** Which volume to ask about, and how. */
export interface Inquiry {
  readonly maps: Pick<MapStore, "targets" | "read">;
  readonly connect: Connect;
  readonly volume: ObjectId;
  /**
   * If set, a target counts as silent after this time, and at once if it is not ready. Otherwise
   * the limits of the connection apply.
   */
  readonly patienceMs?: number;
}

/** Asks the targets of the map, and all others unless every current replica has a record. */
export async function askTargets(
  inquiry: Inquiry,
  spec: RawstorMapSpec,
): Promise<readonly Witness[]> {
  const askAll = (places: readonly Place[]): Promise<Witness[]> =>
    Promise.all(places.map((place) => ask(inquiry, place)));
  const named = await askAll(spec.copies);
  const isConfirmed = copiesIn(spec, "Current").every(({ target }) =>
    named.some((one) => one.target === target && one.record !== undefined),
  );
  if (isConfirmed) return named;
  const others = inquiry.maps.targets().flatMap(({ metadata: { name: target = "" }, status }) => {
    const address = status?.address;
    const isAsked = named.some((one) => one.target === target);
    return address === undefined || isAsked ? [] : [{ target, address }];
  });
  return [...named, ...(await askAll(others))];
}

/** Throws RAWSTOR_REFUSED if one of the targets has a newer epoch than the stored map. */
export async function assertNoneAhead(
  { maps, volume }: Inquiry,
  witnesses: readonly Witness[],
): Promise<void> {
  // The map is read after the targets, because an epoch is stored there before it is installed.
  const { spec } = await maps.read(volume);
  for (const { target, record } of witnesses) {
    if (record !== undefined) assertNotAhead(target, clientEpochOf(record), spec);
  }
}

/** Throws RAWSTOR_REFUSED if a target's epoch is newer than the map. */
export function assertNotAhead(target: string, epoch: number, spec: RawstorMapSpec): void {
  // Objects are created with epoch 1, before the map has it.
  if (epoch <= Math.max(1, spec.epoch)) return;
  const newer = `epoch ${String(epoch)}, which is newer than the map`;
  throw new RawstorError("RAWSTOR_REFUSED", `${target} has ${newer}: run mds reconstruct`);
}

/**
 * The last epoch that came from a map. Releasing a copy installs one more epoch, which only the
 * target has.
 */
export function clientEpochOf({ epoch, map }: VolumeRecord): number {
  return map[RELEASED] === true ? epoch - 1 : epoch;
}

async function ask(inquiry: Inquiry, place: Place): Promise<Witness> {
  const { maps, patienceMs } = inquiry;
  const { target } = place;
  if (patienceMs === undefined) return witnessOf(inquiry, place);
  if (downForMs(maps, target) !== undefined) return { target, failure: "it is not ready" };
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<Witness>((resolve) => {
    timer = setTimeout(() => resolve({ target, failure: "it does not answer" }), patienceMs);
  });
  return Promise.race([witnessOf(inquiry, place), late]).finally(() => clearTimeout(timer));
}

async function witnessOf(
  { connect, volume }: Inquiry,
  { target, address }: Place,
): Promise<Witness> {
  try {
    const connection = await connect({ address, volume, client: randomUUID(), epoch: 0 });
    const record = await connection.record().finally(() => connection.close());
    return record === undefined ? { target } : { target, record };
  } catch (cause: unknown) {
    return { target, failure: errorMessage(cause) };
  }
}
