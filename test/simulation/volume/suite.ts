// The simulation of the client library over several targets: `npm run sim -- volume`.
import { Dice } from "#controllers/runtime/testing/index.ts";
import { sha256Hex } from "#api/meta/index.ts";
import { utf8Encode } from "#api/base/index.ts";

import type { SeedOptions, SeedReport, Suite } from "../run/suite.ts";
import { watchEvictions } from "./evictions.ts";
import { FAULTS } from "./faults.ts";
import { MARK_FAULTS } from "./mark-faults.ts";
import { beginMove } from "./moves.ts";
import { VolumeWorld } from "./world.ts";

const STEPS = 8;
/** After the last fault redundancy is back within this time. */
const HEAL_MS = 240_000;

/** Time limits of requests, by seed: none as in the driver, one that often expires, a long one. */
const REQUEST_TIMEOUTS_MS = [Infinity, 4_000, Infinity, 30_000];

/** Runs one seed with faults drawn from `kinds`. */
export async function simulate(
  options: SeedOptions,
  kinds = [...FAULTS, ...MARK_FAULTS],
): Promise<SeedReport> {
  const { seed, steps = STEPS } = options;
  if (options.bug !== undefined) throw new Error("this simulation has no bugs; see hack/mutants");
  const dice = new Dice(seed);
  const world = new VolumeWorld(
    dice.fork(),
    REQUEST_TIMEOUTS_MS[seed % REQUEST_TIMEOUTS_MS.length],
  );
  for (const target of world.targets) target.installsSlowly = seed % 3 === 2;
  if (seed % 5 < 2) world.resyncAtOpenMax = 0;
  for (const target of world.targets) target.hasDataRegions = seed % 5 !== 4;
  const evictions = watchEvictions(world);
  const faults: Record<string, number> = {};
  const { time } = world;
  let isOver = false;
  const busy = new Dice(dice.int(0, 1 << 30));
  const work = async (): Promise<void> => {
    while (!isOver) {
      await time.sleep(busy.int(0, busy.pick([20, 800])));
      const { users } = world;
      if (users.length > 0) await world.request(busy.pick(users));
    }
  };
  void world.open("node-a");
  await time.run(1_000);
  for (let worker = 0; worker < 4; worker += 1) void work();
  for (let step = 0; step < steps; step += 1) {
    // A quarter of the seeds move a copy, from the first step at which that is possible.
    if (seed % 4 === 1 && step >= seed % 3 && time.nowMs >= world.calmUntilMs && beginMove(world)) {
      faults["move"] = (faults["move"] ?? 0) + 1;
      world.note("a copy moves");
    }
    const fault = dice.weighted(kinds);
    if (time.nowMs >= world.calmUntilMs && fault.strike(world, dice)) {
      faults[fault.name] = (faults[fault.name] ?? 0) + 1;
      world.note(`fault ${fault.name}`);
    }
    await time.run(time.nowMs + dice.int(10, 6_000));
  }
  await time.run(time.nowMs + 30_000);
  isOver = true;
  // The client that opens the volume last has it in the end.
  void world.open("node-a");
  const untilMs = time.nowMs + HEAL_MS;
  const isWell = (): boolean => world.wholeness().length + world.hanging().length === 0;
  while (time.nowMs < untilMs && !isWell()) await time.run(time.nowMs + 5_000);
  const violations = [...world.violations, ...world.wholeness(), ...world.hanging()];
  if (faults["old-map"] === undefined) violations.push(...evictions);
  const digest = sha256Hex(utf8Encode(world.lines.join("\n"))).slice(0, 16);
  return { seed, violations, trace: world.lines, faults, writes: world.acknowledged, digest };
}

/** The {@link Suite} of the volume simulation. */
export const suite: Suite = {
  faultsPerThousand: {
    crash: 550,
    "power-cut": 90,
    "lost-disk": 45,
    "sync-fails": 45,
    stall: 360,
    slow: 180,
    "slow-disk": 360,
    partition: 270,
    "bit-rot": 20,
    "bad-sector": 300,
    "full-disk": 180,
    "mds-away": 180,
    "client-crash": 360,
    "fenced-writer": 180,
    "map-change": 145,
    move: 120,
    "old-map": 70,
    "lease-ended": 180,
    "planned-stop": 360,
    "rolled-back": 100,
    downgrade: 150,
  },
  runSeed: (options) => simulate(options),
};
