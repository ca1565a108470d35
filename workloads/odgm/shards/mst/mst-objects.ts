// Stores the objects of an Mst shard. It tracks each object's newest state, which may be pending,
// its durable state, and the changes of each commit. Observers of the shard are notified of each
// object once it is durable.
import { assert, type Clock } from "#api/base/index.ts";
import type { EntriesBefore } from "#workloads/core/grid/events/index.ts";
import type { ObjectState, Stamp } from "#workloads/core/grid/merge/index.ts";
import {
  cellKey,
  decodeObject,
  earliestTombstoneOf,
  encodeObject,
  mergeObjects,
  msOfTime,
  objectAsOf,
  objectExists,
  objectVersion,
  timeOfMs,
} from "#workloads/core/grid/merge/index.ts";
import { recordKeyOf } from "#workloads/core/grid/moves/index.ts";
import { CLOCK_BOUND_MS } from "#workloads/core/grid/mst/index.ts";
import {
  afterObject,
  afterShard,
  firstObject,
  objectKey,
  parseKey,
  shardKey,
  type ObjectWrite,
  type Store,
  type StoreRange,
  type StoreWrite,
} from "#workloads/core/grid/store/index.ts";

import { memberClock } from "../../base/member-clock.ts";
import type { Timers } from "../../base/timers.ts";
import { keyAfter } from "../../raft/keys.ts";
import type { CommitMember, Committer } from "../../storage/committer.ts";
import { collectPage, pageStart } from "../listing.ts";
import { LocalEvents, type EventWrite } from "../local-events.ts";
import { listSorted } from "../objects.ts";
import type { ObjectPage, PageOf, StoredObject, ValuesPage } from "../shard.ts";
import { automergeDocuments } from "./documents.ts";
import type { MstCounters } from "./mst-records.ts";
import { BLANK_MARK, decodeCounters, encodeCounters, storedView } from "./mst-records.ts";
import { TombstoneIndex } from "./tombstone-index.ts";

/** The clock and timers that the object store needs. */
interface MstTime {
  readonly clock: Pick<Clock, "nowMs">;
  readonly timers: Pick<Timers, "endOfTurn">;
}

/** A change of an object that is stored with the next commit. */
export interface Accepted {
  readonly id: string;
  /** Undefined if the object is removed completely. */
  readonly state: ObjectState | undefined;
  /** The stamp of the change if it is a local write. */
  readonly stamp: Stamp | undefined;
  /** The local write, if it may fire triggers, and the depth of the event that caused it. */
  readonly cause?: { readonly write: ObjectWrite; readonly depth: number };
}

/** Notified as changes become durable. For each commit, the methods are called in this order. */
export interface MstFollower {
  objectDurable(accepted: Accepted): void;
  countersDurable(counters: MstCounters, hasLocalWrites: boolean): void;
}

interface Batch {
  readonly accepted: Accepted[];
  readonly after: (() => void)[];
  sealed: MstCounters | undefined;
}

/** Cell of the triggers of an object; see mst-records.ts. */
const TRIGGERS = cellKey("register", "");
/** An upper bound on the number of changes that a damaged log can have lost. */
const LOST_MAX = 2 ** 32;
/** The number of objects that are read in one turn of the event loop. */
const SLICE = 500;

/** The record kind of an object that was set aside. It is among the shard's own records. */
const ASIDE_KIND = 14;
const asideKey = (shard: number, id: string): Uint8Array => recordKeyOf(shard, ASIDE_KIND, id);

/** Whether the store holds any record of the shard other than its counters, which always stay. */
export function hasRemains(store: Pick<Store, "scan">, number: number): boolean {
  const range = { start: keyAfter(shardKey(number)), end: afterShard(number) };
  return [...store.scan(range, { limit: 1 })].length > 0;
}

/** One shard's part of the store. */
export class MstObjects implements CommitMember {
  readonly #number: number;
  readonly #store: Store;
  readonly #committer: Committer;
  readonly #time: MstTime;
  readonly #follower: MstFollower;
  readonly #batches = new Map<number, Batch>();
  readonly #pending = new Map<string, { state: ObjectState | undefined; batch: number }>();
  readonly #tombstones = new TombstoneIndex();
  #counters: MstCounters;
  #durable: MstCounters;
  #count = 0;
  #isClosed = false;
  /**
   * If false, local writes are answered before they are on the disk. The counters that the replica
   * reports to others are still synced, and with them all earlier writes.
   */
  isPersistent = true;
  readonly events: LocalEvents;

  /** `first` are the counters of a shard that is not in the store yet. */
  constructor(options: {
    readonly number: number;
    readonly store: Store;
    readonly committer: Committer;
    readonly time: MstTime;
    readonly first: MstCounters;
    readonly follower: MstFollower;
    /** See `ShardEvents.mayDeliver`. */
    readonly mayDeliver: (id: string) => boolean;
  }) {
    this.#number = options.number;
    this.#store = options.store;
    this.#committer = options.committer;
    this.#time = options.time;
    this.#follower = options.follower;
    const stored = options.store.get(shardKey(options.number));
    this.#counters = this.#durable =
      stored === undefined ? options.first : decodeCounters(stored.value);
    // The first counters decide whether the replica may serve; a crash must not forget that.
    if (stored === undefined) this.commit();
    const { number, store } = options;
    const source = {
      number,
      get: (key: Uint8Array) => store.get(key),
      scan: (range: StoreRange) => store.scan(range),
    };
    this.events = new LocalEvents(source, {
      clock: memberClock,
      nextIndex: () => this.#counters.index + 1,
      add: (writes) => this.#add(writes),
      whenDurable: (done) => this.#committer.whenDurable(done),
      triggersOf: (id) => this.#viewOf(id)?.event,
      mayDeliver: options.mayDeliver,
    });
  }

  /** The newest counters. */
  get counters(): MstCounters {
    return this.#counters;
  }

  /** Index of the last change that is durable. */
  get durableIndex(): number {
    return this.#durable.index;
  }

  /** The number of objects that exist. */
  get count(): number {
    return this.#count;
  }

  /** The state as readers see it now, with expiry applied. */
  present(state: ObjectState | undefined): ObjectState | undefined {
    return state && objectAsOf(state, this.#time.clock.nowMs());
  }

  /** Returns the object's newest state, whether or not it is durable. */
  newest(id: string): ObjectState | undefined {
    const pending = this.#pending.get(id);
    return pending === undefined ? this.stored(id) : pending.state;
  }

  /** Returns the durable state of an object. */
  stored(id: string): ObjectState | undefined {
    const bytes = this.bytes(id);
    return bytes === undefined ? undefined : decoded(bytes);
  }

  /** The canonical bytes of the durable state. */
  bytes(id: string): Uint8Array | undefined {
    return this.#store.get(objectKey(this.#number, id))?.value;
  }

  /** See {@link TombstoneIndex.due}. */
  due(
    cut: number,
    of: { readonly limit: number; readonly keeps: (id: string) => boolean },
  ): readonly string[] | undefined {
    return this.#tombstones.due(cut, of.limit, of.keeps);
  }

  /** Adds the change to the open batch. From now on {@link newest} returns this state. */
  accept(accepted: Accepted): void {
    const { id, state, cause } = accepted;
    const events = this.#eventsOf(accepted);
    const summary =
      cause && this.events.summarize(cause.write, () => this.#entriesOf(id), objectVersion(state));
    this.#count += existing(state) - existing(this.newest(id));
    this.#counters = { ...this.#counters, index: this.#counters.index + 1 };
    const batch = this.#committer.openBatch;
    this.#pending.set(id, { state, batch });
    this.#batchOf(batch).accepted.push(accepted);
    const value = state === undefined ? undefined : encodeObject(state);
    const { index } = this.#counters;
    const writes: StoreWrite[] = [{ key: objectKey(this.#number, id), value, index }];
    for (const event of events) writes.push({ ...event, index });
    this.#committer.add(this, writes, { sync: this.isPersistent });
    if (summary !== undefined) this.events.reportWhenDurable(summary);
    if (events.length > 0) this.events.notifyWhenDurable();
  }

  /** The events that a local write fires. Called before the object is changed. */
  #eventsOf({ id, cause }: Accepted): readonly EventWrite[] {
    if (cause === undefined) return [];
    const { write, depth } = cause;
    const hasTriggers =
      (write.kind === "mutate" && write.event !== undefined) ||
      this.newest(id)?.cells.has(TRIGGERS) === true;
    const index = this.#counters.index + 1;
    const before = (): EntriesBefore => this.#entriesOf(id);
    return this.events.recordsForWrite({ write, before, hasTriggers, depth, index });
  }

  #entriesOf(id: string): EntriesBefore {
    const state = this.present(this.newest(id));
    return new Set((state && storedView(state))?.entries.map(({ key }) => key));
  }

  #viewOf(id: string): StoredObject | undefined {
    const state = this.newest(id);
    return state === undefined ? undefined : storedView(state);
  }

  #add(writes: readonly EventWrite[]): void {
    const index = this.#counters.index + 1;
    this.#counters = { ...this.#counters, index };
    this.#committer.add(
      this,
      writes.map((write) => ({ ...write, index })),
    );
  }

  /**
   * Merges another replica's state into the stored one. Writes nothing if it is already included.
   */
  merge(id: string, incoming: ObjectState): void {
    const newest = this.newest(id);
    const state = newest === undefined ? incoming : this.#join(newest, incoming);
    const isKnown =
      newest !== undefined && Buffer.compare(encodeObject(newest), encodeObject(state)) === 0;
    if (!isKnown) this.accept({ id, state, stamp: undefined });
  }

  /** No replica has purged data that expires after both its time and the cut. */
  #join(one: ObjectState, two: ObjectState): ObjectState {
    const cutMs = msOfTime(this.#counters.mark.cut);
    const latestMs = Math.max(this.#time.clock.nowMs() + CLOCK_BOUND_MS, cutMs);
    return mergeObjects(one, two, automergeDocuments, latestMs);
  }

  /**
   * After lost writes, marks all objects to be set aside (see mst-remains.ts). It skips ahead in
   * indexes and stamps, so that lost ones are never issued again.
   */
  distrust(): void {
    const { index, highWater } = this.#counters;
    const aheadMs = this.#time.clock.nowMs() + CLOCK_BOUND_MS;
    this.commit({
      index: index + LOST_MAX,
      highWater: Math.max(highWater, timeOfMs(aheadMs)),
      mark: BLANK_MARK,
      emptying: "setting-aside",
    });
  }

  /**
   * Removes all objects, and with `everything` the shard's other records too, and then calls
   * `done`. No change may be accepted until then. The counters record an interrupted removal, which
   * must be repeated. `since` is the generation of the replica that starts here; the objects of an
   * earlier replica that was left out are set aside.
   */
  empty(
    { everything, since }: { readonly everything: boolean; readonly since: number },
    done: () => void,
  ): void {
    const before = this.#counters;
    const wasLeftOut = before.emptying === "no" && before.since < since;
    const isSetAside = !everything && (wasLeftOut || before.emptying === "setting-aside");
    const emptying = isSetAside ? "setting-aside" : "removing";
    this.commit({ emptying, mark: BLANK_MARK, since }, () => this.#emptyMore(everything, done));
  }

  #emptyMore(everything: boolean, done: () => void): void {
    if (this.#isClosed) return;
    const end = afterShard(this.#number);
    const objects = { start: firstObject(this.#number, ""), end };
    const ids = [...this.#store.scan(objects, { limit: SLICE })].map(({ key }) => parseKey(key).id);
    if (this.#counters.emptying === "setting-aside") this.#setAside(ids);
    for (const id of ids) this.accept({ id, state: undefined, stamp: undefined });
    const rest = everything && ids.length === 0 ? this.#otherRecords() : [];
    if (rest.length > 0) this.#add(rest.map((key) => ({ key, value: undefined })));
    if (ids.length + rest.length > 0) {
      this.#committer.whenDurable(() => this.#emptyMore(everything, done));
      return;
    }
    this.commit({ emptying: "no", mark: BLANK_MARK }, done);
  }

  #setAside(ids: readonly string[]): void {
    const writes = ids.map((id): EventWrite => {
      const state = this.stored(id);
      assert(state !== undefined, "it was read just now");
      const key = asideKey(this.#number, id);
      // An earlier loss of writes may already have set aside a state of this object.
      const earlier = this.#store.get(key);
      const all = earlier && this.#join(decoded(earlier.value), state);
      return { key, value: encodeObject(all ?? state) };
    });
    this.#add(writes);
  }

  /** The next slice of the objects that were set aside; empty when none is left. */
  get aside(): readonly { readonly id: string; readonly state: ObjectState }[] {
    const end = recordKeyOf(this.#number, ASIDE_KIND + 1, "");
    const range = { start: asideKey(this.#number, ""), end };
    return [...this.#store.scan(range, { limit: SLICE })].map((item) => {
      return { id: parseKey(item.key).entryKey, state: decoded(item.value) };
    });
  }

  /** Removes these set-aside objects with the next commit. */
  dropAside(ids: readonly string[]): void {
    this.#add(ids.map((id) => ({ key: asideKey(this.#number, id), value: undefined })));
  }

  /** The next slice of the other records. The counters stay, or stamps could be issued twice. */
  #otherRecords(): readonly Uint8Array[] {
    const start = keyAfter(shardKey(this.#number));
    const range = { start, end: firstObject(this.#number, "") };
    return [...this.#store.scan(range, { limit: SLICE })].map(({ key }) => new Uint8Array(key));
  }

  /** Changes the counters with the next commit; `after` is called when it is durable. */
  commit(change: Partial<MstCounters> = {}, after?: () => void): void {
    this.#counters = { ...this.#counters, ...change };
    if (after !== undefined) this.#batchOf(this.#committer.openBatch).after.push(after);
    this.#committer.add(this, []);
  }

  /**
   * Reports every stored object to the follower, in slices. No change may be accepted until `done`
   * is called, in this turn or later.
   */
  load(done: () => void, start = firstObject(this.#number, "")): void {
    let count = 0;
    for (const item of this.#store.scan({ start, end: afterShard(this.#number) })) {
      const { id } = parseKey(item.key);
      const state = decoded(item.value);
      this.#applied({ id, state, stamp: undefined });
      this.#count += existing(state);
      count += 1;
      if (count < SLICE) continue;
      const next = afterObject(this.#number, id);
      this.#time.timers.endOfTurn(() => {
        if (!this.#isClosed) this.load(done, next);
      });
      return;
    }
    done();
  }

  /** See `Shard.listValues`. */
  listValues(
    id: string,
    page: ValuesPage,
  ): {
    readonly version: number;
    readonly entries: StoredObject["entries"];
    readonly more: boolean;
  } {
    const state = this.present(this.stored(id));
    const view = state === undefined ? undefined : storedView(state);
    if (view === undefined) return { version: 0, entries: [], more: false };
    return listSorted(view, page);
  }

  /** See `Shard.listObjects`. */
  listObjects(page: PageOf): ObjectPage {
    return collectPage(this.#recordsFrom(pageStart(this.#number, page)), page, (value) => {
      const state = this.present(decoded(value));
      const view = state && storedView(state);
      return view && { version: view.version, entryCount: view.entries.length };
    });
  }

  *#recordsFrom(start: Uint8Array): Iterable<readonly [string, Uint8Array]> {
    for (const { key, value } of this.#store.scan({ start, end: afterShard(this.#number) })) {
      yield [parseKey(key).id, value];
    }
  }

  /** Stops the loading of objects. */
  close(): void {
    this.#isClosed = true;
  }

  sealBatch(batch: number): readonly StoreWrite[] {
    const counters = this.#counters;
    this.#batchOf(batch).sealed = counters;
    const value = encodeCounters(counters);
    return [{ key: shardKey(this.#number), value, index: counters.index }];
  }

  batchDurable(number: number): void {
    const batch = this.#batches.get(number);
    assert(batch?.sealed !== undefined, "a batch is sealed before it is durable");
    this.#batches.delete(number);
    this.#durable = batch.sealed;
    for (const accepted of batch.accepted) {
      this.#applied(accepted);
      if (this.#pending.get(accepted.id)?.batch === number) this.#pending.delete(accepted.id);
    }
    const hasLocalWrites = batch.accepted.some(({ stamp }) => stamp !== undefined);
    this.#follower.countersDurable(batch.sealed, hasLocalWrites);
    for (const after of batch.after) after();
  }

  #applied(accepted: Accepted): void {
    const { id, state } = accepted;
    const earliest = state === undefined ? undefined : earliestTombstoneOf(state);
    this.#tombstones.set(id, earliest);
    this.#follower.objectDurable(accepted);
  }

  #batchOf(number: number): Batch {
    let batch = this.#batches.get(number);
    if (batch === undefined) {
      batch = { accepted: [], after: [], sealed: undefined };
      this.#batches.set(number, batch);
    }
    return batch;
  }
}

function existing(state: ObjectState | undefined): number {
  return state !== undefined && objectExists(state) ? 1 : 0;
}

function decoded(bytes: Uint8Array): ObjectState {
  const state = decodeObject(bytes);
  assert(state !== undefined, "a stored object is well-formed: it had a checksum");
  return state;
}
