import { setImmediate as nextTurn } from "node:timers/promises";

import { expect, it } from "@jest/globals";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import type { GroupId, SnapshotRequest } from "#workloads/core/grid/raft/index.ts";
import { objectKey, parseKey } from "#workloads/core/grid/store/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import type { HostMessage } from "./frames.ts";
import { keyText } from "./keys.ts";
import { CHANGED_KEYS_MAX, SnapshotSender, type SenderHost } from "./snapshot-out.ts";
import { TestDisk } from "./testing/grid.ts";

const CLOCK = { monotonicMs: () => 0 };

/**
 * Sends a snapshot of these objects, of which a step of the scan reads two. `onChunk` gets the ids
 * of each chunk, and returns those that change meanwhile, or undefined to refuse the chunk. A reply
 * takes one turn of the event loop.
 */
async function sendSnapshot(
  ids: readonly string[],
  messageBytes: number,
  onChunk: (ids: readonly string[]) => readonly string[] | undefined,
): Promise<void> {
  const store = new TestDisk();
  store.apply(ids.map((id) => ({ key: objectKey(1, id), value: new Uint8Array(1), index: 1 })));
  const state: { number: number; follower?: (keys: readonly string[]) => void } = { number: 1 };
  const replica = { id: 1, appliedState: state, leadsTerm: () => true };
  const sendAndWait = (_to: unknown, message: HostMessage): Promise<boolean> => {
    if (message.kind !== "chunk") return Promise.resolve(true);
    const written = onChunk(message.items.map(({ key }) => parseKey(key).id));
    state.follower?.((written ?? []).map((id) => keyText(objectKey(1, id))));
    return nextTurn(written !== undefined);
  };
  const portions = { messageBytes, turnRecords: 2, lastKeys: 1 };
  const world = { store, rng: seededRng(1), portions, links: {}, clock: CLOCK };
  await new Promise((sent) => {
    const host = { world, sendAndWait, replica: () => replica, sent } as unknown as SenderHost;
    new SnapshotSender(host).start(1 as GroupId, { to: "b" } as unknown as SnapshotRequest);
  });
}

it("a snapshot resends changed keys during its scan, so that they do not pile up", async () => {
  const chunks: string[] = [];
  await sendSnapshot("abcdefgh".split(""), 10_000, (ids) => {
    chunks.push(ids.length > 2 ? `${ids.length} changed` : ids.join(""));
    if (chunks.length >= 4) return undefined;
    return ids.length > 2 ? [] : Array.from({ length: 15 }, (_, at) => `${chunks.length} ${at}`);
  });
  expect(chunks.slice(0, 4)).toEqual(["ab", "cd", "30 changed", "ef"]);
});

it("the scan of a snapshot ends although keys change faster than they are sent", async () => {
  const ids = Array.from({ length: 100 }, (_, at) => `object ${100 + at}`);
  const busy = Array.from({ length: 30 }, (_, at) => `busy ${at}`);
  let chunks = 0;
  let isScanned = false;
  // Each chunk holds one record.
  await sendSnapshot(ids, 1, ([id]) => {
    chunks += 1;
    isScanned ||= id === ids.at(-1);
    return isScanned ? undefined : busy;
  });
  expect(chunks).toBeLessThan(5 * ids.length);
});

it("a snapshot within a cluster sends several chunks for each sync of the receiver", async () => {
  const ids = Array.from({ length: 100 }, (_, at) => `object ${100 + at}`);
  const unanswered = { now: 0, most: 0 };
  await sendSnapshot(ids, 1, ([id]) => {
    unanswered.now += 1;
    unanswered.most = Math.max(unanswered.most, unanswered.now);
    setImmediate(() => (unanswered.now -= 1));
    return id === ids.at(-1) ? undefined : [];
  });
  expect(unanswered.most).toBe(8);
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
  const world = { store: new TestDisk(), rng: seededRng(1), links: {}, clock: CLOCK };
  const report = await new Promise((resolve) => {
    const sent = (_group: GroupId, outcome: unknown): void => resolve(outcome);
    const host = { world, sendAndWait: () => Promise.resolve(true), replica: () => replica, sent };
    const sender = new SnapshotSender(host as unknown as SenderHost);
    sender.start(1 as GroupId, { to: "b" } as unknown as SnapshotRequest);
  });
  expect(report).toMatchObject({ delivered: false });
});

it("a replica that fails while its last chunk is under way stores nothing more", async () => {
  const store = new TestDisk();
  store.apply([{ key: objectKey(1, "a"), value: new Uint8Array(1), index: 1 }]);
  const seen = { isLeading: true, hasSettled: false };
  const settle = (): Promise<boolean> => Promise.resolve((seen.hasSettled = true));
  const replica = { id: 1, appliedState: { number: 1, settle }, leadsTerm: () => seen.isLeading };
  const sendAndWait = async (_to: unknown, { kind }: HostMessage): Promise<boolean> => {
    await nextTurn();
    seen.isLeading &&= kind !== "chunk";
    return true;
  };
  const world = { store, rng: seededRng(1), links: {}, clock: CLOCK };
  await new Promise((sent) => {
    const host = { world, sendAndWait, replica: () => replica, sent } as unknown as SenderHost;
    new SnapshotSender(host).start(1 as GroupId, { to: "b" } as unknown as SnapshotRequest);
  });
  expect(seen).toEqual({ isLeading: false, hasSettled: false });
});
