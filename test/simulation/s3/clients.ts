import type { Dice } from "#controllers/runtime/testing/simulation/dice.ts";
import { objectKey, objectPrefix } from "#workloads/core/s3/layout/entries.ts";
import { isRefusal, StoreError } from "#workloads/s3/store/index.ts";
import type {
  Body,
  Bucket,
  Deleted,
  ObjectInfo,
  ObjectStore,
  OpenObject,
  Refusal,
  UploadRef,
  WriteConditions,
} from "#workloads/s3/store/index.ts";

import { type Target, VersionClients } from "./version-clients.ts";
import type { World } from "./world.ts";

/** The bucket names. Objects in the second bucket expire. */
export const BUCKETS = ["main", "brief"] as const;
/** The keys. The last two sort in the opposite order in UTF-16. */
const KEYS = ["a", "b", "c", "d/1", "d/2", "e", "f", "g", "h", "i", "\uffee", "\u{1f600}"];
/** After this time a client stops waiting, and its request goes on unobserved. */
const PATIENCE_MS = 2000;

interface Upload {
  readonly bucket: Bucket;
  readonly ref: UploadRef;
  /** The ETag of each part that was acknowledged. */
  readonly parts: Map<number, string>;
}

class BadDigest extends Error {}

/** Clients that write, read, copy, delete and list a few keys through any gateway. */
export class Clients {
  acknowledged = 0;
  readonly #world: World;
  readonly #dice: Dice;
  readonly #versions: VersionClients;
  readonly #uploads: Upload[] = [];
  /** The last ETag that any client was told, by the key in the index. */
  readonly #seen = new Map<string, string>();
  readonly #requests = [
    { weight: 8, run: (target: Target) => this.#put(target, this.#newText()) },
    { weight: 4, run: (target: Target) => this.#get(target) },
    { weight: 2, run: (target: Target) => this.#delete(target) },
    { weight: 1, run: (target: Target) => this.#copy(target) },
    { weight: 2, run: (target: Target) => this.#copyOntoItself(target) },
    { weight: 1, run: (target: Target) => this.#list(target) },
    { weight: 8, run: (target: Target) => this.#multipart(target) },
    { weight: 2, run: (target: Target) => this.#versions.list(target) },
    { weight: 2, run: (target: Target) => this.#versions.delete(target) },
    { weight: 2, run: (target: Target) => this.#get(target, this.#versions.open(target)) },
  ];
  #names = 0;

  constructor(world: World, dice: Dice) {
    this.#world = world;
    this.#dice = dice;
    this.#versions = new VersionClients(world, dice);
  }

  /** Runs one client, which sends requests until `untilMs`. */
  async work(untilMs: number): Promise<void> {
    const { time } = this.#world;
    while (time.nowMs < untilMs) {
      await Promise.race([this.#request(), time.sleep(PATIENCE_MS)]);
      await time.sleep(this.#dice.int(0, this.#dice.pick([30, 1500])));
    }
  }

  /** Reads every key through one gateway. No read may fail. */
  async readAll(store: ObjectStore): Promise<void> {
    for (const name of BUCKETS) {
      const bucket = await store.getBucket(name);
      if (bucket === undefined) continue;
      for (const key of KEYS) {
        const object = await this.#open({ store, bucket, key });
        if (object !== undefined) await this.#read(object, 0, object.info.sizeBytes);
      }
    }
  }

  async #request(): Promise<void> {
    const [world, dice] = [this.#world, this.#dice];
    if (world.gateways.length === 0) return;
    const store = dice.pick(world.gateways).store.objects;
    try {
      const found = await store.getBucket(BUCKETS[dice.chance(0.8) ? 0 : 1]);
      const bucket = found && { ...found, protectVersions: dice.chance(0.2) };
      // Half of the requests meet on two keys, and the other keys keep their objects for long.
      const key = dice.pick(dice.chance(0.5) ? KEYS.slice(0, 2) : KEYS);
      if (bucket !== undefined) await dice.weighted(this.#requests).run({ store, bucket, key });
    } catch (cause: unknown) {
      if (cause instanceof StoreError)
        world.count(`told-${cause.code.toLowerCase().replace("outcome_", "")}`);
      else if (!(cause instanceof BadDigest)) throw cause;
    }
  }

  #newName(): string {
    return `e${(this.#names += 1)}`;
  }

  #newText(): string {
    const word = `${this.#newName()}.`;
    const words = Array.from({ length: 6 }, (_, at) => `${word}${at}`);
    return words.join("").slice(0, this.#dice.int(0, this.#dice.pick([8, 30])));
  }

  #body(text: string, etag: string): Body {
    const [{ time, contents }, dice] = [this.#world, this.#dice];
    const isBad = dice.chance(0.04);
    if (!isBad) contents.set(etag, text);
    async function* pieces(): AsyncGenerator<Uint8Array> {
      for (let at = 0; at < text.length; at += 11) {
        if (dice.chance(0.04)) await time.sleep(dice.int(0, 9000));
        yield Buffer.from(text.slice(at, at + 11));
      }
    }
    const digests = (): { etag: string } => {
      if (isBad) throw new BadDigest();
      return { etag };
    };
    return { bytes: pieces(), sizeBytes: dice.chance(0.5) ? text.length : undefined, digests };
  }

  /** Sends a write, perhaps with a condition, and records it. The empty ETag is a delete. */
  async #write(
    { bucket, key: name }: Target,
    etag: string,
    send: (conditions: WriteConditions) => Promise<Deleted | ObjectInfo | Refusal | undefined>,
  ): Promise<void> {
    const key = objectKey(bucket.id, name);
    const { protectedEtags, bucketIds } = this.#world.judge.versions;
    // An upload may be completed twice under one ETag, so only PUTs count as protected.
    if (bucket.protectVersions === true && /^e\d+$/u.test(etag)) protectedEtags.add(etag);
    const choice = this.#dice.pick(etag === "" ? [0, 0, 1] : [0, 0, 0, 1, 2]);
    const expect = [undefined, this.#seen.get(key), ""][choice];
    const finish = this.#world.history.begin("client", key, { kind: "write", value: etag, expect });
    try {
      const result = await send(expect === "" ? { ifNoneMatch: "*" } : { ifMatch: expect });
      if (result !== undefined && isRefusal(result)) {
        const byCondition = ["PreconditionFailed", "NoSuchKey"].includes(result.refused);
        finish(byCondition ? "refused" : undefined);
        return;
      }
      finish("done");
      this.acknowledged += 1;
      if (etag !== "") this.#seen.set(key, etag);
    } catch (cause: unknown) {
      const code = cause instanceof StoreError ? cause.code : undefined;
      if (code !== "OUTCOME_UNKNOWN") finish();
      const addsMarker = bucketIds.has(bucket.id) && "index-full" in this.#world.counts;
      if (code === "FULL" && etag === "" && !addsMarker)
        this.#world.violate("full", "a delete found no room");
      throw cause;
    }
  }

  #put(target: Target, text: string): Promise<void> {
    const [{ store, bucket, key }, etag] = [target, this.#newName()];
    return this.#write(target, etag, (conditions) =>
      store.put(bucket, key, this.#body(text, etag), { headers: [], conditions }),
    );
  }

  #delete(target: Target): Promise<void> {
    const { store, bucket, key } = target;
    return this.#write(target, "", (conditions) => store.delete(bucket, key, conditions));
  }

  async #open({ store, bucket, key }: Target): Promise<OpenObject | undefined> {
    const finish = this.#world.history.begin("client", objectKey(bucket.id, key), { kind: "read" });
    const object = await store.open(bucket, key);
    finish(object?.info.etag ?? "");
    return object;
  }

  async #read(object: OpenObject, start: number, end: number): Promise<string> {
    const { etag } = object.info;
    const text = Buffer.concat(await Array.fromAsync(object.read(start, end))).toString();
    if (text !== this.#world.contents.get(etag)?.slice(start, end)) {
      this.#world.violate("version", `bytes ${start} to ${end} of ${etag} are "${text}"`);
    }
    return text;
  }

  async #get(target: Target, opening = this.#open(target)): Promise<void> {
    const dice = this.#dice;
    const object = await opening;
    if (object === undefined) return;
    if (dice.chance(0.2)) await this.#world.time.sleep(dice.int(0, 15_000));
    const start = dice.chance(0.7) ? 0 : dice.int(0, object.info.sizeBytes);
    await this.#read(object, start, object.info.sizeBytes);
  }

  async #copy(target: Target): Promise<void> {
    const source = await this.#open(target);
    if (source === undefined) return;
    const text = await this.#read(source, 0, source.info.sizeBytes);
    await this.#put({ ...target, key: this.#dice.pick(KEYS) }, text);
  }

  /**
   * Copies an object onto itself. The ETag stays, so the history only notices if an old version
   * comes back.
   */
  async #copyOntoItself(target: Target): Promise<void> {
    const source = await this.#open(target);
    if (source === undefined || target.bucket.versioning !== undefined) return;
    await target.store.replaceHeaders(target.bucket, source, [["x-amz-meta-n", this.#newName()]]);
  }

  async #multipart({ store, bucket: fresh, key }: Target): Promise<void> {
    const [dice, uploads] = [this.#dice, this.#uploads];
    if (uploads.length === 0 || dice.chance(0.08)) {
      const ref = await store.createUpload(fresh, key, { headers: [] });
      if (!isRefusal(ref)) uploads.unshift({ bucket: fresh, ref, parts: new Map() });
      uploads.splice(2);
      return;
    }
    const upload = dice.pick(uploads);
    const { bucket, ref, parts } = upload;
    if (parts.size === 0 || dice.chance(0.6)) return this.#putPart(store, upload);
    if (dice.chance(0.7)) uploads.splice(uploads.indexOf(upload), 1);
    if (dice.chance(0.15)) return void (await store.abort(bucket, ref));
    const chosen = [...parts]
      .filter((_, at) => at === 0 || dice.chance(0.8))
      .map(([number, etag]) => ({ number, etag }))
      .sort((a, b) => a.number - b.number);
    const { contents } = this.#world;
    const etag = chosen.map((part) => part.etag).join("+") + "+";
    contents.set(etag, chosen.map((part) => contents.get(part.etag)).join(""));
    const complete = this.#write({ store, bucket, key: ref.key }, etag, async (conditions) => {
      const request = { parts: chosen, conditions, finish: () => ({ etag }) };
      return store.complete(bucket, ref, request);
    });
    // A part that is sent again races with Complete.
    await Promise.all([complete, dice.chance(0.3) ? this.#putPart(store, upload) : undefined]);
  }

  async #putPart(store: ObjectStore, { bucket, ref, parts }: Upload): Promise<void> {
    const [number, etag] = [this.#dice.int(1, 3), this.#newName()];
    const part = await store.putPart(bucket, ref, number, this.#body(`${this.#newText()};`, etag));
    if (!isRefusal(part)) parts.set(number, etag);
  }

  async #list({ store, bucket }: Target): Promise<void> {
    const world = this.#world;
    const [prefix, { era }] = [objectPrefix(bucket.id), world.history];
    const delimiter = this.#dice.pick(["", "/"]);
    const nameOf = (key: string): string =>
      key.slice(prefix.length).replace(/\/.*/u, (rest) => (delimiter === "" ? rest : "/"));
    const always = new Set(world.index.entries(prefix).map(({ key }) => key));
    const ever = new Set(always);
    const watcher = (key: string, exists: boolean): unknown =>
      exists ? key.startsWith(prefix) && ever.add(key) : always.delete(key);
    const listed: string[] = [];
    world.judge.watchers.add(watcher);
    try {
      for (let after: string | undefined = ""; after !== undefined;) {
        const limit = this.#dice.int(1, 5);
        const page = await store.list(bucket, { prefix: "", delimiter, after, limit });
        const keys = page.items.map(({ key }) => key);
        listed.push(...(page.prefixes.length === 0 ? keys : inOrder([...keys, ...page.prefixes])));
        after = page.next?.after;
      }
    } finally {
      world.judge.watchers.delete(watcher);
    }
    // The watchers see neither a restore nor the batches of a recovery.
    if (era !== world.history.era || world.isRecovering) return;
    const possible = new Set([...ever].map(nameOf));
    const want = inOrder([
      ...[...always].map(nameOf),
      ...listed.filter((one) => possible.has(one)),
    ]);
    if (listed.join() !== want.join())
      world.violate("listing", `${listed.join()}, not ${want.join()}`);
  }
}

function inOrder(names: readonly string[]): readonly string[] {
  return [...new Set(names)].sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
}
