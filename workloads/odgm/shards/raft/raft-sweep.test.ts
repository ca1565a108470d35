// Tests the commands that a leader proposes by itself, on three replicas in virtual time.
import { expect, it } from "@jest/globals";

import { assert } from "#api/base/index.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import type { GroupId, MemberId } from "#workloads/core/grid/raft/index.ts";
import { DEFAULT_SESSION_SETTINGS } from "#workloads/core/grid/raft/index.ts";
import type { WriteTerms } from "#workloads/core/grid/store/index.ts";

import { TestGrid } from "../../raft/testing/grid.ts";
import { PURGE_PAUSE_MS } from "../purge.ts";
import { PURGE_LEVEL } from "./raft-commands.ts";
import { keysAfter, requestKey } from "./raft-records.ts";
import { RaftShard } from "./raft-shard.ts";
import { STORED_KEYS_MIN } from "./stored-keys.ts";

const ABC = ["a", "b", "c"] as unknown as readonly MemberId[];
const SETS = [{ key: "n", value: Uint8Array.of(1) }];

async function led(hasCallFormat: boolean) {
  const grid = new TestGrid(seededRng(1));
  const [shard] = ABC.map((self) => {
    const { host } = grid.start(self);
    return new RaftShard({
      partition: 0,
      number: 1,
      self,
      history: "h",
      settings: {
        wanted: { generation: 1n, members: ABC },
        leaseReads: false,
        callFormat: hasCallFormat ? 2 : 1,
      },
      timers: host.world.timers,
      open: (parts) => host.open({ ...parts, group: 1 as GroupId, name: "p0", founders: ABC }),
      onChange: () => undefined,
    });
  });
  assert(shard !== undefined, "a preferred leader");
  const settle = (): Promise<void> => grid.time.pass(500);
  await grid.time.until(() => shard.lead.kind === "here", "the first one leads");
  await settle();
  const write = (key: string, more: { readonly terms?: WriteTerms } = {}): void => {
    const identity = { kind: "key", key, fingerprint: "f", slot: 1 } as const;
    shard.write(
      { kind: "mutate", id: "a", sets: SETS, deletes: [], create: true, ...more },
      { mayGrow: true, view: false, identity },
      (outcome) => expect(outcome.kind).toBe("done"),
    );
  };
  return { grid, shard, settle, write };
}

/** A partition that has been swept after it got this many keys. */
async function withKeys(count: number, hasCallFormat = true) {
  const bed = await led(hasCallFormat);
  for (let at = 0; at < count; at += 1) bed.write(`key${at}`);
  // The first sweep only raises the level.
  for (let round = 0; round < 2; round += 1) {
    await bed.settle();
    bed.shard.sweep(bed.grid.trueMs);
  }
  await bed.settle();
  return bed;
}

it.each([
  { keys: STORED_KEYS_MIN - 1, hasCallFormat: true },
  { keys: STORED_KEYS_MIN, hasCallFormat: false },
])("a partition with %j keeps its feature level", async ({ keys, hasCallFormat }) => {
  const { shard } = await withKeys(keys, hasCallFormat);
  expect(shard.view().level).toBeLessThan(PURGE_LEVEL);
});

it("a partition with many keys purges the expired ones, and does not move them", async () => {
  const { grid, shard, settle, write } = await withKeys(STORED_KEYS_MIN);
  const { reader, slotOfRecord } = shard.slots;
  grid.time.nowMs += DEFAULT_SESSION_SETTINGS.keyTtlMs;
  await settle();
  write("young");
  await settle();
  const slots = ["key0", "young"].map((name) => {
    const key = requestKey(reader.number, name);
    const stored = reader.get(key);
    assert(stored !== undefined, "a write removes no key");
    return slotOfRecord(key, stored.value);
  });
  expect(slots).toEqual([undefined, 1]);
  shard.purge.step(0);
  while (shard.purge.step(PURGE_PAUSE_MS)) await settle();
  expect(keysAfter(reader, undefined, 2)).toMatchObject([{ name: "young" }]);
});

it("a sweep asks to be called again soon while its removal has no outcome", async () => {
  const { grid, shard, settle, write } = await led(true);
  write("k", { terms: { ttlMs: 1 } });
  await settle();
  expect([shard.sweep(grid.trueMs), shard.sweep(grid.trueMs)]).toEqual([true, true]);
  await settle();
  expect([shard.objects, shard.sweep(grid.trueMs)]).toEqual([0, false]);
});
