import { assert, type CancelTimer, errorMessage } from "#api/base/index.ts";
import { type Chunk, segmentKey } from "#workloads/core/s3/layout/entries.ts";

import { SegmentError } from "../segments/port.ts";
import { type Context, failureOf, logged } from "./context.ts";
import { StoreError } from "./object-store.ts";
import type { Placement, Placements } from "./placement.ts";
import { Presence } from "./presence.ts";
import { type OpenSegment, SegmentLife } from "./segment-life.ts";

type Purpose = "upload" | "compaction";

interface Slot {
  readonly segment: OpenSegment;
  /** Placements that have appended to it and not ended. */
  holders: number;
  /** Monotonic time at which it became current, and later at which it was retired. */
  sinceMs: number;
  /** Whether the segment is retired. `#retire` sets it, and it is never reset. */
  isRetired: boolean;
}

/** Enough to get past the current segment and all spares when their writers are lost together. */
const APPEND_FAILURES_MAX = 6;
/** How often a chunk may wait for a new segment that other chunks then fill first. */
const APPEND_ROUNDS_MAX = 256;
/** How often a gateway without a heartbeat looks for the store's marker. */
const POLL_MS = 1000;

/**
 * The open segments of a gateway. A segment is a spare, then the current one of uploads or of
 * compaction, then retired: it takes no more chunks, and is sealed when the last placement that
 * holds it ends or times out. The largest spare is the reserve, which uploads leave to compaction.
 */
export class Pool implements Placements {
  readonly presence: Presence;
  readonly #context: Context;
  readonly #life: SegmentLife;
  /** The spare segments, by ascending size. */
  readonly #spares: Slot[] = [];
  readonly #current = new Map<Purpose, Slot>();
  readonly #retired = new Set<Slot>();
  readonly #creating = new Map<Purpose, Promise<void>>();
  /** The running operations that seal segments. They never reject with a failure. */
  readonly #ending = new Set<Promise<void>>();
  /** Why the last creation of a spare failed. The next success resets it. */
  #problem: { readonly error: StoreError; readonly atMs: number } | undefined;
  #cancelTick: CancelTimer;
  #isClosed = false;

  constructor(context: Context) {
    this.#context = context;
    this.presence = new Presence(context, {
      held: (id) => this.#life.held(id),
      isShort: () => this.#problem?.error.code === "FULL",
      writeProblem: () => this.writeProblem,
      dropAll: () => {
        this.#retireAll();
      },
    });
    this.#life = new SegmentLife(context, this.presence);
    this.#cancelTick = context.scheduler.schedule(0, () => void this.#tick());
  }

  get gatewayId(): string | undefined {
    return this.presence.identity?.id;
  }

  /** Why an upload would find no segment now. */
  get writeProblem(): string | undefined {
    const canWrite = this.#current.has("upload") || this.#spares.length > this.#reserved("upload");
    return canWrite ? undefined : this.#problem?.error.message;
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
    await Promise.allSettled(this.#creating.values());
    this.#retireAll();
    for (const slot of [...this.#retired]) this.#end(slot);
    await Promise.all(this.#ending);
  }

  async #append(purpose: Purpose, bytes: Uint8Array, hold: (slot: Slot) => void): Promise<Chunk> {
    let failures = 0;
    let failure: unknown;
    for (let round = 0; round < APPEND_ROUNDS_MAX && failures < APPEND_FAILURES_MAX; round += 1) {
      const slot = this.#current.get(purpose);
      if (slot?.segment.writer.roomFor(bytes.length) !== true) {
        if (slot !== undefined) this.#retire(slot);
        await this.#advance(purpose);
        continue;
      }
      hold(slot);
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
      }
    }
    const reason = failure === undefined ? "others filled each one" : errorMessage(failure);
    throw new StoreError("UNAVAILABLE", `no segment took the chunk: ${reason}`, failure);
  }

  /** Makes a spare the current segment, or waits for one creation. */
  async #advance(purpose: Purpose): Promise<void> {
    const { clock, tuning } = this.#context;
    if (this.#isClosed) throw new StoreError("UNAVAILABLE", "the gateway is shutting down");
    const hasSpare = (): boolean => this.#spares.length > this.#reserved(purpose);
    if (hasSpare()) {
      const slot = purpose === "upload" ? this.#spares.shift() : this.#spares.pop();
      assert(slot !== undefined, "there is a spare");
      slot.sinceMs = clock.monotonicMs();
      this.#current.set(purpose, slot);
      this.#refill();
      return;
    }
    const problem = purpose === "upload" ? this.#recentProblem(tuning.createRetryMs) : undefined;
    if (problem !== undefined) throw problem;
    try {
      await this.#create(purpose);
    } catch (cause: unknown) {
      if (!(cause instanceof StoreError && (hasSpare() || this.#current.has(purpose)))) throw cause;
    }
  }

  /**
   * Uploads get the reserve only while segments cannot be created for a reason other than a lack of
   * space.
   */
  #reserved(purpose: Purpose): number {
    return purpose === "compaction" || this.#problem?.error.code === "UNAVAILABLE" ? 0 : 1;
  }

  #recentProblem(withinMs: number): StoreError | undefined {
    if (this.#problem === undefined) return undefined;
    const { error, atMs } = this.#problem;
    return this.#context.clock.monotonicMs() - atMs < withinMs ? error : undefined;
  }

  /** Adds a spare. Callers with the same purpose share one creation. */
  #create(purpose: Purpose): Promise<void> {
    const running = this.#creating.get(purpose);
    if (running !== undefined) return running;
    const creating = this.#life.create(purpose === "compaction").then(
      (segment) => {
        this.#creating.delete(purpose);
        this.#problem = undefined;
        this.#spares.push({ segment, holders: 0, sinceMs: 0, isRetired: false });
        this.#spares.sort((a, b) => a.segment.entry.sizeBytes - b.segment.entry.sizeBytes);
        this.#refill();
      },
      (cause: unknown) => {
        this.#creating.delete(purpose);
        const error = creationFailure(cause);
        const atMs = this.#context.clock.monotonicMs();
        if (error.code !== "UNINITIALIZED") this.#problem = { error, atMs };
        throw error;
      },
    );
    this.#creating.set(purpose, creating);
    return creating;
  }

  #refill(): void {
    const { tuning, log } = this.#context;
    if (this.#isClosed || this.#spares.length >= tuning.spares || this.#creating.size > 0) return;
    if (this.#recentProblem(tuning.refillRetryMs) !== undefined) return;
    void logged(log, "a spare segment cannot be created", this.#create("upload"));
  }

  #retire(slot: Slot): void {
    if (slot.isRetired) return;
    slot.isRetired = true;
    slot.sinceMs = this.#context.clock.monotonicMs();
    for (const [purpose, current] of this.#current) {
      if (current === slot) this.#current.delete(purpose);
    }
    if (this.#spares.includes(slot)) this.#spares.splice(this.#spares.indexOf(slot), 1);
    this.#retired.add(slot);
    if (slot.holders === 0) this.#end(slot);
  }

  #retireAll(): void {
    for (const slot of [...this.#current.values(), ...this.#spares]) this.#retire(slot);
  }

  /** Seals the segment if it is retired, once. */
  #end(slot: Slot): void {
    if (!this.#retired.delete(slot)) return;
    const log = this.#context.log.child({ segment: slot.segment.name });
    const ending = logged(log, "a segment is left to the sweeper", this.#life.end(slot.segment));
    this.#ending.add(ending);
    void ending.finally(() => this.#ending.delete(ending));
  }

  async #tick(): Promise<void> {
    const { log, scheduler, clock, tuning } = this.#context;
    await logged(log, "the heartbeat failed", this.presence.beat());
    if (this.#isClosed) return;
    const nowMs = clock.monotonicMs();
    for (const slot of [...this.#current.values()]) {
      if (nowMs - slot.sinceMs >= tuning.segmentAgeMs) this.#retire(slot);
    }
    for (const slot of [...this.#current.values(), ...this.#spares]) {
      if (!slot.segment.writer.roomFor(1)) this.#retire(slot);
    }
    for (const slot of [...this.#retired]) {
      if (nowMs - slot.sinceMs >= tuning.placementTimeoutMs) this.#end(slot);
    }
    const isPresent = this.gatewayId !== undefined;
    if (isPresent) this.#refill();
    const delayMs = isPresent ? tuning.heartbeatMs : Math.min(tuning.heartbeatMs, POLL_MS);
    this.#cancelTick = scheduler.schedule(delayMs, () => void this.#tick());
  }
}

/**
 * The failure for the writes that waited. None of them has taken effect, so no outcome is unknown.
 */
function creationFailure(cause: unknown): StoreError {
  const error = failureOf(cause);
  if (!(error instanceof StoreError)) throw cause;
  if (error.code === "FULL" || error.code === "UNINITIALIZED") return error;
  return new StoreError("UNAVAILABLE", `a segment cannot be created: ${error.message}`, cause);
}
