// A Basic shard: one partition with one replica. Writes are planned one after the other against the
// newest state, durable or not, and answered when their batch is; reads see only durable data.
import { assert, joined } from "#api/base/index.ts";
import type { ConversionState } from "#api/gen/oaas-admin_pb.ts";
import type { ExclusiveToken, SessionMark } from "#workloads/core/grid/call-metadata/index.ts";
import { entriesBefore, hasTriggers } from "#workloads/core/grid/events/index.ts";
import { changesPlaces } from "#workloads/core/grid/moves/index.ts";
import type {
  ObjectReader,
  ObjectRecord,
  ObjectWrite,
  Store,
  StoreItem,
  StoreWrite,
  TableFilter,
  WritePlan,
} from "#workloads/core/grid/store/index.ts";
import { eventKey, planEnding, planWrite, shardKey } from "#workloads/core/grid/store/index.ts";

import type { GrpcFailure } from "#workloads/platform/index.ts";

import { refuse } from "../../base/errors.ts";
import { memberClock } from "../../base/member-clock.ts";
import type { CommitMember, Committer } from "../../storage/committer.ts";
import { erased } from "../erasure.ts";
import { dueBatch } from "../expiry.ts";
import { tokenStale, versionsAt } from "../invocations.ts";
import { listObjects } from "../listing.ts";
import { LocalEvents, type EventWrite } from "../local-events.ts";
import type { ObjectSource } from "../objects.ts";
import { listValues, objectReader, readMerged, readObject, readValue } from "../objects.ts";
import type { Purge } from "../purge.ts";
import { editedRowsOf, RowEdits } from "../row-edits.ts";
import type {
  Lead,
  ObjectPage,
  PageOf,
  ReadRequest,
  Shard,
  Standing,
  StoredObject,
  ValuesPage,
  WriteOptions,
  WriteOutcome,
} from "../shard.ts";
import { hasHere, refusalOfMark, type ChangeListener } from "../slots.ts";
import { BasicIndexes } from "./basic-indexes.ts";
import { BasicInvocations } from "./basic-invocations.ts";
import { basicPurge } from "./basic-purge.ts";
import type { PendingObject } from "./basic-records.ts";
import {
  encodeChange,
  encodeCounters,
  forgetDurable,
  newPending,
  readCounters,
  recordChanges,
  addPendingChange,
} from "./basic-records.ts";
import { BasicSlots } from "./basic-slots.ts";
import { sourceOf, withPending } from "./basic-source.ts";
import { ExclusiveTokens } from "./exclusive.ts";
import { BasicFormat, FormatGate } from "./format-gate.ts";
import { HeldCommitter } from "./held-committer.ts";
import type { DecidedOutcome, KeyedIdentity, IdempotencyRecord } from "./idempotency-records.ts";
import { IdempotencyRecords, repeatedOutcome, withoutCopy } from "./idempotency-records.ts";
import { WriteGate } from "./write-gate.ts";

type PlannedWrite = Extract<WritePlan, { kind: "planned" }>;

/** The interface to the conversion to Raft that runs while a Basic shard serves. */
export interface ShardConverter {
  /** Called with all writes before they are committed. Must not throw. */
  noteWrites(writes: readonly StoreWrite[]): void;
  /** The record of an idempotency key that is stored in Raft's form already, without its object. */
  findKey(key: string): IdempotencyRecord | undefined;
}

/** One partition in one store. */
export class BasicShard implements Shard, CommitMember {
  readonly partition: number;
  /** The shard's number in the keys of the store. */
  readonly number: number;
  readonly #store: Store;
  readonly #committer: HeldCommitter;
  readonly hold: HeldCommitter;
  /** The changes that are not durable yet, by object. `batchDurable` removes them. */
  readonly #pending = new Map<string, PendingObject>();
  /** The counters of each batch that is being written, from `sealBatch` until `batchDurable`. */
  readonly #sealedCounters = new Map<
    number,
    { readonly index: number; readonly objects: number }
  >();
  readonly #source: ObjectSource;
  /** Reads the durable state in the store. */
  readonly #durableReader: ObjectReader;
  /** Reads the newest state, including pending writes. */
  readonly #newestReader: ObjectReader;
  readonly #incarnation: string;
  readonly #idempotency: IdempotencyRecords;
  /**
   * If false, writes are acknowledged before they are on disk, and become durable with the next
   * sync.
   */
  isPersistent = true;
  /** Closed by the conversion to Raft. Every path that writes checks it first. */
  readonly gate: WriteGate;
  /** The state of the conversion to Raft, which sets it; undefined if none has begun. */
  conversion: { readonly state: ConversionState; readonly message: string } | undefined;
  /** Set by that conversion before the shard's first write after a restart, and never reset. */
  converter: ShardConverter | undefined;
  readonly callFormat: BasicFormat;
  readonly slots: BasicSlots;
  readonly events: LocalEvents;
  readonly invocations: BasicInvocations;
  readonly indexes: BasicIndexes;
  readonly rowEdits = new RowEdits();
  readonly purge: Purge;
  #listener: ChangeListener | undefined;
  #tokens: ExclusiveTokens;
  /** The last term in which tokens of exclusive calls were issued. */
  #tokenTerm: number;
  /** The index of the last operation, and the number of objects, including pending writes. */
  #lastIndex: number;
  #objectCount: number;
  /** The same two counters as of the last durable batch. Set by `batchDurable`. */
  #durableIndex: number;
  #durableObjectCount: number;
  /**
   * The last batch with a new term, or with records of a move, which `#pending` does not show.
   * No lease begins before `#durableBatch` has reached it.
   */
  #barrierBatch = 0;
  #durableBatch = 0;

  constructor(options: {
    readonly partition: number;
    readonly number: number;
    /** The store's incarnation. A new store starts a new history of the partition. */
    readonly incarnation: string;
    readonly store: Store;
    readonly committer: Committer;
    /** See `DataDir.allowExtendedFormat`. Absent for a store without a data folder. */
    readonly allowExtendedFormat?: () => Promise<void>;
    /** See `DataDir.allowCallFormat`. */
    readonly allowCallFormat?: ((format: number) => Promise<void>) | undefined;
  }) {
    this.partition = options.partition;
    this.gate = new WriteGate(options.partition);
    this.#incarnation = options.incarnation;
    this.number = options.number;
    this.#store = options.store;
    this.#committer = this.hold = new HeldCommitter(options.committer);
    const counters = readCounters(options.store, options.number);
    this.#lastIndex = this.#durableIndex = counters.index;
    this.#objectCount = this.#durableObjectCount = counters.objects;
    this.#tokenTerm = counters.term;
    this.#tokens = new ExclusiveTokens(counters.term + 1);
    this.#idempotency = new IdempotencyRecords(options.number, options.store);
    this.#source = sourceOf(options.store, options.number);
    this.#durableReader = objectReader(this.#source);
    this.events = new LocalEvents(this.#source, {
      gate: this.gate,
      clock: memberClock,
      nextIndex: () => this.#lastIndex + 1,
      add: (writes) => this.#addRecords(writes),
      whenDurable: (done) => this.#committer.whenDurable(done),
      triggersOf: (id) => this.#newestTriggers(id, this.#newestRecord(id)),
      mayDeliver: (id) => !this.slots.isInMove(id),
      recordWritten: (key, value) => this.slots.watcher?.recordWritten(key, value, this.#source),
    });
    const format = new FormatGate(options.allowExtendedFormat);
    const { partition, allowCallFormat } = options;
    this.callFormat = new BasicFormat(partition, counters.callFormat, allowCallFormat);
    this.slots = this.#makeSlots(format);
    this.invocations = this.#makeInvocations(format);
    this.purge = this.#makePurge();
    this.#newestReader = {
      record: (id) => this.#newestRecord(id),
      entry: (id, key) => this.#newestEntry(id, key),
      keys: (id) => objectReader(this.#newestState(id)).keys(id),
      // Until a purge is durable, its tombstones are read instead of its floor.
      versionFloor: () => this.#durableReader.versionFloor(),
    };
    this.indexes = new BasicIndexes(this.#source, {
      gate: this.gate,
      callFormat: this.callFormat,
      committer: this.#committer,
      slots: this.slots,
      objects: this.#newestReader,
      add: (writes) => this.#addRecords(writes, this.isPersistent),
    });
  }

  #makeSlots(format: FormatGate): BasicSlots {
    return new BasicSlots(this.#source, {
      gate: this.gate,
      partition: this.partition,
      format,
      callFormat: this.callFormat,
      add: (writes) => {
        this.#barrierBatch = this.#committer.openBatch;
        this.#addRecords(writes);
        this.#committer.whenDurable(() => this.invocations.announce(writes));
      },
      whenDurable: (done) => this.#committer.whenDurable(done),
      tokenTerm: () => this.#tokenTerm,
      arrived: (objects, term) => this.#onSlotsArrived(objects, term),
      indexes: () => this.indexes,
      events: {
        noteImported: (key) => this.events.noteImported(key),
        onMoveCommand: (command, writer) => {
          this.events.onMoveCommand(command, writer);
          if (changesPlaces(command)) this.#listener?.slotsChanged();
        },
      },
    });
  }

  #makePurge(): Purge {
    return basicPurge({
      gate: this.gate,
      callFormat: this.callFormat,
      slots: this.slots,
      appliedIndex: () => this.#durableIndex,
      isPending: (id) => this.#pending.has(id),
      add: (writes) => this.#addRecords(writes),
    });
  }

  #makeInvocations(format: FormatGate): BasicInvocations {
    return new BasicInvocations(this.#source, {
      gate: this.gate,
      partition: this.partition,
      format,
      callFormat: this.callFormat,
      ledger: () => this.slots.ledger,
      leaseToken: (id, isHeld, done) => {
        const token = this.#tryIssueToken(id, isHeld);
        if (token === undefined) this.issueToken(id, done, isHeld);
        else done(token);
      },
      unsyncedState: (id) => (this.#pending.has(id) ? this.#newestState(id) : undefined),
      replacing: () => ({
        objects: this.#newestReader,
        slots: this.slots,
        nowMs: this.nowMs,
        stateOf: (id) => this.#newestState(id),
        keep: (id, plan) => this.#stageChanges(id, plan),
        fence: (id) => this.#tokens.revoke(id),
      }),
      runOutbox: (command) => this.events.run(command, () => undefined),
      add: (writes) => this.#addRecords(writes),
      committer: this.#committer,
      refusalAt: (place) => refusalOfMark(this.slots.markOf(place), this.partition),
      isStale: (object, token) => this.#tokens.isStale(object, token),
      versionOf: (object) => versionsAt(this.#newestReader, this.#source.nowMs)(object),
      write: (write, depth) => this.#planAndApply(write, depth).kind,
      recordWritten: (key, value, before) => this.slots.watcher?.recordWritten(key, value, before),
    });
  }

  readonly standing: Standing = { kind: "ready" };
  /** Always 0, because there are no other replicas. */
  readonly lagMs = 0;
  readonly isIdleDuringSync = true;
  readonly lead: Lead = { kind: "here" };

  get mark(): SessionMark {
    return { incarnation: this.#incarnation, index: this.#durableIndex };
  }

  /** The time at which objects are read. It never goes back. */
  get nowMs(): number {
    return this.#source.nowMs;
  }

  /** See {@link ExclusiveTokens.newest}. */
  get newestTokens(): ExclusiveTokens["newest"] {
    return this.#tokens.newest;
  }

  /** There is only one copy, so an acknowledged write is either here or lost. */
  whenReadable(demand: ReadRequest, done: (failure: GrpcFailure | undefined) => void): void {
    const isSessionLost = demand.marks.some(
      ({ incarnation, index }) => incarnation !== this.#incarnation || index > this.#durableIndex,
    );
    if (!isSessionLost) {
      done(undefined);
      return;
    }
    const text = `partition ${this.partition} was reset after the session wrote to it`;
    done(refuse("SESSION_LOST", text));
  }

  openSession(_session: string, done: (failure: GrpcFailure | undefined) => void): void {
    done(refuse("UNSUPPORTED", "client sessions are kept by Raft shards"));
  }

  closeSession(_session: string, done: (failure: GrpcFailure | undefined) => void): void {
    done(undefined);
  }

  /** Issues a token if `#barrierBatch` is durable and the object is served here. */
  #tryIssueToken(id: string, isHeld?: () => boolean): ExclusiveToken | undefined {
    const isBarrierDurable =
      this.#tokenTerm === this.#tokens.term && this.#barrierBatch <= this.#durableBatch;
    const refusal = this.gate.refusal ?? refusalOfMark(this.slots.markOf(id), this.partition);
    return isBarrierDurable && refusal === undefined ? this.#tokens.issue(id, isHeld) : undefined;
  }

  issueToken(
    id: string,
    done: (result: ExclusiveToken | GrpcFailure) => void,
    isHeld?: () => boolean,
  ): void {
    const refusal = this.gate.refusal ?? refusalOfMark(this.slots.markOf(id), this.partition);
    if (refusal !== undefined) {
      done(refusal);
      return;
    }
    const token = this.#tokens.issue(id, isHeld);
    if (this.#tokenTerm < token.term) {
      // Once this term is durable, the shard never begins with it again after a restart.
      this.#tokenTerm = token.term;
      this.#barrierBatch = this.#committer.openBatch;
      this.#committer.add(this, []);
    }
    this.#committer.whenDurable(() => done(token));
  }

  listen(listener: ChangeListener | undefined): void {
    this.#listener = listener;
  }

  receive(): void {
    throw refuse("UNSUPPORTED", "a Basic shard has one replica");
  }

  sweep(): boolean {
    if (this.gate.isClosed) return false;
    // Incoming objects are not counted yet, so they must not be subtracted.
    if (this.slots.ledger.incoming.length > 0) return false;
    const { nowMs } = this.#source;
    const { due, isFull } = dueBatch(this.#source, nowMs);
    for (const { key, id } of due) {
      const expiry = planEnding(this.#newestReader, id, nowMs);
      if (expiry !== undefined) this.#stageChanges(id, expiry);
      this.#commit([{ key, value: undefined, index: this.#lastIndex }], true);
    }
    return isFull;
  }

  dropCopies(records: readonly StoreItem[], done: (failure?: GrpcFailure) => void): void {
    const { refusal } = this.gate;
    if (refusal === undefined) this.#addRecords(records.map(withoutCopy));
    this.#committer.whenDurable(() => done(refusal));
  }

  close(): void {
    this.hold.close();
  }

  /** The number of objects that exist in the durable state. */
  get objects(): number {
    return this.#durableObjectCount;
  }

  /** Index of the last operation that is durable. */
  get appliedIndex(): number {
    return this.#durableIndex;
  }

  write(write: ObjectWrite, options: WriteOptions, done: (outcome: WriteOutcome) => void): void {
    const { identity } = options;
    if (identity?.kind === "session") {
      done({ kind: "refused", failure: refuse("UNSUPPORTED", "Raft shards keep sessions") });
      return;
    }
    // Check the slot before the idempotency key, whose record has moved with the slot.
    const failure = this.gate.refusal ?? refusalOfMark(this.slots.markOf(write.id), this.partition);
    if (failure !== undefined) {
      done({ kind: "refused", failure });
      return;
    }
    if (this.invocations.isErased(write.id)) {
      this.#committer.whenDurable(() => done({ kind: "refused", failure: erased() }));
      return;
    }
    const earlier = identity && this.#findIdempotencyRecord(identity.key, write.id, options.view);
    if (identity === undefined || earlier === undefined) this.#write(write, options, done);
    else this.#committer.whenDurable(() => done(repeatedOutcome(identity, earlier)));
  }

  get(id: string, omits?: TableFilter): StoredObject | undefined {
    return readObject(this.#source, id, omits);
  }

  /** Returns an entry, and the version of the object or of its tombstone if there is one. */
  getValue(id: string, key: string): ReturnType<Shard["getValue"]> {
    return readValue(this.#source, id, key);
  }

  listValues(id: string, page: ValuesPage): ReturnType<Shard["listValues"]> {
    return listValues(this.#source, id, page);
  }

  listObjects(page: PageOf): ObjectPage {
    return listObjects(this.#source, { ...page, has: hasHere(this.slots, page.has) });
  }

  sealBatch(batch: number): readonly StoreWrite[] {
    this.#sealedCounters.set(batch, { index: this.#lastIndex, objects: this.#objectCount });
    const value = encodeCounters({
      index: this.#lastIndex,
      objects: this.#objectCount,
      term: this.#tokenTerm,
      callFormat: this.callFormat.used,
    });
    return [{ key: shardKey(this.number), value, index: this.#lastIndex }];
  }

  batchDurable(batch: number): void {
    for (const [id, pending] of this.#pending) {
      if (pending.lastBatch <= batch) this.#pending.delete(id);
      else forgetDurable(pending, batch);
    }
    this.#idempotency.batchDurable(batch);
    const sealed = this.#sealedCounters.get(batch);
    assert(sealed !== undefined, "a batch is sealed before it is durable");
    this.#sealedCounters.delete(batch);
    this.#durableBatch = batch;
    this.#durableIndex = sealed.index;
    this.#durableObjectCount = sealed.objects;
  }

  #write(
    write: ObjectWrite,
    { mayGrow, view, identity, token, depth = 0 }: WriteOptions,
    done: (outcome: WriteOutcome) => void,
  ): void {
    if (token !== undefined && this.#tokens.isStale(write.id, token)) {
      done({ kind: "refused", failure: tokenStale(write.id) });
      return;
    }
    const plan = planWrite(this.#newestReader, write, this.#source.nowMs);
    const grows = plan.kind === "planned" && plan.grows;
    if (!mayGrow && (grows || identity !== undefined)) {
      done({ kind: "growth-refused" });
      return;
    }
    if (plan.kind === "crdt-merge" || plan.kind === "entry-missing") {
      this.#committer.whenDurable(() => done(plan));
      return;
    }
    if (plan.kind === "planned") this.#applyPlan(write, plan, depth);
    const outcome: DecidedOutcome =
      plan.kind === "version-mismatch"
        ? plan
        : {
            kind: "done",
            version: plan.version,
            object: view ? readMerged(this.#newestState(write.id), write.id) : undefined,
          };
    if (identity?.kind === "key") this.#storeIdempotencyRecord(identity, outcome);
    this.#committer.whenDurable(() => done(outcome));
  }

  /**
   * An idempotency record has no copy of the object in Raft's form or after `dropCopies`, so its
   * answer has the current state.
   */
  #findIdempotencyRecord(key: string, id: string, view: boolean): IdempotencyRecord | undefined {
    const found = this.#idempotency.find(key) ?? this.converter?.findKey(key);
    if (!view || found?.outcome.kind !== "done") return found;
    const object = found.outcome.object ?? readMerged(this.#source, id);
    return { ...found, outcome: { ...found.outcome, object } };
  }

  #storeIdempotencyRecord(identity: KeyedIdentity, outcome: DecidedOutcome): void {
    const batch = this.#committer.openBatch;
    const at = { batch, index: this.#lastIndex, nowMs: memberClock.nowMs() };
    const record = this.#idempotency.add(identity, outcome, at);
    this.#commit([record], this.isPersistent);
    const { watcher, reader } = this.slots;
    watcher?.recordWritten(record.key, record.value && joined(record.value), reader);
  }

  /** Adds records that do not belong to an object write to the next commit. */
  #addRecords(writes: readonly Omit<StoreWrite, "index">[], sync = true): void {
    assert(!this.gate.isClosed, "a shard that is being converted does not write");
    this.#lastIndex += 1;
    const index = this.#lastIndex;
    const indexed = writes.map((write) => ({ ...write, index }));
    this.#commit(indexed, sync);
  }

  #commit(writes: readonly StoreWrite[], sync: boolean): void {
    this.converter?.noteWrites(writes);
    this.#committer.add(this, writes, { sync });
  }

  /** Counts arrived objects with the next commit, and makes new tokens later than the source's. */
  #onSlotsArrived(objects: number, term: number): void {
    this.#objectCount += objects;
    if (term <= this.#tokenTerm) return;
    this.#tokenTerm = term;
    this.#tokens = new ExclusiveTokens(term + 1);
  }

  /** Plans a write, and adds its changes to the next commit. */
  #planAndApply(write: ObjectWrite, depth: number): WritePlan {
    const plan = planWrite(this.#newestReader, write, this.#source.nowMs);
    if (plan.kind === "planned") this.#applyPlan(write, plan, depth);
    return plan;
  }

  #applyPlan(write: ObjectWrite, plan: PlannedWrite, depth: number): void {
    const { id } = write;
    const later = write.kind === "mutate" ? write.terms?.later : undefined;
    if (later !== undefined) this.invocations.queue(later, id);
    if (plan.changes.length === 0) {
      // An object that was never written can have workflows.
      if (write.kind === "delete") this.invocations.objectChanged(id, true);
      return;
    }
    const before = () => entriesBefore(this.#newestReader, id, this.#source.nowMs);
    const summary = this.events.summarize(write, before, plan.version);
    const events = this.events.recordsForWrite({
      write,
      before,
      hasTriggers: plan.changes.some(hasTriggers),
      depth,
      index: this.#lastIndex + 1,
    });
    const edited = editedRowsOf(write, () => this.#newestState(id));
    this.#stageChanges(id, plan, events);
    if (edited.length > 0)
      this.#committer.whenDurable(() => this.rowEdits.note(id, edited, plan.version));
    if (summary !== undefined) this.events.reportWhenDurable(summary);
    if (events.length > 0) this.events.notifyWhenDurable();
  }

  #stageChanges(
    id: string,
    plan: Pick<PlannedWrite, "changes" | "objects">,
    events: readonly EventWrite[] = [],
  ): void {
    assert(!this.gate.isClosed, "a shard that is being converted does not write");
    this.#lastIndex += 1;
    this.#objectCount += plan.objects;
    const batch = this.#committer.openBatch;
    const pending = this.#pendingOf(id, batch);
    const changes = recordChanges(plan.changes, this.#newestReader);
    for (const change of changes) addPendingChange(pending, change);
    const writes = changes.map((change) => encodeChange(this.number, change, this.#lastIndex));
    for (const event of events) writes.push({ ...event, index: this.#lastIndex });
    this.#commit(writes, this.isPersistent);
    this.slots.watcher?.objectWritten(id, plan.changes);
    this.invocations.objectChanged(id, plan.objects < 0);
    this.#listener?.objectWritten(id);
    this.indexes.reindex([id]);
  }

  #pendingOf(id: string, batch: number): PendingObject {
    const existing = this.#pending.get(id);
    const pending = existing ?? newPending(batch);
    pending.lastBatch = batch;
    this.#pending.set(id, pending);
    return pending;
  }

  #newestRecord(id: string): ObjectRecord | undefined {
    return this.#pending.get(id)?.record ?? this.#durableReader.record(id);
  }

  #newestEntry(id: string, key: string): Uint8Array | undefined {
    const pending = this.#pending.get(id)?.entries?.get(key);
    return pending === undefined ? this.#durableReader.entry(id, key) : pending.value;
  }

  #newestTriggers(id: string, record: ObjectRecord | undefined): Uint8Array | undefined {
    const pending = this.#pending.get(id)?.event;
    if (pending !== undefined) return pending.value;
    if (record?.hasEvent !== true) return undefined;
    return this.#store.get(eventKey(this.number, id))?.value;
  }

  /** The records with the newest state of this one object. */
  #newestState(id: string): ObjectSource {
    return withPending(this.#source, id, this.#pending.get(id));
  }
}
