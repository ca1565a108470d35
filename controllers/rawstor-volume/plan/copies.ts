// Keeps the copies of one map on targets that serve, whether a RawstorVolume owns the map or its
// data is retained. Pure.
import type { MapCopy, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { isRefusalOf } from "#api/workload/older-texts.ts";
import { isImmutable } from "#api/workload/rawstor/volume/immutable-volume.ts";
import { changeMap, copiesIn, type WantedChange } from "#api/workload/rawstor/volume/volume-map.ts";
import { copyBytesOf, reserveBytesOf } from "#api/workload/rawstor/volume/volume-space.ts";

import type { Copies, CopiesPlan } from "./copies-plan.ts";
import { withoutOvercommitted } from "./immutable.ts";
import { isUp, keptCopies } from "./kept-copies.ts";
import { place, type Place, type Placement } from "./placement.ts";

/** A target that has not served for `replaceAfterMs` is replaced. */
export interface Timing {
  readonly now: Date;
  readonly replaceAfterMs: number;
}

export type { Copies, CopiesPlan };

/**
 * The shorter replacement delay for a volume that no client has used yet. It has no data to lose,
 * and its claim is waiting.
 */
const REPLACE_NEW_AFTER_MS = 60_000;

/** Follows disks and addresses of the targets, then adds and retires copies. */
export function planCopies(copies: Copies, places: readonly Place[], timing: Timing): CopiesPlan {
  const usable = isImmutable(copies.spec) ? withoutOvercommitted(places) : places;
  const stays = stayingCopies(copies, usable, timing);
  const wanted = startWithoutLost(copies.spec, places) ?? copiesWanted(copies, stays, usable);
  const ended = endedMoves(copies.spec, stays, places);
  const changes = [...followTargets(copies.spec, places), ...ended, ...wanted.changes];
  const waitsMs = places
    .filter(({ target }) => copies.spec.copies.some((copy) => copy.target === target))
    .map((one) => lostInMs(copies.spec, one, timing))
    .filter((ms) => ms > 0);
  const dueInMs = Math.min(...waitsMs);
  return { ...wanted, changes, ...(dueInMs === Infinity ? {} : { dueInMs }) };
}

/**
 * A new immutable volume does not wait for a target that has gone down, as long as `minCopies`
 * remain: its writer waits, and the missing copy is added later.
 */
function startWithoutLost(spec: RawstorMapSpec, places: readonly Place[]): CopiesPlan | undefined {
  if (spec.epoch !== 0 || !isImmutable(spec)) return undefined;
  const placed = copiesIn(spec, "Current");
  const serving = placed.filter(({ target }) =>
    places.some((one) => one.target === target && one.downSinceMs === undefined),
  );
  if (serving.length === placed.length || serving.length < spec.policy.minCopies) return undefined;
  const copies = serving.map(({ target, address }) => ({ target, address }));
  return { changes: [{ kind: "place", copies }] };
}

/** The time until a target counts as lost: Infinity while it serves, 0 or less once it is lost. */
function lostInMs({ epoch }: RawstorMapSpec, { downSinceMs }: Place, timing: Timing): number {
  const { now, replaceAfterMs } = timing;
  const afterMs = epoch === 0 ? Math.min(REPLACE_NEW_AFTER_MS, replaceAfterMs) : replaceAfterMs;
  return (downSinceMs ?? Infinity) + afterMs - now.getTime();
}

/**
 * Whether a stale copy cannot be rebuilt because its running target has no room. A copy without a
 * recorded disk may still have to be allocated. A rebuild that fails to allocate stays `Syncing`,
 * so only its report distinguishes it from one that has taken the last free space. The report has
 * just the last refusal, so that counts for every stale copy.
 */
function lacksRoom(given: Copies, { state, disk }: MapCopy, at: Place): boolean {
  const { spec, work, snapshots } = given;
  if (state === "Current" || at.downSinceMs !== undefined) return false;
  if (at.isFull === true) return true;
  const hasFailed = spec.copies.some(
    (one) => one.state !== "Current" && isRefusalOf(work?.trouble, one.target),
  );
  if (disk !== undefined || (state === "Syncing" && !hasFailed)) return false;
  const neededBytes = copyBytesOf(spec, snapshots) + (hasFailed ? reserveBytesOf(spec) : 0);
  return (at.availableBytes ?? Infinity) < neededBytes;
}

function followTargets(spec: RawstorMapSpec, places: readonly Place[]): readonly WantedChange[] {
  const wanted: WantedChange[] = [];
  for (const { target, address } of spec.copies) {
    const { address: now, disk } = places.find((one) => one.target === target) ?? {};
    if (disk !== undefined && changeMap(spec, { kind: "disk", target, disk }).kind === "changed") {
      wanted.push({ kind: "disk", target, disk });
    }
    if (now !== undefined && now !== address) {
      wanted.push({ kind: "move", copy: { target, address: now } });
    }
  }
  return wanted;
}

/** The copies that are not retiring, lost, on a drained target, or without room to be rebuilt. */
function stayingCopies(
  given: Copies,
  places: readonly Place[],
  timing: Timing,
): readonly MapCopy[] {
  return given.spec.copies.filter((copy) => {
    const found = places.find(({ target }) => target === copy.target);
    if (copy.retiring === true || found === undefined || found.isLeaving === true) return false;
    return lostInMs(given.spec, found, timing) > 0 && !lacksRoom(given, copy, found);
  });
}

/**
 * A move ends when its old copy has left, when its new copy is given up, or when the volume needs
 * both because it has lost a third one.
 */
function endedMoves(
  spec: RawstorMapSpec,
  stays: readonly MapCopy[],
  places: readonly Place[],
): readonly WantedChange[] {
  const needed = keptCopies(spec, stays, places).slice(0, spec.policy.copies);
  return spec.copies.flatMap(({ target, retiring, move }) => {
    if (move === undefined) return [];
    const old = spec.copies.find((one) => one.target === move.from);
    const hasLeft = old === undefined || (old.state === "Out" && old.retiring === true);
    const isNeeded = [move.from, target].every((name) => needed.some((one) => one.target === name));
    return hasLeft || retiring === true || isNeeded ? [{ kind: "end-move", target } as const] : [];
  });
}

/** Adds the copies that the policy lacks. Once enough copies are current, retires all others. */
function copiesWanted(
  given: Copies,
  stays: readonly MapCopy[],
  places: readonly Place[],
): CopiesPlan {
  const { spec } = given;
  const isNew = spec.epoch === 0;
  const { copies } = spec.policy;
  const count = copies - keptCopies(spec, stays, places).length;
  if (count > 0) {
    const found = placeMore(given, { stays, count }, places);
    if (found.kind === "short") return { changes: [], shortage: found.message };
    const fresh = found.places.map(({ target, address = "" }) => ({ target, address }));
    if (isNew) {
      const kept = stays.map(({ target, address }) => ({ target, address }));
      return { changes: [{ kind: "place", copies: [...kept, ...fresh] }] };
    }
    return { changes: fresh.map((copy) => ({ kind: "add", copy })) };
  }
  const synced = stays.filter(({ state }) => state === "Current");
  const current = keptCopies(spec, synced, places);
  if (isNew || current.length < copies) return { changes: [] };
  const kept = current.slice(0, copies);
  // The map calls a copy current until a client misses it, so its target must be up as well.
  const surplus = kept.every((copy) => isUp(copy, places))
    ? synced.filter((one) => !kept.includes(one))
    : [];
  const going = spec.copies.filter((one) => !stays.includes(one) || surplus.includes(one));
  return {
    changes: going
      .filter(({ retiring }) => retiring !== true)
      .map(({ target }): WantedChange => ({ kind: "retire", target })),
  };
}

/**
 * Finds `count` further places, if possible with room for all that a snapshot may reserve. An
 * overcommitted disk that the copy might fill comes last, because that would stop its other copies.
 */
function placeMore(
  { id: volumeId, spec, selector, snapshots, avoid }: Copies,
  { stays, count }: { readonly stays: readonly MapCopy[]; readonly count: number },
  places: readonly Place[],
): Placement {
  const isLeft = ({ target }: Place): boolean =>
    spec.copies.some((one) => one.target === target && !stays.includes(one));
  const open = places.map((one) => (isLeft(one) ? { closed: "has a retiring copy", ...one } : one));
  const { failureDomain } = spec.policy;
  const taken = stays.map(({ target }) => target);
  const wanted = { volumeId, count, failureDomain, selector, avoid, taken };
  const sizeBytes = copyBytesOf(spec, snapshots);
  const physical = open.map((one) => ({
    ...one,
    freeBytes: Math.min(one.freeBytes, one.diskFreeBytes ?? Infinity),
  }));
  const roomy = { ...wanted, sizeBytes: sizeBytes + reserveBytesOf(spec) };
  for (const candidates of [physical, open]) {
    const found = place(roomy, candidates);
    if (found.kind === "placed") return found;
  }
  return place({ ...wanted, sizeBytes }, open);
}
