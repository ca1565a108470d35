import { parseJournalVolumeName } from "#api/workload/s3/s3-journal.ts";
import {
  BUCKET,
  type Chunk,
  liveBucketKey,
  OBJECT,
  type ObjectEntry,
  objectKey,
  parseObjectKey,
  parsePartKey,
  parseUploadKey,
  parseVersionKey,
  PART,
  partKey,
  PREFIX,
  SEGMENT,
  segmentKey,
  stackKey,
  STORE_KEY,
  UPLOAD,
  uploadKey,
  VERSION,
  versionKey,
} from "#workloads/core/s3/layout/entries.ts";
import type { IndexBatch, IndexEntry } from "#workloads/s3/index/port.ts";
import { DAY_MS } from "#workloads/s3/sweeper/options.ts";
import { ELECTION_KEY } from "#workloads/s3/sweeper/records.ts";
import type { SegmentCall } from "#workloads/s3/testing/memory-segments.ts";

import type { Scene, Sender } from "./scene.ts";
import { RECLAIM_DELAY_MS, SKEW_MS, SWEEPER_TUNING } from "./tuning.ts";
import { VersionJudge } from "./versions.ts";

type Value = Uint8Array | undefined;

/** The object in an entry of any kind, unless the entry is only a summary. */
export function objectOf(key: string, value: Value): ObjectEntry | undefined {
  if (value === undefined) return undefined;
  if (key.startsWith(PREFIX.version)) return VERSION.decode(value).object;
  const object = key.startsWith(PREFIX.object) ? OBJECT.decode(value) : undefined;
  return object?.slot === undefined ? object : undefined;
}

/** The chunks that an entry of any kind refers to. */
export function chunksOf(key: string, value: Value): readonly Chunk[] {
  if (value === undefined) return [];
  if (key.startsWith(PREFIX.part)) return PART.decode(value).chunks;
  const content = objectOf(key, value)?.content;
  return content?.kind === "chunks" ? content.chunks : [];
}

/**
 * Sees every batch and every call of the disks at the instant of its effect, and checks the
 * invariants that concern one instant. It shares only the entries' formats with store and sweeper.
 */
export class Judge {
  /** Called with the key of each object that a batch sets or removes. */
  readonly watchers = new Set<(key: string, exists: boolean) => void>();
  readonly versions: VersionJudge;
  readonly #world: Scene;
  /** By segment: the id that the index has recorded; undefined while it has only the name. */
  readonly #recorded = new Map<string, string | undefined>();
  /** By segment: when it was last sealed or lost a reference. */
  readonly #usedMs = new Map<string, number>();

  constructor(world: Scene) {
    this.#world = world;
    this.versions = new VersionJudge(world);
  }

  /** `before` has the previous value of each key that the batch has changed. */
  committed(sender: Sender, batch: IndexBatch, before: ReadonlyMap<string, Value>): void {
    const world = this.#world;
    if (batch.set.length > 0 && world.index.getNow(STORE_KEY) === undefined) {
      world.violate("empty-index", `the ${sender} wrote ${batch.set[0]?.key} to an empty index`);
    }
    if (sender === "sweeper" && batch.conditions.every(({ key }) => key !== ELECTION_KEY)) {
      world.violate("election", "a batch of the sweeper is not conditional on its election");
    }
    this.versions.committed(sender, before);
    for (const [key, old] of before) {
      const value = world.index.getNow(key);
      if (key.startsWith(PREFIX.segment) && value !== undefined) this.#segmentSet(key, old, value);
      if (key.startsWith(PREFIX.upload) && sender === "sweeper") this.#uploadRemoved(key, old);
      if (![PREFIX.object, PREFIX.version, PREFIX.part].some((one) => key.startsWith(one)))
        continue;
      this.#referencesChanged(sender, key, before, value);
      if (key.startsWith(PREFIX.part)) {
        this.#partChanged(sender, key, old, value);
        continue;
      }
      this.checkObject(key);
      if (key.startsWith(PREFIX.version)) continue;
      for (const watcher of this.watchers) watcher(key, value !== undefined);
      if (sender === "sweeper" && old !== undefined) this.#objectSwept(key, old, value);
    }
  }

  beforeSegmentCall({ kind, name }: SegmentCall): void {
    const world = this.#world;
    if (parseJournalVolumeName(name) !== undefined) return;
    const volume = world.disks.volumes.get(name);
    if (kind === "create" && !this.#recorded.has(name)) {
      world.violate("recorded", `${name} is created before the index has its name`);
    }
    if (volume === undefined) return;
    if (kind === "append" && this.#recorded.get(name) !== volume.id) {
      world.violate("recorded", `${name} is written before the index has its id`);
    }
    if (kind === "remove" && volume.chunks.size > 0) this.#removing(name);
  }

  /** Checks that a recovery has sealed every segment. */
  recovered(): void {
    for (const { key, value } of this.#world.index.entries(PREFIX.segment)) {
      const name = key.slice(PREFIX.segment.length);
      if (!this.#usedMs.has(name)) this.#usedMs.set(name, this.#world.wallMs);
      if (SEGMENT.decode(value).state !== "sealed") this.#world.violate("open", `${key} is open`);
    }
  }

  /** Checks the restored index, and returns the ETag of each object. */
  restored(): readonly (readonly [string, string])[] {
    for (const { key } of this.#world.index.entries(PREFIX.version)) {
      const place = parseVersionKey(key);
      this.checkObject(key);
      if (this.#isLive(place.bucketId)) this.versions.checkStack(place.bucketId, place.key);
    }
    return this.#world.index.entries(PREFIX.object).map(({ key, value }) => {
      this.checkObject(key);
      return [key, OBJECT.decode(value).etag];
    });
  }

  /** The disks hold exactly the bytes that belong to the object's ETag, if it exists. */
  checkObject(key: string): void {
    const { index, contents } = this.#world;
    const object = objectOf(key, index.getNow(key));
    if (object === undefined) return;
    const { etag, content } = object;
    const entries =
      content.kind === "chunks"
        ? [key]
        : content.runs.flatMap(([first, length]) =>
            Array.from({ length }, (_, at) => partKey(content.uploadId, first + at)),
          );
    const text = entries.map((one) => this.#textOf(chunksOf(one, index.getNow(one)))).join("");
    if (text === contents.get(etag)) return;
    const what = `${key} with ETag ${etag} holds "${text}", not "${contents.get(etag)}"`;
    this.#world.violate(content.kind === "chunks" ? "durable" : "parts", what);
  }

  #textOf(chunks: readonly Chunk[]): string {
    const { volumes } = this.#world.disks;
    const textOf = ({ segment, offset }: Chunk): string =>
      String.fromCharCode(...(volumes.get(segment.name)?.chunks.get(offset) ?? []));
    return chunks.map(textOf).join("");
  }

  #segmentSet(key: string, old: Value, value: Uint8Array): void {
    const name = key.slice(PREFIX.segment.length);
    const { id, state, unreferencedMs } = SEGMENT.decode(value);
    const previous = old === undefined ? undefined : SEGMENT.decode(old).state;
    this.#recorded.set(name, id ?? this.#recorded.get(name));
    const wasUnsealed = previous === "open" || previous === "creating";
    if (state === "sealed" && wasUnsealed) this.#usedMs.set(name, this.#world.wallMs);
    const wasSpare = old !== undefined && SEGMENT.decode(old).spare === true;
    if (state === "open" && previous !== "creating" && !wasSpare) {
      this.#world.violate("open", `${name} is opened in the state ${previous}`);
    }
    // The second scan would hide a wrong mark. Only a restore may make one wrong.
    if (unreferencedMs === undefined || this.#world.history.era > 0) return;
    const user = this.#world.index.entries().find((entry) => refersTo(name, entry));
    if (user !== undefined) this.#world.violate("reclaim", `${name} is marked under ${user.key}`);
  }

  #referencesChanged(
    sender: Sender,
    key: string,
    before: ReadonlyMap<string, Value>,
    value: Value,
  ): void {
    const world = this.#world;
    const old = before.get(key);
    const place = key.startsWith(PREFIX.version) ? parseVersionKey(key) : undefined;
    // An object from before versioning brings its references to the versions.
    const origin = place && objectKey(place.bucketId, place.key);
    const had = [...chunksOf(key, old), ...(origin ? chunksOf(origin, before.get(origin)) : [])];
    for (const { segment } of had) this.#usedMs.set(segment.name, world.wallMs);
    if (value === undefined) return;
    for (const { segment, offset } of chunksOf(key, value)) {
      if (had.some((one) => one.segment.name === segment.name && one.offset === offset)) continue;
      const entry = world.index.getNow(segmentKey(segment.name));
      const known = entry === undefined ? undefined : SEGMENT.decode(entry);
      if (known?.state === "open" && known.spare !== true) continue;
      world.violate("open", `${key} gets a reference to ${segment.name}, which is not open`);
    }
    if (sender === "store") {
      const { bucketId } = key.startsWith(PREFIX.part) ? PART.decode(value) : parseObjectKey(key);
      // One batch can hold a write and the deletion of its bucket that follows it.
      const wasLive = before.get(liveBucketKey(bucketId)) !== undefined || this.#isLive(bucketId);
      if (!wasLive) world.violate("open", `${key} is written to a deleted bucket`);
      return;
    }
    if (place !== undefined && before.has(stackKey(place.bucketId, place.key))) return;
    world.count("compacted");
    if (old === undefined || meaningOf(key, old) !== meaningOf(key, value)) {
      world.violate("unchanged", `compaction has replaced ${key}, which had changed`);
    }
  }

  #partChanged(sender: Sender, key: string, old: Value, value: Value): void {
    const world = this.#world;
    const either = value ?? old;
    if (either === undefined) return;
    const part = PART.decode(either);
    this.checkObject(objectKey(part.bucketId, part.key));
    for (const one of world.index.entries(versionKey(part.bucketId, part.key, "")))
      this.checkObject(one.key);
    if (value !== undefined) return;
    if (sender === "sweeper") world.count("orphan-removed");
    const upload = uploadKey(part.bucketId, part.key, parsePartKey(key).uploadId);
    if (world.index.getNow(upload) !== undefined) {
      world.violate("parts", `${key} is removed while its upload is open`);
    }
  }

  #objectSwept(key: string, old: Uint8Array, value: Value): void {
    if (value !== undefined) return;
    const world = this.#world;
    world.history.begin("sweeper", key, { kind: "write", value: "" })("done");
    const { bucketId } = parseObjectKey(key);
    const buckets = world.index.entries(PREFIX.bucket).map((one) => BUCKET.decode(one.value));
    const bucket = buckets.find(({ id }) => id === bucketId);
    world.count(bucket === undefined ? "bucket-swept" : "expired");
    if (bucket === undefined) return;
    const ageMs = world.wallMs - OBJECT.decode(old).modifiedMs;
    if (ageMs + SKEW_MS < (bucket.settings.expiryDays ?? Infinity) * DAY_MS) {
      world.violate("expiry", `${key} is removed at the age of ${ageMs} ms`);
    }
  }

  #uploadRemoved(key: string, old: Value): void {
    if (old === undefined || !this.#isLive(parseUploadKey(key).bucketId)) return;
    this.#world.count("upload-expired");
    const ageMs = this.#world.wallMs - UPLOAD.decode(old).createdMs;
    if (ageMs + SKEW_MS < SWEEPER_TUNING.uploadAgeMs) {
      this.#world.violate("expiry", `an upload is aborted at the age of ${ageMs} ms`);
    }
  }

  #removing(name: string): void {
    const world = this.#world;
    world.count("reclaimed");
    const usedMs = this.#usedMs.get(name);
    if (usedMs === undefined) {
      world.violate("recorded", `${name} is deleted although the index has never sealed it`);
    } else if (world.wallMs - usedMs + SKEW_MS < RECLAIM_DELAY_MS) {
      world.violate("reclaim", `${name} is deleted ${world.wallMs - usedMs} ms after its last use`);
    }
    const refers = (entry: IndexEntry): boolean => refersTo(name, entry);
    const user = world.index.entries().find(refers);
    if (user !== undefined) world.violate("reclaim", `${name} is deleted under ${user.key}`);
    if (world.hasBackups && (world.backup?.entries.some(refers) ?? true)) {
      world.violate("backup", `${name} is deleted, but no good backup does without it`);
    }
  }

  #isLive(bucketId: string): boolean {
    return this.#world.index.getNow(liveBucketKey(bucketId)) !== undefined;
  }
}

function refersTo(name: string, { key, value }: IndexEntry): boolean {
  return chunksOf(key, value).some(({ segment }) => segment.name === name);
}

/** Returns an entry's content without the locations of its chunks. */
function meaningOf(key: string, value: Uint8Array): string {
  const entry = key.startsWith(PREFIX.part) ? PART.decode(value) : objectOf(key, value);
  const version = key.startsWith(PREFIX.version) ? VERSION.decode(value) : undefined;
  return JSON.stringify({
    ...entry,
    of: { ...version, object: undefined },
    chunks: undefined,
    content: undefined,
  });
}
