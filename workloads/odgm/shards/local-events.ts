import type { Clock } from "#api/base/index.ts";
import {
  isOutboxItem,
  Outbox,
  readEvents,
  writeSummaryOf,
  type EntriesBefore,
  type OutboxCommand,
  type OutboxReader,
  type OutboxWriter,
  type StoredEvent,
  type WriteSummary,
} from "#workloads/core/grid/events/index.ts";
import { changesPlaces, type MoveCommand } from "#workloads/core/grid/moves/index.ts";
import type { ObjectWrite, StoreWrite } from "#workloads/core/grid/store/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import type { OnEvents, OnWrite, ShardEvents } from "./shard-events.ts";

/** A change of one outbox record. The shard assigns the operation index when it commits it. */
export type EventWrite = Omit<StoreWrite, "index">;

/** The operations of a Basic or Mst shard that {@link LocalEvents} depends on. */
export interface LocalEventHost {
  readonly clock: Pick<Clock, "nowMs">;
  /** Basic only: `refusal` is set once the shard accepts no more writes. */
  readonly gate?: { readonly refusal: GrpcFailure | undefined; readonly isClosed: boolean };
  /** Returns the index that the shard will assign to the next {@link add}. */
  nextIndex(): number;
  /** Adds the writes to the shard's next commit, as one atomic operation. */
  add(writes: readonly EventWrite[]): void;
  whenDurable(done: () => void): void;
  /** Returns the object's own encoded triggers, from its newest state. */
  triggersOf(id: string): Uint8Array | undefined;
  /** False while the object's slot is moving; see {@link ShardEvents.mayDeliver}. */
  mayDeliver(object: string): boolean;
  /** Basic only: see `SlotWatcher.recordWritten`. */
  recordWritten?(key: Uint8Array, value: Uint8Array | undefined): void;
}

/** An object write that the shard is about to apply. */
export interface LocalWrite {
  readonly write: ObjectWrite;
  readonly before: () => EntriesBefore;
  /** Whether the object has triggers of its own before or after the write. */
  readonly hasTriggers: boolean;
  readonly depth: number;
  /** The operation index that the shard assigns to the write. */
  readonly index: number;
}

const NO_WRITES: readonly EventWrite[] = [];

/**
 * The outbox of a Basic shard or an Mst replica, both of which commit writes without consensus.
 * Events are stored in the same commit as the write that fires them.
 */
export class LocalEvents implements ShardEvents {
  readonly reader: OutboxReader;
  readonly #host: LocalEventHost;
  readonly #outbox = new Outbox();
  /** The dispatcher's listener, set and removed through `watch`. */
  #onEvents: OnEvents | undefined;
  /** Set and removed through `observeWrites`. */
  #onWrite: OnWrite | undefined;

  constructor(reader: OutboxReader, host: LocalEventHost) {
    this.reader = reader;
    this.#host = host;
    this.#outbox.load(reader);
    this.#outbox.setRules(undefined);
  }

  get isDeliverer(): boolean {
    return this.#host.gate?.isClosed !== true;
  }

  /** True if the outbox holds an event that is undelivered, or delivered but not yet settled. */
  get hasWaitingEvents(): boolean {
    return readEvents(this.reader, undefined, 1).length > 0;
  }

  setRules(text: string): void {
    if (this.#outbox.rulesText !== text) this.#outbox.setRules(text);
  }

  hasEndTrigger(fn: string, object: string | undefined): boolean {
    const triggers = object === undefined ? undefined : this.#host.triggersOf(object);
    return this.#outbox.hasEndTrigger(fn, triggers);
  }

  mayDeliver(object: string): boolean {
    return this.#host.mayDeliver(object);
  }

  watch(onEvents: OnEvents | undefined): void {
    this.#onEvents = onEvents;
  }

  observeWrites(onWrite: OnWrite | undefined): void {
    this.#onWrite = onWrite;
  }

  /** Summarizes a write before it is applied; undefined if writes are not observed. */
  summarize(
    write: ObjectWrite,
    before: LocalWrite["before"],
    version: number,
  ): WriteSummary | undefined {
    return this.#onWrite && writeSummaryOf(before(), write, version);
  }

  /** Tells the observer of the write that was just added, once it is durable. */
  reportWhenDurable(summary: WriteSummary): void {
    this.#host.whenDurable(() => this.#onWrite?.(summary));
  }

  /** Cheap check whether a write can fire an event. `hasTriggers`: the object has its own. */
  mayFire(hasTriggers: boolean): boolean {
    return this.#outbox.watchesEntries || (hasTriggers && this.#outbox.isEnabled);
  }

  /**
   * Returns the event records that the shard must commit together with the write. Call it before
   * the write is applied, and call {@link notifyWhenDurable} if it returns any records.
   */
  recordsForWrite({ write, before, hasTriggers, depth, index }: LocalWrite): readonly EventWrite[] {
    if (!this.mayFire(hasTriggers)) return NO_WRITES;
    const newTriggers = write.kind === "mutate" ? write.event : undefined;
    const triggers = hasTriggers ? (newTriggers ?? this.#host.triggersOf(write.id)) : undefined;
    const buffer = new WriteBuffer(this.reader, this.#host);
    const at = { index, timeMs: this.#host.clock.nowMs() };
    const pending = { write, before: before(), triggers, depth };
    this.#outbox.appendForWrite(pending, at, buffer);
    return buffer.writes;
  }

  /** Notifies the dispatcher once the event records that were just added are durable. */
  notifyWhenDurable(): void {
    this.#host.whenDurable(() => this.#onEvents?.(false));
  }

  /** Stores events that arrived with a moved slot, and calls `done` when they are durable. */
  importEvents(events: readonly StoredEvent[], done: () => void): void {
    const buffer = new WriteBuffer(this.reader, this.#host);
    for (const event of events) this.#outbox.importEvent(event, buffer);
    this.#outbox.storeOrderBase(buffer);
    this.#host.add(buffer.writes);
    this.#host.whenDurable(() => {
      this.slotsChanged();
      done();
    });
  }

  /** Tells the dispatcher that slots arrived or left, so that it reads the outbox again. */
  slotsChanged(): void {
    this.#onEvents?.(true);
  }

  /**
   * Notes that a slot move is writing an event under this key, so that later events sort after it.
   * {@link onMoveCommand} stores the resulting order base.
   */
  noteImported(key: Uint8Array): void {
    this.#outbox.noteImported(key);
  }

  /**
   * Called after a slot-move command was applied. Stores the outbox's order base in the same
   * commit, and notifies the dispatcher if slots arrived or left.
   */
  onMoveCommand(command: MoveCommand, writer: OutboxWriter): void {
    this.#outbox.storeOrderBase(writer);
    if (changesPlaces(command)) this.slotsChanged();
  }

  run(command: OutboxCommand, done: (failure: GrpcFailure | undefined) => void): void {
    const refusal = this.#host.gate?.refusal;
    if (refusal !== undefined) {
      done(refusal);
      return;
    }
    const buffer = new WriteBuffer(this.reader, this.#host);
    const at = { index: this.#host.nextIndex(), timeMs: this.#host.clock.nowMs() };
    const hasNew = this.#outbox.run(command, at, buffer, (id) => this.#host.triggersOf(id));
    if (buffer.writes.length > 0) this.#host.add(buffer.writes);
    if (hasNew) this.notifyWhenDurable();
    this.#host.whenDurable(() => done(undefined));
  }

  /** Deletes a damaged outbox record, which cannot be repaired: no other replica has a copy. */
  discard(key: Uint8Array, done: () => void): boolean {
    if (!isOutboxItem(key) || !this.isDeliverer) return false;
    this.#host.add([{ key, value: undefined }]);
    this.#host.whenDurable(done);
    return true;
  }
}

/**
 * Collects the writes of one outbox operation. Reads go to the committed records and do not see
 * buffered writes, so a command that depends on an earlier one must wait until that is durable.
 */
class WriteBuffer implements OutboxWriter {
  readonly number: number;
  readonly writes: EventWrite[] = [];
  readonly #reader: OutboxReader;
  readonly #host: Pick<LocalEventHost, "recordWritten">;

  constructor(reader: OutboxReader, host: Pick<LocalEventHost, "recordWritten">) {
    this.#host = host;
    this.number = reader.number;
    this.#reader = reader;
  }

  get(key: Uint8Array): ReturnType<OutboxReader["get"]> {
    return this.#reader.get(key);
  }

  set(key: Uint8Array, value: Uint8Array | undefined): void {
    this.#host.recordWritten?.(key, value);
    this.writes.push({ key, value });
  }
}
