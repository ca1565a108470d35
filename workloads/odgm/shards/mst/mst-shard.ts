// An Mst shard: every replica accepts writes, and the replicas converge later. Objects are kept
// whole in their canonical form; the tree over them is in memory and is rebuilt when the shard
// starts. workloads/core/grid/merge defines the merge, and workloads/core/grid/mst the exchange;
// this file adds storage, timers and the network. Writes, merges and purges of an object each build
// on the previous one, whether or not that is durable; readers and other replicas see only the
// durable state.
import { assertNever, type Logger } from "#api/base/index.ts";
import type { SessionMark } from "#workloads/core/grid/call-metadata/index.ts";
import type { MergeWrite, Stamp } from "#workloads/core/grid/merge/index.ts";
import { applyMergeWrite, objectVersion } from "#workloads/core/grid/merge/index.ts";
import type { MstEffect, MstMessage } from "#workloads/core/grid/mst/index.ts";
import {
  decodeMstMessage,
  HybridClock,
  MST_TIMES,
  MstReplica,
  writeTimesOf,
} from "#workloads/core/grid/mst/index.ts";
import type { ObjectWrite, TableFilter } from "#workloads/core/grid/store/index.ts";
import { withoutTables } from "#workloads/core/grid/store/index.ts";
import { xxh128Text } from "#workloads/platform/hash/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import { refuse } from "../../base/errors.ts";
import { nodeTime, nowOf, type Time } from "../../base/timers.ts";
import type { Committer } from "../../storage/committer.ts";
import type { ShardEvents } from "../shard-events.ts";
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
import { hasHere } from "../slots.ts";
import { automergeDocuments } from "./documents.ts";
import { MstHandover } from "./mst-handover.ts";
import { sendMessage } from "./mst-message.ts";
import { MstObjects, type Accepted } from "./mst-objects.ts";
import { MstPulling } from "./mst-pulling.ts";
import { MstPurge } from "./mst-purge.ts";
import { MstReads } from "./mst-reads.ts";
import type { MstCounters } from "./mst-records.ts";
import { firstCounters, isLeftover, mergeWriteOf, storedView, unmetBy } from "./mst-records.ts";
import { refusalOfWrite } from "./mst-refusals.ts";
import { MstRemains } from "./mst-remains.ts";
import { pullIntervalMs, type MstSettings, type MstShardOptions } from "./mst-settings.ts";
import { MstSlots } from "./mst-slots.ts";
import type { ReplicaGroup } from "./replica-group.ts";

/** One replica of one partition. */
export class MstShard implements Shard {
  readonly partition: number;
  readonly number: number;
  readonly places: MstSlots;
  readonly handover: MstHandover;
  readonly #committer: Committer;
  readonly #log: Logger;
  readonly #node: string;
  readonly #writer: string;
  readonly #purge: MstPurge;
  readonly #objects: MstObjects;
  readonly #time: Time;
  readonly #startedMs: number;
  readonly #awaitsClock: () => boolean;
  /** Writes that wait for the clock's mark to be durable. */
  readonly #waiting: (() => void)[] = [];
  readonly #reads: MstReads;
  readonly #remains = new MstRemains({
    objects: () => this.#objects,
    cut: () => this.#cut,
    takes: (id) => this.places.takes(id),
    whenDurable: (done) => this.#committer.whenDurable(done),
    back: () => this.#pullSoon(),
  });
  readonly #pulling: MstPulling;
  /** Stamp time of the last local write that is durable. */
  #writtenTime = 0;
  #settings: MstSettings;
  #group: ReplicaGroup;
  #replica: MstReplica;
  #isLoaded = false;
  #isClosed = false;
  /** Set once the partition has left this member: called when its data is deleted. */
  #onGone: (() => void) | undefined;

  constructor(options: MstShardOptions) {
    this.partition = options.partition;
    this.number = options.number;
    this.#time = options.time ?? nodeTime;
    this.#startedMs = this.#time.clock.monotonicMs();
    this.#awaitsClock = options.awaitsClock ?? (() => false);
    this.#committer = options.committer;
    this.#log = options.log.child({ partition: options.partition, shard: "Mst" });
    this.#node = options.node;
    this.#writer = options.writer ?? options.node;
    this.#settings = options.settings;
    this.#group = options.group;
    this.#reads = new MstReads({
      partition: options.partition,
      replica: () => this.#replica,
      standing: () => this.standing,
      hasGone: (name) => this.#group.retired.includes(name),
      isOwed: () => this.places.isOwed,
      pullSoon: () => this.#pullSoon(),
      time: this.#time,
    });
    const { number, store, committer } = options;
    this.#pulling = new MstPulling(this.#time.timers, {
      isReady: () => this.#isLoaded && !this.#awaitsClock(),
      tick: () => {
        this.#run(this.#replica.tick(nowOf(this.#time)));
        this.#restore();
      },
      pull: () => this.#pullAll(),
    });
    this.#objects = new MstObjects({
      number,
      store,
      committer,
      time: this.#time,
      first: firstCounters(options.group),
      follower: {
        objectDurable: (accepted) => this.#objectDurable(accepted),
        countersDurable: (counters, hasLocal) => this.#countersDurable(counters, hasLocal),
      },
      mayDeliver: (id) => !this.places.isLeaving(id),
    });
    const whenDurable = (done: () => void): void => committer.whenDurable(done);
    this.places = this.#makeSlots(options, whenDurable);
    this.#purge = new MstPurge({
      objects: this.#objects,
      keeps: (id) => this.places.keeps(id),
      whenDurable,
      endOfTurn: (run) => this.#time.timers.endOfTurn(run),
      purged: (cut) => this.#run(this.#replica.purged(cut)),
    });
    this.handover = new MstHandover(options.node, options.group, {
      replica: () => this.#replica,
      whenDurable: (done) => this.#remains.whenBack(() => whenDurable(done)),
      whenSynced: (done) => this.#objects.commit({}, done),
      hasEvents: () => this.#objects.events.hasWaitingEvents,
      changed: () => options.onChange?.(),
    });
    if (options.isDamaged?.() === true) this.#objects.distrust();
    this.#replica = this.#makeReplica(this.#objects.counters);
    this.#objects.load(() => {
      const counts = !isLeftover(this.#objects.counters, this.#group);
      if (counts && this.#onGone === undefined) this.#isLoaded = true;
      else this.#beginAnew();
    });
    this.configure(options.settings, options.group);
  }

  #makeSlots(options: MstShardOptions, whenDurable: (done: () => void) => void): MstSlots {
    return new MstSlots(this.partition, {
      time: this.#time,
      node: options.node,
      events: this.#objects.events,
      whenDurable,
      replica: () => (this.standing.kind === "ready" ? this.#replica : undefined),
      awaitsClock: this.#awaitsClock,
      bytes: (id) => this.#objects.bytes(id),
      merge: (id, state) => this.#objects.merge(id, state),
      remove: (id) => this.#objects.accept({ id, state: undefined, stamp: undefined }),
      reserve: (highWater) => this.#reserve(highWater),
      wake: () => this.#reads.wake(),
      changed: () => options.onChange?.(),
    });
  }

  get objects(): number {
    return this.#objects.count;
  }

  get appliedIndex(): number {
    return this.#objects.durableIndex;
  }

  /** The events of writes made on this replica. Merges fire no triggers. */
  get events(): ShardEvents {
    return this.#objects.events;
  }

  get standing(): Standing {
    if (!this.#isLoaded) return { kind: "starting", message: "loading stored data" };
    const isWhole = this.#replica.mark.joined && !this.#remains.isOwed;
    if (isWhole) return { kind: "ready", unheard: this.#replica.unheard };
    return { kind: "starting", message: "learning from the other replicas" };
  }

  get lagMs(): number {
    return Math.round(this.#replica.ageMs(this.#time.clock.monotonicMs(), this.#startedMs));
  }

  /** Like {@link lagMs}, but counts only the replicas with these incarnations. */
  lagMsBehind(members: ReadonlySet<string>): number {
    return this.#replica.ageMs(this.#time.clock.monotonicMs(), this.#startedMs, members);
  }

  /** An Mst shard has no log in which to order a transfer of slots; see {@link places}. */
  readonly slots = undefined;
  /** No sweep is needed: expired data is purged together with the tombstones. */
  readonly sweep = (): boolean => false;

  /** Every replica takes writes, unless it is retiring. */
  get lead(): Lead {
    return this.handover.lead;
  }

  get mark(): SessionMark {
    return { incarnation: this.#node, index: this.#writtenTime };
  }

  /** Switches to these class settings and this group of replicas. */
  configure(settings: MstSettings, group: ReplicaGroup): void {
    this.#onGone = undefined;
    this.#settings = settings;
    this.#objects.isPersistent = settings.isPersistent;
    this.#group = group;
    if (this.#isLoaded && isLeftover(this.#objects.counters, group)) {
      this.#beginAnew("was left out for a while");
      return;
    }
    const generation = Number(group.generation);
    this.#run(this.#replica.setGeneration(generation, group.members));
    this.handover.configure(group);
    this.places.configure(group.slots, { generation, waits: settings.wantsAll });
    this.#objects.events.slotsChanged();
    this.#pulling.rest();
    if (this.#isClosed) return;
    this.#pulling.every(pullIntervalMs(settings));
    this.#pullSoon();
  }

  whenReadable(demand: ReadRequest, done: (failure: GrpcFailure | undefined) => void): void {
    if (demand.strong && this.#others().length > 0) {
      done(refuse("UNSUPPORTED", "Strong reads over several replicas need a Raft partition"));
      return;
    }
    this.#reads.whenReadable(demand, done);
  }

  openSession(_session: string, done: (failure: GrpcFailure | undefined) => void): void {
    done(refuse("UNSUPPORTED", "client sessions are kept by Raft shards"));
  }

  closeSession(_session: string, done: (failure: GrpcFailure | undefined) => void): void {
    done(undefined);
  }

  issueToken(_id: string, done: (failure: GrpcFailure) => void): void {
    done(refuse("UNSUPPORTED", "exclusive calls need a partition with one writer, not Mst"));
  }

  write(write: ObjectWrite, options: WriteOptions, done: (outcome: WriteOutcome) => void): void {
    const failure = this.#refusalOf(write, options);
    if (failure !== undefined) {
      done({ kind: "refused", failure });
      return;
    }
    const issued = this.#replica.clock.issue(this.#time.clock.nowMs());
    if (issued.kind === "reserve") {
      this.#waiting.push(() => this.write(write, options, done));
      this.#reserve(issued.highWater);
      return;
    }
    this.#write({ write, ...options, stamp: issued.stamp }, done);
  }

  get(id: string, omits?: TableFilter): StoredObject | undefined {
    const state = this.#objects.present(this.#objects.stored(id));
    const view = state === undefined ? undefined : storedView(state);
    return (
      view && { ...view, entries: withoutTables(view.entries, omits), digest: this.#digestOf(id) }
    );
  }

  getValue(id: string, key: string): ReturnType<Shard["getValue"]> {
    const state = this.#objects.present(this.#objects.stored(id));
    if (state === undefined) return { value: undefined, version: undefined };
    const value = storedView(state)?.entries.find((entry) => entry.key === key)?.value;
    return { value, version: state.modified.time, digest: this.#digestOf(id) };
  }

  listValues(id: string, page: ValuesPage): ReturnType<Shard["listValues"]> {
    return this.#objects.listValues(id, page);
  }

  listObjects(page: PageOf): ObjectPage {
    return this.#objects.listObjects({ ...page, has: hasHere(this.places, page.has) });
  }

  receive(from: string, payload: Uint8Array, answer: (payload: Uint8Array) => void): void {
    const message = decodeMstMessage(payload);
    if (message === undefined) throw refuse("INVALID_REQUEST", "malformed message of a replica");
    if (!this.#isLoaded) throw refuse("SHARD_NOT_READY", "loading stored data");
    if (this.#awaitsClock()) throw refuse("SHARD_NOT_READY", "checking the clock");
    // A replica that syncs from a retiring one must get all of its writes.
    if (this.handover.isSettling)
      throw refuse("SHARD_NOT_READY", "the last writes are on their way");
    const isDifferent = message.kind === "root" && message.digest !== this.#replica.root;
    this.#run(this.#replica.receive(from, message, nowOf(this.#time)), answer);
    // The peer has changed or is new, so pull from it as well.
    if (isDifferent || this.#replica.unheard.includes(from)) this.#pullSoon();
  }

  /**
   * Deletes the shard's data, after the partition has moved to members that have all of it. Calls
   * back when the data is gone, unless the shard is configured again first.
   */
  leave(done: () => void): void {
    this.#pulling.rest();
    this.places.close();
    this.#onGone = done;
    if (this.#isLoaded) this.#beginAnew();
  }

  close(): void {
    this.#isClosed = true;
    this.#objects.close();
    this.places.close();
    this.#purge.stop();
    this.#remains.stop();
    this.#pulling.close();
  }

  #refusalOf(write: ObjectWrite, options: WriteOptions): GrpcFailure | undefined {
    const checksVersions = this.#settings.casLocal || this.#others().length === 0;
    return refusalOfWrite(this, write, { ...options, skew: this.#replica.skew, checksVersions });
  }

  #write(
    work: WriteOptions & { readonly write: ObjectWrite; readonly stamp: Stamp },
    done: (outcome: WriteOutcome) => void,
  ): void {
    const { write, stamp, depth = 0 } = work;
    const end = (outcome: WriteOutcome): void => {
      this.#replica.clock.settled(stamp);
      done(outcome);
    };
    const stored = this.#objects.newest(write.id);
    const unmet = unmetBy(stored, this.#objects.present(stored), work);
    if (unmet !== undefined) {
      end(unmet);
      return;
    }
    const merge: MergeWrite = mergeWriteOf(write, this.#settings.kinds);
    const isAgreed = this.#replica.skew.isAgreed();
    const times = writeTimesOf(stamp, {
      nowMs: this.#time.clock.nowMs(),
      cut: this.#cut,
      isAgreed,
    });
    const outcome = applyMergeWrite(stored, merge, stamp, automergeDocuments, times);
    switch (outcome.kind) {
      case "written":
        this.#objects.accept({
          id: write.id,
          state: outcome.state,
          stamp,
          ...(work.isRestore === true ? {} : { cause: { write, depth } }),
        });
        break;
      case "unchanged":
        this.#replica.clock.settled(stamp);
        break;
      case "invalid": {
        const failure = refuse("INVALID_REQUEST", `entry "${outcome.key}": ${outcome.why}`);
        end({ kind: "refused", failure });
        return;
      }
      default:
        assertNever(outcome);
    }
    const state = this.#objects.present(this.#objects.newest(write.id));
    const version = objectVersion(state);
    const object = work.view && state !== undefined ? storedView(state) : undefined;
    this.#committer.whenDurable(() => done({ kind: "done", version, object }));
  }

  /** The cut that is purged, or being purged. */
  get #cut(): number {
    return Math.max(this.#replica.mark.cut, this.#purge.cut ?? 0);
  }

  /** The digest of the object's durable state, taken from the tree. */
  #digestOf(id: string): Uint8Array | undefined {
    const digest = this.#replica.digestOf(id);
    return digest === undefined ? undefined : Buffer.from(digest, "latin1");
  }

  #reserve(highWater: number): void {
    if (highWater > this.#objects.counters.highWater) this.#objects.commit({ highWater });
  }

  #pullSoon(): void {
    if (!this.#isClosed && this.#others().length > 0) this.#pulling.soon();
  }

  #pullAll(): void {
    for (const other of this.#others()) this.#run(this.#replica.pull(other, nowOf(this.#time)));
  }

  #others(): readonly string[] {
    return this.#group.members.filter((member) => member !== this.#node);
  }

  #run(effects: readonly MstEffect[], answer?: (payload: Uint8Array) => void): void {
    for (const effect of effects) this.#do(effect, answer);
  }

  #do(effect: MstEffect, answer: ((payload: Uint8Array) => void) | undefined): void {
    switch (effect.kind) {
      case "send":
        this.#send(effect.to, effect.message, answer);
        return;
      case "merge": {
        for (const { id, state } of effect.objects) {
          if (this.places.takes(id)) this.#objects.merge(id, state);
        }
        this.#committer.whenDurable(() => {
          // The shard is being emptied, so this merge must not count as progress of the pull.
          if (!this.#isLoaded) return;
          this.#learned(this.#replica.merged(effect, nowOf(this.#time)));
        });
        return;
      }
      case "persist":
        this.#objects.commit({ mark: this.#replica.wanted });
        return;
      case "reserve":
        this.#reserve(effect.highWater);
        return;
      case "purge":
        this.#purge.begin(effect.cut);
        return;
      case "pull-failed":
        this.#log.debug("pull failed", { from: effect.from, reason: effect.reason });
        return;
      case "resync":
        this.#beginAnew("missed deletions that are purged");
        return;
      default:
        assertNever(effect);
    }
  }

  #send(
    to: string,
    message: MstMessage,
    answer: ((payload: Uint8Array) => void) | undefined,
  ): void {
    sendMessage(message, answer, (payload, pull) => {
      this.#group.send(to, payload, (bytes) => {
        if (this.#isClosed || !this.#isLoaded) return;
        const reply = bytes && decodeMstMessage(bytes);
        if (reply === undefined) this.#run(this.#replica.lost(to, pull));
        else this.#learned(this.#replica.receive(to, reply, nowOf(this.#time)));
      });
    });
  }

  /** Runs the effects of another replica's reply, and wakes the work that waits for its data. */
  #learned(effects: readonly MstEffect[]): void {
    this.#run(effects);
    this.handover.look();
    this.#reads.wake();
  }

  /**
   * Deletes all data, since the other replicas hold the live objects. No request is answered
   * meanwhile. Afterwards the shard resyncs, unless the partition has left this member.
   */
  #beginAnew(why?: string): void {
    if (why !== undefined) this.#log.warn(`this replica ${why}: starting a full resync`);
    this.#isLoaded = false;
    this.#purge.stop();
    this.#remains.stop();
    this.places.reset();
    const isLeaving = this.#onGone !== undefined;
    const since = Number(this.#group.since);
    this.#objects.empty({ everything: isLeaving, since }, () => {
      this.#replica = this.#makeReplica(this.#objects.counters);
      this.#isLoaded = true;
      if (this.#onGone === undefined) this.configure(this.#settings, this.#group);
      else if (isLeaving) this.#onGone();
      else this.#beginAnew();
    });
  }

  #objectDurable({ id, state, stamp }: Accepted): void {
    this.#replica.applied(id, state);
    this.places.written(id);
    if (stamp === undefined) return;
    this.#replica.clock.settled(stamp);
    this.#writtenTime = Math.max(this.#writtenTime, stamp.time);
  }

  #countersDurable(counters: MstCounters, hasLocalWrites: boolean): void {
    this.#replica.clock.reserved(counters.highWater);
    if (this.#isLoaded) {
      this.#replica.persisted(counters.mark);
      this.#restore();
    }
    for (const waiting of this.#waiting.splice(0)) waiting();
    if (hasLocalWrites) this.#pullSoon();
  }

  /** Restores set-aside data after the resync. It needs a checked clock, as every merge does. */
  #restore(): void {
    if (this.#replica.mark.joined && !this.#awaitsClock()) this.#remains.joined();
  }

  #makeReplica(counters: MstCounters): MstReplica {
    const clock = new HybridClock({ node: this.#writer, highWater: counters.highWater });
    this.#remains.begin(clock);
    return new MstReplica({
      clock,
      self: this.#node,
      keeps: (id) => this.places.keeps(id),
      digest: xxh128Text,
      documents: automergeDocuments,
      bytesOf: (id) => this.#objects.bytes(id),
      mark: counters.mark,
      times: MST_TIMES,
    });
  }
}
