// Tests the events of a Raft partition on three real processes. The leader delivers them, and the
// next leader finds the undelivered ones.
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { RaftRole } from "#api/gen/oaas-admin_pb.ts";
import { OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import { waitUntil } from "#test/support/wait.ts";
import { createGrpcClient, GrpcFailure } from "#workloads/platform/index.ts";

import { DataClient } from "../support/data-client.ts";
import { EventTarget } from "../support/event-target.ts";
import { COLLECTION, Grid, options } from "../support/members.ts";
import { clearAll } from "../support/odgm-process.ts";

const target = new EventTarget();
const clients = new Map<number, DataClient>();
const ORDINALS = [0, 1, 2];
let grid: Grid;

const CLASS = {
  consistency: "Strong",
  triggers: [
    {
      name: "watch",
      source: { key: "state", events: ["Created", "Updated", "Deleted"] },
      target: { function: "watch" },
    },
    {
      name: "after",
      source: { function: "work", events: ["Completed"] },
      target: { function: "watch", object: "$source" },
    },
  ],
};

function at(ordinal: number): DataClient {
  const known = clients.get(ordinal);
  if (known !== undefined) return known;
  const client = new DataClient(grid.pod(ordinal).odgm.at("grpc"), COLLECTION);
  clients.set(ordinal, client);
  return client;
}

async function leader(among: readonly number[]): Promise<number> {
  return waitUntil(
    async () => {
      for (const ordinal of among) {
        const { shards } = await grid.pod(ordinal).admin.getStatus({}, options);
        // Ordinal 0 is a valid result too.
        if (shards[0]?.raft?.role === RaftRole.LEADER) return { ordinal };
      }
      return undefined;
    },
    { what: "a leader", deadlineMs: 20_000 },
  ).then(({ ordinal }) => ordinal);
}

beforeAll(async () => {
  await target.start();
  grid = await Grid.make();
  for (const ordinal of ORDINALS) await grid.start(ordinal);
  const founders = [...(await grid.format())];
  const members = grid
    .spec(1)
    .members.map((member) => ({ ...member, incarnation: founders[member.ordinal] ?? "" }));
  const functions = ["watch", "work"].map((name) => ({ name, url: target.url }));
  const holders = ORDINALS.map((ordinal) => BigInt(ordinal + 1));
  const wanted = grid.spec(1, {
    members,
    functions,
    shardType: "Raft",
    resolvedClassJson: JSON.stringify(CLASS),
    partitions: [{ partition: 0, members: holders, founded: 1n, founders }],
  });
  await grid.rollOut(0n, wanted);
  await leader(ORDINALS);
  await waitUntil(
    async () => {
      await at(0).set("first", { state: "1" });
      return target.about("watch", "first").length > 0;
    },
    { what: "every member to know of the others", deadlineMs: 20_000 },
  );
});

afterAll(async () => {
  for (const client of clients.values()) client.close();
  grid.close();
  target.stop();
  await clearAll();
});

describe("events of a Raft partition", () => {
  it("come once and in order, whichever replica is written to", async () => {
    for (const ordinal of [0, 1, 2, 0]) await at(ordinal).setValue("a", "state", `${ordinal}`);
    await at(1).delete("a");
    const told = await target.whenTold("a", 5);
    expect(told.map(({ info }) => info?.event_type)).toEqual([3, 4, 4, 4, 5]);
  });

  it("are those of functions, too, whichever replica has called them", async () => {
    for (const ordinal of ORDINALS) {
      const invoker = createGrpcClient(OprcFunction, {
        address: grid.pod(ordinal).odgm.at("grpc"),
      });
      await invoker.invokeObj({ ...at(ordinal).to(`w${ordinal}`), fnId: "work" }, options);
      invoker.close();
      const [first] = await target.whenTold(`w${ordinal}`, 1);
      expect(first).toMatchObject({ object: `w${ordinal}`, info: { fn_id: "work" } });
    }
  });

  it("are handed out by the next leader if theirs was killed before it could", async () => {
    target.stop();
    const killed = await leader(ORDINALS);
    const left = ORDINALS.filter((ordinal) => ordinal !== killed);
    const [other = 0] = left;
    for (const text of ["1", "2", "3"]) await at(other).setValue("b", "state", text);
    await grid.kill(killed);
    await target.start();
    const told = await target.whenTold("b", 3);
    expect(told.map(({ info }) => info?.event_type)).toEqual([3, 4, 4]);
    await waitUntil(
      async () => {
        try {
          await at(other).delete("b");
          return true;
        } catch (cause: unknown) {
          if (cause instanceof GrpcFailure) return false;
          throw cause;
        }
      },
      { what: "a write under the next leader", deadlineMs: 20_000 },
    );
    expect((await target.whenTold("b", 4)).at(-1)?.info?.event_type).toBe(5);
  });
});
