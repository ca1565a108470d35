import { isDeepStrictEqual } from "node:util";

import type { Counter, Histogram } from "prom-client";

import { backoffMs, errorMessage, type Logger } from "#api/base/index.ts";
import type { KindId } from "#api/meta/index.ts";

import { parseList } from "../client/client.ts";
import { ApiError, isStatus, TransportError } from "../client/errors.ts";
import { collectionPath } from "../client/paths.ts";
import { isOutage } from "../client/reachability.ts";
import type { RestClient } from "../client/rest-client.ts";
import type { WatchLine, WatchResponse } from "../client/transport.ts";
import { keyOf, keyText, type Live } from "../kinds/kind.ts";
import type { Metrics } from "../base/metrics.ts";
import { sleep, type CancelTimer, type World } from "../base/timers.ts";
import { partial, readBookmark } from "./bookmark.ts";
import { decodeObject } from "../kinds/decode.ts";
import type { RelistReason } from "./relist.ts";
import { isRejected, RelistNeeded, relistReasonOf, streamErrorOf } from "./relist.ts";
import { compareVersions } from "./resource-version.ts";
import type { Store } from "./store.ts";

/** Settings of a {@link Reflector}. */
export interface ReflectorOptions {
  readonly kind: KindId;
  /** The namespace to watch; empty for all namespaces. */
  readonly namespace: string;
  readonly labelSelector: string;
  readonly fieldSelector: string;
  readonly metadataOnly: boolean;
  /** Applied to every object after it is decoded. */
  readonly transform?: (object: Live) => Live;
  readonly rest: RestClient;
  readonly store: Store;
  readonly world: World;
  readonly logger: Logger;
  readonly metrics: Metrics;
  /** A stream that sends nothing for this long counts as dead. Default: 70,000. */
  readonly silenceMs?: number;
  /** Asked after a 403. A deleted namespace has no objects, so the reflector counts as synced. */
  readonly isDeleted?: (signal: AbortSignal) => Promise<boolean>;
  /** Called when {@link Reflector.isInstalled} has changed. */
  readonly onInstalledChange?: () => void;
  /** Called when {@link Reflector.synced} or {@link Reflector.failure} may have changed. */
  readonly onHealthChange?: () => void;
  /** Called when the server's version has gone back, which makes all other caches suspect. */
  readonly onRewound?: () => void;
}

const BACKOFF = { baseMs: 800, maxMs: 30_000 };
/** The server sends a bookmark every 60 s, provided that etcd has reported progress. */
const SILENCE_MS = 70_000;
/** A streaming list is abandoned after this much silence, or after `LIST_MS` in total. */
const LIST_SILENCE_MS = 10_000;
const LIST_MS = 120_000;
const WATCH_SECONDS_MIN = 300;
const PAGE_SIZE = 500;
/** A watch that lasted this long was healthy, so its failure resets the backoff. */
const HEALTHY_MS = 30_000;
/** If a watch was current for at least this long, the next backoff is capped at that duration. */
const USEFUL_MS = 5_000;
/**
 * A stream that ends sooner than this, even cleanly, counts as a failure, which prevents reconnect
 * storms.
 */
const CLEAN_MS_MIN = 1_000;
/** After this many consecutive failures without an event, the reflector relists. */
const STUCK_ATTEMPTS = 12;
/** The longest interval between full lists. Jitter shortens it by up to a quarter. */
const RELIST_MS = 3_600_000;
/** After an outage, reflectors spread their reconnects over this period. */
const RECOVERY_SPREAD_MS = 1_000;

/**
 * The objects of a streaming list received so far, and the store's mark from before the request.
 */
interface Collecting {
  readonly objects: Map<string, Live>;
  readonly mark: number;
}

/**
 * Keeps a store in sync with the API server: lists once, then watches from that version. Every
 * failure leads to a retry; only the signal ends the loop.
 *
 * - The list is streamed (sendInitialEvents) if the server supports that and completes it.
 *   Otherwise it is read in pages, or in one response if the snapshot was compacted between two
 *   pages.
 * - Bookmarks keep the resume point fresh for quiet kinds. A stream that is silent for longer than
 *   the bookmark interval is considered dead and is reopened from the same point.
 * - A 410 causes a new list, which replaces the store in one step. Objects that disappeared in the
 *   meantime are reported as deleted.
 * - After a broken stream, the server may have been restored from an etcd backup. It accepts a
 *   watch from a version that it has not reached and sends nothing, so the reflector checks the
 *   server's version first. If the server has already reused those versions, the restore is
 *   detected by the reflector of another kind, by one of our writes that the watch never reported,
 *   by children that are garbage collected right after creation, or by the hourly list.
 * Source: docs/design/control-plane.md.
 *
 * Lists request the most recent state (no resourceVersion), so a lagging server cannot take the
 * store back in time.
 */
export class Reflector {
  /** The last failure. A failed attempt sets it, and a successful list or watch resets it. */
  failure: unknown;
  readonly #options: ReflectorOptions;
  readonly #log: Logger;
  readonly #bytes: Counter.Internal;
  readonly #lag: Histogram.Internal<"kind">;
  /** The version at which the next watch resumes; empty if a list is needed. */
  #version = "";
  /** The highest resourceVersion that this reflector has ever seen. */
  #seen = "";
  #streamingList = true;
  /** Set when a snapshot expired between two pages, so that the next list is not paged. */
  #wholeList = false;
  #relistReason: RelistReason = "initial";
  #attempt = 0;
  #expiredAtMs = Number.NEGATIVE_INFINITY;
  #waitMs = 0;
  /**
   * The time since which the open watch has been up to date; undefined if there is no such watch.
   */
  #followsSinceMs: number | undefined;
  /** Set when a stream fails, because the server may since have been restored from a backup. */
  #isBroken = false;
  /** Set when the store detects that its content is wrong; forces a relist. */
  #isDoubted = false;
  #endStream: () => void = () => undefined;
  #relistAtMs = Number.POSITIVE_INFINITY;
  #synced = false;
  readonly #syncWaiters: (() => void)[] = [];
  #lastError = "";
  #isInstalled = true;
  /** Set when the namespace is found deleted, and reset when a watch is accepted. */
  #isDeleted = false;

  constructor(options: ReflectorOptions) {
    this.#options = options;
    this.#log = options.logger.child({ kind: options.kind.kind, namespace: options.namespace });
    const labels = { kind: options.kind.kind };
    this.#bytes = options.metrics.informerBytes.labels(labels);
    this.#lag = options.metrics.cacheLagSeconds.labels(labels);
    options.store.onDoubt((namespace) => {
      if (options.namespace !== "" && options.namespace !== namespace) return;
      this.#isDoubted = true;
      this.#endStream();
    });
  }

  /** True once the first list is in the store. */
  get synced(): boolean {
    return this.#synced;
  }

  /**
   * Whether the kind is installed. For an optional kind it is false from a 404 until a watch is
   * accepted.
   */
  get isInstalled(): boolean {
    return this.#isInstalled;
  }

  /** The message of the last failed attempt; empty while the reflector is healthy. */
  get lastError(): string {
    return this.#lastError;
  }

  /** Resolves once the first list is in the store. */
  whenSynced(): Promise<void> {
    if (this.#synced) return Promise.resolve();
    return new Promise((resolve) => this.#syncWaiters.push(resolve));
  }

  /** Runs until `signal` aborts. Never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const startedAtMs = this.#options.world.clock.monotonicMs();
      try {
        await this.#pass(signal);
        if (signal.aborted) return;
        const livedMs = this.#options.world.clock.monotonicMs() - startedAtMs;
        if (livedMs < CLEAN_MS_MIN) throw new TransportError("watch ended at once");
        this.#attempt = 0;
      } catch (cause) {
        if (signal.aborted) return;
        if (this.#options.kind.optional === true && isStatus(cause, 404)) this.#notInstalled();
        else if (isStatus(cause, 403)) await this.#refused(cause, startedAtMs, signal);
        else this.#failed(cause, startedAtMs);
        await this.#pause(signal, isOutage(cause));
      }
    }
  }

  /** Waits out the backoff. After an outage, the wait ends soon after any request succeeds. */
  async #pause(signal: AbortSignal, endsWithOutage: boolean): Promise<void> {
    const { timers, rng } = this.#options.world;
    const over = new AbortController();
    const end = (): void => over.abort();
    signal.addEventListener("abort", end, { once: true });
    let cancel: CancelTimer = () => undefined;
    const stop = this.#options.rest.reachability.onRecovery(() => {
      // Add jitter, so that the recovered server is not hit by all reflectors at once.
      if (endsWithOutage) cancel = timers.schedule(rng.next() * RECOVERY_SPREAD_MS, end);
    });
    await sleep(timers, this.#waitMs, over.signal);
    stop();
    cancel();
    signal.removeEventListener("abort", end);
  }

  /** Lists if necessary, then follows one watch until it ends. */
  async #pass(signal: AbortSignal): Promise<void> {
    const { clock } = this.#options.world;
    this.#followsSinceMs = undefined;
    const isDue = clock.monotonicMs() >= this.#relistAtMs;
    if (this.#version !== "" && (isDue || this.#isDoubted)) {
      this.#version = "";
      this.#relistReason = this.#isDoubted ? "rewound" : "periodic";
    }
    if (this.#version === "") {
      const labels = { kind: this.#options.kind.kind, reason: this.#relistReason };
      if (this.#isInstalled && !this.#isDeleted) this.#options.metrics.relists.inc(labels);
      if (!this.#streamingList) await this.#pageList(signal);
      else if (await this.#streamList(signal)) return;
    }
    const response = await this.#open(signal, this.#watchQuery());
    try {
      if (this.#isBroken) await this.#checkVersion(signal);
    } catch (cause) {
      response.close();
      throw cause;
    }
    this.#setFailure(undefined);
    await this.#follow(response, signal);
  }

  #setFailure(cause: unknown): void {
    this.failure = cause;
    this.#options.onHealthChange?.();
  }

  /** Throws if the server's resource version is older than the one already seen. */
  async #checkVersion(signal: AbortSignal): Promise<void> {
    const { kind, namespace, rest } = this.#options;
    const response = await rest.call({
      method: "GET",
      path: collectionPath(kind, namespace),
      query: { ...this.#selectorQuery(), limit: "1" },
      accept: partial("PartialObjectMetadataList"),
      signal,
    });
    const { resourceVersion } = parseList(response.body);
    const order = compareVersions(resourceVersion, this.#version);
    if (order !== undefined && order < 0) {
      this.#options.onRewound?.();
      throw new RelistNeeded("rewound", `the server is at ${resourceVersion} again`);
    }
    this.#isBroken = false;
  }

  /**
   * Runs a streaming list and its watch. Returns false if it fell back to a plain list, as
   * client-go does.
   */
  async #streamList(signal: AbortSignal): Promise<boolean> {
    const mark = this.#options.store.mark(this.#options.namespace);
    const query = { sendInitialEvents: "true", resourceVersionMatch: "NotOlderThan" };
    let isOpen = false;
    try {
      const response = await this.#open(signal, { ...this.#watchQuery(), ...query });
      isOpen = true;
      await this.#follow(response, signal, { objects: new Map(), mark });
      return true;
    } catch (cause) {
      // If the list was complete, only the watch after it failed, so do not fall back.
      if (this.#version !== "" || signal.aborted) throw cause;
      const isUnknown = isRejected(cause);
      if (!isUnknown && !isOpen) throw cause;
      if (isUnknown) this.#streamingList = false;
      // Streaming is to blame only if a plain list works: a bad selector is refused in both.
      await this.#pageList(signal);
      const what = isUnknown ? "streaming lists are not supported" : "a streaming list failed";
      this.#log.info(`${what}, paging instead`, { cause: errorMessage(cause) });
      return false;
    }
  }

  async #pageList(signal: AbortSignal): Promise<void> {
    const { kind, namespace, rest, store } = this.#options;
    const mark = store.mark(namespace);
    const objects: Live[] = [];
    const paged = !this.#wholeList;
    let next = "";
    let version = "";
    do {
      const query = {
        ...this.#selectorQuery(),
        ...(paged ? { limit: String(PAGE_SIZE) } : {}),
        ...(next === "" ? {} : { continue: next }),
      };
      const accept = this.#options.metadataOnly ? partial("PartialObjectMetadataList") : undefined;
      try {
        const response = await rest.call({
          method: "GET",
          path: collectionPath(kind, namespace),
          query,
          ...(accept === undefined ? {} : { accept }),
          signal,
        });
        this.#bytes.inc(response.bytes);
        const page = parseList(response.body);
        for (const item of page.items) objects.push(this.#known(this.#decode(item)));
        version = page.resourceVersion;
        next = page.next;
      } catch (cause) {
        if (next !== "" && cause instanceof ApiError && cause.status === 410) {
          this.#wholeList = true;
        }
        throw cause;
      }
    } while (next !== "");
    this.#wholeList = false;
    this.#replace(objects, version, mark);
  }

  #decode(raw: unknown): Live {
    const { kind, transform } = this.#options;
    const object = decodeObject(kind, raw);
    return transform === undefined ? object : transform(object);
  }

  /**
   * Returns the cached object if it is unchanged, so that a relist does not hold two copies of
   * each. Equal versions are not enough, because a restored server reuses them.
   */
  #known(object: Live): Live {
    const cached = this.#options.store.get(keyOf(object));
    return cached?.metadata.resourceVersion === object.metadata.resourceVersion &&
      isDeepStrictEqual(cached, object)
      ? cached
      : object;
  }

  async #open(
    signal: AbortSignal,
    query: Readonly<Record<string, string>>,
  ): Promise<WatchResponse> {
    const { kind, namespace, rest } = this.#options;
    const path = collectionPath(kind, namespace);
    const response = await rest.watch({
      method: "GET",
      path,
      query,
      ...(this.#options.metadataOnly ? { accept: partial("PartialObjectMetadata") } : {}),
      signal,
    });
    if (response.status === 200) {
      this.#setInstalled(true);
      this.#isDeleted = false;
      return response;
    }
    throw new ApiError({
      status: response.status,
      body: response.body,
      what: `WATCH ${path}`,
      ...(response.retryAfterMs === undefined ? {} : { retryAfterMs: response.retryAfterMs }),
    });
  }

  /** Reads one stream to its end. `initial` collects a streaming list until its last bookmark. */
  async #follow(response: WatchResponse, signal: AbortSignal, initial?: Collecting): Promise<void> {
    const { clock, timers } = this.#options.world;
    const silenceMs = this.#options.silenceMs ?? SILENCE_MS;
    const beganAtMs = clock.monotonicMs();
    let collecting = initial;
    if (collecting === undefined) this.#followsSinceMs = clock.monotonicMs();
    let silent = false;
    let heardAtMs = clock.monotonicMs();
    // Events only move the deadline, so one timer per silence period is enough.
    const judge = (): void => {
      const endsAtMs =
        collecting === undefined
          ? heardAtMs + silenceMs
          : Math.min(heardAtMs + LIST_SILENCE_MS, beganAtMs + LIST_MS);
      const leftMs = endsAtMs - clock.monotonicMs();
      if (leftMs > 0) {
        cancel = timers.schedule(leftMs, judge);
        return;
      }
      // The final bookmark never arrived and a retry would hang again, so stop streaming lists.
      if (collecting !== undefined) this.#streamingList = false;
      silent = true;
      response.close();
    };
    let cancel: CancelTimer = () => undefined;
    judge();
    const onAbort = (): void => response.close();
    signal.addEventListener("abort", onAbort, { once: true });
    // A list in progress will correct the store anyway, so only a plain watch is closed.
    this.#endStream = (): void => {
      if (collecting === undefined) response.close();
    };
    if (this.#isDoubted) this.#endStream();
    if (signal.aborted) response.close();
    try {
      for await (const line of response.events) {
        heardAtMs = clock.monotonicMs();
        this.#bytes.inc(line.bytes);
        collecting = this.#take(line, collecting);
        // The lag includes time spent behind earlier events of the chunk and a busy event loop.
        const lagMs = clock.monotonicMs() - (line.receivedAtMs ?? heardAtMs);
        this.#lag.observe(lagMs / 1000);
      }
    } finally {
      cancel();
      signal.removeEventListener("abort", onAbort);
      response.close();
    }
    if (signal.aborted) return;
    if (this.#isDoubted) throw new RelistNeeded("rewound", "the server contradicts the cache");
    if (silent) throw new TransportError("watch was silent for too long");
    if (collecting !== undefined) throw new TransportError("streaming list ended half-way");
  }

  #take(line: WatchLine, collecting: Collecting | undefined): Collecting | undefined {
    const { store } = this.#options;
    if (line.type === "ERROR") throw streamErrorOf(line.object, this.#options.kind.plural);
    if (line.type === "BOOKMARK") {
      const { version, ends } = readBookmark(line.object);
      if (collecting === undefined) {
        this.#reached(version);
        return undefined;
      }
      if (!ends) return collecting;
      this.#replace([...collecting.objects.values()], version, collecting.mark);
      return undefined;
    }
    const object = this.#decode(line.object);
    if (collecting !== undefined) {
      const key = keyText(keyOf(object));
      if (line.type === "DELETED") collecting.objects.delete(key);
      else collecting.objects.set(key, this.#known(object));
      return collecting;
    }
    if (line.type === "DELETED") store.remove(object);
    else if (line.type === "ADDED" || line.type === "MODIFIED") store.put(object);
    else throw new TransportError(`unknown watch event ${line.type}`);
    this.#reached(object.metadata.resourceVersion);
    return undefined;
  }

  /** Records that the store has every change up to `version`. Older versions are ignored. */
  #reached(version: string): void {
    const { store, namespace } = this.#options;
    if ((compareVersions(version, this.#version) ?? 1) < 0) return;
    this.#version = version;
    this.#seen = version;
    store.reached(version, namespace === "" ? undefined : namespace);
  }

  #replace(objects: readonly Live[], version: string, mark: number): void {
    const { store, namespace } = this.#options;
    const order = compareVersions(version, this.#seen);
    if (this.#seen !== "" && order !== undefined && order < 0) {
      this.#log.warn("the API server's data went back in time", { from: this.#seen, to: version });
    }
    store.replace(objects, version, namespace === "" ? undefined : namespace, mark);
    this.#version = version;
    this.#seen = version;
    this.#lastError = "";
    this.#isBroken = false;
    this.#isDoubted = false;
    const { clock, rng } = this.#options.world;
    this.#followsSinceMs = clock.monotonicMs();
    this.#relistAtMs = clock.monotonicMs() + RELIST_MS * (0.75 + rng.next() / 4);
    this.#synced = true;
    this.#setFailure(undefined);
    for (const resolve of this.#syncWaiters.splice(0)) resolve();
  }

  /** The CRD of an optional kind is missing, so it has no objects. The next attempt lists again. */
  #notInstalled(): void {
    const { store, namespace, world } = this.#options;
    this.#setInstalled(false);
    const isKnown = this.#synced && this.#version === "" && store.size === 0;
    if (!isKnown) this.#replace([], this.#seen, store.mark(namespace));
    this.#version = "";
    this.#lastError = "";
    this.#waitMs = backoffMs(BACKOFF, this.#attempt++, world.rng);
  }

  /** Empties the cache of a deleted namespace. The next attempt lists again, as it may return. */
  async #refused(refusal: ApiError, startedAtMs: number, signal: AbortSignal): Promise<void> {
    const { store, namespace, world, isDeleted } = this.#options;
    try {
      if ((await isDeleted?.(signal)) !== true) return this.#failed(refusal, startedAtMs);
    } catch (cause) {
      return signal.aborted ? undefined : this.#failed(cause, startedAtMs);
    }
    if (!this.#isDeleted) this.#log.warn("the watched namespace does not exist or is terminating");
    this.#isDeleted = true;
    this.#replace([], this.#seen, store.mark(namespace));
    this.#version = "";
    this.#waitMs = backoffMs(BACKOFF, this.#attempt++, world.rng);
  }

  #setInstalled(isInstalled: boolean): void {
    if (isInstalled === this.#isInstalled) return;
    this.#isInstalled = isInstalled;
    this.#attempt = 0;
    const { kind, onInstalledChange } = this.#options;
    const message = isInstalled ? "optional kind is installed" : "optional kind is not installed";
    this.#log.info(message, { group: kind.group });
    onInstalledChange?.();
  }

  /** Decides how the next attempt begins and how long to wait before it. */
  #failed(cause: unknown, startedAtMs: number): void {
    const { store, namespace, world } = this.#options;
    const nowMs = world.clock.monotonicMs();
    if (nowMs - startedAtMs >= HEALTHY_MS) this.#attempt = 0;
    const reason = this.#needsRelist(cause);
    this.#isBroken = true;
    if (reason !== undefined) {
      this.#version = "";
      this.#relistReason = reason;
    }
    if (reason === "rewound") store.rewound(namespace === "" ? undefined : namespace);
    // An expiry shows that the server is responding, so reset the backoff. Do so at most once per
    // HEALTHY_MS, so that a server that never keeps its history is not flooded with lists.
    const isAnswer = reason === "expired" || reason === "rewound";
    if (isAnswer && nowMs - this.#expiredAtMs >= HEALTHY_MS) {
      this.#attempt = 0;
      this.#expiredAtMs = nowMs;
    }
    // The first reconnect after an expiry or a break is quick, all further ones back off.
    this.#waitMs = backoffMs(BACKOFF, this.#attempt, this.#options.world.rng);
    // Cap the backoff, so that a watch that breaks regularly is down at most half of the time.
    const followedMs = nowMs - (this.#followsSinceMs ?? nowMs);
    if (reason === undefined && followedMs >= USEFUL_MS) {
      this.#waitMs = Math.min(this.#waitMs, followedMs);
    }
    const asked =
      cause instanceof ApiError && cause.retry.kind === "after" ? cause.retry.delayMs : 0;
    this.#waitMs = Math.max(this.#waitMs, asked);
    this.#attempt++;
    const message = errorMessage(cause);
    const fields = { cause: message, waitMs: Math.round(this.#waitMs), relist: reason ?? "no" };
    if (message === this.#lastError) this.#log.debug("watch failed again", fields);
    else this.#log.warn("watch failed", fields);
    this.#lastError = message;
    this.#setFailure(cause);
  }

  #needsRelist(cause: unknown): RelistReason | undefined {
    if (this.#version === "") return this.#synced ? this.#relistReason : "initial";
    return relistReasonOf(cause) ?? (this.#attempt >= STUCK_ATTEMPTS ? "stuck" : undefined);
  }

  #watchQuery(): Readonly<Record<string, string>> {
    const spread = Math.floor(this.#options.world.rng.next() * WATCH_SECONDS_MIN);
    return {
      ...this.#selectorQuery(),
      watch: "true",
      allowWatchBookmarks: "true",
      timeoutSeconds: String(WATCH_SECONDS_MIN + spread),
      ...(this.#version === "" ? {} : { resourceVersion: this.#version }),
    };
  }

  #selectorQuery(): Readonly<Record<string, string>> {
    const { labelSelector, fieldSelector } = this.#options;
    return {
      ...(labelSelector === "" ? {} : { labelSelector }),
      ...(fieldSelector === "" ? {} : { fieldSelector }),
    };
  }
}
