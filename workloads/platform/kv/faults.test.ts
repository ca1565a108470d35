// Tests each fault of docs/design/store.md on an in-memory disk: a disk that fails, fills up,
// corrupts data or holds another store's files.
import { describe, expect, it } from "@jest/globals";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { StoreError, type KvEngine } from "#workloads/core/grid/store/index.ts";

import type { MemoryBackend } from "./testing/memory-engine.ts";
import { crashed, memoryBackend, openMemoryEngine } from "./testing/memory-engine.ts";
import { VirtualTimers } from "./testing/virtual-timers.ts";

const LIMITS = { segmentBytes: 4_096, checkpointBytes: 1e9, logBytesMax: 1e9 };
const EVERYTHING = { start: new Uint8Array(1), end: new Uint8Array(2).fill(255) };
const bytes = (text: string): Uint8Array => Buffer.from(text, "latin1");
const put = (key: string, value: string, index = 1) => {
  return { key: bytes(key), value: bytes(value), index };
};

function contentOf(engine: KvEngine): readonly string[] {
  return [...engine.scan(EVERYTHING)].map(
    ({ key, value }) => `${Buffer.from(key).toString()}=${Buffer.from(value).toString()}`,
  );
}

interface World {
  backend: MemoryBackend;
  readonly timers: VirtualTimers;
  readonly open: (limits?: Partial<typeof LIMITS>) => Promise<KvEngine>;
}

function world(freeSpace?: () => Promise<boolean>): World {
  const timers = new VirtualTimers();
  const made: World = {
    backend: memoryBackend(),
    timers,
    open: async (limits = {}) => {
      const options = { timers, limits: { ...LIMITS, ...limits } };
      const opened = await openMemoryEngine(made.backend, {
        ...options,
        ...(freeSpace === undefined ? {} : { freeSpace }),
      });
      if (opened.kind === "damaged") throw new Error(opened.message);
      return opened.engine;
    },
  };
  return made;
}

/** The state of a promise after all work that needs no timer has finished. */
async function stateOf(timers: VirtualTimers, promise: Promise<unknown>): Promise<string> {
  let state = "pending";
  promise.then(
    () => (state = "done"),
    () => (state = "failed"),
  );
  await timers.settle();
  return state;
}

describe("a failed write, sync or checkpoint", () => {
  it.each(["write", "sync"] as const)("of the log (%s) ends the store", async (what) => {
    const { backend, open } = world();
    const engine = await open();
    const failures: StoreError[] = [];
    engine.whenFailed((cause) => failures.push(cause));
    await engine.commit([put("a", "1")]);
    backend.disk.faults.failNext = what;
    const [first, second] = await Promise.allSettled([
      engine.commit([put("a", "2")]),
      engine.commit([put("b", "2")]),
    ]);
    expect([first, second]).toMatchObject([
      { status: "rejected", reason: { code: "STORE_SUSPECT" } },
      { status: "rejected", reason: { code: "STORE_SUSPECT" } },
    ]);
    expect(failures).toMatchObject([{ code: "STORE_SUSPECT" }]);
    expect(() => engine.get(bytes("a"))).toThrow(StoreError);
    await expect(engine.commit([put("c", "3")])).rejects.toMatchObject({ code: "STORE_SUSPECT" });
    expect(() => contentOf(engine)).toThrow(StoreError);
    await engine.close();
  });

  it("of a preallocated segment is reported at once, even without a write", async () => {
    const { backend, open, timers } = world();
    const engine = await open();
    const failures: StoreError[] = [];
    engine.whenFailed((cause) => failures.push(cause));
    let syncs = 0;
    // The commit's own sync is the first; the second is that of the next segment.
    backend.disk.faults.beforeSync = () => {
      syncs += 1;
      if (syncs === 2) backend.disk.faults.failNext = "sync";
      return Promise.resolve();
    };
    await engine.commit([put("a", "v".repeat(LIMITS.segmentBytes / 2))]);
    await timers.settle();
    expect(failures).toMatchObject([{ code: "STORE_SUSPECT" }]);
  });

  it("of the log is never tried again", async () => {
    const { backend, open, timers } = world();
    const engine = await open();
    let syncs = 0;
    backend.disk.faults.beforeSync = () => {
      syncs += 1;
      return Promise.resolve();
    };
    backend.disk.faults.failNext = "sync";
    await expect(engine.commit([put("a", "1")])).rejects.toThrow(/EIO/);
    await timers.pass(10_000);
    await engine.close();
    expect(syncs).toBe(1);
  });

  it("of the checkpoint ends the store even without a commit", async () => {
    const { backend, open } = world();
    const engine = await open();
    await engine.commit([put("a", "1")]);
    const failures: StoreError[] = [];
    engine.whenFailed((cause) => failures.push(cause));
    backend.checkpoint.faults.failNext = true;
    await expect(engine.checkpoint()).rejects.toThrow(/EIO/);
    expect(failures).toHaveLength(1);
    expect(() => engine.get(bytes("a"))).toThrow(StoreError);
  });

  it("of a read at the start is reported, and the store is not opened", async () => {
    const made = world();
    const engine = await made.open();
    await engine.commit([put("a", "1")]);
    await engine.close();
    made.backend.disk.faults.failNext = "read";
    await expect(made.open()).rejects.toThrow(/EIO/);
    expect(contentOf(await made.open())).toEqual(["a=1"]);
  });
});

describe("a full disk", () => {
  it("makes commits wait, and lets them go on when there is room", async () => {
    const { backend, open, timers } = world();
    const engine = await open();
    await engine.commit([put("before", "1")]);
    backend.disk.faults.capacityBytes = 8_192;
    const commits = Array.from({ length: 8 }, (_, at) =>
      engine.commit([put(`k${at}`, "v".repeat(1_200))]).then(() => at),
    );
    const last = Promise.all(commits);
    expect(await stateOf(timers, last)).toBe("pending");
    await timers.pass(5_000);
    expect([await stateOf(timers, last), engine.stats().waitsForSpace]).toEqual(["pending", true]);
    // Durable values are still readable.
    expect([engine.get(bytes("before"))?.index, engine.get(bytes("k0"))]).toEqual([1, undefined]);
    delete backend.disk.faults.capacityBytes;
    await timers.pass(600);
    expect(await last).toHaveLength(8);
    expect(engine.stats().waitsForSpace).toBe(false);
    await engine.close();
  });

  it("takes the ballast first", async () => {
    let dropped = 0;
    const made = world(() => {
      dropped += 1;
      made.backend.disk.faults.capacityBytes = 40_000;
      return Promise.resolve(true);
    });
    const engine = await made.open();
    made.backend.disk.faults.capacityBytes = 4_096;
    for (let at = 0; at < 6; at += 1) await engine.commit([put(`k${at}`, "v".repeat(1_200))]);
    expect(dropped).toBe(1);
    await engine.close();
  });

  it("postpones a checkpoint and loses nothing", async () => {
    const made = world();
    const engine = await made.open();
    await engine.commit([put("a", "1"), put("b", "v".repeat(500))]);
    made.backend.checkpoint.faults.capacityBytes = 100;
    const done = engine.checkpoint();
    await made.timers.pass(3_000);
    expect(await stateOf(made.timers, done)).toBe("pending");
    await engine.commit([put("a", "2")]);
    expect(engine.get(bytes("a"))?.index).toBe(1);
    delete made.backend.checkpoint.faults.capacityBytes;
    await made.timers.pass(600);
    await done;
    expect(contentOf(engine)[0]).toBe("a=2");
    await engine.close();
  });

  it("refuses a snapshot and leaves no file behind", async () => {
    const { backend, open } = world();
    const engine = await open();
    await engine.commit([put("a", "v".repeat(1_000))]);
    backend.disk.faults.capacityBytes = 4_100;
    await expect(engine.snapshot(EVERYTHING)).rejects.toThrow(/ENOSPC/);
    expect((await backend.disk.names()).filter((name) => name.endsWith(".tmp"))).toEqual([]);
    await engine.commit([put("b", "2")]);
    await engine.close();
  });
});

describe("an old reader", () => {
  it("keeps checkpoints waiting, until the log is too long", async () => {
    const { backend, open, timers } = world();
    const engine = await open({ logBytesMax: 6_000 });
    await engine.commit([put("a", "1")]);
    backend.checkpoint.faults.readerAgeMs = 60_000;
    expect(engine.stats().readerAgeMs).toBe(60_000);
    const done = engine.checkpoint();
    await timers.pass(30_000);
    expect(await stateOf(timers, done)).toBe("pending");
    const commits = Array.from({ length: 8 }, (_, at) =>
      engine.commit([put(`k${at}`, "v".repeat(1_000))]),
    );
    await timers.pass(1_000);
    await done;
    await Promise.all(commits);
    await engine.close();
  });
});

describe("bit rot", () => {
  /** Twelve commits in three segments, the first two in the checkpoint. */
  async function written(): Promise<World> {
    const made = world();
    const engine = await made.open();
    for (let at = 0; at < 12; at += 1) {
      await engine.commit([put(`k${at % 5}`, `${at}`.repeat(400), at)]);
      if (at === 1) await engine.checkpoint();
    }
    await engine.close();
    return made;
  }

  it("in any byte of an acknowledged frame is found, the store never opens as whole", async () => {
    const reference = await written();
    const want = contentOf(await reference.open());
    const seen = { damaged: 0, same: 0 };
    const made = await written();
    for (const name of await made.backend.disk.names()) {
      const size = made.backend.disk.bytesOf(name).byteLength;
      for (let at = 0; at < size; at += 13) {
        made.backend.disk.flipBit(name, at);
        const opened = await openMemoryEngine(made.backend, {
          timers: made.timers,
          limits: LIMITS,
        });
        if (opened.kind === "damaged") seen.damaged += 1;
        else {
          expect([name, at, contentOf(opened.engine)]).toEqual([name, at, want]);
          seen.same += 1;
        }
        made.backend.disk.flipBit(name, at);
      }
    }
    expect(seen.damaged).toBeGreaterThan(300);
    expect(seen.same).toBeGreaterThan(10);
  });

  it("of the last frame is damage, since a mark says that it was durable", async () => {
    const made = world();
    const engine = await made.open();
    await engine.commit([put("a", "precious")]);
    // The store is not closed cleanly; the idle timer writes the mark.
    await made.timers.pass(50);
    const backend = crashed(made.backend, { next: () => 0.5, bytes: () => new Uint8Array(0) });
    const [name = ""] = await backend.disk.names();
    backend.disk.flipBit(name, Buffer.from(backend.disk.bytesOf(name)).indexOf("precious"));
    const opened = await openMemoryEngine(backend, { timers: made.timers, limits: LIMITS });
    expect(opened).toMatchObject({
      kind: "damaged",
      message: expect.stringMatching(/damaged at 00000001.seg:/),
    });
  });

  it("leaves a store whose remaining data can be accepted; the damage is remembered", async () => {
    const made = await written();
    const [first = ""] = await made.backend.disk.names();
    const lost = Buffer.from(made.backend.disk.bytesOf(first)).indexOf("3".repeat(400));
    made.backend.disk.flipBit(first, lost);
    const options = { timers: made.timers, limits: LIMITS };
    const opened = await openMemoryEngine(made.backend, options);
    if (opened.kind !== "damaged") throw new Error("the damage was not seen");
    expect(opened.get(bytes("k1"))).toMatchObject({ index: 11 });
    // Only the third write of k3 was after the lost one.
    expect(opened.get(bytes("k3"))).toMatchObject({ index: 8 });
    const engine = await opened.accept();
    expect(engine.damage).toEqual({ message: opened.message });
    expect(contentOf(engine)).toHaveLength(5);
    await engine.commit([put("new", "1", 99)]);
    await engine.close();
    const again = await made.open();
    expect(again.damage).toEqual({ message: opened.message });
    expect(again.get(bytes("new"))?.index).toBe(99);
    await again.clearDamage();
    await again.close();
    const healed = await made.open();
    expect([healed.damage, contentOf(healed).length]).toEqual([undefined, 6]);
  });

  it("of a value at rest fails its read, is found by a scrub, and is never passed on", async () => {
    const { backend, open } = world();
    const engine = await open();
    await engine.commit([put("bad", "value"), put("good", "value")]);
    await engine.checkpoint();
    backend.checkpoint.flipBit(bytes("bad"));
    expect(engine.get(bytes("good"))).toBeDefined();
    expect(() => engine.get(bytes("bad"))).toThrow(/checksum of key 626164 does not hold/);
    expect(() => contentOf(engine)).toThrow(/checksum/);
    await expect(engine.snapshot(EVERYTHING)).rejects.toThrow(/checksum/);
    expect(await engine.scrub()).toEqual({ checked: 2, damaged: 1 });
    expect(engine.stats().damagedValues).toBeGreaterThan(0);
    await engine.commit([put("bad", "new")]);
    expect(contentOf(engine)).toEqual(["bad=new", "good=value"]);
    await engine.close();
  });
});

describe("a torn tail", () => {
  it("is truncated for good, so frames after the tear never reappear", async () => {
    const made = world();
    const engine = await made.open();
    await engine.commit([put("a", "kept")]);
    await engine.commit([put("b", "torn")], { sync: false });
    await engine.commit([put("c", "whole")], { sync: false });
    // The crash loses the unsynced name and the first write, and keeps the second write.
    const choices = [0, 0.1, 0.5];
    const rng = { next: () => choices.shift() ?? 0.5, bytes: () => new Uint8Array(0) };
    made.backend = crashed(made.backend, rng);
    const second = await made.open();
    expect(contentOf(second)).toEqual(["a=kept"]);
    // This frame is as long as the torn one, so the intact old frame would follow it directly.
    await second.commit([put("d", "next")]);
    made.backend = crashed(made.backend, seededRng(1));
    expect(contentOf(await made.open())).toEqual(["a=kept", "d=next"]);
  });
});

describe("the end of a segment", () => {
  it("is durable before the next segment is", async () => {
    const made = world();
    const engine = await made.open();
    await engine.commit([put("a", "x".repeat(2_000))]);
    await engine.commit([put("b", "y".repeat(1_500))], { sync: false });
    await engine.commit([put("c", "z".repeat(1_500))]);
    expect((await made.backend.disk.names()).length).toBeGreaterThan(1);
    // Everything that was not synced is lost.
    made.backend = crashed(made.backend, { next: () => 0.1, bytes: () => new Uint8Array(0) });
    expect(contentOf(await made.open()).map((each) => each.slice(0, 3))).toEqual([
      ...["a=x", "b=y", "c=z"],
    ]);
  });
});

describe("a segment that the log needs no more", () => {
  /** Fills a segment with this letter and checkpoints it. */
  async function fill(engine: KvEngine, letter: string): Promise<void> {
    for (const key of ["x", "y", "z"]) await engine.commit([put(key, letter.repeat(1_000))]);
    await engine.checkpoint();
  }

  it("is reused as a later segment, and its old frames never reappear", async () => {
    const made = world();
    const engine = await made.open();
    for (const letter of "abcdef") await fill(engine, letter);
    await engine.commit([put("x", "new".padEnd(1_000))]);
    const { disk } = made.backend;
    const texts = (await disk.names()).map((name) => Buffer.from(disk.bytesOf(name)).toString());
    // The segment's old content still follows the last frame.
    expect(texts.find((text) => text.includes("new"))).toMatch(/new[^]*(aaa|bbb|ccc|ddd|eee)/);
    made.backend = crashed(made.backend, seededRng(1));
    const content = contentOf(await made.open()).map((each) => each.slice(0, 5));
    expect(content).toEqual(["x=new", "y=fff", "z=fff"]);
  });

  it("does not stay for ever if it came back after a crash", async () => {
    const made = world();
    const engine = await made.open();
    for (const letter of "abc") await fill(engine, letter);
    await engine.close();
    const { disk } = made.backend;
    const first = "00000001.seg";
    for (const name of [first, "00000002.seg"]) {
      await disk.remove(name);
      await disk.create(name, LIMITS.segmentBytes);
    }
    await made.open();
    // One segment is kept as a spare.
    const names = await disk.names();
    expect([names.length, names[0]]).toEqual([2, first]);
  });
});

describe("a log that is not whole or not ours", () => {
  it("is damaged if a segment is missing", async () => {
    const made = world();
    const engine = await made.open();
    for (let at = 0; at < 9; at += 1) await engine.commit([put(`k${at}`, "v".repeat(1_000))]);
    await engine.close();
    const names = await made.backend.disk.names();
    expect(names.length).toBeGreaterThan(2);
    for (const name of names.slice(0, 2)) {
      const backend = crashed(made.backend, seededRng(1));
      await backend.disk.remove(name);
      const opened = await openMemoryEngine(backend, { timers: made.timers, limits: LIMITS });
      expect(opened.kind).toBe("damaged");
      made.backend.disk.power.left = Number.POSITIVE_INFINITY;
    }
  });

  it("is refused by name if it is newer than the program", async () => {
    const made = world();
    await (await made.open()).close();
    const file = await made.backend.disk.open("00000001.seg");
    const header = Buffer.from(await file.read(0, 32));
    header.writeUInt32BE(2, 4);
    header.writeUInt32BE(crcOf(header.subarray(0, 28)), 28);
    await file.write(0, header);
    await expect(made.open()).rejects.toMatchObject({
      code: "STORE_REFUSED",
      message: expect.stringMatching(/log version 2, newer/),
    });
  });

  it("is refused if it belongs to another store", async () => {
    const made = world();
    const engine = await made.open();
    await engine.commit([put("a", "1")]);
    await engine.close();
    const other = { ...memoryBackend(), disk: made.backend.disk };
    await expect(openMemoryEngine(other, { timers: made.timers })).rejects.toMatchObject({
      code: "STORE_REFUSED",
      message: expect.stringMatching(/holds data that the checkpoint knows nothing of/),
    });
  });
});

describe("a restore that the power interrupts", () => {
  it("takes effect completely or not at all", async () => {
    const source = await world().open();
    await source.commit(Array.from({ length: 30 }, (_, at) => put(`m${at + 10}`, "new", 7)));
    const range = { start: bytes("m"), end: bytes("n") };
    const snapshot = await source.snapshot(range);
    const ends = new Set<string>();
    for (let left = 1; left < 90; left += 1) {
      const made = world();
      const engine = await made.open();
      await engine.commit([put("a", "1"), put("m10", "old"), put("m9", "old")]);
      made.backend.disk.power.left = left;
      await Promise.allSettled([engine.restore(range, snapshot.chunks())]);
      made.backend = crashed(made.backend, seededRng(left));
      const after = contentOf(await made.open());
      const isOld = after.join() === "a=1,m10=old,m9=old";
      const isNew = after.length === 31 && after.slice(1).every((each) => each.endsWith("=new"));
      expect([left, isOld || isNew]).toEqual([left, true]);
      ends.add(isOld ? "old" : "new");
      const names = await made.backend.disk.names();
      expect(names.filter((name) => name.endsWith(".tmp"))).toEqual([]);
    }
    expect(ends).toEqual(new Set(["old", "new"]));
  });
});

function crcOf(data: Uint8Array): number {
  let crc = ~0;
  for (const byte of data) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit += 1) crc = (crc >>> 1) ^ (crc & 1 ? 0xedb88320 : 0);
  }
  return ~crc >>> 0;
}

it("keeps every commit that was synced inline, wherever the power fails", async () => {
  for (let operations = 1; operations <= 40; operations += 1) {
    const made = world();
    const { disk } = made.backend;
    let inlineSyncs = 0;
    disk.faults.beforeInlineSync = () => {
      inlineSyncs += 1;
      if (inlineSyncs === 2) disk.power.left = operations;
    };
    const engine = await made.open();
    let answered = 0;
    const commitAll = async (): Promise<void> => {
      for (; answered < 100; answered += 1) {
        await engine.commit([put(`k${answered}`, "v".repeat(300))], { isAlone: true });
      }
    };
    await expect(commitAll()).rejects.toThrow(StoreError);
    made.backend = crashed(made.backend, seededRng(operations));
    expect([answered, answered + 1]).toContain(contentOf(await made.open()).length);
  }
});
