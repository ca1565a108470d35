// The faults of the volume simulation, which strike one at a time. A loss of power, a lost disk and
// a failed sync strike only while another copy has everything: data that all copies lose at once
// cannot be kept.
import type { RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { copiesIn } from "#api/workload/rawstor/volume/volume-map.ts";
import type { Dice } from "#controllers/runtime/testing/index.ts";
import type { StoredMap } from "#workloads/rawstor/volume/membership.ts";

import { BAD_SECTOR } from "./bad-sectors.ts";
import type { SimMaps } from "./sim-maps.ts";
import type { SimClient, SimTarget } from "./sim-target.ts";
import type { SimTime } from "./sim-time.ts";

/** The parts that a fault can strike: one map with its targets, and the clients of the volume. */
export interface FaultWorld {
  readonly time: SimTime;
  readonly targets: readonly SimTarget[];
  readonly maps: SimMaps;
  readonly users: readonly { readonly client: SimClient }[];
  /** No fault strikes before this time. */
  calmUntilMs: number;
  /** Until this time, only one copy may be complete, so no further fault may lose data. */
  fragileUntilMs: number;
  open(node: string): Promise<void>;
  kill(user: { readonly client: SimClient }): void;
}

/** One kind of fault of a simulated volume. */
export interface Fault {
  readonly name: string;
  readonly weight?: number;
  /** Injects the fault. Returns false if the fault is not possible now. */
  strike(world: FaultWorld, dice: Dice): boolean;
}

/** Whether all targets serve. */
export function isQuiet({ targets, time: { nowMs } }: FaultWorld): boolean {
  return targets.every(
    (one) =>
      !one.isDown &&
      !one.failsSync &&
      !one.isFull &&
      one.delayMs === 0 &&
      one.cut.size === 0 &&
      one.stalledUntilMs <= nowMs,
  );
}

/**
 * The targets whose copies are current both in the map and in the newest record on a target. The
 * map alone does not tell, because it may have been restored from a backup.
 */
export function currentTargets({ maps, targets }: FaultWorld): readonly string[] {
  const records = targets.map(({ disk }) => disk).filter(({ map }) => "copies" in map);
  const newest = records.toSorted((a, b) => a.epoch - b.epoch).at(-1);
  const { copies = maps.spec.copies } = (newest?.map ?? {}) as Partial<StoredMap>;
  return copiesIn(maps.spec, "Current")
    .map(({ target }) => target)
    .filter((name) => copies.some(({ target, state }) => target === name && state === "Current"));
}

/**
 * Whether a client that starts from this old map finds the current copies. It follows the records
 * of the targets that the map names, so the trail can end at a disk that was emptied since.
 */
export function leadsToCurrent(world: FaultWorld, old: RawstorMapSpec): boolean {
  const current = currentTargets(world);
  const named = world.targets.filter(({ name }) =>
    old.copies.some(({ target }) => target === name),
  );
  return (
    named.some(({ name }) => current.includes(name)) ||
    named.every(({ disk }) => "copies" in disk.map)
  );
}

/** Whether one copy may lose data now, because the others have everything and can be asked. */
export function hasSpare(world: FaultWorld): boolean {
  const isFragile = world.time.nowMs < world.fragileUntilMs;
  return currentTargets(world).length >= 2 && isQuiet(world) && !isFragile;
}

/** Picks a target whose unflushed data is also on other targets that can be reached. */
function spare(world: FaultWorld, dice: Dice): SimTarget | undefined {
  if (!hasSpare(world)) return undefined;
  world.fragileUntilMs = world.time.nowMs + 60_000;
  const name = dice.pick(currentTargets(world));
  return world.targets.find((one) => one.name === name);
}

/** All faults of a simulated volume. */
export const FAULTS: readonly Fault[] = [
  BAD_SECTOR,
  {
    name: "crash",
    weight: 3,
    strike({ targets }, dice) {
      const target = dice.pick(targets);
      if (target.isDown || target.failsSync) return false;
      target.crash(dice.int(10, 8_000), false);
      return true;
    },
  },
  {
    name: "power-cut",
    weight: 2,
    strike(world, dice) {
      const target = spare(world, dice);
      target?.crash(dice.int(500, 12_000), true);
      return target !== undefined;
    },
  },
  {
    name: "lost-disk",
    strike(world, dice) {
      // The disk could be that of the only copy which stays current, and that needs a promotion.
      if (world.maps.leaveOutsInFlight > 0) return false;
      const target = spare(world, dice);
      if (target === undefined) return false;
      target.disk.wipe();
      target.crash(dice.int(500, 5_000), true);
      return true;
    },
  },
  {
    name: "sync-fails",
    strike(world, dice) {
      const target = spare(world, dice);
      if (target === undefined) return false;
      target.failsSync = true;
      world.time.after(dice.int(100, 5_000), () => target.crash(dice.int(100, 2_000), false));
      return true;
    },
  },
  {
    name: "stall",
    weight: 2,
    strike({ targets, time }, dice) {
      dice.pick(targets).stalledUntilMs = time.nowMs + dice.int(100, 10_000);
      return true;
    },
  },
  {
    name: "slow",
    strike({ targets, time }, dice) {
      const target = dice.pick(targets);
      target.delayMs = dice.int(5, 200);
      time.after(dice.int(1_000, 10_000), () => (target.delayMs = 0));
      return true;
    },
  },
  {
    name: "slow-disk",
    weight: 2,
    strike({ targets, time }, dice) {
      const slow = dice.chance(0.5) ? targets : [dice.pick(targets)];
      const accessMs = dice.pick([10, 100, 400, 500]);
      for (const target of slow) target.accessMs = accessMs;
      time.after(dice.int(2_000, 18_000), () => {
        for (const target of slow) target.accessMs = 0;
      });
      return true;
    },
  },
  {
    name: "partition",
    weight: 2,
    strike({ targets, users, maps, time }, dice) {
      if (users.length === 0) return false;
      const { node } = dice.pick(users).client;
      const cut = targets.filter(() => dice.chance(0.5)).map((target) => target.cut);
      if (dice.chance(0.5)) cut.push(maps.cut);
      for (const nodes of cut) nodes.add(node);
      time.after(dice.int(500, 20_000), () => {
        for (const nodes of cut) nodes.delete(node);
      });
      return cut.length > 0;
    },
  },
  {
    name: "bit-rot",
    strike(world, dice) {
      const target = spare(world, dice);
      // A copy that is about to be left out is current in the map, but may lack the block.
      const current = currentTargets(world);
      const others = world.targets.filter((one) => one !== target && current.includes(one.name));
      const disks = others.map(({ disk }) => disk);
      return target?.disk.rot(dice, disks) ?? false;
    },
  },
  {
    name: "full-disk",
    strike({ targets, time }, dice) {
      const target = dice.pick(targets);
      target.isFull = true;
      time.after(dice.int(500, 5_000), () => (target.isFull = false));
      return true;
    },
  },
  {
    name: "mds-away",
    strike({ maps, time }, dice) {
      maps.awayUntilMs = time.nowMs + dice.int(500, 10_000);
      return true;
    },
  },
  {
    // This fault strikes only while a client can learn the newest epoch: all targets serve until it
    // has asked them, and the old map leads to one that knows. Other cases need
    // docs/runbooks/lost-maps.md.
    name: "old-map",
    strike(world, dice) {
      if (!isQuiet(world) || !world.maps.restore((old) => leadsToCurrent(world, old))) return false;
      world.calmUntilMs = world.time.nowMs + 3_000;
      void world.open(`node-${dice.pick(["a", "b", "c", "x"])}`);
      return true;
    },
  },
  {
    // The client's node appears lost, but the client keeps running.
    name: "lease-ended",
    strike({ maps }) {
      const { lease } = maps.spec;
      if (lease !== undefined) maps.change({ kind: "close", holder: lease.holder });
      return lease !== undefined;
    },
  },
  {
    name: "client-crash",
    weight: 2,
    strike(world, dice) {
      if (world.users.length === 0) return false;
      world.kill(dice.pick(world.users));
      void world.open(`node-${dice.pick(["a", "b", "c", "x"])}`);
      return true;
    },
  },
  {
    name: "fenced-writer",
    strike(world, dice) {
      if (world.users.length > 2) return false;
      void world.open(`node-${dice.pick(["a", "b", "c", "x"])}`);
      return true;
    },
  },
  {
    name: "map-change",
    weight: 2,
    strike({ maps, targets }, dice) {
      const { copies } = maps.spec;
      const free = targets.filter(({ name }) => !copies.some((one) => one.target === name));
      const [fresh] = free;
      if (fresh === undefined) return false;
      fresh.disk.wipe();
      maps.change({ kind: "add", copy: { target: fresh.name, address: fresh.name } });
      const old = dice.pick(copies);
      if (old.retiring !== true) maps.change({ kind: "retire", target: old.target });
      return true;
    },
  },
  {
    // The target has flushed, so a reboot of its node loses nothing. The next client cannot know
    // that, so no other copy may lose its disk meanwhile.
    name: "planned-stop",
    weight: 2,
    strike(world, dice) {
      const target = dice.pick(world.targets);
      if (target.isDown || target.failsSync) return false;
      const { nowMs } = world.time;
      const reboots = dice.chance(0.3) && nowMs >= world.fragileUntilMs;
      if (reboots) world.fragileUntilMs = nowMs + 60_000;
      target.stop(dice.int(100, 15_000), reboots);
      return true;
    },
  },
];
