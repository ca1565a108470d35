import { expect, it } from "@jest/globals";

import { TICK_MS } from "./hub.ts";
import { SIGNED_IN, WatchBed } from "./testing/bed.ts";

const SOON_MS = 2 * TICK_MS;
const CHANGES = { changes: "GET" } as const;
const OWNER_READS = { protection: { ...SIGNED_IN, read: 'caller.id == "login:" + object.id' } };

it("sends the current version and each new one, and runs no method", async () => {
  const bed = new WatchBed({ functions: [] });
  const client = bed.watch(CHANGES);
  await bed.time.pass(SOON_MS);
  expect(client.text).toBe('event: change\ndata: {"version":1}\n\n');
  // A restore can replace the object without changing its version.
  for (const version of [2, 2, 0, 1]) {
    bed.write(version);
    await bed.time.pass(SOON_MS);
  }
  expect([client.versions, bed.runs]).toEqual([[1, 2, 2, 0, 1], []]);
  client.leave();
  expect([bed.hub.size, bed.polls.size]).toEqual([0, 0]);
});

it("shares the poll and the limit with watches of methods", async () => {
  const bed = new WatchBed({}, 2);
  const watch = bed.watch();
  await bed.time.pass(SOON_MS);
  const [client, refused] = [bed.watch(CHANGES), bed.watch(CHANGES)];
  await bed.time.pass(SOON_MS);
  expect([watch.values, client.versions]).toEqual([[1], [1]]);
  expect([refused.status, bed.polls.size]).toEqual([503, 1]);
});

it("gives a slow client the newest version", async () => {
  const bed = new WatchBed();
  const client = bed.watch(CHANGES);
  client.pause();
  for (const version of [1, 2, 3]) {
    bed.write(version);
    await bed.time.pass(SOON_MS);
  }
  client.resume();
  await bed.time.pass(SOON_MS);
  expect(client.versions).toEqual([1, 3]);
});

it("needs allow.read, also while the stream is open", async () => {
  const bed = new WatchBed(OWNER_READS);
  const owner = bed.watch({ ...CHANGES, object: "alice", as: "alice" });
  const other = bed.watch({ ...CHANGES, object: "alice", as: "bob" });
  await bed.time.pass(SOON_MS);
  bed.route({ protection: SIGNED_IN });
  bed.write();
  await bed.time.pass(SOON_MS);
  expect([owner.versions, other.status]).toEqual([[1], 403]);
  expect(owner.error).toMatchObject({ status: 403 });
});

it("answers HEAD without holding a stream", async () => {
  const bed = new WatchBed();
  const client = bed.watch({ changes: "HEAD" });
  await bed.time.pass(SOON_MS);
  expect([client.status, client.text, bed.hub.size]).toEqual([200, "", 0]);
});

it("is 501 for an Mst class", () => {
  expect(new WatchBed({ shardType: "Mst" }).watch(CHANGES).status).toBe(501);
});
