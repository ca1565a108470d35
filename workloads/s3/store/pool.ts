import { assert, type CancelTimer, errorMessage } from "#api/base/index.ts";
import { type Chunk, SEGMENT_WIDTH_MAX, segmentKey } from "#workloads/core/s3/layout/entries.ts";

import { SegmentError } from "../segments/port.ts";
import { type Context, logged } from "./context.ts";
import { StoreError } from "./object-store.ts";
import type { Placement, Placements, Purpose } from "./placement.ts";
import { Presence } from "./presence.ts";
import { type OpenSegment, SegmentLife } from "./segment-life.ts";
import { Supply, supplyFailure } from "./supply.ts";

interface Slot {
  readonly segment: OpenSegment;
  readonly purpose: Purpose;
  /** Appends that have begun and not settled. */
  appends: number;
  /** Placements that have appended to it and not ended. */
  holders: number;
  /** Monotonic time at which it became current, and later at which it was retired. */
  sinceMs: number;
  /** Whether the segment is retired. `#retire` sets it, and it is never reset. */
  isRetired: boolean;
}

/** Enough to get past the current segments and all spares when their writers are lost together. */
const APPEND_FAILURES_MAX = SEGMENT_WIDTH_MAX + 5;
/** How often a chunk may wait for a new segment that other chunks then fill first. */
const APPEND_ROUNDS_MAX = 256;
/** How often a gateway without a heartbeat looks for the store's marker. */
const POLL_MS = 1000;

/**
 * The open segments of a gateway. A segment is a spare, then a current one of uploads or of
 * compaction, then retired: it takes no more chunks, and is sealed when the last placement that
 * holds it ends or times out. Uploads get a further current segment when all of theirs are busy.
 */
export class Pool implements Placements {
  readonly presence: Presence;
  readonly #context: Context;
  readonly #life: SegmentLife;
  readonly #supply: Supply;
  /** Oldest first. */
  readonly #current = new Set<Slot>();
  readonly #retired = new Set<Slot>();
  /** The running requests for a current segment. */
  readonly #advancing = new Map<Purpose, Promise<unknown>>();
  /** The running operations that seal segments. They never reject with a failure. */
  readonly #ending = new Set<Promise<void>>();
  #cancelTick: CancelTimer;
  #isClosed = false;

  constructor(context: Context) {
    this.#context = context;
    this.presence = new Presence(context, {
      held: (id) => this.#life.held(id),
      isShort: () => this.#supply.isShort,
      writeProblem: () => this.writeProblem,
      dropAll: () => {
        this.#retireAll();
      },
    });
    this.#life = new SegmentLife(context, this.presence);
    this.#supply = new Supply(context, this.#life, {
      use: (purpose, segment) => {
        const sinceMs = context.clock.monotonicMs();
        this.#current.add({ segment, purpose, appends: 0, holders: 0, sinceMs, isRetired: false });
      },
      drop: (segment) => {
        this.#finish(segment);
      },
    });
    this.#cancelTick = context.scheduler.schedule(0, () => void this.#tick());
  }

  get gatewayId(): string | undefined {
    return this.presence.identity?.id;
  }

  /** Why an upload would find no segment now. */
  get writeProblem(): string | undefined {
    return this.#currentOf("upload").length > 0 ? undefined : this.#supply.writeProblem;
  }

  begin(purpose: Purpose): Placement {
    const held = new Map<string, Slot>();
    let hasEnded = false;
    const hold = (slot: Slot): void => {
      if (hasEnded) throw new StoreError("UNAVAILABLE", "the upload has ended");
      const key = segmentKey(slot.segment.name);
      if (!held.has(key)) slot.holders += 1;
      held.set(key, slot);
    };
    return {
      append: (bytes) => this.#append(purpose, bytes, hold),
      conditions: (chunks) =>
        [...new Set(chunks.map(({ segment }) => segmentKey(segment.name)))].map((key) => {
          const slot = held.get(key);
          assert(slot !== undefined, "the chunks were appended by this placement");
          return { key, equals: slot.segment.value };
        }),
      failed: (key) => {
        const slot = held.get(key);
        if (slot !== undefined) this.#retire(slot);
        return slot !== undefined;
      },
      end: () => {
        if (hasEnded) return;
        hasEnded = true;
        for (const slot of held.values()) if ((slot.holders -= 1) === 0) this.#end(slot);
      },
    };
  }

  async rotate(): Promise<void> {
    for (const slot of [...this.#current.values()]) this.#retire(slot);
    await Promise.all(this.#ending);
  }

  /**
   * Seals the used segments, even if uploads are still writing to them, and destroys the spares.
   */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#cancelTick();
    await this.#supply.close();
    this.#retireAll();
    for (const slot of [...this.#retired]) this.#end(slot);
    await Promise.all(this.#ending);
  }

  async #append(purpose: Purpose, bytes: Uint8Array, hold: (slot: Slot) => void): Promise<Chunk> {
    let failures = 0;
    let failure: unknown;
    for (let round = 0; round < APPEND_ROUNDS_MAX && failures < APPEND_FAILURES_MAX; round += 1) {
      const slot = this.#choose(purpose, bytes.length);
      if (slot === undefined) {
        await this.#advance(purpose, () => this.#supply.provide(purpose));
        continue;
      }
      hold(slot);
      slot.appends += 1;
      const { name, writer } = slot.segment;
      try {
        const place = await writer.append(bytes);
        const segment = { name, id: writer.id };
        return { ...place, segment };
      } catch (cause: unknown) {
        if (!(cause instanceof SegmentError)) throw cause;
        const fields = { segment: name, error: cause.message };
        if (!slot.isRetired) this.#context.log.warn("a segment takes no more chunks", fields);
        this.#retire(slot);
        [failures, failure] = [failures + 1, cause];
      } finally {
        slot.appends -= 1;
      }
    }
    const reason = failure === undefined ? "others filled each one" : errorMessage(failure);
    throw new StoreError("UNAVAILABLE", `no segment took the chunk: ${reason}`, failure);
  }

  #currentOf(purpose: Purpose): Slot[] {
    return [...this.#current].filter((slot) => slot.purpose === purpose);
  }

  /**
   * The oldest current segment that is not busy, or else the least busy one. A single upload never
   * finds its segment busy, so without concurrent ones the segments fill one after the other.
   */
  #choose(purpose: Purpose, bytes: number): Slot | undefined {
    const { tuning, log } = this.#context;
    for (const slot of this.#currentOf(purpose)) {
      if (!slot.segment.writer.roomFor(bytes)) this.#retire(slot);
      else if (slot.appends < tuning.chunksInFlight) return slot;
    }
    const busy = this.#currentOf(purpose).sort((a, b) => a.appends - b.appends);
    const mayWiden = purpose === "upload" && busy.length > 0 && busy.length < this.#life.width;
    if (mayWiden && this.#supply.isStocked && !this.#advancing.has(purpose)) {
      const widening = this.#advance(purpose, () => this.#supply.claim(purpose));
      void logged(log, "a further segment cannot be opened", widening);
    }
    return busy[0];
  }

  /** Asks the supply for a current segment. Callers with the same purpose share one request. */
  #advance(purpose: Purpose, request: () => Promise<unknown>): Promise<unknown> {
    const advancing =
      this.#advancing.get(purpose) ??
      request()
        .catch((cause: unknown) => {
          throw cause instanceof StoreError ? cause : supplyFailure(cause);
        })
        .finally(() => this.#advancing.delete(purpose));
    this.#advancing.set(purpose, advancing);
    return advancing;
  }

  #retire(slot: Slot): void {
    if (slot.isRetired) return;
    slot.isRetired = true;
    slot.sinceMs = this.#context.clock.monotonicMs();
    this.#current.delete(slot);
    this.#retired.add(slot);
    if (slot.holders === 0) this.#end(slot);
  }

  #retireAll(): void {
    for (const slot of [...this.#current]) this.#retire(slot);
    this.#supply.dropAll();
  }

  /** Seals the segment if it is retired, once. */
  #end(slot: Slot): void {
    if (this.#retired.delete(slot)) this.#finish(slot.segment);
  }

  #finish(segment: OpenSegment): void {
    const log = this.#context.log.child({ segment: segment.name });
    const ending = logged(log, "a segment is left to the sweeper", this.#life.end(segment));
    this.#ending.add(ending);
    void ending.finally(() => this.#ending.delete(ending));
  }

  async #tick(): Promise<void> {
    const { log, scheduler, clock, tuning } = this.#context;
    const beating = this.presence.beat().then(() => this.#supply.prune());
    await logged(log, "the heartbeat failed", beating);
    if (this.#isClosed) return;
    const nowMs = clock.monotonicMs();
    for (const slot of [...this.#current.values()]) {
      const isOld = nowMs - slot.sinceMs >= tuning.segmentAgeMs;
      if (isOld || !slot.segment.writer.roomFor(1)) this.#retire(slot);
    }
    for (const slot of [...this.#retired]) {
      if (nowMs - slot.sinceMs >= tuning.placementTimeoutMs) this.#end(slot);
    }
    const isPresent = this.gatewayId !== undefined;
    if (isPresent) this.#supply.refill();
    const delayMs = isPresent ? tuning.heartbeatMs : Math.min(tuning.heartbeatMs, POLL_MS);
    this.#cancelTick = scheduler.schedule(delayMs, () => void this.#tick());
  }
}
