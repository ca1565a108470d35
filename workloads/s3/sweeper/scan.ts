// One pass over uploads, objects, versions and parts. It removes garbage, and counts the rest by
// bucket and by segment, so its memory is one page plus a few numbers for each of those.
//
// The pass is no snapshot, but it misses no reference to a segment that was sealed before it began.
// Such a reference appears under a new key in one case only: an object from before versioning moves
// to the versions, which are read later, and never moves again. So a reference that exists at the
// end was either under its key when the pass read that, or among the objects while it read those.
// An entry is left out of the counts only after the index has confirmed its removal.
import {
  BUCKET,
  type BucketEntry,
  type Chunk,
  GATEWAY,
  liveBucketKey,
  liveValue,
  needsPart,
  OBJECT,
  type ObjectEntry,
  objectKey,
  parseObjectKey,
  parsePartKey,
  parseUploadKey,
  parseVersionKey,
  PART,
  PART_OWNER,
  type PartEntry,
  partOwnerKey,
  PREFIX,
  UPLOAD,
  uploadKey,
  uploadTokenKey,
  USAGE,
  usageKey,
  VERSION,
  versionKey,
} from "#workloads/core/s3/layout/entries.ts";

import {
  type IndexBatch,
  type IndexCondition,
  type IndexEntry,
  joinBatches,
} from "../index/port.ts";
import { CHUNK_ALIGNMENT_BYTES } from "../segments/port.ts";
import { keysOfVersion, planAddition, planRemoval } from "../store/versions.ts";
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
  noncurrent?: { objects: number; bytes: number };
}

/** A bucket's settings, which are valid while the condition `unchanged` holds. */
interface ScannedBucket extends BucketEntry {
  readonly unchanged: IndexCondition;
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
export async function scanIndex(context: SweeperContext, term: Term): Promise<ScanResult> {
  const heartbeats = await term.all(PREFIX.gateway);
  const clocksMs = heartbeats.map(({ value }) => GATEWAY.decode(value).sentMs ?? Infinity);
  return new Scan(context, term, Math.min(...clocksMs)).run();
}

class Scan {
  readonly #context: SweeperContext;
  readonly #term: Term;
  readonly #startedMs: number;
  /** Ages count until the earliest clock of all gateways, so one wrong clock expires nothing. */
  readonly #agreedMs: number;
  readonly #buckets = new Map<string, ScannedBucket>();
  readonly #usage = new Map<string, Usage>();
  readonly #liveBytes = new Map<string, number>();

  constructor(context: SweeperContext, term: Term, othersMs: number) {
    this.#context = context;
    this.#term = term;
    this.#startedMs = context.clock.nowMs();
    this.#agreedMs = Math.min(this.#startedMs, othersMs);
  }

  async run(): Promise<ScanResult> {
    for (const { key, value } of await this.#term.all(PREFIX.bucket)) {
      const bucket = BUCKET.decode(value);
      this.#buckets.set(bucket.id, { ...bucket, unchanged: { key, equals: value } });
      this.#usageOf(bucket.id);
    }
    const entries =
      (await this.#pass(PREFIX.upload, (page) => page.map((one) => this.#judgeUpload(one)))) +
      (await this.#pass(PREFIX.object, (page) =>
        mapBounded(page, (one) => this.#judgeObject(one)),
      )) +
      (await this.#pass(PREFIX.version, (page) =>
        mapBounded([...page.entries()], ([at, one]) => this.#judgeVersion(one, page[at + 1])),
      )) +
      (await this.#pass(PREFIX.part, (page) => this.#judgeParts(page)));
    await this.#pass(PREFIX.stack, (page) =>
      page.map(({ key }) => ({ removal: this.#ifDeleted(parseObjectKey(key).bucketId, [key]) })),
    );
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
      // A full index refuses a whole batch that sets an entry, so delete markers go separately.
      const { plain = [], marking = [] } = Object.groupBy(removals, ({ set }) =>
        set.length === 0 ? "plain" : "marking",
      );
      const removed = new Set([
        ...(await commitProposals(this.#term, plain)),
        ...(await commitProposals(this.#term, marking)),
      ]);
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
    const ageMs = this.#agreedMs - UPLOAD.decode(value).createdMs;
    if (ageMs < this.#context.settings.uploadAgeMs) {
      return { removal: this.#ifDeleted(bucketId, remove) };
    }
    return { removal: { conditions: [{ key, equals: value }], set: [], remove } };
  }

  /** With versioning, an object expires as if a client had deleted it. */
  async #judgeObject({ key, value }: IndexEntry): Promise<Verdict> {
    const place = parseObjectKey(key);
    const object = OBJECT.decode(value);
    const count = (): void => {
      this.#usageOf(place.bucketId).objects += 1;
      if (object.slot === undefined) this.#countObject(place.bucketId, object);
    };
    const bucket = this.#buckets.get(place.bucketId);
    if (bucket === undefined) return { removal: this.#ifDeleted(place.bucketId, [key]), count };
    const { settings, versioning, unchanged } = bucket;
    if (!this.#isOlder(object.modifiedMs, settings.expiryDays))
      return { removal: undefined, count };
    const conditions = [unchanged, { key, equals: value }];
    if (versioning === undefined) return { removal: { conditions, set: [], remove: [key] }, count };
    const { batch } = await planAddition(this.#context, place, versioning, undefined);
    return { removal: joinBatches(batch, { conditions }), count };
  }

  /** `next` is the following entry of the page. It spares most delete markers a read. */
  async #judgeVersion(entry: IndexEntry, next: IndexEntry | undefined): Promise<Verdict> {
    const { bucketId, key, slot } = parseVersionKey(entry.key);
    const version = VERSION.decode(entry.value);
    const { object, modifiedMs, replacedMs } = version;
    const isCurrentObject = object !== undefined && replacedMs === undefined;
    const count = (): void => {
      if (object !== undefined) this.#countObject(bucketId, object);
      if (isCurrentObject) return;
      const noncurrent = (this.#usageOf(bucketId).noncurrent ??= { objects: 0, bytes: 0 });
      noncurrent.objects += 1;
      noncurrent.bytes += object?.sizeBytes ?? 0;
    };
    const bucket = this.#buckets.get(bucketId);
    if (bucket === undefined) {
      return { removal: this.#ifDeleted(bucketId, keysOfVersion(entry.key, version)), count };
    }
    const hidesVersions =
      replacedMs === undefined && next?.key.startsWith(versionKey(bucketId, key, "")) === true;
    const isOld = this.#isOlder(replacedMs ?? modifiedMs, bucket.settings.noncurrentExpiryDays);
    if (!isOld || isCurrentObject || hidesVersions) return { removal: undefined, count };
    const plan = await planRemoval(
      this.#context.index,
      { bucketId, key },
      { slot, version, entry },
    );
    // A plan that sets entries would make the version below a marker current.
    if (plan.set.length > 0) return { removal: undefined, count };
    return { removal: joinBatches(plan, { conditions: [bucket.unchanged] }), count };
  }

  #isOlder(sinceMs: number, days = Infinity): boolean {
    return this.#agreedMs - sinceMs >= days * DAY_MS;
  }

  #countObject(bucketId: string, { sizeBytes, content }: ObjectEntry): void {
    this.#usageOf(bucketId).bytes += sizeBytes;
    if (content.kind === "chunks") this.#countChunks(content.chunks);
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
    const { object, unchanged } = await this.#readOwner(first);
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
    const conditions = [{ key: upload, equals: undefined }, ...unchanged];
    const removal = { conditions, set: [], remove: others.map((one) => one.key) };
    return [kept, { removal, count: counting(others) }];
  }

  /**
   * The only object that may need a part, and the conditions that keep it so. They also fail if the
   * bucket has got versions since the pass began.
   */
  async #readOwner({
    uploadId,
    part: { bucketId, key },
  }: ScannedPart): Promise<{ object: ObjectEntry | undefined; unchanged: IndexCondition[] }> {
    const { index } = this.#context;
    const hasVersions = this.#buckets.get(bucketId)?.versioning !== undefined;
    const slot = hasVersions ? await index.get(partOwnerKey(uploadId)) : undefined;
    const owner = slot
      ? versionKey(bucketId, key, PART_OWNER.decode(slot))
      : objectKey(bucketId, key);
    const equals = await index.get(owner);
    return {
      object: equals && (slot ? VERSION.decode(equals).object : OBJECT.decode(equals)),
      unchanged: [
        { key: partOwnerKey(uploadId), equals: slot },
        { key: owner, equals },
      ],
    };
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
    const records = [...this.#usage].map(([id, usage]) => ({
      conditions: [
        { key: liveBucketKey(id), equals: liveValue(this.#buckets.get(id)?.versioning) },
      ],
      set: [{ key: usageKey(id), value: USAGE.encode({ ...usage, scannedMs }) }],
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
