// The rules for the data of volumes and buckets: it is erased only on a user's word, in doubt it
// stays, and a volume that is added again does not hide it. The expectations come from the users'
// writes, never from what the operator has recorded.
import type { RawstorMap, RawstorVolume, S3Bucket } from "#api/rawstor/v1alpha1/index.ts";
import { MAP, VOLUME } from "#controllers/rawstor-volume/observe.ts";
import { mapIdOf } from "#controllers/rawstor-volume/persistent-volumes.ts";
import { KINDS, type Kind, type Live } from "#controllers/runtime/index.ts";
import type { Invariant, SimWorld } from "#controllers/runtime/testing/index.ts";
import { conditionsOf } from "#controllers/runtime/testing/index.ts";
import { BUCKETS } from "#controllers/s3/observe.ts";

import { all, one } from "../world/look.ts";
import type { GitWorld } from "./git-world.ts";
import { BUCKET } from "./tenants.ts";

interface Change<T extends object> {
  readonly now: Live<T>;
  readonly before: Live<T> | undefined;
  readonly isGone: boolean;
  /** True for the one change with which the deletion began. */
  readonly isDeletion: boolean;
}

function onChange<T extends object>(
  sim: SimWorld,
  of: Kind<T>,
  tell: (change: Change<T>) => void,
): void {
  const deleted = new Set<string>();
  sim.server.storage.subscribe(({ kind, type, stored, previous }) => {
    if (kind.kind !== of.kind) return;
    const { uid, deletionTimestamp } = stored.object.metadata;
    const isGone = type === "DELETED";
    const isDeletion = (isGone || deletionTimestamp !== undefined) && !deleted.has(uid);
    if (isDeletion) deleted.add(uid);
    const [now, before] = [stored.object, previous?.object] as unknown as [Live<T>, Live<T>?];
    tell({ now, before, isGone, isDeletion });
  });
}

function isReady(object: object): boolean {
  return conditionsOf(object).some(({ type, status }) => type === "Ready" && status === "True");
}

function isMounted({ server }: SimWorld, id: string): boolean {
  return all(server, KINDS.PersistentVolume).some((volume) => mapIdOf(volume) === id);
}

/** A map is deleted only after its volume was deleted under Delete, without a PersistentVolume. */
const volumeErasure: Invariant<GitWorld> = {
  name: "volume-erasure",
  source: "data is erased only if the object says Delete when it is deleted",
  begin({ sim }, violated) {
    const condemned = new Set<string>();
    /** The volumes whose map had a PersistentVolume when they were deleted. */
    const mounted = new Set<string>();
    /** The maps that must be gone in the end. */
    const due = new Set<string>();
    /** The maps that may stay, because a user asked to adopt them or removed a finalizer. */
    const kept = new Set<string>();
    onChange<RawstorVolume>(sim, VOLUME, ({ now, isDeletion }) => {
      const { metadata, spec } = now;
      if (metadata.deletionTimestamp === undefined) return;
      const id = spec.volumeId ?? metadata.uid;
      const isDelete = spec.deletionPolicy === "Delete";
      if (isDelete) condemned.add(metadata.uid);
      if (isDeletion && isMounted(sim, id)) mounted.add(metadata.uid);
      if (isDeletion && isDelete && isReady(now)) due.add(id);
      if (!isDelete) due.delete(id);
    });
    sim.server.storage.subscribe(({ kind, type, stored, actor }) => {
      if (kind.kind !== VOLUME.kind || actor === "client" || actor === "garbage-collector") return;
      const { metadata, spec } = stored.object as unknown as Live<RawstorVolume>;
      if (spec.volumeId !== undefined) kept.add(spec.volumeId);
      if (type === "DELETED") kept.add(metadata.uid);
    });
    onChange<RawstorMap>(sim, MAP, ({ now: { metadata, spec }, isDeletion }) => {
      if (!isDeletion) return;
      const owner = spec.volume?.uid ?? "";
      if (mounted.has(owner)) violated(`${metadata.name} has a PersistentVolume`);
      if (!condemned.has(owner)) violated(`no user deleted ${metadata.name}`);
    });
    return () => {
      for (const { metadata } of all(sim.server, MAP)) {
        const id = metadata.name;
        if (due.has(id) && !kept.has(id) && !isMounted(sim, id)) violated(`${id} was left`);
      }
    };
  },
};

/** A volume gets no blank map beside the data of its name, and no map of another namespace. */
const addedAgain: Invariant<GitWorld> = {
  name: "added-again",
  source: "the same object applied again finds its data",
  begin({ sim }, violated) {
    /** NAMESPACE/NAME of the last owner of each map that holds data. */
    const owners = new Map<string, string>();
    onChange<RawstorVolume>(sim, VOLUME, ({ now }) => {
      const { namespace = "", name } = now.metadata;
      const id = now.status?.volumeId;
      const map = id === undefined ? undefined : one(sim.server, MAP, { namespace: "", name: id });
      if (map?.spec.volume?.uid !== now.metadata.uid || !isReady(now)) return;
      if (map.metadata.deletionTimestamp !== undefined) return;
      owners.set(map.metadata.name, `${namespace}/${name}`);
    });
    onChange<RawstorMap>(sim, MAP, ({ now: { metadata, spec }, before }) => {
      const id = metadata.name;
      if (metadata.deletionTimestamp !== undefined) owners.delete(id);
      if (spec.volume === undefined) return;
      const { namespace, name } = spec.volume;
      const last = owners.get(id);
      if (last?.startsWith(`${namespace}/`) === false) violated(`${namespace} took ${last}`);
      if (last !== undefined) owners.set(id, `${namespace}/${name}`);
      if (before === undefined && [...owners.values()].includes(`${namespace}/${name}`)) {
        violated(`${namespace}/${name} came back blank`);
      }
    });
    return undefined;
  },
};

/** No disk is lost in this world, so no volume is. */
const neverLost: Invariant<GitWorld> = {
  name: "never-lost",
  source: "status calls no volume Lost while a current copy exists",
  begin({ sim }, violated) {
    onChange<RawstorVolume>(sim, VOLUME, ({ now }) => {
      for (const { reason, message } of conditionsOf(now)) {
        if (!message.includes("its current copies")) continue;
        if (reason === "Lost" || message.includes("promote-copy")) violated(message);
      }
    });
    return undefined;
  },
};

/**
 * A bucket is erased only if the last S3Bucket of its name was deleted under Delete. The operator's
 * last read of that S3Bucket is the point of no return. An S3Bucket that came and went before the
 * operator wrote to it does not count.
 */
const bucketErasure: Invariant<GitWorld> = {
  name: "bucket-erasure",
  source: "data is erased only if the object says Delete when it is deleted",
  begin({ sim, services, erasures }, violated) {
    let isCondemned = false;
    let wasCondemnedBefore = false;
    let wasCondemnedAtRead = false;
    let isSeen = false;
    let dueId: string | undefined;
    onChange<S3Bucket>(sim, BUCKETS, ({ now, before, isGone, isDeletion }) => {
      if (before === undefined && !isGone) [wasCondemnedBefore, isSeen] = [isCondemned, false];
      isSeen ||= conditionsOf(now).length > 0;
      const isGoing = isGone || now.metadata.deletionTimestamp !== undefined;
      const isDelete = now.spec.deletionPolicy === "Delete";
      // Retain comes too late for an object that was already deleted under Delete.
      isCondemned =
        isGoing && (isDelete || (isCondemned && !isDeletion) || (!isSeen && wasCondemnedBefore));
      const isSettled = now.status?.observedGeneration === now.metadata.generation;
      if (isDeletion && isDelete && isReady(now) && isSettled) dueId = now.status?.id;
      if (!isGoing || !isDelete) dueId = undefined;
    });
    sim.witnesses.push((_process, { method, path }) => {
      if (method === "GET" && path.endsWith(`/${BUCKET.name}`)) wasCondemnedAtRead = isCondemned;
    });
    erasures.push(() => {
      if (!isCondemned && !wasCondemnedAtRead) violated("the bucket was erased against its spec");
    });
    return () => {
      const id = services.index.buckets.get(BUCKET.name)?.id;
      if (id !== undefined && id === dueId) violated(`the bucket ${id} was left`);
    };
  },
};

/** The invariants of the world in which users edit in bursts. */
export const ERASURE_INVARIANTS: readonly Invariant<GitWorld>[] = [
  volumeErasure,
  addedAgain,
  neverLost,
  bucketErasure,
];
