// One pass over uploads, objects and parts. It removes garbage, and counts the rest by bucket and
// by segment, so its memory is one page plus a few numbers for each of those.
//
// The pass is no snapshot, but it misses no reference to a segment that was sealed before it began:
// such a reference cannot appear under a key that does not have it already, so one that exists at
// the end has existed under the same key throughout. An entry is left out of the counts only after
// the index has confirmed its removal.
import {
  BUCKET,
  type Chunk,
  LIVE,
  liveBucketKey,
  needsPart,
  OBJECT,
  objectKey,
  parseObjectKey,
  parsePartKey,
  parseUploadKey,
  PART,
  type PartEntry,
  PREFIX,
  UPLOAD,
  uploadKey,
  uploadTokenKey,
  USAGE,
  usageKey,
} from "#workloads/core/s3/layout/entries.ts";

import type { IndexBatch, IndexCondition, IndexEntry } from "../index/port.ts";
import { CHUNK_ALIGNMENT_BYTES } from "../segments/port.ts";
import { mapBounded } from "./bounded.ts";
import type { Term } from "./election.ts";
import { DAY_MS, type SweeperContext } from "./options.ts";
import { commitProposals } from "./proposals.ts";

/** The totals of a complete pass. */
export interface ScanResult {
  readonly entries: number;
  readonly objects: number;
  readonly bytes: number;
  /** The space that each segment's referenced chunks occupy, including padding. */
  readonly liveBytes: ReadonlyMap<string, number>;
}

interface Usage {
  objects: number;
  bytes: number;
  uploadBytes: number;
}

/** A bucket's settings, which are valid while the condition `unchanged` holds. */
interface ScannedBucket {
  readonly unchanged: IndexCondition;
  readonly expiryDays: number | undefined;
}

/** The decision about some entries: `count` runs unless `removal` is committed. */
interface Verdict {
  readonly removal: IndexBatch | undefined;
  readonly count?: () => void;
}

interface ScannedPart {
  readonly key: string;
  readonly uploadId: string;
  readonly number: number;
  readonly part: PartEntry;
}

/** Makes one pass and records each bucket's usage. Throws if any entry cannot be read. */
export function scanIndex(context: SweeperContext, term: Term): Promise<ScanResult> {
  return new Scan(context, term).run();
}

class Scan {
  readonly #context: SweeperContext;
  readonly #term: Term;
  readonly #startedMs: number;
  readonly #buckets = new Map<string, ScannedBucket>();
  readonly #usage = new Map<string, Usage>();
  readonly #liveBytes = new Map<string, number>();

  constructor(context: SweeperContext, term: Term) {
    this.#context = context;
    this.#term = term;
    this.#startedMs = context.clock.nowMs();
  }

  async run(): Promise<ScanResult> {
    for (const { key, value } of await this.#term.all(PREFIX.bucket)) {
      const { id, settings } = BUCKET.decode(value);
      this.#buckets.set(id, { unchanged: { key, equals: value }, expiryDays: settings.expiryDays });
      this.#usageOf(id);
    }
    const entries =
      (await this.#pass(PREFIX.upload, (page) => page.map((one) => this.#judgeUpload(one)))) +
      (await this.#pass(PREFIX.object, (page) => page.map((one) => this.#judgeObject(one)))) +
      (await this.#pass(PREFIX.part, (page) => this.#judgeParts(page)));
    await this.#pass(PREFIX.usage, (page) =>
      page.map(({ key }) => ({ removal: this.#ifDeleted(key.slice(PREFIX.usage.length), [key]) })),
    );
    await this.#removeReceipts();
    await this.#recordUsage();
    const usage = [...this.#usage.values()];
    const objects = usage.reduce((sum, one) => sum + one.objects, 0);
    const bytes = usage.reduce((sum, one) => sum + one.bytes, 0);
    return { entries, objects, bytes, liveBytes: this.#liveBytes };
  }

  /** Returns the number of entries that it read. */
  async #pass(
    prefix: string,
    judge: (page: readonly IndexEntry[]) => readonly Verdict[] | Promise<readonly Verdict[]>,
  ): Promise<number> {
    let entries = 0;
    for await (const page of this.#term.pages(prefix)) {
      entries += page.length;
      const verdicts = await judge(page);
      const removals = verdicts.flatMap(({ removal }) => removal ?? []);
      const removed = await commitProposals(this.#term, removals);
      for (const { removal, count } of verdicts) {
        if (removal === undefined || !removed.has(removal)) count?.();
      }
    }
    return entries;
  }

  /**
   * A bucket that the pass does not know is either deleted or new. The commit's condition decides
   * which.
   */
  #ifDeleted(bucketId: string, remove: readonly string[]): IndexBatch | undefined {
    if (this.#buckets.has(bucketId)) return undefined;
    return { conditions: [{ key: liveBucketKey(bucketId), equals: undefined }], set: [], remove };
  }

  #judgeUpload({ key, value }: IndexEntry): Verdict {
    const { bucketId, uploadId } = parseUploadKey(key);
    const remove = [key, uploadTokenKey(uploadId)];
    const ageMs = this.#startedMs - UPLOAD.decode(value).createdMs;
    if (ageMs < this.#context.settings.uploadAgeMs) {
      return { removal: this.#ifDeleted(bucketId, remove) };
    }
    return { removal: { conditions: [{ key, equals: value }], set: [], remove } };
  }

  #judgeObject({ key, value }: IndexEntry): Verdict {
    const { bucketId } = parseObjectKey(key);
    const { modifiedMs, sizeBytes, content } = OBJECT.decode(value);
    const count = (): void => {
      const usage = this.#usageOf(bucketId);
      usage.objects += 1;
      usage.bytes += sizeBytes;
      if (content.kind === "chunks") this.#countChunks(content.chunks);
    };
    const bucket = this.#buckets.get(bucketId);
    if (bucket === undefined) return { removal: this.#ifDeleted(bucketId, [key]), count };
    const isExpired = this.#startedMs - modifiedMs >= (bucket.expiryDays ?? Infinity) * DAY_MS;
    if (!isExpired) return { removal: undefined, count };
    const conditions = [bucket.unchanged, { key, equals: value }];
    return { removal: { conditions, set: [], remove: [key] }, count };
  }

  async #judgeParts(page: readonly IndexEntry[]): Promise<readonly Verdict[]> {
    const parts = page.map(({ key, value }): ScannedPart => {
      const { uploadId, number } = parsePartKey(key);
      return { key, uploadId, number, part: PART.decode(value) };
    });
    const sets = [...Map.groupBy(parts, ({ uploadId }) => uploadId).values()];
    return (await mapBounded(sets, (set) => this.#judgeSet(set))).flat();
  }

  /**
   * The parts of one upload. Complete can run between the two reads, which then find neither the
   * object nor the upload; the conditions repeat both reads at one instant.
   */
  async #judgeSet(set: readonly ScannedPart[]): Promise<readonly Verdict[]> {
    const [first] = set;
    if (first === undefined) return [];
    const { index } = this.#context;
    const { uploadId } = first;
    const { bucketId, key } = first.part;
    const counting = (parts: readonly ScannedPart[]) => (): void => {
      for (const { part } of parts) this.#countChunks(part.chunks);
    };
    const owner = objectKey(bucketId, key);
    const value = await index.get(owner);
    const object = value === undefined ? undefined : OBJECT.decode(value);
    const { needed = [], others = [] } = Object.groupBy(set, ({ number }) =>
      object !== undefined && needsPart(object, uploadId, number) ? "needed" : "others",
    );
    const kept: Verdict = { removal: undefined, count: counting(needed) };
    if (others.length === 0) return [kept];
    const upload = uploadKey(bucketId, key, uploadId);
    if ((await index.get(upload)) !== undefined) {
      for (const { part } of others) this.#usageOf(bucketId).uploadBytes += part.sizeBytes;
      return [{ removal: undefined, count: counting(set) }];
    }
    const conditions = [
      { key: upload, equals: undefined },
      { key: owner, equals: value },
    ];
    const removal = { conditions, set: [], remove: others.map((one) => one.key) };
    return [kept, { removal, count: counting(others) }];
  }

  /** Removes the receipts of gateways without a heartbeat. Removing a receipt is always safe. */
  async #removeReceipts(): Promise<void> {
    const heartbeats = await this.#term.all(PREFIX.gateway);
    const alive = new Set(heartbeats.map(({ key }) => key.slice(PREFIX.gateway.length)));
    await this.#pass(PREFIX.receipt, (page) =>
      page
        .filter(({ key }) => !alive.has(key.split("/")[1] ?? ""))
        .map(({ key }) => ({ removal: { conditions: [], set: [], remove: [key] } })),
    );
  }

  async #recordUsage(): Promise<void> {
    const scannedMs = this.#startedMs;
    const records = [...this.#usage].map(([id, { objects, bytes, uploadBytes }]) => ({
      conditions: [{ key: liveBucketKey(id), equals: LIVE }],
      set: [{ key: usageKey(id), value: USAGE.encode({ objects, bytes, uploadBytes, scannedMs }) }],
      remove: [],
    }));
    await commitProposals(this.#term, records);
  }

  #usageOf(bucketId: string): Usage {
    const usage = this.#usage.get(bucketId) ?? { objects: 0, bytes: 0, uploadBytes: 0 };
    this.#usage.set(bucketId, usage);
    return usage;
  }

  #countChunks(chunks: readonly Chunk[]): void {
    for (const { segment, storedBytes, tableBytes = 0 } of chunks) {
      const bytes = storedBytes + tableBytes;
      const aligned = Math.ceil(bytes / CHUNK_ALIGNMENT_BYTES) * CHUNK_ALIGNMENT_BYTES;
      this.#liveBytes.set(segment.name, (this.#liveBytes.get(segment.name) ?? 0) + aligned);
    }
  }
}
