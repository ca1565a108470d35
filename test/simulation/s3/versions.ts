import {
  BUCKET,
  liveBucketKey,
  OBJECT,
  objectKey,
  objectPrefix,
  parseObjectKey,
  parseVersionKey,
  PREFIX,
  STACK,
  stackKey,
  STORE_KEY,
  VERSION,
  versioningOf,
  versionKey,
  versionPrefix,
  VERSIONS_FORMAT,
} from "#workloads/core/s3/layout/entries.ts";
import { DAY_MS } from "#workloads/s3/sweeper/options.ts";

import type { Scene, Sender } from "./scene.ts";
import { SKEW_MS } from "./tuning.ts";

type Before = ReadonlyMap<string, Uint8Array | undefined>;

/** A version as clients know it. The ETag of a delete marker is empty. */
export interface Version {
  readonly key: string;
  readonly id: string;
  readonly etag: string;
}

interface Stored extends Version {
  /** Tells null versions apart, and stays when an object from before versioning moves. */
  readonly identity: string;
  readonly slot?: string;
  readonly isLatest: boolean;
  /** When it was replaced, or else written. */
  readonly sinceMs: number;
}

/** The names of a bucket's versions that existed throughout a request, in order, and at any time. */
export interface Watch {
  readonly bucketId: string;
  readonly always: Set<string>;
  readonly ever: Set<string>;
}

/** The name of a version in a {@link Watch}. Without the ETag, any version with that id has it. */
export function nameOf({ key, id, etag }: Omit<Version, "etag"> & { etag?: string }): string {
  return etag === undefined ? `${key} ${id}` : `${key} ${id} =${etag}`;
}

const namesOf = (versions: readonly Version[]): string[] =>
  versions.flatMap((one) => [nameOf(one), nameOf({ key: one.key, id: one.id })]);

/** Checks each batch's effect on the versions of each key. It shares only formats with the store. */
export class VersionJudge {
  /** The deletions of versions that may take effect. Clients add them, and remove those that ended. */
  readonly asked = new Set<{
    readonly bucketId: string;
    readonly name: string;
    readonly isProtected: boolean;
  }>();
  /** The ETags of the writes that must destroy no version. */
  readonly protectedEtags = new Set<string>();
  /** The buckets that have had versioning. */
  readonly bucketIds = new Set<string>();
  readonly watches = new Set<Watch>();
  readonly #world: Scene;

  constructor(world: Scene) {
    this.#world = world;
  }

  /** Begins a watch, which lasts while it is in `watches`. */
  watch(bucketId: string): Watch {
    const { index } = this.#world;
    const keys = [
      ...index.entries(objectPrefix(bucketId)).map(({ key }) => parseObjectKey(key).key),
      ...index.entries(versionPrefix(bucketId)).map(({ key }) => parseVersionKey(key).key),
    ].sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
    const names = namesOf([...new Set(keys)].flatMap((key) => this.#versionsOf(bucketId, key)));
    const watch = { bucketId, always: new Set(names), ever: new Set(names) };
    this.watches.add(watch);
    return watch;
  }

  committed(sender: Sender, before: Before): void {
    const changed = new Set<string>();
    for (const key of before.keys()) {
      if (key.startsWith(PREFIX.liveBucket)) this.#noteVersioning(key);
      if (key.startsWith(PREFIX.object)) changed.add(key);
      if (!key.startsWith(PREFIX.version)) continue;
      const place = parseVersionKey(key);
      changed.add(objectKey(place.bucketId, place.key));
    }
    for (const indexKey of changed) {
      const { bucketId, key } = parseObjectKey(indexKey);
      const [old, now] = [this.#versionsOf(bucketId, key, before), this.#versionsOf(bucketId, key)];
      for (const watch of this.watches) if (watch.bucketId === bucketId) update(watch, old, now);
      const live = this.#world.index.getNow(liveBucketKey(bucketId));
      if (live === undefined) continue;
      this.checkStack(bucketId, key);
      // A write can share its batch with a change of the versioning that follows it.
      const versioning = versioningOf(before.get(liveBucketKey(bucketId)) ?? live);
      this.#judgeChange({ sender, bucketId, key, versioning, old, now });
    }
  }

  /** The newest version alone is current, the other entries agree, and at most one is null. */
  checkStack(bucketId: string, key: string): void {
    const { index } = this.#world;
    const versions = this.#versionsOf(bucketId, key);
    const [top] = versions;
    const [stack, object] = [stackKey, objectKey].map((keyOf) =>
      index.getNow(keyOf(bucketId, key)),
    );
    const { top: topSlot, nullSlot } = stack === undefined ? {} : STACK.decode(stack);
    const summary = object && OBJECT.decode(object);
    const isSound =
      versions.every(({ isLatest }, at) => isLatest === (at === 0)) &&
      versions.every(({ id, slot }) => id !== "null" || slot === nullSlot) &&
      topSlot === top?.slot &&
      (summary?.etag ?? "") === (top?.etag ?? "") &&
      (summary === undefined || summary.slot === topSlot);
    if (!isSound) this.#world.violate("stack", `${key} has ${JSON.stringify(versions)}`);
  }

  #noteVersioning(liveKey: string): void {
    const { index } = this.#world;
    const live = index.getNow(liveKey);
    if (live === undefined || versioningOf(live) === undefined) return;
    this.bucketIds.add(liveKey.slice(PREFIX.liveBucket.length));
    if (index.getNow(STORE_KEY)?.[0] === VERSIONS_FORMAT) return;
    this.#world.violate("format", "an older release could run on an index with versioning");
  }

  #judgeChange(change: {
    readonly sender: Sender;
    readonly bucketId: string;
    readonly key: string;
    readonly versioning: string | undefined;
    readonly old: readonly Stored[];
    readonly now: readonly Stored[];
  }): void {
    const world = this.#world;
    const { sender, bucketId, key, versioning, old, now } = change;
    const without = (all: readonly Stored[], others: readonly Stored[]): Stored[] =>
      all.filter(({ identity }) => others.every((other) => other.identity !== identity));
    const [added, ...more] = without(now, old);
    const [kept, stayed] = [without(now, without(now, old)), without(old, without(old, now))];
    const isNamedWell = added === undefined || (added.id === "null") === (versioning !== "Enabled");
    const isOnTop = more.length === 0 && (added ?? now[0]) === now[0];
    if (!isNamedWell || !isOnTop || namesOf(kept).join() !== namesOf(stayed).join()) {
      world.violate("versions", `${namesOf(old).join()} became ${namesOf(now).join()}`);
    }
    // Expiry is judged by this time, so it must be that of the replacement.
    const replaced = kept.find(({ identity }) => identity === old[0]?.identity);
    if (added !== undefined && replaced !== undefined && replaced.sinceMs < added.sinceMs) {
      world.violate("versions", `${nameOf(replaced)} ages from before it was replaced`);
    }
    if (added?.slot !== undefined) world.count(`version-added-by-${sender}`);
    if (old[0]?.slot === undefined && kept[0]?.slot !== undefined) world.count("version-moved");
    for (const gone of without(old, now)) {
      const name = nameOf({ key, id: gone.id });
      const asks = [...this.asked].filter((one) => one.bucketId === bucketId && one.name === name);
      const isAsked = asks.some(({ isProtected }) => !isProtected);
      if (sender === "store" && asks.length > 0 && added === undefined && gone.isLatest) {
        const value = now[0]?.etag ?? "";
        world.history.begin("undelete", objectKey(bucketId, key), { kind: "write", value })("done");
        if (now.length > 0) world.count("version-promoted");
      }
      const mayReplace = gone.etag === "" || !this.protectedEtags.has(added?.etag ?? "");
      const isReplaced = gone.id === "null" && added?.id === "null" && mayReplace;
      const isAllowed = sender === "store" ? isAsked : this.#hasExpired(bucketId, gone, old.length);
      if (versioning === undefined || isReplaced || isAllowed) continue;
      world.violate("versions", `the ${sender} has destroyed ${nameOf(gone)}`);
    }
  }

  #hasExpired(bucketId: string, { isLatest, etag, sinceMs }: Stored, versions: number): boolean {
    const world = this.#world;
    const buckets = world.index.entries(PREFIX.bucket).map(({ value }) => BUCKET.decode(value));
    const days = buckets.find(({ id }) => id === bucketId)?.settings.noncurrentExpiryDays;
    const isOld = world.wallMs - sinceMs + SKEW_MS >= (days ?? Infinity) * DAY_MS;
    if (isOld) world.count(isLatest ? "marker-expired" : "version-expired");
    return isOld && (!isLatest || (etag === "" && versions === 1));
  }

  /** The versions of a key, newest first; with `before`, as they were before that batch. */
  #versionsOf(bucketId: string, key: string, before: Before = new Map()): Stored[] {
    const { index } = this.#world;
    const get = (one: string) => (before.has(one) ? before.get(one) : index.getNow(one));
    const prefix = versionKey(bucketId, key, "");
    const keys = [...index.entries(prefix).map((one) => one.key), ...before.keys()];
    const own = [...new Set(keys)].filter((one) => one.startsWith(prefix)).sort();
    const versions = own.flatMap((indexKey): Stored[] => {
      const [value, slot] = [get(indexKey), indexKey.slice(prefix.length)];
      if (value === undefined) return [];
      const { isNull, modifiedMs, replacedMs, object } = VERSION.decode(value);
      const [id, etag, identity] = [
        isNull ? "null" : slot,
        object?.etag ?? "",
        object?.version ?? slot,
      ];
      const [isLatest, sinceMs] = [replacedMs === undefined, replacedMs ?? modifiedMs];
      return [{ key, id, etag, identity, slot, isLatest, sinceMs }];
    });
    const value = get(objectKey(bucketId, key));
    const plain = value && OBJECT.decode(value);
    if (plain === undefined || plain.slot !== undefined) return versions;
    const { etag, version: identity, modifiedMs: sinceMs } = plain;
    return [{ key, id: "null", etag, identity, isLatest: true, sinceMs }, ...versions];
  }
}

function update({ always, ever }: Watch, old: readonly Version[], now: readonly Version[]): void {
  const names = namesOf(now);
  for (const name of namesOf(old)) if (!names.includes(name)) always.delete(name);
  for (const name of names) ever.add(name);
}
