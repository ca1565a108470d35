import { assert } from "#api/base/index.ts";
import type { S3BucketReport, S3StoreReport } from "#api/workload/s3/s3-admin.ts";
import {
  ACCESS_KEY,
  type AccessKeyEntry,
  accessKeyKey,
  BUCKET,
  BUCKET_ID_LENGTH,
  type BucketEntry,
  bucketKey,
  type BucketSettings,
  GATEWAY,
  gatewayKey,
  liveBucketKey,
  liveValue,
  PREFIX,
  STORE,
  STORE_KEY,
  USAGE,
  usageKey,
  VERSIONS_FORMAT,
} from "#workloads/core/s3/layout/entries.ts";

import type { IndexBatch } from "../index/port.ts";
import type { Committer } from "./committer.ts";
import {
  type Context,
  contended,
  failureOf,
  randomHex,
  readMarker,
  translated,
} from "./context.ts";
import { checkPassphrase } from "./key-check.ts";
import { isName, Lookup } from "./lookup.ts";
import { StoreError } from "./object-store.ts";
import type { Pool } from "./pool.ts";
import { scanAll } from "./scan.ts";

/** By this many failed probes, the other gateways have recorded an outage that they share. */
const CUT_OFF_PROBES = 3;
/** A heartbeat that has not changed for this long may be that of a gateway that has died. */
const WITNESS_MS = 60_000;

const NO_CHANGE: IndexBatch = { conditions: [], set: [], remove: [] };
const ATTEMPTS = 8;
const STORE_ID_LENGTH = 32;

/**
 * The operations that the operator performs on a store through a gateway's admin port. Every call
 * is idempotent and throws StoreError. Only `initialize` writes to an empty index, because a
 * restore needs it empty. The names that are put have 1 to 128 characters.
 */
export class StoreAdmin {
  readonly buckets: Lookup<BucketEntry>;
  readonly keys: Lookup<AccessKeyEntry>;
  readonly #context: Context;
  readonly #committer: Committer;
  readonly #pool: Pool;
  /**
   * The heartbeats of the other gateways that reach a target, and the monotonic time at which each
   * was last seen to change. `isCutOff` replaces them while probes fail, and else clears them.
   */
  #witnesses = new Map<string, { readonly beat: number; readonly changedMs: number }>();

  constructor(context: Context, committer: Committer, pool: Pool) {
    this.#context = context;
    this.#committer = committer;
    this.#pool = pool;
    this.buckets = new Lookup(context, bucketKey, BUCKET);
    this.keys = new Lookup(context, accessKeyKey, ACCESS_KEY);
  }

  /** The state of the index and of this gateway's segments. Failures are part of the result. */
  async status(): Promise<Pick<S3StoreReport, "index" | "message" | "writeProblem">> {
    try {
      await readMarker(this.#context.index);
    } catch (cause: unknown) {
      const error = failureOf(cause);
      if (!(error instanceof StoreError)) throw cause;
      if (error.code === "UNINITIALIZED") return { index: "Empty" };
      return { index: "Unavailable", message: error.message };
    }
    const { writeProblem } = this.#pool;
    return writeProblem === undefined ? { index: "Ready" } : { index: "Ready", writeProblem };
  }

  /** Why this gateway cannot use the key of an initialized store; undefined if it can. */
  async passphraseProblem(): Promise<string | undefined> {
    try {
      await checkPassphrase(this.#context);
      return undefined;
    } catch (cause: unknown) {
      if (cause instanceof StoreError && cause.code === "UNAVAILABLE") return cause.message;
      throw failureOf(cause);
    }
  }

  /**
   * Whether this gateway reaches no target while another does. In an outage of all targets no
   * gateway is cut off, because none would serve better. Call it regularly: another gateway counts
   * only once its heartbeat has changed between two calls, so no clocks are compared.
   */
  async isCutOff(): Promise<boolean> {
    const { index, segments, clock } = this.#context;
    const { failedProbes = 0 } = segments;
    const heartbeats =
      failedProbes === 0 ? [] : await translated(Array.fromAsync(scanAll(index, PREFIX.gateway)));
    const [earlier, nowMs] = [this.#witnesses, clock.monotonicMs()];
    this.#witnesses = new Map();
    for (const { key, value } of heartbeats) {
      const { reachesTarget, beat } = GATEWAY.decode(value);
      if (reachesTarget !== true || key === gatewayKey(this.#pool.gatewayId ?? "")) continue;
      const last = earlier.get(key) ?? { beat, changedMs: -Infinity };
      this.#witnesses.set(key, last.beat === beat ? last : { beat, changedMs: nowMs });
    }
    const isFresh = [...this.#witnesses.values()].some((one) => nowMs - one.changedMs < WITNESS_MS);
    return failedProbes >= CUT_OFF_PROBES && isFresh;
  }

  /** Whether this gateway holds keys that the passphrase's Secret no longer gives. */
  async isSecretWrong(): Promise<boolean> {
    const { keys } = this.#context.segments;
    return keys !== undefined && !(await translated(keys.ring.canReopen()));
  }

  /**
   * Why some gateway cannot accept uploads, according to the other gateways' heartbeats. All
   * gateways report the same problem. The problem of a killed gateway counts until the sweeper
   * removes its heartbeat.
   */
  async anyWriteProblem(): Promise<string | undefined> {
    const { gatewayId = "", writeProblem: own } = this.#pool;
    try {
      for await (const { key, value } of scanAll(this.#context.index, PREFIX.gateway)) {
        const problem = key === gatewayKey(gatewayId) ? own : GATEWAY.decode(value).writeProblem;
        if (problem !== undefined) return problem;
      }
      return own;
    } catch (cause: unknown) {
      throw failureOf(cause);
    }
  }

  /** Sets the store's marker, unless segments exist: then the index must be restored. */
  initialize(): Promise<"done" | "segments-exist"> {
    return translated(this.#initialize());
  }

  /** Creates a bucket or changes its settings. Versioning waits for older gateways to be gone. */
  putBucket(name: string, settings: BucketSettings): Promise<"done" | "other-owner"> {
    assert(isName(name), "a bucket's name has 1 to 128 characters");
    const { rng, clock } = this.#context;
    return this.#changeBucket(name, settings.owner, async (current) => {
      const id = current?.id ?? randomHex(rng, BUCKET_ID_LENGTH);
      const createdMs = current?.createdMs ?? clock.nowMs();
      const versioning = settings.versioning ?? current?.versioning;
      const value = BUCKET.encode({ id, createdMs, settings, versioning });
      const live = { key: liveBucketKey(id), value: liveValue(versioning) };
      const { conditions, set } = versioning === undefined ? NO_CHANGE : await this.#planFormat();
      return { conditions, set: [{ key: bucketKey(name), value }, live, ...set], remove: [] };
    });
  }

  /** Deletes a bucket. The sweeper then removes its objects. */
  deleteBucket(name: string, owner: string): Promise<"done" | "other-owner"> {
    if (!isName(name)) return Promise.resolve("done");
    return this.#changeBucket(name, owner, (current) => {
      if (current === undefined) return NO_CHANGE;
      const { id } = current;
      return {
        conditions: [],
        set: [],
        remove: [bucketKey(name), liveBucketKey(id), usageKey(id)],
      };
    });
  }

  /** A bucket with its usage as of the last scan. */
  async getBucket(name: string): Promise<S3BucketReport | undefined> {
    try {
      const bucket = await this.buckets.read(name);
      if (bucket === undefined) return undefined;
      const { id, settings, versioning } = bucket;
      const report = { id, settings, ...(versioning && { versioning }) };
      const value = await this.#context.index.get(usageKey(id));
      if (value === undefined) return report;
      const { objects, bytes, noncurrent, scannedMs } = USAGE.decode(value);
      return { ...report, usage: { objects, bytes }, ...(noncurrent && { noncurrent }), scannedMs };
    } catch (cause: unknown) {
      throw failureOf(cause);
    }
  }

  /** The buckets that have public prefixes. */
  async listPublicBuckets(): Promise<{ name: string; owner: string }[]> {
    const entries = await translated(Array.fromAsync(scanAll(this.#context.index, PREFIX.bucket)));
    return entries.flatMap(({ key, value }) => {
      const { owner, publicPrefixes } = BUCKET.decode(value).settings;
      return publicPrefixes === undefined ? [] : { name: key.slice(PREFIX.bucket.length), owner };
    });
  }

  /** Records the owner and the grants of an access key. */
  async putKey(accessKeyId: string, settings: AccessKeyEntry): Promise<void> {
    assert(isName(accessKeyId), "an access key id has 1 to 128 characters");
    const set = [{ key: accessKeyKey(accessKeyId), value: ACCESS_KEY.encode(settings) }];
    await translated(this.#committer.commit({ conditions: [], set, remove: [] }));
    this.keys.forget(accessKeyId);
  }

  /** Revokes a key. Every gateway refuses it after `lookupTtlMs`. */
  async deleteKey(accessKeyId: string): Promise<void> {
    if (!isName(accessKeyId)) return;
    const remove = [accessKeyKey(accessKeyId)];
    await translated(this.#committer.commit({ conditions: [], set: [], remove }));
    this.keys.forget(accessKeyId);
  }

  /** Returns a key as it was last stored. */
  getKey(accessKeyId: string): Promise<AccessKeyEntry | undefined> {
    return translated(this.keys.read(accessKeyId));
  }

  /** The ids of all keys. */
  async listKeys(): Promise<string[]> {
    const { index } = this.#context;
    await translated(readMarker(index));
    const entries = await translated(Array.fromAsync(scanAll(index, PREFIX.accessKey)));
    return entries.map(({ key }) => key.slice(PREFIX.accessKey.length));
  }

  async #initialize(): Promise<"done" | "segments-exist"> {
    const { index, segments, rng, clock } = this.#context;
    const isMarked = async (): Promise<boolean> => (await index.get(STORE_KEY)) !== undefined;
    if (await isMarked()) return "done";
    // Another gateway may have initialized the index and created segments meanwhile.
    if ((await segments.list()).length > 0) return (await isMarked()) ? "done" : "segments-exist";
    const value = STORE.encode({ id: randomHex(rng, STORE_ID_LENGTH), createdMs: clock.nowMs() });
    const conditions = [{ key: STORE_KEY, equals: undefined }];
    await index.commit({ conditions, set: [{ key: STORE_KEY, value }], remove: [] });
    return "done";
  }

  /** Raises the marker's format. That stops older gateways, so it waits until they are replaced. */
  async #planFormat(): Promise<IndexBatch> {
    const { index } = this.#context;
    const equals = await readMarker(index);
    const conditions = [{ key: STORE_KEY, equals }];
    const marker = STORE.decode(equals);
    if (marker.hasVersions) return { conditions, set: [], remove: [] };
    for await (const { value } of scanAll(index, PREFIX.gateway)) {
      if ((GATEWAY.decode(value).format ?? 1) >= VERSIONS_FORMAT) continue;
      const text = "versioning waits for a gateway of an older release; finish the store's upgrade";
      throw new StoreError("UNAVAILABLE", text);
    }
    const value = STORE.encode({ ...marker, hasVersions: true });
    return { conditions, set: [{ key: STORE_KEY, value }], remove: [] };
  }

  async #changeBucket(
    name: string,
    owner: string,
    change: (current: BucketEntry | undefined) => IndexBatch | Promise<IndexBatch>,
  ): Promise<"done" | "other-owner"> {
    const key = bucketKey(name);
    try {
      for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
        const equals = await this.#context.index.get(key);
        const current = equals === undefined ? undefined : BUCKET.decode(equals);
        if (current !== undefined && current.settings.owner !== owner) return "other-owner";
        const { conditions, set, remove } = await change(current);
        const outcome = await this.#committer.commit({
          conditions: [{ key, equals }, ...conditions],
          set,
          remove,
        });
        this.buckets.forget(name);
        if (outcome.committed) return "done";
      }
    } catch (cause: unknown) {
      throw failureOf(cause);
    }
    throw contended("the bucket");
  }
}
