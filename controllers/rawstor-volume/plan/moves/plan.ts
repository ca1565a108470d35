// Chooses the copy of a volume that moves next, and reports it. A volume moves one copy at a time,
// also if it has stripes. Room for a growth or a snapshot comes first, then an administrator's
// request, locality and rebalancing. Pure.
import { ANNOTATIONS } from "#api/meta/index.ts";
import type { CopyMove, MoveReason, VolumeMove } from "#api/rawstor/v1alpha1/index.ts";
import { isReverting } from "#api/workload/rawstor/volume/revert-state.ts";
import { stripeIdOf } from "#api/workload/rawstor/volume/volume-stripes.ts";
import { present } from "#controllers/objects/index.ts";

import type { Copies } from "../copies-plan.ts";
import type { Place } from "../placement.ts";
import type { Observed, VolumeDefaults, VolumePlan } from "../plan.ts";
import { volumeIdOf } from "../plan.ts";
import { planBalance } from "./balance.ts";
import { planLocality } from "./locality.ts";
import { activeCopies, planMove, type Wish } from "./move.ts";
import { parseRequest } from "./request.ts";
import { needsRoom, roomWishes } from "./room.ts";

/** Room and work on targets without a copy of a volume do not wake it, so it looks by timer. */
const BLOCKED_MS = 15_000;
const BUSY_MS = 60_000;
const BALANCED_MS = 5 * 60_000;
const MESSAGE_LENGTH_MAX = 4096;

const PURPOSES: Readonly<Record<MoveReason, string>> = {
  Growth: "to have room to grow",
  Snapshot: "to have room for a snapshot",
  Request: `as the annotation ${ANNOTATIONS.moveCopy} asks`,
  Locality: "to be on the node that uses the volume",
  Rebalancing: "to even out the targets",
};

type MovePlan = Pick<VolumePlan, "calls" | "move" | "dueInMs">;

/** Adds the next move to the plan of a volume. */
export function withMoves(
  observed: Observed,
  plan: VolumePlan,
  now: Date,
  { rebalance = false }: Pick<VolumeDefaults, "rebalance">,
): VolumePlan {
  const { volume } = observed;
  const maps = mapsOf(observed);
  const [first] = maps;
  if (first === undefined || (plan.refusal ?? plan.trouble) !== undefined) return plan;
  const value = volume.metadata.annotations?.[ANNOTATIONS.moveCopy];
  const request = value === undefined ? undefined : parseRequest(value, maps, observed.places);
  const { places } = observed;
  const {
    wish: local,
    locality,
    dueInMs: localInMs,
  } = planLocality(first, {
    places: places.map((one) =>
      one.target === request?.from
        ? { closed: `is named by ${ANNOTATIONS.moveCopy}`, ...one }
        : one,
    ),
    now,
    before: volume.status?.locality,
  });
  const needed = [...roomWishes(maps, places), ...(request?.wishes ?? [])];
  // An administrator's choice stands for as long as the annotation does.
  const balance = rebalance && request === undefined ? planBalance(maps, places) : undefined;
  const optional = needsRoom(maps) ? [] : [...(local ? [local] : []), ...(balance?.wishes ?? [])];
  const next = running(maps) ?? begin(observed, needed, optional, request?.from);
  const balanceInMs = balance && (balance.waits ? BUSY_MS : BALANCED_MS);
  const dues = [plan.dueInMs, localInMs, next.dueInMs, balanceInMs].flatMap((ms) => ms ?? []);
  return {
    ...plan,
    calls: [...plan.calls, ...next.calls],
    ...present({
      locality,
      move: next.move ?? request?.report,
      dueInMs: dues.length === 0 ? undefined : Math.min(...dues),
    }),
  };
}

/** The move that the plan begins; undefined if it begins none. */
export function begunMoveOf({ calls, move }: VolumePlan): VolumeMove | undefined {
  const begins = calls.some((call) => call.kind === "change-map" && "move" in call.change);
  return begins ? move : undefined;
}

/** The maps of all stripes; none unless the volume owns them all and is to stay. */
function mapsOf({ volume, map: first, laterStripes = [] }: Observed): readonly Copies[] {
  const { uid, deletionTimestamp } = volume.metadata;
  const all = [first, ...laterStripes];
  const owned = all.flatMap((map) => (map?.spec.volume?.uid === uid && !map.isGoing ? [map] : []));
  if (owned.length < all.length || deletionTimestamp !== undefined) return [];
  const avoid = owned.flatMap(activeCopies).map(({ target }) => target);
  return owned.map(({ spec, status }, index) => ({
    id: stripeIdOf(volumeIdOf(volume), index),
    spec,
    selector: volume.spec.policy?.selector,
    work: status?.work,
    snapshots: status?.snapshots,
    avoid,
  }));
}

function running(maps: readonly Copies[]): MovePlan | undefined {
  for (const map of maps) {
    const { target = "", move } = activeCopies(map).find((copy) => copy.move !== undefined) ?? {};
    if (move !== undefined) return { calls: [], move: reportOf(map, move, target) };
  }
  return undefined;
}

/** Begins the first move that is possible. Status names a needed one that is not. */
function begin(
  observed: Observed,
  needed: readonly Wish[],
  optional: readonly Wish[],
  shunned: string | undefined,
): MovePlan {
  const pause = pauseOf(observed);
  let blocked: VolumeMove | undefined;
  for (const wish of [...needed, ...optional]) {
    const { reason, map, from } = wish;
    const isAllowed = ({ target }: Place): boolean => needed.includes(wish) || target !== shunned;
    const move = pause ?? planMove(wish, observed.places.filter(isAllowed));
    if (move.kind === "begins") {
      const { change } = move;
      const calls = [{ kind: "change-map", id: map.id, change }] as const;
      return { calls, move: reportOf(map, { from, reason }, change.copy.target) };
    }
    if (!needed.includes(wish)) continue;
    const message = `${copyText(map, from)} cannot move ${PURPOSES[reason]}: ${move.message}`;
    blocked ??= { summary: `${reason}: blocked`, message: message.slice(0, MESSAGE_LENGTH_MAX) };
  }
  return blocked === undefined ? { calls: [] } : { calls: [], move: blocked, dueInMs: BLOCKED_MS };
}

/** Why no copy of the volume may begin to move now. */
function pauseOf({ map, laterStripes = [] }: Observed) {
  const all = [map, ...laterStripes];
  if (all.some((one) => one?.isPaused === true)) {
    return { kind: "blocked", message: "its map is paused" } as const;
  }
  const isFilled = map !== undefined && (map.spec.source !== undefined || isReverting(map.spec));
  if (!isFilled) return undefined;
  return { kind: "blocked", message: "a snapshot is being copied into it" } as const;
}

function reportOf(map: Copies, { from, reason }: CopyMove, to: string): VolumeMove {
  return {
    summary: `${reason}: ${from} to ${to}`,
    message: `${copyText(map, from)} moves to ${to} ${PURPOSES[reason]}`,
  };
}

function copyText({ spec: { stripe } }: Copies, target: string): string {
  return `the copy ${stripe === undefined ? "" : `of stripe ${stripe.index} `}on ${target}`;
}
