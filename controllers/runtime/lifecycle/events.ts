import { createHash } from "node:crypto";

import { backoffMs, cutUtf8, errorMessage, type Logger } from "#api/base/index.ts";

import type { Client } from "../client/client.ts";
import { ApiError, isStatus, TransportError } from "../client/errors.ts";
import { KINDS } from "../kinds/builtin.ts";
import type { KubeObject, Live } from "../kinds/kind.ts";
import type { Metrics } from "../base/metrics.ts";
import { microTime } from "./micro-time.ts";
import { sleep, type CancelTimer, type World } from "../base/timers.ts";

/** An Event to record for an object. */
export interface EventInput {
  readonly regarding: Live;
  readonly type: "Normal" | "Warning";
  readonly reason: string;
  readonly action: string;
  readonly note: string;
}

/** Settings of an {@link EventRecorder}. */
export interface EventRecorderOptions {
  /** `reportingController`, a qualified or plain name. */
  readonly controller: string;
  /** `reportingInstance`, at most 128 characters. */
  readonly instance: string;
  readonly client: Client;
  readonly world: World;
  readonly logger: Logger;
  readonly metrics: Metrics;
}

/** The maximum length of an Event's note, in bytes as the API server counts them. */
const NOTE_MAX = 1_024;
const PENDING_MAX = 1_000;
const BURST = 25;
const REFILL_MS = 300_000;
/** A series ends after this long without a repeat. The next occurrence starts a new series. */
const SERIES_MS = 360_000;
/** An Event series that continues is written at least this often. */
const REFRESH_MS = 1_800_000;
const SWEEP_MS = 60_000;
const SERIES_MAX = 4_096;
/** The namespace of Events about cluster-scoped objects. */
const CLUSTER_NAMESPACE = "default";

/** The maximum number of attempts of one write while the API server does not answer. */
const TRIES_MAX = 12;
const RETRY = { baseMs: 1_000, maxMs: 10_000 };

interface Series {
  readonly uid: string;
  readonly key: { readonly namespace: string; readonly name: string };
  readonly document: KubeObject;
  count: number;
  lastAtMs: number;
  /** The count that was last written to the API server. */
  writtenCount: number;
  writtenAtMs: number;
}

interface Bucket {
  tokens: number;
  atMs: number;
}

/**
 * Records Events of events.k8s.io/v1. Repeats of an Event form one series, which is written when
 * its count has doubled, every half hour while it continues, and when it ends. A token bucket
 * limits each object's Events. Recording never fails or delays a reconcile. Source: API conventions
 * "Events", client-go tools/events (6 min, 30 min, 12 tries) and tools/record EventCorrelator (25
 * events, then one in 300 s).
 */
export class EventRecorder {
  readonly #options: EventRecorderOptions;
  readonly #series = new Map<string, Series>();
  readonly #buckets = new Map<string, Bucket>();
  readonly #pending: (() => Promise<void>)[] = [];
  #running: Promise<void> | undefined;
  #cancelSweep: CancelTimer | undefined;
  /** Aborted while a caller waits in `flushed`, so that each write is tried only once. */
  #retries = new AbortController();

  constructor(options: EventRecorderOptions) {
    this.#options = options;
  }

  /** Queues the event; returns at once. */
  record(input: EventInput): void {
    const nowMs = this.#options.world.clock.nowMs();
    const key = [
      input.regarding.metadata.uid,
      input.type,
      input.reason,
      input.action,
      input.note,
    ].join("\0");
    const known = this.#series.get(key);
    if (known !== undefined && nowMs - known.lastAtMs < SERIES_MS) {
      this.#continue(known, nowMs);
      return;
    }
    if (!this.#mayTell(input.regarding.metadata.uid, nowMs)) {
      this.#options.metrics.eventsDropped.inc({ reason: "rate" });
      return;
    }
    const series = this.#begin(input, nowMs);
    this.#series.delete(key);
    this.#series.set(key, series);
    if (this.#series.size > SERIES_MAX) this.#evict();
    this.#scheduleSweep();
    this.#enqueue(async () => {
      await this.#options.client.create(KINDS.Event, series.document, {
        fieldManager: this.#options.controller,
      });
    });
  }

  /** Drops the series and the token bucket of a deleted object. */
  forget(uid: string): void {
    this.#buckets.delete(uid);
    for (const [key, series] of this.#series) if (series.uid === uid) this.#series.delete(key);
  }

  /** Resolves when every Event recorded so far, and every series count, has been tried once. */
  async flushed(): Promise<void> {
    for (const series of this.#series.values()) this.#write(series);
    this.#retries.abort();
    while (this.#running !== undefined) await this.#running;
    this.#retries = new AbortController();
  }

  /** Cancels all timers and drops the queued writes. */
  close(): void {
    this.#cancelSweep?.();
    this.#cancelSweep = undefined;
    this.#pending.length = 0;
    this.#retries.abort();
  }

  #continue(series: Series, nowMs: number): void {
    series.count++;
    series.lastAtMs = nowMs;
    if (series.count >= series.writtenCount * 2) this.#write(series);
  }

  /** Writes the count of a series, unless that count was already written. */
  #write(series: Series): void {
    if (series.count === series.writtenCount) return;
    const { clock } = this.#options.world;
    series.writtenCount = series.count;
    series.writtenAtMs = clock.nowMs();
    const { count, key, document, lastAtMs } = series;
    const said = { count, lastObservedTime: microTime(lastAtMs) };
    const options = { fieldManager: this.#options.controller };
    this.#enqueue(async () => {
      const { client } = this.#options;
      try {
        await client.patchSeries(key, said, options);
      } catch (cause) {
        // The server deletes Events after an hour, so recreate the Event of a longer series.
        if (!isStatus(cause, 404)) throw cause;
        const again: KubeObject & { readonly series: typeof said } = { ...document, series: said };
        await client.create(KINDS.Event, again, options);
      }
    });
  }

  #scheduleSweep(): void {
    this.#cancelSweep ??= this.#options.world.timers.schedule(SWEEP_MS, () => {
      this.#cancelSweep = undefined;
      this.#sweep(this.#options.world.clock.nowMs());
      if (this.#series.size > 0 || this.#buckets.size > 0) this.#scheduleSweep();
    });
  }

  #sweep(nowMs: number): void {
    for (const [key, series] of this.#series) {
      const ended = nowMs - series.lastAtMs >= SERIES_MS;
      if (ended) this.#series.delete(key);
      if (ended || nowMs - series.writtenAtMs >= REFRESH_MS) this.#write(series);
    }
    for (const [uid, bucket] of this.#buckets) {
      if (bucket.tokens + (nowMs - bucket.atMs) / REFILL_MS >= BURST) this.#buckets.delete(uid);
    }
  }

  #evict(): void {
    const oldest = this.#series.entries().next();
    if (oldest.done === true) return;
    const [key, series] = oldest.value;
    this.#series.delete(key);
    this.#write(series);
  }

  #begin(input: EventInput, nowMs: number): Series {
    const { regarding } = input;
    const { name: about, namespace: within, uid, resourceVersion } = regarding.metadata;
    const namespace = within ?? CLUSTER_NAMESPACE;
    const unique = createHash("sha256")
      .update(
        [uid, input.reason, input.note, String(nowMs), String(this.#options.world.rng.next())].join(
          "\0",
        ),
      )
      .digest("hex")
      .slice(0, 16);
    const name = `${about.slice(0, 200)}.${unique}`;
    const document = {
      apiVersion: "events.k8s.io/v1",
      kind: "Event",
      metadata: { name, namespace },
      eventTime: microTime(nowMs),
      reportingController: this.#options.controller,
      reportingInstance: this.#options.instance.slice(0, 128),
      action: input.action,
      reason: input.reason,
      regarding: {
        apiVersion: regarding.apiVersion,
        kind: regarding.kind,
        name: about,
        ...(within === undefined ? {} : { namespace: within }),
        uid,
        resourceVersion,
      },
      note: cutUtf8(input.note, NOTE_MAX),
      type: input.type,
    };
    const written = { writtenCount: 1, writtenAtMs: nowMs };
    return { uid, key: { namespace, name }, document, count: 1, lastAtMs: nowMs, ...written };
  }

  #mayTell(uid: string, nowMs: number): boolean {
    const bucket = this.#buckets.get(uid) ?? { tokens: BURST, atMs: nowMs };
    const refilled = (nowMs - bucket.atMs) / REFILL_MS;
    bucket.tokens = Math.min(BURST, bucket.tokens + Math.max(0, refilled));
    bucket.atMs = nowMs;
    this.#buckets.set(uid, bucket);
    if (bucket.tokens < 1) return false;
    bucket.tokens -= 1;
    return true;
  }

  #enqueue(write: () => Promise<void>): void {
    if (this.#pending.length >= PENDING_MAX) {
      this.#options.metrics.eventsDropped.inc({ reason: "full" });
      return;
    }
    this.#pending.push(write);
    this.#running ??= this.#drain().finally(() => {
      this.#running = undefined;
    });
  }

  async #drain(): Promise<void> {
    for (;;) {
      const write = this.#pending.shift();
      if (write === undefined) return;
      try {
        await this.#try(write);
      } catch (cause) {
        // Events are best effort: a terminating namespace or a lost lease must not stop the work.
        const quiet = cause instanceof ApiError && (cause.status === 404 || cause.status === 403);
        this.#options.metrics.eventsDropped.inc({ reason: quiet ? "refused" : "error" });
        this.#options.logger.debug("event not written", { cause: errorMessage(cause) });
      }
    }
  }

  /** Retries a write that the server has not refused, until time runs out. */
  async #try(write: () => Promise<void>): Promise<void> {
    const { timers, rng } = this.#options.world;
    for (let tries = 0; ; tries++) {
      try {
        await write();
        return;
      } catch (cause) {
        const { signal } = this.#retries;
        if (!isPassing(cause) || signal.aborted || tries + 1 >= TRIES_MAX) throw cause;
        await sleep(timers, backoffMs(RETRY, tries, rng), signal);
      }
    }
  }
}

function isPassing(cause: unknown): boolean {
  return (
    cause instanceof TransportError ||
    (cause instanceof ApiError && (cause.status === 429 || cause.status >= 500))
  );
}
