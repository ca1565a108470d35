// Tests events whose function is down while their objects' slots move to new partitions, and
// members on both sides of the move are killed. Once the function is back, it must receive all
// events in order.
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { SlotMoveState } from "#api/gen/oaas-admin_pb.ts";
import { waitUntil } from "#test/support/wait.ts";

import { EventTarget } from "../support/event-target.ts";
import type { Shape } from "../support/expansion.ts";
import { Bed, movingId, PATIENT, read, soon } from "../support/slot-bed.ts";

const MOVING = [1, 2, 3, 4, 5, 6].map((at) => movingId(`moving${at}`));
const IDS = [...MOVING, "still-0", "still-1", "still-2"];
/** The number of writes to each object before its slot moves, and again afterwards. */
const EACH = 5;

const CLASS = {
  triggers: [
    {
      name: "watch",
      source: { key: "e*", events: ["Created"] },
      target: { function: "watch" },
    },
  ],
};

/** Each write creates a new entry, so that an event identifies its write. */
async function write(bed: Bed, from: number): Promise<void> {
  for (let at = from; at < from + EACH; at += 1) {
    const answers = IDS.map(async (id) => {
      const response = await fetch(bed.url(`/${id}/entries/e${at}`), {
        method: "PUT",
        headers: { "content-type": "application/json", ...PATIENT },
        body: JSON.stringify({ data: "", type: 0 }),
      });
      return response.status;
    });
    expect(new Set(await Promise.all(answers))).toEqual(new Set([200]));
  }
}

describe.each<readonly [Shape["shardType"], number, number, object]>([
  ["Basic", 2, 1, {}],
  ["Raft", 3, 3, { consistency: "Strong" }],
  ["Mst", 3, 2, {}],
])("events of slots that move: %s", (shardType, members, replicas, more) => {
  const target = new EventTarget();
  let bed: Bed;

  beforeAll(async () => {
    await target.start();
    const resolvedClassJson = JSON.stringify({ ...CLASS, ...more });
    const routes = [{ name: "watch", url: target.url }];
    const shape = { shardType, replicas, partitions: 2, resolvedClassJson, options: {}, routes };
    bed = await Bed.make(members, shape);
  }, 180_000);

  afterAll(async () => {
    target.stop();
    await bed.close();
  }, 30_000);

  it("wait for a function that is away, and come in their order", async () => {
    for (const id of IDS) {
      const isThere = async (): Promise<boolean> => (await read(bed, id)).status === 404;
      await waitUntil(isThere, soon("links to every member"));
    }
    target.stop();
    await write(bed, 0);
    const struck = new Set<SlotMoveState>();
    bed.hook = async ({ moves: [move] }) => {
      if (move === undefined || struck.has(move.state)) return;
      struck.add(move.state);
      const victim = move.state === SlotMoveState.CUT_OVER ? move.to : move.from;
      await bed.strike(bed.leaderOf(victim) ?? 0);
    };
    bed.expander.want({ partitions: 4 });
    await bed.done();
    expect(struck.size).toBeGreaterThan(1);
    await write(bed, EACH);
    await target.start();
    const keys = Array.from({ length: 2 * EACH }, (_, at) => `e${at}`);
    for (const id of IDS) {
      await waitUntil(
        () => new Set(target.about("watch", id).map(({ info }) => info?.key)).size === keys.length,
        soon(`every event of ${id}`),
      );
      // An event whose completion was not recorded when its member was killed is delivered again
      // under the same name.
      const told = [...new Set(target.about("watch", id).map(({ info }) => info?.key))];
      // Mst replicas all accept writes, so their events have no order.
      expect([id, shardType === "Mst" ? told.sort() : told]).toEqual([id, keys]);
    }
    const names = new Set(target.told.map(({ headers }) => headers["idempotency-key"]));
    expect(names.size).toBe(IDS.length * keys.length);
  }, 240_000);
});
