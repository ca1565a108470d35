// How gateways share the room of a store. Sizes are those of production, with a chunk for a MiB.
import { describe, expect, it } from "@jest/globals";

import { assert } from "#api/base/index.ts";
import {
  JOURNAL_ROOM_KEY,
  PREFIX,
  RELEASE_KEY,
  SEGMENT_SIZES,
} from "#workloads/core/s3/layout/entries.ts";
import { silentLogger as log } from "#workloads/platform/log/index.ts";

import { Candidate } from "../sweeper/election.ts";
import { contextOf } from "../sweeper/options.ts";
import { recordBackups, startSweeper } from "../sweeper/index.ts";
import { readSegments, sealSegments } from "../sweeper/sealing.ts";
import { STORE_TUNING } from "./context.ts";
import { StoreError } from "./object-store.ts";
import { CHUNK, codeOf, type Gateway, get, put, Site, textOf } from "./testing/site.ts";

const { roomWaitMs, heartbeatMs } = STORE_TUNING;
const scaled = (bytes = 0): number => (bytes / 2 ** 20) * CHUNK;
const segmentSizes = {
  startBytes: scaled(SEGMENT_SIZES.startBytes),
  minBytes: scaled(SEGMENT_SIZES.minBytes),
  maxBytes: scaled(SEGMENT_SIZES.maxBytes),
  shortBytes: scaled(SEGMENT_SIZES.shortBytes),
  unitBytes: CHUNK,
};
const TEXT = textOf(4 * CHUNK);

async function bed(capacityChunks: number) {
  const site = new Site();
  const { index, disks } = site;
  disks.capacityBytes = capacityChunks * CHUNK;
  const start = (): Gateway => site.start({ segmentSizes });
  const first = start();
  await first.admin.initialize();
  await first.admin.putBucket("b", { owner: "o", cors: [] });
  const bucket = await first.objects.getBucket("b");
  assert(bucket !== undefined, "the bucket exists");
  await site.pass();
  let count = 0;
  const upload = (gateway: Gateway): Promise<string> =>
    put(gateway, bucket, String(count++), TEXT).then(codeOf, (cause: unknown) => {
      if (!(cause instanceof StoreError)) throw cause;
      return cause.code;
    });
  /** Lets time pass until the work has ended. */
  async function settled<T>(work: Promise<T>): Promise<T> {
    const hasEnded = work.then(() => true);
    for (let spanMs = 0; ; spanMs = 1000) {
      if (await Promise.race([hasEnded, site.pass(spanMs).then(() => false)])) return work;
    }
  }
  /** Uploads in turn until one is refused, and returns the share of the disks that they took. */
  async function fill(gateways: readonly Gateway[]): Promise<number> {
    for (let at = 0; ; at += 1) {
      const code = await settled(upload(gateways[at % gateways.length] ?? first));
      if (code === "FULL") return (at * TEXT.length) / disks.capacityBytes;
      expect(code).toBe("ok");
    }
  }
  const sweeping = ({ segments, placements }: Gateway) => {
    return { index, segments, placements, log, clock: site, scheduler: site };
  };
  const written = () => [...disks.volumes.values()].filter(({ chunks }) => chunks.size > 0);
  return { site, index, disks, first, bucket, start, upload, settled, fill, sweeping, written };
}

it.each([400, 1e6])("an empty store on %i MiB takes 32, and both gateways write", async (size) => {
  const b = await bed(size);
  const second = b.start();
  await b.site.pass(heartbeatMs);
  expect(b.disks.usedBytes / CHUNK).toBe(32);
  expect([await b.upload(b.first), await b.upload(second)]).toEqual(["ok", "ok"]);
});

it.each([
  [400, 2, 2],
  [400, 2, 1],
  [2000, 2, 2],
  [2000, 8, 8],
  [2000, 8, 1],
])("%i MiB fill to 90 percent with %i gateways, %i of them busy", async (size, all, busy) => {
  const b = await bed(size);
  const gateways = [b.first, ...Array.from({ length: all - 1 }, b.start)];
  for (const gateway of gateways) await b.upload(gateway);
  expect(await b.fill(gateways.slice(0, busy))).toBeGreaterThan(0.9);
});

it.each([0, 1])("a full store recovers from even garbage if gateway %i sweeps", async (at) => {
  const b = await bed(1000);
  const gateways = [b.first, b.start()];
  await b.fill(gateways);
  const keys = b.index.entries(PREFIX.object).map((_, key) => key);
  for (const key of keys) if (key % 2 === 0) await b.first.objects.delete(b.bucket, String(key));
  await recordBackups(b.index, { required: false });
  const sweeper = startSweeper({ ...b.sweeping(gateways[at] ?? b.first), reclaimDelayMs: 10_000 });
  await b.site.pass(60 * heartbeatMs);
  await b.settled(sweeper.close());
  expect(await b.fill(gateways)).toBeGreaterThan(0.3);
  for (const key of keys.filter((one) => one % 2 === 1)) {
    expect(await get(b.first, b.bucket, String(key))).toBe(TEXT);
  }
});

describe("a new gateway on disks whose room another one holds", () => {
  it("is writable, and needs no answer from the other", async () => {
    const b = await bed(16);
    b.first.segments.gate = () => new Promise(() => undefined);
    const second = b.start();
    await b.site.pass();
    expect((await second.admin.status()).writeProblem).toBeUndefined();
    expect(await b.fill([second])).toBe(0.5);
  });

  it("waits until the disks offer the released room", async () => {
    const b = await bed(16);
    b.disks.capacityBytes = 0;
    b.site.schedule(roomWaitMs / 2, () => (b.disks.capacityBytes = 16 * CHUNK));
    expect(await b.settled(b.upload(b.start()))).toBe("ok");
  });

  it.each([-5, 5])("also waits if the releaser's clock is %i minutes off", async (minutes) => {
    const b = await bed(16);
    b.disks.capacityBytes = 0;
    const releasing = b.upload(b.start());
    await b.site.pass();
    const { nowMs } = b.site;
    b.site.nowMs = () => nowMs() + minutes * 60_000;
    b.site.schedule(roomWaitMs / 2, () => (b.disks.capacityBytes = 64 * CHUNK));
    expect(await b.settled(Promise.all([releasing, b.upload(b.start())]))).toEqual(["ok", "ok"]);
  });

  it("leaves a spare alone that is claimed at the last moment", async () => {
    const b = await bed(16);
    b.index.intercept = async (call) => {
      if (call.kind !== "commit" || call.batch.set.every(({ key }) => key !== RELEASE_KEY)) {
        return undefined;
      }
      delete b.index.intercept;
      await put(b.first, b.bucket, "late", TEXT);
      return undefined;
    };
    expect(await b.settled(b.upload(b.start()))).toBe("FULL");
    expect([...b.site.states().values()]).toEqual(["open", "open"]);
    expect(await get(b.first, b.bucket, "late")).toBe(TEXT);
  });
});

it("the sweeper destroys abandoned spares, but none that has been written", async () => {
  const b = await bed(16);
  const backup = b.index.entries();
  await b.upload(b.first);
  await b.site.pass();
  b.index.restore(backup);
  const context = contextOf(b.sweeping(b.first));
  const term = await new Candidate(context).campaign();
  assert(term !== undefined, "there is no other sweeper");
  await sealSegments(context, term, await readSegments(term));
  expect([b.disks.volumes.size, b.written().length]).toEqual([1, 1]);
});

it.each(["applied", "lost", "late"] as const)(
  "an upload survives a claim that is %s",
  async (fault) => {
    const b = await bed(16);
    b.index.failCommit(fault, ({ set }) => set[0]?.key.startsWith(PREFIX.segment) === true);
    expect(await b.upload(b.first)).toBe("ok");
  },
);

it("uploads and compaction wait for a segment while the journal asks for room", async () => {
  const b = await bed(400);
  const set = [{ key: JOURNAL_ROOM_KEY, value: new Uint8Array() }];
  b.index.commitNow({ conditions: [], set, remove: [] });
  const [second, { created }] = [b.start(), b.disks];
  expect(await b.settled(b.upload(second))).toBe("UNAVAILABLE");
  const moving = second.placements.begin("compaction").append(new Uint8Array(1));
  const both = Promise.all([b.upload(second), moving]);
  await b.site.pass(roomWaitMs / 2);
  expect(b.disks.created).toBe(created);
  b.index.commitNow({ conditions: [], set: [], remove: [JOURNAL_ROOM_KEY] });
  expect(await b.settled(both)).toMatchObject(["ok", { bytes: 1 }]);
});

it("an upload that has waited in vain for the journal shows in the status", async () => {
  const b = await bed(400);
  const set = [{ key: JOURNAL_ROOM_KEY, value: new Uint8Array() }];
  b.index.commitNow({ conditions: [], set, remove: [] });
  await b.settled(b.upload(b.start()));
  await b.site.pass(2 * heartbeatMs);
  expect(await b.first.admin.anyWriteProblem()).toContain("not free yet");
  b.index.commitNow({ conditions: [], set: [], remove: [JOURNAL_ROOM_KEY] });
  await b.site.pass(2 * heartbeatMs);
  expect(await b.first.admin.anyWriteProblem()).toBeUndefined();
});

it.each([
  { uploads: 16, size: 1e6, spread: 9, want: 4 },
  { uploads: 1, size: 1e6, spread: 9, want: 1 },
  { uploads: 16, size: 2000, spread: 9, want: 1 },
  { uploads: 16, size: 1e6, spread: 1, want: 1 },
])("$uploads uploads to $size MiB, spread $spread, fill $want at once", async (given) => {
  const b = await bed(given.size);
  b.disks.spread = given.spread;
  const gateway = b.site.start({ segmentSizes: { ...segmentSizes, startBytes: 256 * CHUNK } });
  await b.site.pass();
  const { gate } = gateway.segments;
  gateway.segments.gate = async (call, effect) => {
    if (call.kind === "append") await new Promise<void>((wake) => b.site.schedule(1, wake));
    return gate(call, effect);
  };
  const uploads = Array.from({ length: given.uploads }, (_, key) =>
    put(gateway, b.bucket, String(key), textOf(15 * CHUNK)),
  );
  await b.settled(Promise.all(uploads));
  await b.site.pass();
  expect(b.written().filter(({ sealed }) => !sealed)).toHaveLength(given.want);
});
