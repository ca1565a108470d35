// A change of a store's passphrase, with segments on real targets.
import { randomBytes, randomUUID } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, afterEach, beforeAll, describe, expect, it, jest } from "@jest/globals";

import { journalVolumeNameOf } from "#api/workload/s3/s3-journal.ts";
import { waitUntil } from "#test/support/wait.ts";
import {
  GATEWAY,
  gatewayKey,
  KEY_CHECK_KEY,
  STORE,
  STORE_KEY,
} from "#workloads/core/s3/layout/entries.ts";
import { silentLogger as log } from "#workloads/platform/log/index.ts";
import { Journal } from "#workloads/s3/journal/index.ts";
import { runStore } from "#workloads/s3/running-store.ts";
import type { ChunkPlace, SegmentRef, Segments } from "#workloads/s3/segments/port.ts";
import type { RecordSegments } from "#workloads/s3/segments/record-port.ts";
import { openVolumeSegments } from "#workloads/s3/segments/volume-segments.ts";
import {
  checkPassphrase,
  loadKeysOnDemand,
  readKeyCheck,
  replaceKeyCheck,
} from "#workloads/s3/store/key-check.ts";
import { stepPassphraseChange } from "#workloads/s3/store/passphrase-change.ts";
import { MemoryIndex } from "#workloads/s3/testing/memory-index.ts";
import { isSame, newName } from "#workloads/s3/testing/segments-contract.ts";

import { SegmentBed } from "./segment-bed.ts";

const MIB = 2 ** 20;
const folder = mkdtempSync(join(tmpdir(), "s3-passphrase-"));
const bed = new SegmentBed(folder);
const opened: Segments[] = [];
jest.setTimeout(120_000);

/** An index and its chunks. The test takes each step, and plays the journal. */
class Site {
  readonly index = new MemoryIndex();
  /** The key check of the journal's newest volume. */
  journaled: string | undefined;
  readonly #chunks: { segment: SegmentRef; place: ChunkPlace; chunk: Uint8Array }[] = [];

  /** A store with the passphrase "old", and some chunks. */
  static async start(keys: string): Promise<Site> {
    const site = new Site();
    await site.set(STORE_KEY, STORE.encode({ id: "0".repeat(32), createdMs: 0 }));
    const first = await site.gateway("old\n");
    if (keys === "derived") {
      // This chunk has a root salt that no key check names.
      await site.write(await site.gateway("old\n"));
      await replaceKeyCheck(site.index, undefined, first.keyCheck ?? "");
    }
    await site.journal(first);
    await site.write(first);
    return site;
  }

  async gateway(present: string, previous?: string): Promise<RecordSegments> {
    const passphraseFile = join(folder, randomUUID());
    writeFileSync(passphraseFile, present);
    if (previous !== undefined) writeFileSync(`${passphraseFile}.previous`, previous);
    const segments = await openVolumeSegments({
      policy: { encryption: { secretRef: { name: "key" } } },
      passphraseFile,
      passphraseChange: "1",
      kube: bed.kube,
      namespace: "rawstor-s3",
      mds: { address: bed.mds },
      node: "n",
      store: "main",
      log,
    });
    opened.push(segments);
    loadKeysOnDemand({ index: this.index, segments });
    return segments;
  }

  async set(key: string, value: Uint8Array): Promise<void> {
    await this.index.commit({ conditions: [], set: [{ key, value }], remove: [] });
  }

  async restore(check: string | undefined): Promise<void> {
    await this.index.commit({ conditions: [], set: [], remove: [KEY_CHECK_KEY] });
    if (check !== undefined) await replaceKeyCheck(this.index, undefined, check);
  }

  check(segments: Segments): Promise<void> {
    return checkPassphrase({ index: this.index, segments });
  }

  async step(segments: Segments): Promise<string | undefined> {
    const journalKeyCheck = () => Promise.resolve(this.journaled);
    const report = await stepPassphraseChange({ index: this.index, segments, journalKeyCheck });
    return report && (report.pending ?? "done");
  }

  async journal(segments: RecordSegments): Promise<void> {
    await this.check(segments);
    const serial = bed.volumes.size;
    const parts = { store: "main", role: "changes", journal: "00000000", term: 1, serial } as const;
    await segments.createRecords(journalVolumeNameOf(parts), MIB);
    this.journaled = segments.keyCheck;
  }

  async change(segments: RecordSegments): Promise<void> {
    for (let round = 0; round < 2; round += 1) {
      await this.step(segments);
      await this.journal(segments);
      await this.write(segments);
    }
    expect(await this.step(segments)).toBe("done");
  }

  async write(segments: Segments): Promise<void> {
    const name = newName();
    const writer = await segments.create(name, MIB);
    const chunk = randomBytes(100_000);
    const place = await writer.append(chunk);
    expect(place.tableBytes).toBeDefined();
    this.#chunks.push({ segment: { name, id: writer.id }, place, chunk });
  }

  async readAll(segments: Segments): Promise<void> {
    for (const { segment, place, chunk } of this.#chunks) {
      const range = await segments.readRange(segment, place, { start: 9001, end: 9010 });
      expect([...range]).toEqual([...chunk.subarray(9001, 9010)]);
      expect(isSame(await segments.read(segment, place), chunk)).toBe(true);
    }
  }

  /** Reads everything with nothing but the Secret and the journal's key check. */
  async recover(present: string, previous?: string): Promise<void> {
    const segments = await new Site().gateway(present, previous);
    expect(await segments.adoptKey(this.journaled ?? "")).toBe(true);
    await this.readAll(segments);
  }
}

beforeAll(() => bed.start());

afterEach(async () => {
  await Promise.all(opened.splice(0).map((segments) => segments.close()));
  bed.volumes.clear();
});

afterAll(async () => {
  await bed.stop();
  rmSync(folder, { recursive: true });
});

describe.each(["random", "derived"])("a store with %s keys", (keys) => {
  it("is readable and recoverable at every step of two changes", async () => {
    const site = await Site.start(keys);
    const [one, other] = [await site.gateway("new", "old"), await site.gateway("new", "old")];
    await Promise.all([site.step(one), site.step(other)]);
    expect(await site.step(one)).toContain("journal");
    await site.write(one);
    await site.recover("new", "old");
    await site.change(one);
    await site.readAll(other);
    const refused = await site.gateway("old\n");
    await expect(site.check(refused)).rejects.toThrow("not the store's");
    await expect(site.readAll(refused)).rejects.toMatchObject({ code: "KEY" });
    await site.change(await site.gateway("third", "new"));
    // A running gateway follows without the newest passphrase.
    await site.check(other);
    await site.readAll(await site.gateway("third"));
    await site.recover("third\r\n");
  });

  it("gets its new wrapping back after a restore of an older index", async () => {
    const site = await Site.start(keys);
    const [before, running] = [site.journaled, await site.gateway("new", "old")];
    await site.change(running);
    const cases = [
      [before, running],
      [before, await site.gateway("new")],
      [before, await site.gateway("new", "old")],
      [undefined, await site.gateway("new")],
    ] as const;
    for (const [restored, segments] of cases) {
      await site.restore(restored);
      await site.step(segments);
      expect(await readKeyCheck(site.index)).toBe(site.journaled);
      await site.readAll(segments);
    }
  });
});

it("nothing changes without both passphrases, or beside an earlier gateway", async () => {
  const site = await Site.start("derived");
  expect(await site.step(await site.gateway("old"))).toContain("the Secret needs");
  expect(await site.step(await site.gateway("old", "old\n"))).toContain("the Secret needs");
  expect(await site.step(await site.gateway("new", "typo"))).toContain("not the store's");
  await site.set(gatewayKey("a"), GATEWAY.encode({ beat: 1, segments: [], short: false }));
  expect(await site.step(await site.gateway("new", "old"))).toContain("every gateway");
  expect(await readKeyCheck(site.index)).toBe(site.journaled);
});

it("a running store changes by itself, and its journal is recovered with the new one", async () => {
  const site = await Site.start("derived");
  const [{ index }, segments] = [site, await site.gateway("new", "old")];
  const journal = new Journal({ store: "main", index, segments, log, tuning: { upkeepMs: 200 } });
  const running = runStore({ name: "main", index, segments, journal, log });
  try {
    await waitUntil(
      () => {
        const report = running.passphrase?.report();
        return report !== undefined && report.pending === undefined;
      },
      { what: "the change", deadlineMs: 90_000 },
    );
    await site.write(segments);
  } finally {
    await running.close();
  }
  const empty = new Site();
  const fresh = await empty.gateway("new");
  const recovering = new Journal({ store: "main", index: empty.index, segments: fresh, log });
  await recovering.recover({});
  await recovering.close();
  expect(await readKeyCheck(empty.index)).toBe(segments.keyCheck);
  await site.readAll(fresh);
});
