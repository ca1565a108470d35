// The faults of a volume that has snapshots: every fault of ../faults.ts on any stripe, and the
// faults below.
import type { RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import type { Dice } from "#controllers/runtime/testing/index.ts";
import { CHECKSUM_BLOCK_BYTES } from "#workloads/core/rawstor/ost/index.ts";

import { breakLayerSector } from "../bad-sectors.ts";
import { FAULTS, hasSpare, isQuiet, leadsToCurrent } from "../faults.ts";
import type { Step } from "../sim-chain.ts";
import type { SimTarget } from "../sim-target.ts";
import type { SimStripe } from "./stripe.ts";
import type { SnapshotWorld } from "./world.ts";

/** One kind of fault. */
export interface SnapshotFault {
  readonly name: string;
  readonly weight?: number;
  /** Injects the fault. Returns false if the fault is not possible now. */
  strike(world: SnapshotWorld, dice: Dice): boolean;
}

const nodeOf = (dice: Dice): string => `node-${dice.pick(["a", "b", "c", "x"])}`;

/**
 * Cuts the power of a target. Unless another copy is sure to have the unflushed writes, the clients
 * go down with it, so that none relies on those writes.
 */
export function cutPower(
  world: SnapshotWorld,
  stripe: SimStripe,
  target: SimTarget,
  dice: Dice,
): void {
  const isHarmless = !stripe.holders.includes(target) || hasSpare(stripe);
  stripe.fragileUntilMs = world.time.nowMs + 60_000;
  target.crash(dice.int(100, 6_000), true);
  if (isHarmless) return;
  world.loseAllClients();
  world.time.after(dice.int(100, 3_000), () => void world.open(nodeOf(dice)));
}

/** Makes a stripe's target fail right after a step of its work on layers. */
export function strikeAfter(
  world: SnapshotWorld,
  stripe: SimStripe,
  target: SimTarget,
  step: Step,
  dice: Dice,
): void {
  if (dice.chance(0.2) || stripe.hasLostDisk) {
    world.note(`${target.name} crashes after the step "${step}"`);
    target.crash(dice.int(10, 4_000), false);
    return;
  }
  world.note(`${target.name} loses power after the step "${step}"`);
  world.count(`cut-${step}`);
  cutPower(world, stripe, target, dice);
}

/** Damages a block that a layer holds, if another current copy reads that block intact. */
function rotLayer(stripe: SimStripe, dice: Dice): boolean {
  if (!hasSpare(stripe) || stripe.holders.length < 2) return false;
  const target = dice.pick(stripe.holders);
  const held = target.disk.chain.layers
    .filter(({ state }) => state === "complete")
    .flatMap((layer) => [...layer.grains].map(([block, grain]) => ({ layer, block, grain })));
  if (held.length === 0) return false;
  const { layer, block, grain } = dice.pick(held);
  if (grain.data === undefined) return false;
  stripe.fragileUntilMs = stripe.time.nowMs + 60_000;
  layer.grains.set(block, { ...grain, isDamaged: true });
  return true;
}

/** Restores all maps from one backup, under the conditions of the fault "old-map". */
export function restoreMaps(world: SnapshotWorld, backup: readonly RawstorMapSpec[]): boolean {
  const pairs = world.stripes.map((stripe) => ({ stripe, old: backup[stripe.index] }));
  const isUsable = pairs.every(
    ({ stripe, old }) =>
      old !== undefined &&
      isQuiet(stripe) &&
      leadsToCurrent(stripe, old) &&
      // Information that only the lost map held is lost with the map.
      stripe.holders.every(({ disk }) => disk.epoch === stripe.maps.spec.epoch),
  );
  if (!isUsable || pairs.every(({ stripe, old }) => stripe.maps.spec === old)) return false;
  for (const { stripe, old = stripe.maps.spec } of pairs) {
    stripe.maps.spec = old;
    stripe.calmUntilMs = world.time.nowMs + 5_000;
  }
  return true;
}

/** Faults that strike the same host of every stripe at times, as when a node fails. */
const SHARED = ["crash", "stall", "mds-away", "planned-stop", "lease-ended"];
/** Faults that lead to a rebuild are more frequent here. */
const WEIGHTS: Readonly<Record<string, number>> = { "lost-disk": 3, "map-change": 4, slow: 2 };

/** All faults of a simulated volume with snapshots. */
export const SNAPSHOT_FAULTS: readonly SnapshotFault[] = [
  ...FAULTS.filter(({ name }) => name !== "old-map").map((fault): SnapshotFault => ({
    name: fault.name,
    weight: WEIGHTS[fault.name] ?? fault.weight ?? 1,
    strike({ stripes }, dice) {
      const isShared = SHARED.includes(fault.name) && dice.chance(0.3);
      const struck = isShared ? stripes : [dice.pick(stripes)];
      return struck.map((stripe) => fault.strike(stripe, dice)).includes(true);
    },
  })),
  {
    name: "old-map",
    strike(world, dice) {
      if (!restoreMaps(world, dice.pick(world.backups))) return false;
      void world.open(nodeOf(dice));
      return true;
    },
  },
  {
    name: "blackout",
    strike(world, dice) {
      const targets = world.stripes.flatMap((stripe) => stripe.targets);
      if (targets.some(({ isDown }) => isDown)) return false;
      if (world.stripes.some(({ hasLostDisk }) => hasLostDisk)) return false;
      for (const stripe of world.stripes) stripe.fragileUntilMs = world.time.nowMs + 60_000;
      for (const target of targets) target.crash(dice.int(100, 3_000), true);
      world.loseAllClients();
      void world.open(nodeOf(dice));
      return true;
    },
  },
  {
    name: "layer-rot",
    weight: 2,
    strike: ({ stripes }, dice) => rotLayer(dice.pick(stripes), dice),
  },
  {
    name: "bad-layer-sector",
    weight: 2,
    strike: ({ stripes }, dice) => breakLayerSector(dice.pick(stripes), dice),
  },
  {
    name: "growth",
    weight: 2,
    strike(world, dice) {
      world.sizeBytes += dice.int(1, 80) * CHECKSUM_BLOCK_BYTES;
      world.growStripes();
      world.time.after(2_000, () => void world.resizeUsers());
      return true;
    },
  },
  {
    // The pods stop, so mds takes the snapshots until the next one starts.
    name: "unused",
    weight: 2,
    strike(world, dice) {
      const users = world.users.filter(({ opened }) => opened !== undefined);
      for (const user of users) void world.close(user);
      world.time.after(dice.int(3_000, 12_000), () => void world.open(nodeOf(dice)));
      return users.length > 0;
    },
  },
];
