// Loses an index under writes and recovers it, with the real journal of an encrypted store, real
// members and three real targets. Each batch stores its number, so the recovered index names the
// exact state that it must have.
import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";

import { assert, type Logger } from "#api/base/index.ts";
import { parseJournalVolumeName } from "#api/workload/s3/s3-journal.ts";
import { S3_NAMESPACE } from "#api/workload/s3/s3.ts";
import { STORE, STORE_KEY, TOKEN } from "#workloads/core/s3/layout/entries.ts";
import type { IndexFeed } from "#workloads/s3/index/feed.ts";
import type { Index, IndexPage, IndexScan } from "#workloads/s3/index/port.ts";
import { INDEX_LIMITS } from "#workloads/s3/index/port.ts";
import { Journal } from "#workloads/s3/journal/index.ts";
import { decodeRecord } from "#workloads/s3/journal/records.ts";
import { readWriterState } from "#workloads/s3/journal/state.ts";
import type { RecordSegments } from "#workloads/s3/segments/record-port.ts";
import { openVolumeSegments } from "#workloads/s3/segments/volume-segments.ts";
import { awaitedLater } from "#workloads/s3/store/context.ts";

import type { IndexBed } from "./index-bed.ts";
import { ObjectHistory, OBJECTS } from "./object-history.ts";
import { SegmentBed } from "./segment-bed.ts";

const STORE_NAME = "main";
const BATCH_KEY = "drill/batch";
const LOAD_ENTRIES = 2000;
const WRITER_PAUSE_MS = 50;
const CHECKPOINT_MS_MAX = 3_600_000;
/** The batches between the end of the checkpoint and the loss. */
const LATE_BATCHES = 40;

/** The size and the shape of a drill. */
export interface DrillOptions {
  /** An empty folder for the targets. */
  readonly folder: string;
  readonly entries: number;
  /** If true, the checkpoint reads computed objects, and only their changes reach the members. */
  readonly isGenerated: boolean;
  readonly log: Logger;
}

/** Call `load` and `checkpoint` with one index, `lose`, and the other steps with an empty one. */
export class RecoveryDrill {
  readonly #options: DrillOptions;
  readonly #disks: SegmentBed;
  readonly #history: ObjectHistory;
  readonly #passphraseFile: string;
  /** When each batch was acknowledged, beginning with batch 1. */
  readonly #acknowledgedMs: number[] = [];
  /** The commit of the last batch. */
  #writing: Promise<unknown> = Promise.resolve();
  /** The time that the last durable record has reached, and the greatest age of such a time. */
  readonly #lag = { reachedMs: 0, longestMs: 0 };
  #gateway: { readonly journal: Journal; readonly segments: RecordSegments } | undefined;

  constructor(options: DrillOptions) {
    this.#options = options;
    this.#disks = new SegmentBed(options.folder);
    this.#history = new ObjectHistory(options.entries);
    this.#passphraseFile = join(options.folder, "passphrase");
  }

  /** Starts the targets and fills the index. */
  async load(bed: IndexBed): Promise<{ readonly loaded: number }> {
    writeFileSync(this.#passphraseFile, randomUUID());
    await this.#disks.start();
    const index = await bed.open();
    const value = STORE.encode({ id: "0123456789abcdef", createdMs: Date.now() });
    await index.commit({ conditions: [], set: [{ key: STORE_KEY, value }], remove: [] });
    let loaded = 0;
    let after: string | undefined;
    const loader = async (): Promise<void> => {
      while (loaded < this.#options.entries) {
        const set = this.#history.page(0, after, LOAD_ENTRIES);
        [loaded, after] = [loaded + set.length, set.at(-1)?.key];
        await index.commit({ conditions: [], set, remove: [] });
      }
    };
    if (!this.#options.isGenerated) await Promise.all([loader(), loader()]);
    return { loaded };
  }

  /** Starts the journal, and writes until shortly after its first checkpoint. */
  async checkpoint(bed: IndexBed) {
    const [index, startedMs] = [await bed.open(), Date.now()];
    await this.#startGateway(this.#options.isGenerated ? this.#withObjects(index) : index);
    let checkpoint;
    while (checkpoint === undefined) {
      assert(Date.now() - startedMs < CHECKPOINT_MS_MAX, "the journal writes a checkpoint");
      await this.#write(index);
      checkpoint = (await readWriterState(index))?.checkpoints[0];
    }
    const batchesMeanwhile = this.#history.batches;
    for (let batch = 0; batch < LATE_BATCHES; batch += 1) await this.#write(index);
    return {
      checkpointMs: checkpoint.finishedMs - startedMs,
      checkpointBytes: checkpoint.bytes,
      batchesMeanwhile,
      longestLagMs: Math.max(this.#lag.longestMs, Date.now() - this.#lag.reachedMs),
    };
  }

  /** Destroys the members and their disks. The journal cannot copy its last changes. */
  async lose(bed: IndexBed): Promise<void> {
    await bed.close();
    await this.#stopGateway();
  }

  /** Recovers with a new gateway. Throws if a batch from before the reported time is missing. */
  async recover(bed: IndexBed) {
    const index = await bed.open();
    const journal = await this.#startGateway(index);
    await journal.recover({});
    const problem = (await journal.recoveryReport())?.problem;
    assert(problem === undefined, `the recovery has failed: ${problem ?? ""}`);
    const { recovered } = await journal.report();
    await this.#stopGateway();
    assert(recovered !== undefined, "the index reports its recovery");
    assert(recovered.warning === undefined, `the recovery warns: ${recovered.warning ?? ""}`);
    assert(recovered.reachedMs >= this.#lag.reachedMs, "the last durable record is reached");
    const recoveredBatches = await readBatch(index);
    const lost = this.#acknowledgedMs.slice(recoveredBatches);
    assert((lost[0] ?? Infinity) >= recovered.reachedMs, "the reported time is true");
    const lostMs = (lost.at(-1) ?? recovered.reachedMs) - recovered.reachedMs;
    return { recoveredBatches, lostBatches: lost.length, lostMs };
  }

  /** Throws unless the index has exactly the objects of its last batch, byte for byte. */
  async verify(bed: IndexBed): Promise<{ readonly verified: number }> {
    const [index, limit] = [await bed.open(), INDEX_LIMITS.scanEntries];
    const batch = await readBatch(index);
    let verified = 0;
    let after: string | undefined;
    let isOver = false;
    const reader = async (): Promise<void> => {
      while (!isOver) {
        const reading = awaitedLater(index.scan({ prefix: OBJECTS, after, limit }));
        const wanted = this.#history.page(batch, after, limit);
        [after, isOver] = [wanted.at(-1)?.key, wanted.length < limit];
        const { entries } = await reading;
        const wrong = wanted.find(({ key, value }, at) => {
          const found = entries[at];
          return found?.key !== key || Buffer.compare(found.value, value) !== 0;
        });
        const key = (wrong ?? entries[wanted.length])?.key;
        assert(key === undefined, `the index differs from batch ${batch} at ${key ?? ""}`);
        verified += wanted.length;
      }
    };
    await Promise.all([reader(), reader(), reader()]);
    return { verified };
  }

  async close(): Promise<void> {
    await this.#stopGateway();
    await this.#disks.stop();
  }

  async #write(index: Index): Promise<void> {
    await delay(WRITER_PAUSE_MS);
    const { set, remove } = this.#history.nextBatch();
    const number = { key: BATCH_KEY, value: TOKEN.encode(String(this.#history.batches)) };
    this.#writing = index.commit({ conditions: [], set: [...set, number], remove });
    await this.#writing;
    this.#acknowledgedMs.push(Date.now());
  }

  async #startGateway(index: Index & IndexFeed): Promise<Journal> {
    const { log } = this.#options;
    const segments = await openVolumeSegments({
      policy: { encryption: { secretRef: { name: "key" } } },
      passphraseFile: this.#passphraseFile,
      kube: this.#disks.kube,
      namespace: S3_NAMESPACE,
      mds: { address: this.#disks.mds },
      node: "n",
      store: STORE_NAME,
      log,
    });
    if (this.#history.batches === 0) this.#watchLag(segments);
    const journal = new Journal({ store: STORE_NAME, index, segments, log });
    this.#gateway = { journal, segments };
    return journal;
  }

  async #stopGateway(): Promise<void> {
    await this.#gateway?.journal.close();
    await this.#gateway?.segments.close();
    this.#gateway = undefined;
  }

  #watchLag(segments: RecordSegments): void {
    const [lag, create] = [this.#lag, segments.createRecords.bind(segments)];
    segments.createRecords = async (name, sizeBytes) => {
      const writer = await create(name, sizeBytes);
      if (parseJournalVolumeName(name)?.role !== "changes") return writer;
      const append = writer.append.bind(writer);
      writer.append = async (record) => {
        await append(record);
        const { header } = decodeRecord(record);
        if (header.kind !== "changes" || header.reachedMs === 0) return;
        lag.longestMs = Math.max(lag.longestMs, Date.now() - (lag.reachedMs || header.reachedMs));
        lag.reachedMs = header.reachedMs;
      };
      return writer;
    };
  }

  #withObjects(index: Index & IndexFeed): Index & IndexFeed {
    return {
      get: (key) => index.get(key),
      scan: (scan) => (scan.prefix === "" ? this.#scanGenerated(index, scan) : index.scan(scan)),
      commit: (batch) => index.commit(batch),
      changes: (after) => index.changes(after),
      close: () => index.close(),
    };
  }

  /** A page of the whole index: the entries before the objects, objects, or those after them. */
  async #scanGenerated(index: Index, scan: IndexScan): Promise<IndexPage> {
    const { after = "", limit } = scan;
    const end = `${OBJECTS}\u{10ffff}`;
    if (after > end) return await index.scan(scan);
    if (after < OBJECTS) {
      const entries = (await index.scan(scan)).entries.filter(({ key }) => key < OBJECTS);
      if (entries.length > 0) return { entries, more: true };
    }
    const { batches } = this.#history;
    await this.#writing;
    const entries = this.#history.page(batches, after < OBJECTS ? undefined : after, limit);
    return entries.length > 0 ? { entries, more: true } : await index.scan({ ...scan, after: end });
  }
}

async function readBatch(index: Index): Promise<number> {
  const value = await index.get(BATCH_KEY);
  return value === undefined ? 0 : Number(TOKEN.decode(value));
}
