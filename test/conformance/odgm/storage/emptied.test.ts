// Tests a member of a Basic collection whose store is gone, where the loss was accepted or, for a
// store in memory, expected. The member starts empty and serves all slots that the generation
// assigns to it, including those that had moved to it from other partitions.
import { rmSync } from "node:fs";

import { create } from "@bufbuild/protobuf";
import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { CollectionSpecSchema, type CollectionSpec } from "#api/gen/oaas-admin_pb.ts";

import { DataClient } from "../support/data-client.ts";
import { COLLECTION, Grid } from "../support/members.ts";
import { clearAll } from "../support/odgm-process.ts";

const PARTITIONS = 2;
/** These ids fall into slots of both partitions. */
const IDS = Array.from({ length: 16 }, (_, at) => `object-${at}`);

let grid: Grid;

/** Returns the spec for the current store after half of the slots have moved to partition 1. */
function spec(incarnation: string): CollectionSpec {
  const content = grid.spec(PARTITIONS);
  return create(CollectionSpecSchema, {
    ...content,
    members: content.members.map((member) => ({ ...member, incarnation })),
    partitions: content.partitions.map((entry) => ({ ...entry, unslotted: entry.partition === 1 })),
  });
}

beforeAll(async () => {
  grid = await Grid.make();
  await grid.start(0);
}, 60_000);

afterAll(async () => {
  grid.close();
  await clearAll();
});

it("a store that begins anew serves the slots that moves had brought to the one before", async () => {
  for (let store = 0; store < 2; store += 1) {
    const [incarnation = ""] = await grid.format();
    expect(await grid.rollOut(0n, spec(incarnation))).toBe(1n);
    const client = new DataClient(grid.pod(0).odgm.at("grpc"), COLLECTION);
    try {
      for (const id of IDS) await client.set(id, { k: `of ${store}` });
      for (const id of IDS) expect(await client.get(id)).toEqual({ k: `of ${store}` });
    } finally {
      client.close();
    }
    await grid.kill(0);
    rmSync(grid.pod(0).dataDir, { recursive: true });
    await grid.start(0);
  }
}, 60_000);
