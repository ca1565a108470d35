// The simulation of an S3 store with several gateways: `npm run sim -- s3`.
import { createHash } from "node:crypto";

import { errorMessage } from "#api/base/index.ts";
import { Dice } from "#controllers/runtime/testing/simulation/dice.ts";

import type { SeedOptions, SeedReport, Suite } from "../run/suite.ts";
import { BUCKETS, Clients } from "./clients.ts";
import { DISASTER, type Fault, FAULTS, settingsOf, VERSIONING } from "./faults.ts";
import { unrest } from "./rest.ts";
import { SEGMENT_BYTES } from "./tuning.ts";
import type { Weather } from "./scene.ts";
import { CALM, World } from "./world.ts";

const STEPS = 6;
const STEP_MS = 4000;
const CLIENTS = 4;
/** Every request and every fault has ended this long after the last one began. */
const DRAIN_MS = 20_000;
/** After the drain, the store must be idle within this time. */
const REST_MS = 300_000;
/** The name of a volume that is never in the index. */
const STRANGER = "s-stranger";

const WEATHERS: readonly Weather[] = [
  { slow: 0.01, refused: 0, unknown: 0.02, disk: 0 },
  { slow: 0.1, refused: 0, unknown: 0, disk: 0 },
  { slow: 0.03, refused: 0.005, unknown: 0.1, disk: 0.02 },
  { ...CALM, stall: 0.6 },
];

/**
 * Runs one seed. In every fifth the disks stay nearly full to the end, no gateway fails, and the
 * disaster follows when the store is at rest. In the others it strikes at a random time. In two
 * of three seeds, buckets get versioning once they have objects.
 */
export async function simulate(options: SeedOptions): Promise<SeedReport> {
  const { seed, steps = STEPS, traceAll: isTraced = false } = options;
  if (options.bug !== undefined) throw new Error("this simulation has no bugs; see hack/mutants");
  const dice = new Dice(seed);
  const hasVersions = seed % 3 !== 0;
  const world = new World(dice.fork(), { hasBackups: dice.chance(0.6), hasVersions, isTraced });
  const { time, disks } = world;
  const staysFull = seed % 5 === 0;
  await install(world, dice);
  if (staysFull || dice.chance(0.2)) {
    disks.capacityBytes = disks.usedBytes + dice.int(2, 12) * (SEGMENT_BYTES / 2);
  }
  world.weather = staysFull ? { ...CALM, slow: 0.02 } : dice.pick(WEATHERS);
  const clients = new Clients(world, dice.fork());
  for (let one = 0; one < CLIENTS; one += 1) void clients.work(time.nowMs + steps * STEP_MS);
  world.isHealthy = disks.capacityBytes === Infinity && world.weather.slow < 0.02;
  if (!staysFull) void strikeDisaster(world, dice.fork(), dice.int(0, steps * STEP_MS + 3000));
  for (let step = 0; step < steps; step += 1) {
    const endMs = time.nowMs + STEP_MS;
    await time.run(time.nowMs + dice.int(0, STEP_MS));
    if (!staysFull) strike(world, dice, dice.weighted(FAULTS));
    if (step < 2) strike(world, dice, VERSIONING);
    await time.run(endMs);
  }
  world.weather = CALM;
  if (!staysFull) disks.capacityBytes = Infinity;
  await time.run(time.nowMs + DRAIN_MS);
  await comeToRest(world, clients);
  if (staysFull && strike(world, dice, DISASTER)) {
    await time.run(time.nowMs + REST_MS, () => !world.isRecovering);
    if (world.isRecovering) world.violate("recovery", "a full store is not recovered");
  }
  const { counts: faults, lines: trace } = world;
  const hash = createHash("sha256").update(JSON.stringify([time.nowMs, faults]));
  for (const { key, value } of world.index.entries()) hash.update(key).update(value);
  const [{ violations }, digest] = [world, hash.digest("hex").slice(0, 16)];
  return { seed, violations, trace, faults, writes: clients.acknowledged, digest };
}

async function install(world: World, dice: Dice): Promise<void> {
  const { admin } = world.startGateway().store;
  for (let more = dice.int(1, 2); more > 0; more -= 1) world.startGateway();
  void admin.initialize().then(async () => {
    const chunks = new Map([[0, new Uint8Array(1)]]);
    world.disks.volumes.set(STRANGER, { id: "", sizeBytes: 0, chunks, sealed: false });
    for (const name of BUCKETS) await admin.putBucket(name, settingsOf(name === "brief"));
    await world.operate();
  });
  await world.time.run(1500);
}

async function strikeDisaster(world: World, dice: Dice, delayMs: number): Promise<void> {
  await world.time.sleep(delayMs);
  while (!strike(world, dice, DISASTER)) await world.time.sleep(dice.int(1, 1000));
}

/** Most faults aim at the sweeper or at the writer of the journal. */
function strike(world: World, dice: Dice, fault: Fault): boolean {
  const { gateways } = world;
  if (gateways.length === 0) return false;
  const elected = gateways.find(({ sweeper }) => sweeper.stats().isElected);
  const writer = gateways.find(({ journal }) => journal.isWriter);
  const any = dice.pick(gateways);
  const gateway = dice.pick([elected ?? any, elected ?? any, writer ?? any, any]);
  if (!fault.strike(world, gateway, dice)) return false;
  world.isHealthy = false;
  world.count(fault.name);
  world.note(() => `fault ${fault.name} at ${gateway.name}`);
  return true;
}

async function comeToRest(world: World, clients: Clients): Promise<void> {
  const { time } = world;
  const untilMs = time.nowMs + REST_MS;
  let left = unrest(world);
  while (left.length > 0 && world.violations.length === 0 && time.nowMs < untilMs) {
    await time.run(time.nowMs + 4000);
    left = unrest(world);
  }
  if (world.violations.length > 0) return;
  world.violations.push(...left);
  const reading = { hasEnded: false };
  for (const { store } of world.gateways.slice(-1)) {
    void clients
      .readAll(store.objects)
      .catch((cause: unknown) => world.violate("durable", errorMessage(cause)))
      .finally(() => (reading.hasEnded = true));
  }
  await time.run(time.nowMs + DRAIN_MS, () => reading.hasEnded);
  if (!reading.hasEnded) world.violate("durable", "the last reads hang");
  for (const line of world.history.check()) world.violate("linearizable", line);
}

/** The {@link Suite} of the S3 simulation. */
export const suite: Suite = {
  faultsPerThousand: {
    disaster: 1000,
    "disaster-while-healthy": 15,
    recovered: 1000,
    damage: 50,
    "feed-lost": 120,
    crash: 500,
    stop: 150,
    pause: 700,
    cut: 150,
    "index-full": 150,
    restore: 120,
    "bucket-replaced": 120,
    "unknown-late": 1000,
    "told-full": 5000,
    compacted: 4000,
    reclaimed: 5000,
    expired: 1500,
    "orphan-removed": 6000,
    "upload-expired": 1500,
    "version-moved": 800,
    "version-promoted": 150,
    "version-expired": 1500,
    "version-added-by-sweeper": 400,
    "marker-expired": 400,
  },
  runSeed: simulate,
};
