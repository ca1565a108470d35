// The large faults and the operator's changes. The small faults per call are set by `Weather`.
import { parseJournalVolumeName } from "#api/workload/s3/s3-journal.ts";
import type { Dice } from "#controllers/runtime/testing/simulation/dice.ts";
import { WRITER, WRITER_KEY } from "#workloads/s3/journal/state.ts";
import { StoreError } from "#workloads/s3/store/index.ts";
import { DAY_MS } from "#workloads/s3/sweeper/options.ts";
import { ELECTION_KEY } from "#workloads/s3/sweeper/records.ts";

import { BUCKETS } from "./clients.ts";
import type { Gateway } from "./gateway.ts";
import { EXPIRY_MS, SWEEPER_TUNING } from "./tuning.ts";
import type { World } from "./world.ts";

/** One kind of fault. `strike` returns false if it does not apply now. */
export interface Fault {
  readonly name: string;
  readonly weight: number;
  readonly strike: (world: World, gateway: Gateway, dice: Dice) => boolean;
}

/** The settings of a bucket with or without expiry. */
export function settingsOf(expires: boolean): { owner: string; cors: []; expiryDays?: number } {
  return { owner: "team", cors: [], ...(expires ? { expiryDays: EXPIRY_MS / DAY_MS } : {}) };
}

function replace(world: World, gateway: Gateway, dice: Dice): void {
  world.gateways.splice(world.gateways.indexOf(gateway), 1);
  world.time.after(dice.int(0, 3000), () => world.startGateway());
}

/** Runs a call of the operator, which may fail like any other call. */
function attempt(work: Promise<unknown>): true {
  void work.catch((cause: unknown) => {
    if (!(cause instanceof StoreError)) throw cause;
  });
  return true;
}

/**
 * The index is destroyed, also during a recovery, and comes back from the disks. Gateways die with
 * it, as in the loss of a cluster, or go on with their requests and leases.
 */
export const DISASTER: Fault = {
  name: "disaster",
  weight: 1,
  strike(world, _gateway, dice) {
    const { hasPromise, isStarved } = world.chronicle;
    if (!hasPromise || isStarved || world.isIndexLost !== world.isRecovering) return false;
    const deadShare = dice.pick([0, 0.5, 1]);
    for (const gateway of world.gateways.filter(() => dice.chance(deadShare))) {
      gateway.isDead = true;
      replace(world, gateway, dice);
    }
    void world.destroyIndex();
    return true;
  },
};

/** Turns versioning on or suspends it, while gateways still have the old state in their caches. */
export const VERSIONING: Fault = {
  name: "versioning-changed",
  weight: 4,
  strike({ hasVersions }, { store: { admin } }, dice) {
    if (!hasVersions) return false;
    const name = BUCKETS[dice.chance(0.7) ? 0 : 1];
    const versioning = dice.chance(0.7) ? "Enabled" : "Suspended";
    const expiry = dice.chance(0.6) ? { noncurrentExpiryDays: EXPIRY_MS / DAY_MS } : {};
    return attempt(
      admin.putBucket(name, { ...settingsOf(name === "brief"), versioning, ...expiry }),
    );
  },
};

/** Damages the newer of two checkpoints on all copies, once in a seed. */
function damageCheckpoint({ index, disks, counts }: World, _gateway: Gateway, dice: Dice): boolean {
  const value = index.getNow(WRITER_KEY);
  const state = value === undefined ? undefined : WRITER.decode(value).state;
  const newer = state?.position.history === index.head.history ? state.checkpoints[1] : undefined;
  if (newer === undefined || "damage" in counts) return false;
  const [term, serial] = dice.pick([newer.first, newer.manifest]);
  for (const [name, { records }] of disks.volumes) {
    const parts = parseJournalVolumeName(name);
    if (parts?.term === term && parts.serial === serial) records?.fill(undefined, -1);
  }
  return true;
}

/** All kinds of fault. */
export const FAULTS: readonly Fault[] = [
  DISASTER,
  { name: "damage", weight: 2, strike: damageCheckpoint },
  {
    // The journal falls behind for longer than the reclaim delay, and then the index is lost.
    name: "feed-down",
    weight: 1,
    strike(world, gateway, dice) {
      const forMs = dice.int(8000, 19_000);
      world.feedDownUntilMs = world.time.nowMs + forMs;
      world.time.after(forMs, () => DISASTER.strike(world, gateway, dice));
      return true;
    },
  },
  {
    name: "feed-lost",
    weight: 1,
    strike({ index }) {
      index.forgetChanges();
      return true;
    },
  },
  {
    name: "crash",
    weight: 3,
    strike(world, gateway, dice) {
      gateway.isDead = true;
      replace(world, gateway, dice);
      return true;
    },
  },
  {
    name: "stop",
    weight: 1,
    strike(world, gateway, dice) {
      replace(world, gateway, dice);
      return attempt(gateway.stop());
    },
  },
  {
    name: "pause",
    weight: 4,
    strike({ time }, gateway, dice) {
      gateway.pausedUntilMs = time.nowMs + dice.int(100, dice.pick([3000, 20_000]));
      return true;
    },
  },
  {
    name: "cut",
    weight: 1,
    strike({ time }, gateway, dice) {
      gateway.cutUntilMs = time.nowMs + dice.int(100, 8000);
      return true;
    },
  },
  {
    name: "index-full",
    weight: 1,
    strike({ time, index }, _gateway, dice) {
      index.isFull = true;
      time.after(dice.int(500, 8000), () => (index.isFull = false));
      return true;
    },
  },
  {
    name: "restore",
    weight: 2,
    strike(world, _gateway, dice) {
      if (world.backup === undefined || world.isIndexLost) return false;
      // The operator stops all gateways before a restore. Only a running recovery depends on that,
      // and a sweeper whose token a full index has kept unchanged since the backup.
      const saved = world.backup.entries.find(({ key }) => key === ELECTION_KEY)?.value;
      const keepsTerm = "index-full" in world.counts && saved === world.index.getNow(ELECTION_KEY);
      if (world.asked.size > 0 || keepsTerm) return false;
      // From the start of a backup to the end of its restore, more than a lease passes.
      const leastMs = world.backup.startMs + SWEEPER_TUNING.leaseMs - world.wallMs;
      world.loseIndex(Math.max(leastMs, dice.int(1, dice.pick([200, 6000]))));
      return true;
    },
  },
  {
    name: "bucket-replaced",
    weight: 1,
    strike(_world, { store: { admin } }, dice) {
      const name = dice.pick(BUCKETS);
      const deleting = admin.deleteBucket(name, "team");
      return attempt(deleting.then(() => admin.putBucket(name, settingsOf(name === "brief"))));
    },
  },
  {
    name: "expiry-changed",
    weight: 1,
    strike: (_world, { store: { admin } }, dice) =>
      attempt(admin.putBucket("brief", settingsOf(dice.chance(0.5)))),
  },
  VERSIONING,
];
