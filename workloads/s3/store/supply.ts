import { segmentKey } from "#workloads/core/s3/layout/entries.ts";

import { IndexError } from "../index/port.ts";
import { type Context, failureOf, isSameValue, logged } from "./context.ts";
import { StoreError } from "./object-store.ts";
import type { Purpose } from "./placement.ts";
import type { OpenSegment, SegmentLife } from "./segment-life.ts";
import { readCreated, releaseSpare, reserveConditions, RoomSearch, sparesOf } from "./spares.ts";

/** The receiver of the segments that leave a supply. */
export interface Consumer {
  /** The segment is claimed, and may take chunks. */
  use(purpose: Purpose, segment: OpenSegment): void;
  /** The segment is empty, and must be ended. */
  drop(segment: OpenSegment): void;
}

/** A failed creation. */
interface Problem {
  readonly error: StoreError;
  readonly atMs: number;
  /** Whether uploads can still get the room of a spare. */
  readonly hasRoom: boolean;
}

/** The number of pauses into which `roomWaitMs` is divided. */
const ROOM_POLLS = 40;
/** Bounds the creations and pauses of one `provide`. */
const ROUNDS_MAX = 4 * ROOM_POLLS;
const NOT_FREE = "the room for a segment is not free yet";

/**
 * The spares of one gateway. It creates them ahead of need, and claims one when a segment is
 * wanted. If the disks have no room, it gets that of other gateways' spares (see `spares.ts`).
 */
export class Supply {
  readonly #context: Context;
  readonly #life: SegmentLife;
  readonly #consumer: Consumer;
  readonly #room: RoomSearch;
  /** Oldest first, so that large ones are used up early when sizes shrink. */
  readonly #spares = new Set<OpenSegment>();
  readonly #creating = new Map<Purpose, Promise<Problem | "created" | "deferred">>();
  /** Why the last creation failed. The next success resets it. */
  #problem: Problem | undefined;
  /** Set when an upload has waited in vain. A creation that is not deferred resets it. */
  #hasTimedOut = false;
  #isClosed = false;

  constructor(context: Context, life: SegmentLife, consumer: Consumer) {
    this.#context = context;
    this.#life = life;
    this.#consumer = consumer;
    this.#room = new RoomSearch(context);
  }

  /** Whether the last creation found no room. */
  get isShort(): boolean {
    return this.#problem?.error.code === "FULL";
  }

  /** Whether no spare is missing. */
  get isStocked(): boolean {
    return this.#spares.size >= this.#context.tuning.spares;
  }

  /** Why no segment could be provided for an upload now. */
  get writeProblem(): string | undefined {
    return this.#creationProblem ?? (this.#hasTimedOut ? NOT_FREE : undefined);
  }

  get #creationProblem(): string | undefined {
    const canWrite = this.#problem?.hasRoom === true || this.#spares.size > (this.isShort ? 1 : 0);
    return canWrite ? undefined : this.#problem?.error.message;
  }

  /**
   * Passes one segment to the consumer. Throws FULL if the store has no room, and UNAVAILABLE if
   * its room has not become free within twice `roomWaitMs`.
   */
  async provide(purpose: Purpose): Promise<void> {
    const { clock, scheduler, tuning } = this.#context;
    const untilMs = clock.monotonicMs() + 2 * tuning.roomWaitMs;
    for (let round = 0; round < ROUNDS_MAX && clock.monotonicMs() < untilMs; round += 1) {
      const known = purpose === "upload" ? this.#recentProblem(tuning.createRetryMs) : undefined;
      if (known !== undefined && this.#creationProblem !== undefined) throw known.error;
      if (await this.claim(purpose)) return;
      if (this.#isClosed) throw new StoreError("UNAVAILABLE", "the gateway is shutting down");
      const outcome = await this.#create(purpose);
      if (await this.claim(purpose)) return;
      if (outcome === "created") continue;
      if (outcome !== "deferred" && (await this.#makeRoom(purpose, outcome.error))) continue;
      await new Promise<void>((wake) => scheduler.schedule(tuning.roomWaitMs / ROOM_POLLS, wake));
    }
    if (purpose === "upload") this.#hasTimedOut = true;
    throw new StoreError("UNAVAILABLE", `${NOT_FREE}; try again`);
  }

  /** Passes a spare to the consumer, if there is one that this purpose may use. */
  async claim(purpose: Purpose): Promise<boolean> {
    const { index } = this.#context;
    const own = [...this.#spares];
    if (own.length === 0) return false;
    const spares = sparesOf(await readCreated(index));
    // Uploads get the reserve while segments cannot be created for a reason other than room.
    const right = this.#problem?.error.code === "UNAVAILABLE" ? "compaction" : purpose;
    for (const segment of own) {
      const spare = spares.find(({ name }) => name === segment.name);
      if (spare === undefined) {
        this.#drop(segment);
        continue;
      }
      const kept = reserveConditions(right, spare, spares);
      if (kept === undefined) continue;
      const isClaimed = await this.#life.claim(segment, kept);
      if (!isClaimed || !this.#spares.delete(segment)) continue;
      this.#consumer.use(purpose, segment);
      this.refill();
      return true;
    }
    return false;
  }

  /** Begins to create the missing spares, unless that has failed lately. */
  refill(): void {
    const { tuning, log } = this.#context;
    if (this.#isClosed || this.isStocked || this.#creating.size > 0) return;
    if (this.#recentProblem(tuning.refillRetryMs) !== undefined) return;
    const creating = this.#create("upload").then((outcome) => {
      if (typeof outcome !== "string") throw outcome.error;
    });
    void logged(log, "a spare segment cannot be created", creating);
  }

  /** Drops the spares that have lost their writer, or that another gateway has released. */
  async prune(): Promise<void> {
    for (const segment of [...this.#spares]) {
      const value = await this.#context.index.get(segmentKey(segment.name));
      const isOpen = isSameValue(value, segment.spareValue) || isSameValue(value, segment.value);
      if (!isOpen || !segment.writer.roomFor(1)) this.#drop(segment);
    }
  }

  dropAll(): void {
    for (const segment of [...this.#spares]) this.#drop(segment);
  }

  /** Waits for running creations. No spare is added afterwards. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.allSettled(this.#creating.values());
  }

  #drop(segment: OpenSegment): void {
    if (this.#spares.delete(segment)) this.#consumer.drop(segment);
  }

  /** True after a release, and false if room is on its way. Throws `error` if there is none. */
  async #makeRoom(purpose: Purpose, error: StoreError): Promise<boolean> {
    const context = this.#context;
    const room = error.code === "FULL" ? await this.#room.find(purpose) : undefined;
    if (room === undefined) throw error;
    if (room.kind === "returning") return false;
    await releaseSpare(context, context.index, room.spare, room.conditions);
    return true;
  }

  #recentProblem(withinMs: number): Problem | undefined {
    const ageMs = this.#context.clock.monotonicMs() - (this.#problem?.atMs ?? -Infinity);
    return ageMs < withinMs ? this.#problem : undefined;
  }

  /** Adds a spare. Callers with the same purpose share one creation. */
  #create(purpose: Purpose): Promise<Problem | "created" | "deferred"> {
    const running = this.#creating.get(purpose);
    if (running !== undefined) return running;
    const creating = this.#life.create(purpose === "compaction").then(
      (segment) => {
        this.#creating.delete(purpose);
        if (segment === undefined) return "deferred" as const;
        this.#problem = undefined;
        this.#hasTimedOut = false;
        this.#spares.add(segment);
        this.refill();
        return "created" as const;
      },
      (cause: unknown) => this.#noteFailure(cause).finally(() => this.#creating.delete(purpose)),
    );
    this.#creating.set(purpose, creating);
    return creating;
  }

  async #noteFailure(cause: unknown): Promise<Problem> {
    const error = supplyFailure(cause);
    if (error.code === "UNINITIALIZED") throw error;
    const lacksDisks = error.code === "FULL" && !(cause instanceof IndexError);
    const hasRoom = lacksDisks && (await this.#room.find("upload")) !== undefined;
    this.#hasTimedOut = false;
    return (this.#problem = { error, hasRoom, atMs: this.#context.clock.monotonicMs() });
  }
}

/**
 * The failure for the writes that waited. None of them has taken effect, so no outcome is unknown.
 */
export function supplyFailure(cause: unknown): StoreError {
  const error = failureOf(cause);
  if (!(error instanceof StoreError)) throw cause;
  if (error.code === "FULL" || error.code === "UNINITIALIZED") return error;
  return new StoreError("UNAVAILABLE", `a segment cannot be created: ${error.message}`, cause);
}
