// The erasure of data, which OPackage, ClassRuntime and OdgmCollection share. It has three steps:
// delete the objects that use the data, mark the identity record, and delete volumes, claims and
// records. The mark is the point of no return, and follows a direct read of the root.
import type { PersistentVolume, PersistentVolumeClaim } from "kubernetes-types/core/v1.js";

import { collectionNames } from "#api/workload/oaas/programs/odgm-names.ts";

import { isCondemned, stampsOf, withStamps, type Stamp, type Stored } from "./stamps.ts";
import {
  confirmWrite,
  deleteWrite,
  eraseWrites,
  metadataValues,
  patchWrite,
  releaseWrites,
  type DataWrite,
} from "./writes.ts";

/** The reason of the Event about data that outlives what the user has removed. */
export const DATA_KEPT = "DataKept";

/** The stores of one OdgmCollection whose record or volumes have a root's stamp. */
export interface StampedData {
  readonly namespace: string;
  /** The name of the collection. */
  readonly collection: string;
  /** The identity record; undefined if it has gone, as it does with its namespace. */
  readonly record: Stored | undefined;
  readonly claims: readonly PersistentVolumeClaim[];
  readonly volumes: readonly PersistentVolume[];
  /** What is left of the stamped collections, by their names. */
  readonly users: ReadonlyMap<string, DataUsers>;
}

/** The objects of one stamp. */
export interface DataUsers {
  /**
   * Those that still exist, from the top: the ClassRuntime, the OdgmCollection, and its StatefulSet
   * or, for a class of a grid, its own record.
   */
  readonly chain: readonly Stored[];
  /** The record of the values that goals have raised. */
  readonly goals: Stored | undefined;
}

/** An object that a user wrote, and the data that its spec condemns. */
export interface Root {
  readonly object: Stored;
  readonly condemns: (stamp: Stamp) => boolean;
}

/** The next step of an erasure. */
export interface Erasure {
  readonly writes: readonly DataWrite[];
  /** What the erasure is doing; undefined if nothing is left to do. */
  readonly progress: string | undefined;
  /** When the deletion began that the erasure waits for, in RFC 3339. */
  readonly waitingSince?: string | undefined;
}

const POLL_MS_MIN = 1_000;
const POLL_MS_MAX = 30_000;

/** The delay until an erasure is looked at again, as no cache shows all that it waits for. */
export function erasurePollMs({ waitingSince }: Erasure, now: Date): number {
  const waitedMs = waitingSince === undefined ? 0 : now.getTime() - Date.parse(waitingSince);
  return Math.min(POLL_MS_MAX, Math.max(POLL_MS_MIN, Math.round(waitedMs / 10)));
}

/** The Events about the data that a deleted root leaves behind. */
export function keptDataEvents(
  root: Stored,
  found: readonly StampedData[],
): readonly { readonly type: "Normal"; readonly reason: string; readonly message: string }[] {
  return found.flatMap(({ record, collection }) => {
    const kept = stampsOf(record).filter(({ isMarked }) => isMarked !== true);
    if (!kept.some((stamp) => stamp.root === root.metadata?.uid)) return [];
    const names = kept.map((stamp) => stamp.class).join(", ");
    const message = `the claims of OdgmCollection ${collection} stay, with the data of ${names}`;
    return [{ type: "Normal", reason: DATA_KEPT, message }];
  });
}

/** The erasure that has nothing to do. */
const NO_ERASURE: Erasure = { writes: [], progress: undefined };

/** Plans the erasure of all data that this root condemns, or has marked. */
export function planErasure(root: Root, found: readonly StampedData[]): Erasure {
  const steps = found.map((data) =>
    data.record === undefined ? planVolumes(root, data) : planRecord(root, data, data.record),
  );
  const busy = steps.filter(({ progress }) => progress !== undefined);
  const first =
    busy.find(({ waitingSince }) => waitingSince === undefined) ?? busy[0] ?? NO_ERASURE;
  return { ...first, writes: steps.flatMap(({ writes }) => writes) };
}

/** Ends an erasure that is past its mark. Any controller may do so. */
export function finishWrites(data: StampedData): readonly DataWrite[] {
  const { record } = data;
  if (record === undefined || !isCondemned(record)) return [];
  // While the marked record exists, no other collection has claims under these names.
  return [confirmWrite(record), ...storeWrites(data), ...eraseWrites(record)];
}

function planRecord(root: Root, data: StampedData, record: Stored): Erasure {
  const stamps = stampsOf(record);
  const [own] = stamps;
  if (own === undefined) return NO_ERASURE;
  if (isCondemned(record)) {
    return own.root === root.object.metadata?.uid ? erasing(data, finishWrites(data)) : NO_ERASURE;
  }
  const doomed = doomedStamps(root, data, stamps);
  const waiting = planUsers(root, data, doomed) ?? awaitedClass(root, data, stamps);
  if (waiting !== undefined || doomed.length === 0) return waiting ?? NO_ERASURE;
  const marked = stamps.map((one): Stamp =>
    doomed.includes(one) ? { ...one, isMarked: true } : one,
  );
  const metadata = withStamps(record.metadata ?? {}, marked);
  // An own mark is void if a collection has adopted the record without stamping it.
  if (doomed.includes(own) && !isCondemned({ metadata })) return NO_ERASURE;
  const rest = doomed.includes(own)
    ? [...storeWrites(data), ...eraseWrites(record)]
    : doomed.flatMap((stamp) => eraseWrites(usersOf(data, stamp)?.goals));
  const mark = patchWrite(record, metadataValues(metadata));
  return erasing(data, [confirmWrite(root.object), mark, ...rest]);
}

/** Without a record, each volume is judged by its own stamps. */
function planVolumes(root: Root, data: StampedData): Erasure {
  const volumes = data.volumes.filter((volume) => {
    const stamps = stampsOf(volume);
    return stamps.length > 0 && doomedStamps(root, data, stamps).length === stamps.length;
  });
  const claims = data.claims.filter(({ spec }) =>
    volumes.some(({ metadata }) => metadata?.name === spec?.volumeName),
  );
  const writes = storeWrites({ ...data, volumes, claims, users: new Map() });
  if (writes.length === 0) return NO_ERASURE;
  const waiting = planUsers(root, data, volumes.flatMap(stampsOf));
  return waiting ?? erasing(data, [confirmWrite(root.object), ...writes]);
}

/** The stamps to mark. That of a grid is among them only if no class of the grid is kept. */
function doomedStamps(root: Root, data: StampedData, stamps: readonly Stamp[]): readonly Stamp[] {
  const [own, ...classes] = stamps;
  const unmarked = classes.filter(({ isMarked }) => isMarked !== true);
  const doomed = unmarked.filter((stamp) => isDoomed(root, data, stamp));
  const isWhole =
    own !== undefined && isDoomed(root, data, own) && doomed.length === unmarked.length;
  return isWhole ? [own, ...doomed] : doomed;
}

function isDoomed(root: Root, data: StampedData, stamp: Stamp): boolean {
  const { uid, finalizers = [] } = root.object.metadata ?? {};
  if (stamp.root !== uid || finalizers.includes("orphan") || !root.condemns(stamp)) return false;
  // An object that has been released, or that belongs to another, goes on serving the data.
  return chainOf(root, data, stamp).every(({ metadata }) =>
    metadata?.ownerReferences?.some(
      (owner) =>
        owner.uid === uid || owner.name === stamp.runtime || owner.name === stamp.collection,
    ),
  );
}

/** Deletes the topmost object that still uses each stamp's data; undefined if none is left. */
function planUsers(root: Root, data: StampedData, stamps: readonly Stamp[]): Erasure | undefined {
  const tops = new Set(stamps.flatMap((stamp) => chainOf(root, data, stamp)[0] ?? []));
  const [first] = tops;
  if (first === undefined) return undefined;
  return waitingFor(first, [...tops].filter((top) => !isGoing(top)).map(deleteWrite));
}

function waitingFor({ kind = "", metadata }: Stored, writes: readonly DataWrite[]): Erasure {
  const progress = `waiting for ${kind} ${metadata?.name ?? ""} to go`;
  return { writes, progress, waitingSince: metadata?.deletionTimestamp };
}

/** A condemned grid waits for other roots that are being deleted: they may mark their classes. */
function awaitedClass(
  root: Root,
  data: StampedData,
  [own, ...classes]: readonly Stamp[],
): Erasure | undefined {
  if (own === undefined || !isDoomed(root, data, own)) return undefined;
  const others = classes.filter((one) => one.root !== own.root && one.isMarked !== true);
  const going = others.flatMap((stamp) => chainOf(root, data, stamp)).find(isGoing);
  return going && waitingFor(going, []);
}

/** Erases what a record stands for: volumes, claims and the records of goals. */
function storeWrites(data: StampedData): readonly DataWrite[] {
  const { namespace, collection, record, claims, users } = data;
  // The volumes of an earlier record are judged by their own stamps, once this one has gone.
  const volumes = data.volumes.filter(
    (volume) =>
      record === undefined || stampsOf(volume)[0]?.identity === stampsOf(record)[0]?.identity,
  );
  const claimName = new RegExp(`^data-${collectionNames(namespace, collection).statefulSet}-\\d+$`);
  // An administrator may have bound a retained volume to another claim.
  const own = volumes.filter(
    ({ spec }) =>
      spec?.claimRef?.namespace === namespace && claimName.test(spec.claimRef.name ?? ""),
  );
  return [
    ...own.flatMap(releaseWrites),
    ...claims.filter(({ metadata }) => claimName.test(metadata?.name ?? "")).flatMap(eraseWrites),
    ...[...users.values()].flatMap(({ goals }) => eraseWrites(goals)),
  ];
}

function erasing({ collection }: StampedData, writes: readonly DataWrite[]): Erasure {
  return { writes, progress: `erasing data of OdgmCollection ${collection}` };
}

function usersOf({ users }: StampedData, { collection = "" }: Stamp): DataUsers | undefined {
  return users.get(collection);
}

function chainOf({ object }: Root, data: StampedData, stamp: Stamp): readonly Stored[] {
  const chain = usersOf(data, stamp)?.chain ?? [];
  return chain.filter(({ metadata }) => metadata?.uid !== object.metadata?.uid);
}

function isGoing({ metadata }: Stored): boolean {
  return metadata?.deletionTimestamp !== undefined;
}
