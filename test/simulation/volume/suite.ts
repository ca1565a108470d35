// The simulation of the client library over several targets: `npm run sim -- volume`.
import { Dice } from "#controllers/runtime/testing/index.ts";
import { sha256Hex } from "#api/meta/index.ts";
import { utf8Encode } from "#api/base/index.ts";

import type { SeedOptions, SeedReport, Suite } from "../run/suite.ts";
import { FAULTS } from "./faults.ts";
import { VolumeWorld } from "./world.ts";

const STEPS = 8;
/** After the last fault redundancy is back within this time. */
const HEAL_MS = 240_000;

/** Runs one seed. */
export async function simulate(options: SeedOptions): Promise<SeedReport> {
  const { seed, steps = STEPS } = options;
  if (options.bug !== undefined) throw new Error("this simulation has no bugs; see hack/mutants");
  const dice = new Dice(seed);
  const world = new VolumeWorld(dice.fork());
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
    const fault = dice.weighted(FAULTS);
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
  while (time.nowMs < untilMs && world.wholeness().length > 0) await time.run(time.nowMs + 5_000);
  const violations = [...world.violations, ...world.wholeness(), ...world.hanging()];
  const digest = sha256Hex(utf8Encode(world.lines.join("\n"))).slice(0, 16);
  return { seed, violations, trace: world.lines, faults, writes: world.acknowledged, digest };
}

/** See {@link Suite}. */
export const suite: Suite = {
  faultsPerThousand: {
    ...{ crash: 600, "power-cut": 100, "lost-disk": 50, "sync-fails": 50, stall: 400, slow: 200 },
    ...{ partition: 300, "bit-rot": 40, "full-disk": 200, "mds-away": 200, "client-crash": 400 },
    ...{ "fenced-writer": 200, "map-change": 200, "old-map": 80, "lease-ended": 200 },
  },
  runSeed: simulate,
};
