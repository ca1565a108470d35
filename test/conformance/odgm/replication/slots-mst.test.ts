// Adds partitions to a Hashed Mst collection, under outside load through the real gateway, while
// members of a source and of a target partition are killed.
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { SlotMoveState } from "#api/gen/oaas-admin_pb.ts";
import { waitUntil } from "#test/support/wait.ts";

import { checkOwned, CLIENTS, Load } from "../support/mst-load.ts";
import { Bed, checkPlaces, Lister, put, read, soon, STILL } from "../support/slot-bed.ts";

const PROMPT = { timeoutMs: 5_000 };

/**
 * Whether both replicas of each partition have the same count, and the counts add up to `objects`.
 */
async function isEverywhere(bed: Bed, objects: number): Promise<boolean> {
  const statuses = await Promise.all(bed.grid.pods.map(({ admin }) => admin.getStatus({}, PROMPT)));
  const shards = statuses.flatMap((status) => status.shards);
  const total = shards.reduce((sum, shard) => sum + Number(shard.objects), 0);
  const isEqual = shards.every((shard) => {
    return shards.every((other) => {
      return other.partition !== shard.partition || other.objects === shard.objects;
    });
  });
  return isEqual && total === 2 * objects;
}

describe("2 partitions become 4 under load: Mst", () => {
  let bed: Bed;

  beforeAll(async () => {
    bed = await Bed.make(3, {
      shardType: "Mst",
      replicas: 2,
      partitions: 2,
      resolvedClassJson: "{}",
      options: {},
    });
  }, 180_000);

  afterAll(async () => {
    await bed.close();
  }, 30_000);

  it("whoever is killed, nothing acknowledged is lost and nothing deleted is back", async () => {
    for (const id of STILL.slice(0, 16)) {
      await waitUntil(
        async () => (await read(bed, id)).status === 404,
        soon("links to every member"),
      );
    }
    const stored = await Promise.all(STILL.map(async (id) => (await put(bed, id, "x")).status));
    expect(new Set(stored)).toEqual(new Set([200]));
    await waitUntil(
      () => isEverywhere(bed, STILL.length),
      soon("every replica has what lies still"),
    );
    const load = new Load(bed);
    const lister = new Lister(bed);
    await load.more(80);
    const struck = new Set<SlotMoveState>();
    bed.hook = async ({ moves }) => {
      const [move] = moves;
      const isOver = move?.state === SlotMoveState.ACTIVATED;
      if (move === undefined || isOver || struck.has(move.state)) return;
      struck.add(move.state);
      const victim = bed.leaderOf(move.state === SlotMoveState.COPYING ? move.from : move.to);
      if (victim !== undefined) await bed.strike(victim);
    };
    bed.expander.want({ partitions: 4 });
    await bed.done();
    await load.more(80);
    await lister.stop();
    await load.stop();

    expect(struck.size).toBe(2);
    expect(lister.failures).toEqual([]);
    expect(load.refusals).toEqual([]);
    expect(load.failures.length).toBeLessThanOrEqual(bed.strikes * CLIENTS);
    expect(load.owned.filter(({ isDeleted }) => isDeleted).length).toBeGreaterThan(0);
    await checkOwned(load, bed.grid.pods);
    const alive = load.owned.filter(({ told, isDeleted }) => told > 0 && !isDeleted);
    await checkPlaces(bed, [...STILL, ...alive.map(({ id }) => id)]);
    process.stdout.write(
      `slots: ${lister.count} listings, ${bed.generations.length} generations\n`,
    );
  }, 240_000);
});
