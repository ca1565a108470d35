// mds fills a clone from a layer on real ost processes, while instances and targets fail. The
// operator's part and the API server are in test/integration/volumes/clones.test.ts.
import { randomBytes } from "node:crypto";
import { closeSync, openSync, readdirSync, readFileSync, statSync, writeSync } from "node:fs";
import { join } from "node:path";

import { afterEach, beforeEach, describe, expect, it, jest } from "@jest/globals";

import type { OstTarget, RawstorMap, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { NEW_ENCRYPTION } from "#api/workload/rawstor/volume/volume-access.ts";
import { newMap } from "#api/workload/rawstor/volume/volume-map.ts";
import { OneMapStore } from "#test/support/one-map-store.ts";
import { CloneFiller } from "#workloads/mds/clones/filler.ts";
import type { MapStore } from "#workloads/mds/maps.ts";
import { Repair } from "#workloads/mds/repair.ts";
import { targetObjects } from "#workloads/mds/target-objects.ts";
import { volumeKeyOf } from "#workloads/platform/hash/index.ts";
import { silentLogger as log } from "#workloads/platform/log/index.ts";
import type { BlockDevice } from "#workloads/rawstor/index.ts";
import { openRedundantVolume } from "#workloads/rawstor/volume/redundant-volume.ts";

import { ID as SOURCE, openCopy, startTarget } from "../ost/layer-copy.ts";
import { KEY, Scratch, type OstProcess } from "../ost/ost-process.ts";

jest.setTimeout(120_000);

const MIB = 2 ** 20;
const CLONE = "0190aaaa-bbbb-7ccc-8ddd-000000000002";
/** More than one window of checksums, and no multiple of the unit in which holes are skipped. */
const SIZE_BYTES = 72 * MIB + 4096;
/** The ranges with data, as offset and length. The rest is holes. */
const DATA = [
  [0, 20 * MIB],
  [40 * MIB + 8192, 4096],
  [SIZE_BYTES - 8192, 8192],
] as const;
const content = Buffer.alloc(SIZE_BYTES);
for (const [offset, lengthBytes] of DATA) randomBytes(lengthBytes).copy(content, offset);

const keyOf = (volumeId: string): Uint8Array => volumeKeyOf(KEY, volumeId);
const scratch = new Scratch();

/** The targets of the source, then that of the clone. */
let osts: readonly OstProcess[];
let folders: readonly string[];
let source: OneMapStore;
let clone: OneMapStore;

beforeEach(async () => {
  folders = [scratch.folder(), scratch.folder(), scratch.folder()];
  osts = await Promise.all(folders.map((folder) => startTarget(scratch, folder)));
  const places = osts.map(({ port }, at) => ({ target: `t${at}`, address: `127.0.0.1:${port}` }));
  const mapOn = (copies: typeof places): RawstorMapSpec => {
    const policy = { copies: copies.length, minCopies: 1, failureDomain: "Host" } as const;
    return { ...newMap({ sizeBytes: SIZE_BYTES, policy, copies }), epoch: 1 };
  };
  await Promise.all(osts.slice(0, 2).map(writeSnapshot));
  const snapshot = {
    id: "s",
    name: "s",
    state: "Ready",
    layer: "l",
    sizeBytes: SIZE_BYTES,
  } as const;
  source = new OneMapStore(SOURCE, { ...mapOn(places.slice(0, 2)), snapshots: [snapshot] }, {});
  const spec = { ...mapOn(places.slice(2)), source: { volumeId: SOURCE, snapshotId: "s" } };
  clone = new OneMapStore(CLONE, spec, {});
  for (const copy of spec.copies) await targetObjects(keyOf).make(copy, CLONE, spec);
});

afterEach(() => scratch.clear());

/** The live object differs from the snapshot, in its data and in one of its holes. */
async function writeSnapshot({ port }: OstProcess): Promise<void> {
  const { target, object, layers } = await openCopy(port, SIZE_BYTES);
  for (const [offset, lengthBytes] of DATA) {
    await object.write(offset, content.subarray(offset, offset + lengthBytes));
  }
  await layers.create(SOURCE, { name: "l", sequence: 1, sizeBytes: SIZE_BYTES, state: "complete" });
  await object.discard(40 * MIB, MIB);
  await object.write(50 * MIB, randomBytes(8192), { sync: true });
  target.close();
}

type OnProgress = (filledBytes: number) => unknown;

function mapsOfBoth(onProgress: OnProgress = () => undefined): MapStore {
  const of = (id: string): OneMapStore => (id === CLONE ? clone : source);
  return {
    get: (id) => of(id).get(id),
    read: (id) => of(id).read(id),
    list: () => [source.map, clone.map],
    targets: () =>
      osts.map(({ port }, at) => {
        return { metadata: { name: `t${at}` }, status: { address: `127.0.0.1:${port}` } };
      }) as OstTarget[],
    watch: (listener) => clone.watch(listener),
    change: async (id, change) => {
      const spec = await of(id).change(id, change);
      if (change.kind === "fill") await onProgress(change.filledBytes);
      return spec;
    },
    confirmObjects: () => clone.confirmObjects(),
    report: (id, work) => of(id).report(id, work),
    finish: () => clone.finish(),
  };
}

/** Creates an instance of mds, which awaits `onProgress` after it has recorded an offset. */
function instance(onProgress?: OnProgress): CloneFiller {
  const maps = mapsOfBoth(onProgress);
  const repair = new Repair(maps, { keyOf, node: "mds", log });
  const optionsOf = (id: string) => repair.optionsOf(id);
  return new CloneFiller({ maps, keyOf, optionsOf, log, checkpointMs: 0, peerTimeoutMs: 1_000 });
}

/** Opens the clone as a client would, and runs `use` on it. */
async function using<T>(use: (device: BlockDevice) => Promise<T>): Promise<T> {
  const repair = new Repair(clone, { keyOf, node: "a", log });
  const { checkMap: _, ...options } = repair.optionsOf(CLONE);
  const device = await openRedundantVolume({ ...options, isBackground: false, timeoutMs: 10_000 });
  try {
    return await use(device);
  } finally {
    await device.close();
  }
}

async function expectContent(wanted: Buffer = content): Promise<void> {
  expect(wanted.equals(await using((device) => device.read(0, SIZE_BYTES)))).toBe(true);
}

/** The file that holds a volume's live object on a target. */
function objectFile(target: number): string {
  const folder = folders[target] ?? "";
  const files = readdirSync(folder, { recursive: true, encoding: "utf8" });
  const found = files
    .map((file) => join(folder, file))
    .filter((path) => statSync(path).size >= SIZE_BYTES)
    .sort((a, b) => statSync(b).blocks - statSync(a).blocks);
  return found[0] ?? "";
}

function damage(target: number, offset: number): void {
  const path = objectFile(target);
  const position = readFileSync(path).indexOf(content.subarray(offset, offset + 64));
  expect(position).toBeGreaterThanOrEqual(0);
  const file = openSync(path, "r+");
  writeSync(file, "bit rot", position);
  closeSync(file);
}

it("copies the snapshot without its holes", async () => {
  await instance().run(clone.map);
  expect(clone.map.spec).not.toHaveProperty("source");
  expect(clone.map.spec).not.toHaveProperty("lease");
  await expectContent();
  expect(statSync(objectFile(2)).blocks * 512).toBeLessThan(22 * MIB);
});

it("continues where a stopped instance has left off, and no client opens it in between", async () => {
  const first: CloneFiller = instance((filledBytes) => void (filledBytes > 0 && first.stop()));
  await first.run(clone.map);
  const { filledBytes = 0 } = clone.map.spec.source ?? {};
  expect(filledBytes).toBe(8 * MIB);
  const open = () => clone.change(CLONE, { kind: "open", holder: "user", node: "a" });
  expect(open).toThrow("it is still being filled");
  const offsets: number[] = [];
  const second = instance((offset) => offsets.push(offset));
  expect(second.dueInMs(clone.map, 0)).toBe(0);
  await second.run(clone.map);
  expect(offsets[0]).toBe(filledBytes);
  await expectContent();
});

it("an instance that hung writes nothing once another has completed the clone", async () => {
  const wanted = Buffer.from(content).fill(7, 8 * MIB, 9 * MIB);
  const hung = instance(async (filledBytes) => {
    if (filledBytes === 0) return;
    const second = instance();
    expect([0, 400, 1_000].map((nowMs) => second.dueInMs(clone.map, nowMs))).toEqual([
      1000, 600, 0,
    ]);
    await second.run(clone.map);
    await using((device) => device.write(8 * MIB, Buffer.alloc(MIB, 7), { sync: true }));
  });
  await hung.run(clone.map);
  await expectContent(wanted);
});

it.each<[string, (before: RawstorMap) => RawstorMap]>([
  ["in the cache of an instance", () => clone.map],
  ["restored from a backup", (before) => before],
])("an outdated map %s does not fill a used clone again", async (_name, stored) => {
  const before = clone.map;
  await instance().run(before);
  await using((device) => device.write(0, Buffer.alloc(MIB, 7), { sync: true }));
  clone.map = stored(before);
  await instance().run(before);
  await expectContent(Buffer.from(content).fill(7, 0, MIB));
});

describe("a restored map of a clone that has left its first copy behind", () => {
  const used = Buffer.from(content).fill(7, 0, MIB);
  let newest: RawstorMap;

  /**
   * Simulates a restore: the clone is filled and used on t2, but the map is an older one that names
   * `targets` as current.
   */
  async function restore(targets: readonly number[]): Promise<void> {
    const before = clone.map;
    await instance().run(before);
    await using((device) => device.write(0, used.subarray(0, MIB), { sync: true }));
    newest = clone.map;
    const copies = targets.map((at) => {
      return {
        target: `t${at}`,
        address: `127.0.0.1:${osts[at]?.port}`,
        state: "Current",
      } as const;
    });
    clone.map = { ...before, spec: { ...before.spec, copies } };
    for (const copy of copies.slice(0, 1))
      await targetObjects(keyOf).make(copy, CLONE, before.spec);
  }

  it("is not filled while only the stale copy answers", async () => {
    await restore([0, 2]);
    osts[2]?.kill("SIGKILL");
    await osts[2]?.ended;
    const restored = clone.map;
    await expect(instance().run(restored)).rejects.toThrow("OstTarget t2 may have newer data");
    expect(clone.map.spec).toEqual(restored.spec);
  });

  it("is not filled if its data has moved to a target that the map does not name", async () => {
    await restore([0, 1]);
    await expect(instance().run(clone.map)).rejects.toThrow("t2 has the complete clone");
    clone.map = newest;
    await expectContent(used);
  });

  it("is not repaired either, and keeps its epoch, by which reconstruct knows it", async () => {
    await restore([0, 1]);
    const { source: _, ...spec } = clone.map.spec;
    clone.map = { ...clone.map, spec };
    const repair = new Repair(mapsOfBoth(), { keyOf, node: "mds", log });
    await expect(repair.takeOver(CLONE, () => Promise.resolve())).rejects.toThrow(
      /t2 has epoch \d+, which is newer than the map: run mds reconstruct/,
    );
    expect(clone.map.spec).toEqual(spec);
  });
});

it("reads from the other copy when a target is killed", async () => {
  await instance(async (filledBytes) => {
    if (filledBytes !== 8 * MIB) return;
    osts[0]?.kill("SIGKILL");
    await osts[0]?.ended;
  }).run(clone.map);
  await expectContent();
});

it("takes each block from a copy on which it is intact", async () => {
  damage(0, MIB + 4096);
  damage(1, MIB + 8192);
  await instance().run(clone.map);
  await expectContent();
});

it("a block that is damaged on every copy keeps the clone closed", async () => {
  for (const target of [0, 1]) damage(target, 10 * MIB);
  await expect(instance().run(clone.map)).rejects.toThrow(/no current copy serves.*t0.*t1/);
  expect(clone.map.spec.source).toMatchObject({ filledBytes: 8 * MIB });
  expect(clone.map.spec).not.toHaveProperty("lease");
});

it.each([
  ["lacks it", NEW_ENCRYPTION],
  ["has an older one", { ...NEW_ENCRYPTION, wrappedKey: "older.check" }],
])("takes the key from the source's targets if a restored map %s", async (_name, restored) => {
  const encryption = { ...NEW_ENCRYPTION, wrappedKey: "newer.check" };
  for (const { port } of osts.slice(0, 2)) {
    const { target } = await openCopy(port);
    await target.install(2, { encryption: { ...encryption, keyGeneration: 1 } });
    target.close();
  }
  source.map = { ...source.map, spec: { ...source.map.spec, encryption: restored } };
  clone.map = { ...clone.map, spec: { ...clone.map.spec, encryption: NEW_ENCRYPTION } };
  await instance().run(clone.map);
  expect(clone.map.spec.encryption).toEqual(encryption);
});
