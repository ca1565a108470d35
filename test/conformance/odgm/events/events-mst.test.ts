// Tests the events of an Mst partition on two real processes. The replica that took the write
// delivers them, and merges trigger none.
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { waitUntil } from "#test/support/wait.ts";

import { DataClient } from "../support/data-client.ts";
import { EventTarget } from "../support/event-target.ts";
import { COLLECTION, Grid } from "../support/members.ts";
import { clearAll } from "../support/odgm-process.ts";

const target = new EventTarget();
const clients: DataClient[] = [];
let grid: Grid;

const CLASS = {
  triggers: [
    {
      name: "watch",
      source: { key: "state", events: ["Created", "Updated", "Deleted"] },
      target: { function: "watch" },
    },
  ],
};

function at(ordinal: number): DataClient {
  const client = clients[ordinal];
  if (client === undefined) throw new Error(`no member ${ordinal}`);
  return client;
}

beforeAll(async () => {
  await target.start();
  grid = await Grid.make();
  for (const ordinal of [0, 1]) await grid.start(ordinal);
  const incarnations = await grid.format();
  const members = grid
    .spec(1)
    .members.map((member) => ({ ...member, incarnation: incarnations[member.ordinal] ?? "" }));
  const wanted = grid.spec(1, {
    members,
    functions: [{ name: "watch", url: target.url }],
    shardType: "Mst",
    resolvedClassJson: JSON.stringify(CLASS),
    partitions: [{ partition: 0, members: [1n, 2n], founded: 1n }],
  });
  await grid.rollOut(0n, wanted);
  for (const { odgm } of grid.pods) clients.push(new DataClient(odgm.at("grpc"), COLLECTION));
});

afterAll(async () => {
  for (const client of clients) client.close();
  grid.close();
  target.stop();
  await clearAll();
});

describe("events of an Mst partition", () => {
  it("come from the replica that was written to, and from no other", async () => {
    await at(0).setValue("a", "state", "1");
    await waitUntil(async () => (await at(1).get("a")) !== undefined, {
      what: "the other replica to have it",
      deadlineMs: 20_000,
    });
    await at(1).deleteValue("a", "state");
    await at(1).set("last", { state: "1" });
    await target.whenTold("last", 1);
    expect(target.about("watch", "a").map(({ info }) => info?.event_type)).toEqual([3, 5]);
    const ids = target.told.map(({ headers }) => headers["idempotency-key"]);
    expect(new Set(ids).size).toBe(ids.length);
  });
});
