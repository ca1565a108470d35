// The large faults and the operator's changes. The small faults per call are set by `Weather`.
import type { Dice } from "#controllers/runtime/testing/simulation/dice.ts";
import { StoreError } from "#workloads/s3/store/index.ts";
import { DAY_MS } from "#workloads/s3/sweeper/options.ts";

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

/** All kinds of fault. */
export const FAULTS: readonly Fault[] = [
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
];
