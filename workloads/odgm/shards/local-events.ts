import type { Clock } from "#api/base/index.ts";
import type {
  EntriesBefore,
  OutboxCommand,
  OutboxReader,
  OutboxWriter,
  StoredEvent,
} from "#workloads/core/grid/events/index.ts";
import { isOutboxItem, Outbox, readEvents } from "#workloads/core/grid/events/index.ts";
import type { MoveCommand } from "#workloads/core/grid/moves/index.ts";
import { changesPlaces } from "#workloads/core/grid/moves/index.ts";
import type { ObjectWrite, StoreWrite } from "#workloads/core/grid/store/index.ts";

import type { OnEvents, ShardEvents } from "./shard-events.ts";

/** A record to write. */
export type EventWrite = Omit<StoreWrite, "index">;

/** The shard, as far as its events need it. */
export interface LocalEventHost {
  readonly clock: Pick<Clock, "nowMs">;
  /** Index of the operation that {@link add} would be. */
  nextIndex(): number;
  /** With the next commit, as one operation. */
  add(writes: readonly EventWrite[]): void;
  whenDurable(done: () => void): void;
  /** Triggers of an object as of its newest state. */
  triggersOf(id: string): Uint8Array | undefined;
  /** See {@link ShardEvents.isHere}. */
  isHere(object: string): boolean;
}

/** A write that is about to be carried out. */
export interface LocalWrite {
  readonly write: ObjectWrite;
  readonly before: () => EntriesBefore;
  /** Whether the object has triggers of its own, before or after. */
  readonly hasTriggers: boolean;
  readonly depth: number;
  /** Index of its operation. */
  readonly index: number;
}

const NOTHING: readonly EventWrite[] = [];

/**
 * The outbox of a shard that decides its writes by itself: events go into the commit of the write
 * that they come from.
 */
export class LocalEvents implements ShardEvents {
  readonly isOrigin = true;
  readonly reader: OutboxReader;
  readonly #host: LocalEventHost;
  readonly #outbox = new Outbox();
  #onEvents: OnEvents | undefined;

  constructor(reader: OutboxReader, host: LocalEventHost) {
    this.reader = reader;
    this.#host = host;
    this.#outbox.load(reader);
    this.#outbox.judgeBy(undefined);
  }

  /** Some have yet to be handed out, or what became of them is not on record. */
  get isWaiting(): boolean {
    return readEvents(this.reader, undefined, 1).length > 0;
  }

  judgeBy(text: string): void {
    if (this.#outbox.rulesText !== text) this.#outbox.judgeBy(text);
  }

  listens(fn: string, object: string | undefined): boolean {
    const triggers = object === undefined ? undefined : this.#host.triggersOf(object);
    return this.#outbox.listens(fn, triggers);
  }

  isHere(object: string): boolean {
    return this.#host.isHere(object);
  }

  watch(onEvents: OnEvents | undefined): void {
    this.#onEvents = onEvents;
  }

  /** Whether a write can fire an event; most match no trigger. */
  mayFire(hasTriggers: boolean): boolean {
    return this.#outbox.watchesEntries || (hasTriggers && this.#outbox.isOn);
  }

  /** Records that go with the write, which has not changed anything yet; see {@link added}. */
  written({ write, before, hasTriggers, depth, index }: LocalWrite): readonly EventWrite[] {
    if (!this.mayFire(hasTriggers)) return NOTHING;
    const own = write.kind === "mutate" ? write.event : undefined;
    const triggers = hasTriggers ? (own ?? this.#host.triggersOf(write.id)) : undefined;
    const staged = new Staged(this.reader);
    const at = { index, timeMs: this.#host.clock.nowMs() };
    const seen = { write, before: before(), triggers, depth };
    this.#outbox.written(seen, at, staged);
    return staged.writes;
  }

  /** The records of new events are on their way to the disk. */
  added(): void {
    this.#host.whenDurable(() => this.#onEvents?.(false));
  }

  /** Events have come with their slot; `done` is called when they are durable. */
  take(events: readonly StoredEvent[], done: () => void): void {
    const staged = new Staged(this.reader);
    for (const event of events) this.#outbox.take(event, staged);
    this.#outbox.keepBase(staged);
    this.#host.add(staged.writes);
    this.#host.whenDurable(() => {
      this.placesChanged();
      done();
    });
  }

  /** Other slots are here than before. */
  placesChanged(): void {
    this.#onEvents?.(true);
  }

  /** An event is coming with its slot, under this key; see {@link moved}. */
  comes(key: Uint8Array): void {
    this.#outbox.comes(key);
  }

  /** A command of a move was carried out, and this is written with it. */
  moved(command: MoveCommand, writer: OutboxWriter): void {
    this.#outbox.keepBase(writer);
    if (changesPlaces(command)) this.placesChanged();
  }

  run(command: OutboxCommand, done: (failure: undefined) => void): void {
    const staged = new Staged(this.reader);
    const at = { index: this.#host.nextIndex(), timeMs: this.#host.clock.nowMs() };
    const hasNew = this.#outbox.run(command, at, staged, (id) => this.#host.triggersOf(id));
    if (staged.writes.length > 0) this.#host.add(staged.writes);
    if (hasNew) this.added();
    this.#host.whenDurable(() => done(undefined));
  }

  /** No other replica has the event. */
  discard(key: Uint8Array, done: () => void): boolean {
    if (!isOutboxItem(key)) return false;
    this.#host.add([{ key, value: undefined }]);
    this.#host.whenDurable(done);
    return true;
  }
}

/** What one command changes. Commands that read what others write wait for these. */
class Staged implements OutboxWriter {
  readonly number: number;
  readonly writes: EventWrite[] = [];
  readonly #reader: OutboxReader;

  constructor(reader: OutboxReader) {
    this.number = reader.number;
    this.#reader = reader;
  }

  get(key: Uint8Array): ReturnType<OutboxReader["get"]> {
    return this.#reader.get(key);
  }

  set(key: Uint8Array, value: Uint8Array | undefined): void {
    this.writes.push({ key, value });
  }
}
