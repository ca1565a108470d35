// The simulation of moving copies: `npm run sim -- copies`. Volumes fill small disks, and then grow,
// get snapshots and are moved while disks come, fail and report late.
import { utf8Encode } from "#api/base/index.ts";
import { sha256Hex } from "#api/meta/index.ts";
import { Dice } from "#controllers/runtime/testing/index.ts";

import type { SeedOptions, SeedReport, Suite } from "../../run/suite.ts";
import { bytesOf, hostOf, type Disk } from "./disk.ts";
import { CopiesWorld, GIB, isDone } from "./world.ts";

const STEPS = 12;
/** Longer than any timer of the operator. */
const QUIET_SECONDS = 660;
const QUIET_ATTEMPTS = 20;

interface Scene {
  readonly world: CopiesWorld;
  readonly dice: Dice;
  readonly hosts: readonly string[];
  readonly volumes: readonly string[];
}

const diskOf = ({ world, dice }: Scene): Disk => dice.pick([...world.disks.values()]);

const EVENTS: Readonly<Record<string, (scene: Scene) => void>> = {
  "new-disk": ({ world, dice, hosts }) =>
    void world.addDisk(`${dice.pick(hosts)}-${world.disks.size}`, dice.pick([10, 20, 40])),
  growth: ({ world, dice, volumes }) => {
    const name = dice.pick(volumes);
    const sizeBytes = world.volume(name)?.status?.sizeBytes;
    if (sizeBytes === undefined) return;
    world.patchVolume(name, { spec: { size: `${(sizeBytes + 2 * GIB) / 2 ** 20}Mi` } });
  },
  snapshot: ({ world, dice, volumes }) =>
    world.requestSnapshot(dice.pick(volumes), `s${dice.int(0, 1 << 20)}`),
  request: (scene) => {
    const { world, dice, volumes } = scene;
    const name = dice.pick(volumes);
    const from = world.mapsOf(name)[0]?.spec.copies[0]?.target ?? "none";
    world.requestMove(name, dice.chance(0.5) ? from : `${from}:${diskOf(scene).name}`);
  },
  cordon: (scene) => diskOf(scene).configure({ maintenance: "Cordon" }),
  outage: (scene) => void (diskOf(scene).isDown = true),
  // Any target of a map whose copy moves: the old one, the new one or a bystander.
  "outage-in-move": ({ world, dice }) => {
    const moving = world.maps.filter(({ spec }) => spec.copies.some(({ move }) => move));
    const disk = moving[0] && world.disks.get(dice.pick(dice.pick(moving).spec.copies).target);
    if (disk !== undefined) disk.isDown = true;
  },
  return: ({ world }) => world.disks.forEach((disk) => (disk.isDown = false)),
};

/** Runs one seed. Three of four have rebalancing on. */
export async function simulate({ seed, steps = STEPS, bug }: SeedOptions): Promise<SeedReport> {
  if (bug !== undefined) throw new Error("this simulation has no bugs; see hack/mutants");
  const dice = new Dice(seed);
  const rebalance = seed % 4 !== 0;
  const reportChance = dice.pick([1, 0.3, 0.1]);
  const world = new CopiesWorld({ seed, rebalance, reportChance, progressChance: 0.6 });
  const scene = populate(world, dice);
  const faults: Record<string, number> = {};
  const trace: string[] = [];
  await world.run(120);
  for (let step = 0; step < steps; step += 1) {
    const [name, strike] = dice.pick(Object.entries(EVENTS));
    strike(scene);
    faults[name] = (faults[name] ?? 0) + 1;
    const known = world.moves.length;
    await world.run(dice.pick([10, 20, 30, 60, 400]));
    trace.push(name, ...world.moves.slice(known));
  }
  for (const disk of world.disks.values()) {
    disk.isDown = false;
    disk.configure({});
  }
  // Moves must end while room is short, and everything must succeed once there is enough.
  const violations = await restViolations(world, trace);
  for (const host of scene.hosts) world.addDisk(`${host}-large`, 100);
  violations.push(...(await restViolations(world, trace)), ...unfinished(world));
  violations.push(...(rebalance ? uneven(world) : []), ...world.violations);
  if (!rebalance && world.moves.some((move) => move.startsWith("Rebalancing"))) {
    violations.push("off: a copy was rebalanced");
  }
  for (const [reason = ""] of world.moves.map((move) => move.split(" "))) {
    faults[reason] = (faults[reason] ?? 0) + 1;
  }
  await world.end();
  const digest = sha256Hex(utf8Encode(trace.join("\n"))).slice(0, 16);
  return { seed, violations, trace, faults, writes: world.moves.length, digest };
}

function populate(world: CopiesWorld, dice: Dice): Scene {
  const hosts = ["a", "b", "c", "d"].slice(0, dice.int(3, 4));
  for (const host of hosts) world.addDisk(`${host}-first`, 12);
  const volumes: string[] = [];
  for (let leftGiB = hosts.length * 11; leftGiB > 0;) {
    const [sizeGiB, copies] = [dice.pick([0.25, 0.5, 1, 2, 4]), dice.pick([1, 2, 2, 2, 3])];
    const stripes = { chunkSize: "4Mi", distribution: { targets: dice.int(2, 3) } };
    const policy = { redundancy: { copies }, ...(dice.chance(0.2) ? stripes : {}) };
    const name = `v${volumes.length}`;
    volumes.push(name);
    world.addVolume(name, sizeGiB, policy);
    leftGiB -= sizeGiB * copies;
  }
  return { world, dice, hosts, volumes };
}

/** Waits until no map changes for a long time. */
async function restViolations(world: CopiesWorld, trace: string[]): Promise<string[]> {
  const versions = (): string => world.maps.map(({ metadata }) => metadata.generation).join();
  for (let attempt = 0; attempt < QUIET_ATTEMPTS; attempt += 1) {
    const [before, known] = [versions(), world.moves.length];
    await world.run(QUIET_SECONDS);
    trace.push("calm", ...world.moves.slice(known));
    if (versions() === before) return [];
  }
  return [`rest: maps keep changing; the last moves are ${world.moves.slice(-4).join(", ")}`];
}

function unfinished({ maps }: CopiesWorld): readonly string[] {
  return maps.flatMap(({ spec, status }) => {
    if (spec.epoch === 0 || isDone(spec)) return [];
    return [`progress: ${JSON.stringify({ spec, status })}`];
  });
}

/** Finds copies that could still go to a disk that would then be 15 points emptier than theirs is. */
function uneven(world: CopiesWorld): readonly string[] {
  const disks = [...world.disks.values()];
  const fillOf = (disk: Disk, moreBytes = 0) => (disk.usedBytes + moreBytes) / disk.capacityBytes;
  const sizesOf = ({ objects, capacityBytes }: Disk, moreBytes = 0) =>
    [...objects.values()].reduce((sum, one) => sum + one.sizeBytes, moreBytes) / capacityBytes;
  return world.maps.flatMap(({ metadata, spec }) => {
    const name = spec.volume?.name ?? "";
    if (world.volume(name)?.metadata.annotations !== undefined || spec.epoch === 0) return [];
    const targets = spec.copies.map(({ target }) => target);
    return disks.flatMap((from) => {
      const object = from.objects.get(metadata.name);
      if (object === undefined) return [];
      const taken = targets.filter((one) => one !== from.name).map(hostOf);
      return disks
        .filter((to) => !taken.includes(hostOf(to.name)))
        .filter((to) => fillOf(from) - fillOf(to, bytesOf(object)) > 0)
        .filter((to) => sizesOf(from) - sizesOf(to, object.sizeBytes) > 0.15)
        .map((to) => `even: ${name} stays on ${from.name}, although ${to.name} is emptier`);
    });
  });
}

/** The {@link Suite} of the simulation of moving copies. */
export const suite: Suite = {
  faultsPerThousand: {
    "outage-in-move": 1_000,
    Growth: 300,
    Snapshot: 100,
    Request: 300,
    Rebalancing: 5_000,
  },
  runSeed: simulate,
};
