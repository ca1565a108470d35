// Tests a member of an Mst collection whose log has lost an acknowledged write. It recovers by
// itself under its old identity, with the data of the others and the writes that only it had
// acknowledged.
import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { ShardState } from "#api/gen/oaas-admin_pb.ts";
import { waitUntil } from "#test/support/wait.ts";

import { DataClient } from "../support/data-client.ts";
import { COLLECTION, Grid, options } from "../support/members.ts";
import { clearAll, stopOdgm } from "../support/odgm-process.ts";
import { spoil } from "../support/spoil.ts";

let grid: Grid;

beforeAll(async () => {
  grid = await Grid.make();
  for (const ordinal of [0, 1]) await grid.start(ordinal);
  const incarnations = await grid.format();
  const members = grid.spec(1).members.map((member) => {
    return { ...member, incarnation: incarnations[member.ordinal] ?? "" };
  });
  const partitions = [{ partition: 0, members: [1n, 2n], founded: 1n }];
  const content = { members, partitions, shardType: "Mst", metaVoters: [1n] };
  await grid.rollOut(0n, grid.spec(1, content));
});

afterAll(async () => {
  grid.close();
  await clearAll();
});

/** Restarts a member on its previous ports. */
async function restart(ordinal: number): Promise<void> {
  const { ports } = grid.pod(ordinal).odgm;
  await grid.start(ordinal, [
    ...["--listen", `127.0.0.1:${ports.grpc}`, "--link-listen", `127.0.0.1:${ports.link}`],
    ...["--admin-listen", `127.0.0.1:${ports.admin}`],
  ]);
}

async function shows(ordinal: number, want: Readonly<Record<string, string>>): Promise<void> {
  const client = new DataClient(grid.pod(ordinal).odgm.at("grpc"), COLLECTION);
  for (const [id, text] of Object.entries(want)) {
    const isThere = async (): Promise<boolean> =>
      (await client.get(id).catch(() => undefined))?.["text"] === text;
    await waitUntil(isThere, { what: `${id} at member ${ordinal}`, deadlineMs: 30_000 });
  }
  client.close();
}

it("a damaged Mst member learns anew what is lost and keeps what it alone has", async () => {
  const writer = new DataClient(grid.pod(1).odgm.at("grpc"), COLLECTION);
  const shared = Object.fromEntries(
    Array.from({ length: 10 }, (_, at) => [`o${at}`, `dear-${at}`]),
  );
  for (const [id, text] of Object.entries(shared)) await writer.set(id, { text });
  await shows(0, shared);
  const { incarnation } = await grid.pod(1).admin.getStatus({}, options);
  await stopOdgm(grid.pod(0).odgm);
  await writer.set("alone", { text: "acknowledged" });
  writer.close();
  await stopOdgm(grid.pod(1).odgm);
  expect(spoil(grid.pod(1).dataDir, "dear-7")).toBeGreaterThan(0);

  await restart(1);
  expect(grid.pod(1).odgm.log()).toMatch(/the store is damaged: its groups resynchronize/);
  await restart(0);
  const isReady = async (): Promise<boolean> => {
    const { shards } = await grid.pod(1).admin.getStatus({}, options);
    return shards[0]?.state === ShardState.READY;
  };
  await waitUntil(isReady, { what: "member 1 to be ready", deadlineMs: 30_000 });
  expect((await grid.pod(1).admin.getStatus({}, options)).incarnation).toBe(incarnation);
  for (const ordinal of [0, 1]) await shows(ordinal, { ...shared, alone: "acknowledged" });

  // The only member that stores the generations has no peer from which to recover them.
  await stopOdgm(grid.pod(0).odgm);
  expect(spoil(grid.pod(0).dataDir, "dear-7")).toBeGreaterThan(0);
  await restart(0);
  expect(grid.pod(0).odgm.log()).toMatch(/store refused/);
});
