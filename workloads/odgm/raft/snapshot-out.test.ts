import { expect, it } from "@jest/globals";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import type { GroupId, SnapshotRequest } from "#workloads/core/grid/raft/index.ts";
import { objectKey, parseKey } from "#workloads/core/grid/store/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import type { HostMessage } from "./frames.ts";
import { keyText } from "./keys.ts";
import type { SenderHost } from "./snapshot-out.ts";
import { CHANGED_KEYS_MAX, SnapshotSender } from "./snapshot-out.ts";
import { TestDisk } from "./testing/grid.ts";

it("a snapshot resends changed keys during its scan, so that they do not pile up", async () => {
  const store = new TestDisk();
  const value = new Uint8Array(1);
  store.apply("abcdefgh".split("").map((id) => ({ key: objectKey(1, id), value, index: 1 })));
  const state: { number: number; follower?: (keys: readonly string[]) => void } = { number: 1 };
  const replica = { id: 1, appliedState: state, leadsTerm: () => true };
  const chunks: string[] = [];
  const sendAndWait = (_to: unknown, message: HostMessage): Promise<boolean> => {
    if (message.kind !== "chunk") return Promise.resolve(true);
    const ids = message.items.map(({ key }) => parseKey(key).id);
    chunks.push(ids.length > 2 ? `${ids.length} changed` : ids.join(""));
    const written = Array.from({ length: 15 }, (_, at) => objectKey(1, `${chunks.length} ${at}`));
    if (ids.length <= 2) state.follower?.(written.map(keyText));
    return Promise.resolve(chunks.length < 4);
  };
  const portions = { messageBytes: 10_000, turnRecords: 2, lastKeys: 1 };
  const world = { store, rng: seededRng(1), portions, links: {} };
  await new Promise((sent) => {
    const host = { world, sendAndWait, replica: () => replica, sent } as unknown as SenderHost;
    new SnapshotSender(host).start(1 as GroupId, { to: "b" } as unknown as SnapshotRequest);
  });
  expect(chunks).toEqual(["ab", "cd", "30 changed", "ef"]);
});

it("a snapshot fails instead of reading too many changed keys in its last turn", async () => {
  const state = {
    number: 1,
    follower: undefined as ((keys: readonly string[]) => void) | undefined,
    settle: () => {
      state.follower?.(Array.from({ length: CHANGED_KEYS_MAX + 1 }, (_, at) => `${at}`));
      return Promise.resolve();
    },
  };
  const replica = { id: 1, appliedState: state, leadsTerm: () => true, log: silentLogger };
  const world = { store: new TestDisk(), rng: seededRng(1), links: {} };
  const report = await new Promise((resolve) => {
    const sent = (_group: GroupId, outcome: unknown): void => resolve(outcome);
    const host = { world, sendAndWait: () => Promise.resolve(true), replica: () => replica, sent };
    const sender = new SnapshotSender(host as unknown as SenderHost);
    sender.start(1 as GroupId, { to: "b" } as unknown as SnapshotRequest);
  });
  expect(report).toMatchObject({ delivered: false });
});
