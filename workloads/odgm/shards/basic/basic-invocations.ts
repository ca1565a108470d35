import { InFlight } from "#api/base/index.ts";
import { FIRST_CALL_FORMAT } from "#api/workload/oaas/calls/call-format.ts";
import type { ExclusiveToken } from "#workloads/core/grid/call-metadata/index.ts";
import type { OutboxCommand } from "#workloads/core/grid/events/index.ts";
import type { InvocationOutcome, VersionOf } from "#workloads/core/grid/invocations/index.ts";
import {
  deleteMovedInvocation,
  isMarkerKey,
  isQueueKey,
  queueLater,
  RecordLayer,
  refusalOfCommit,
  runInvocation,
  storesLetter,
  wakeWorkflows,
} from "#workloads/core/grid/invocations/index.ts";
import type { RecordReader, RecordWriter, SlotLedger } from "#workloads/core/grid/moves/index.ts";
import { runReplace, type ReplaceHost } from "#workloads/core/grid/replace/index.ts";
import { slotOf } from "#workloads/core/grid/slots/index.ts";
import type {
  LaterCall,
  ObjectWrite,
  StoreRange,
  StoreWrite,
  WritePlan,
} from "#workloads/core/grid/store/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import { memberClock } from "../../base/member-clock.ts";
import type { Committer } from "../../storage/committer.ts";
import { formatWith } from "../call-format.ts";
import {
  applyErasure,
  erased,
  formatOfProposal,
  hasMarkers,
  isErased,
  refusalByErasure,
  writesOf,
} from "../erasure.ts";
import type { InvocationProposal, ObjectLease, ShardInvocations } from "../invocations.ts";
import { effectsOutdated, enteredBy, runAcrossSlots, tokenStale } from "../invocations.ts";
import { stillMoving, type SlotWatcher } from "../slots.ts";
import { BasicLease } from "./basic-lease.ts";
import type { BasicFormat, FormatGate } from "./format-gate.ts";
import type { WriteGate } from "./write-gate.ts";

/**
 * The commands that no running function waits for. They are refused while the write gate is closed.
 */
const REFUSED_WHEN_CLOSED = new Set([
  "open",
  "accept",
  "start",
  "sweep",
  "forget",
  "cancel",
  "hasten",
  "revive",
  "seal",
  "receipts",
  "resume",
  "discard",
  "replace",
]);

/** A record that an invocation has changed. An undefined `value` deletes the record. */
interface WrittenRecord {
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
}

/** The parts of a shard that its invocations need. */
export interface BasicInvocationHost {
  readonly gate: WriteGate;
  /** Adds the writes to the next commit, as one atomic operation. */
  add(writes: readonly WrittenRecord[]): void;
  readonly committer: Pick<Committer, "expectWrite" | "whenDurable">;
  readonly partition: number;
  ledger(): SlotLedger;
  /** Issues a token without waiting for unsynced writes of objects and calls. */
  leaseToken(
    object: string,
    isHeld: () => boolean,
    done: (token: ExclusiveToken | GrpcFailure) => void,
  ): void;
  /** The records with the newest state of the object; undefined if that state is durable. */
  unsyncedState(object: string): RecordReader | undefined;
  /** Why this object or invocation id is not served here; undefined if it is. */
  refusalAt(place: string): GrpcFailure | undefined;
  isStale(object: string, token: ExclusiveToken): boolean;
  readonly versionOf: VersionOf;
  /** Applies the write as part of the next commit. */
  write(write: ObjectWrite, depth: number): WritePlan["kind"];
  /** Applies the command as part of the next commit. */
  runOutbox(command: OutboxCommand): void;
  /** The parts of the shard that a replacement of objects needs now. */
  replacing(): Omit<ReplaceHost, "hasher" | "isErased" | "records">;
  readonly format: FormatGate;
  readonly callFormat: BasicFormat;
  /** Reports a written record that may have to move with its slot. */
  readonly recordWritten: SlotWatcher["recordWritten"];
}

/**
 * The invocations of a Basic shard. Commands are decided against the newest records, durable or
 * not, and answered when they are durable.
 */
export class BasicInvocations implements ShardInvocations {
  readonly reader: RecordReader;
  readonly format: BasicFormat;
  readonly #host: BasicInvocationHost;
  readonly #newest: RecordLayer;
  /** The newest lease of each object, until it is released. */
  readonly #leases = new InFlight<string, BasicLease>();
  /** The last unsynced records of the calls that each object has queued; see `queue`. */
  readonly #unsyncedCalls = new Map<string, readonly WrittenRecord[]>();
  onQueued: ShardInvocations["onQueued"];
  /** Set at the start, by each erasure and by each marker that arrives; never reset. */
  mayHaveMarkers: boolean;

  constructor(reader: RecordReader, host: BasicInvocationHost) {
    this.reader = reader;
    this.format = host.callFormat;
    this.#host = host;
    this.#newest = new RecordLayer(reader);
    this.mayHaveMarkers = hasMarkers(reader);
  }

  /** Whether the object is erased in the newest records, durable or not. */
  isErased(object: string): boolean {
    return this.mayHaveMarkers && isErased(this.#newest, object);
  }

  run(ask: InvocationProposal, done: (outcome: InvocationOutcome | GrpcFailure) => void): void {
    const { command } = ask;
    const isDurable = command.kind === "accept" || (command.kind === "revive" && command.isDurable);
    const format = formatOfProposal(ask);
    const commit = (): void => {
      this.format.use(format);
      this.#commit(ask, done);
    };
    if (format > FIRST_CALL_FORMAT) this.format.pass(format, commit, done);
    else this.#host.format.pass(isDurable, commit, done);
  }

  lease(object: string, done: (lease: ObjectLease | GrpcFailure) => void): void {
    // The table of tokens keeps `isHeld` long after the run, so it must not refer to the run.
    const { isHeld, end } = newHold();
    const onToken = (token: ExclusiveToken | GrpcFailure): void =>
      done("code" in token ? token : this.#newLease(object, token, end));
    this.format.pass(
      formatWith("leases"),
      () => this.#host.leaseToken(object, isHeld, onToken),
      done,
    );
  }

  /** Tells the queue of its new entries among these durable records. */
  announce(writes: readonly Omit<StoreWrite, "index">[]): void {
    for (const { key, value } of writes) {
      if (value !== undefined && isQueueKey(key)) this.onQueued?.(key);
      this.mayHaveMarkers ||= isMarkerKey(key);
    }
  }

  #newLease(object: string, token: ExclusiveToken, endHold: () => void): BasicLease {
    const host = this.#host;
    const unsynced = host.unsyncedState(object);
    const lease = new BasicLease({
      token,
      reader: unsynced ?? this.reader,
      isProposed: unsynced !== undefined || this.#unsyncedCalls.has(object),
      committer: host.committer,
      refusal: () =>
        host.refusalAt(object) ??
        (this.isErased(object) ? erased() : undefined) ??
        (host.isStale(object, token) ? tokenStale(object) : undefined),
      release: () => {
        endHold();
        if (this.#leases.get(object) === lease) this.#leases.delete(object);
      },
    });
    this.#leases.set(object, lease);
    return lease;
  }

  #settle(written: readonly WrittenRecord[]): void {
    for (const { key } of written) this.#newest.settled(key);
    this.announce(written);
  }

  maySteer(): boolean {
    return true;
  }

  mayStoreDurable(): boolean {
    return true;
  }

  #commit(ask: InvocationProposal, done: (outcome: InvocationOutcome | GrpcFailure) => void): void {
    const host = this.#host;
    const { refusal } = host.gate;
    if (refusal !== undefined) {
      // The result of a function that has run must be stored, or a retry would run it again.
      if (REFUSED_WHEN_CLOSED.has(ask.command.kind) && !storesLetter(ask.command)) done(refusal);
      else host.gate.defer((successor) => successor.invocations?.run(ask, done), done);
      return;
    }
    const written: WrittenRecord[] = [];
    const outcome = this.#run(ask, written);
    if (written.length > 0) host.add(written);
    // A run that ended before the last sync is probably followed by another short run, so the
    // commit waits briefly for it.
    const isPatient = ask.command.kind === "finish" && this.#leases.get(ask.place)?.isProposed;
    host.committer.whenDurable(() => {
      this.#settle(written);
      done(outcome);
    }, isPatient);
  }

  /** Queues calls with the write that is being carried out. */
  queue(later: readonly LaterCall[], object: string): void {
    const host = this.#host;
    const written: WrittenRecord[] = [];
    const of = { object, slot: slotOf(xxh3, object) };
    queueLater(later, of, this.#writer(written), memberClock.nowMs());
    if (written.length > 0) host.add(written);
    this.#unsyncedCalls.set(object, written);
    host.committer.whenDurable(() => {
      if (this.#unsyncedCalls.get(object) === written) this.#unsyncedCalls.delete(object);
      this.#settle(written);
    }, true);
  }

  /** Wakes the workflows of an object, in the commit that changes it. */
  objectChanged(object: string, isDeleted: boolean): void {
    const written: WrittenRecord[] = [];
    wakeWorkflows(this.#writer(written), { object, isDeleted }, memberClock.nowMs());
    if (written.length === 0) return;
    this.#host.add(written);
    this.#host.committer.whenDurable(() => this.#settle(written), true);
  }

  #writer(written: WrittenRecord[]): RecordWriter {
    const newest = this.#newest;
    return {
      number: newest.number,
      get: (key: Uint8Array) => newest.get(key),
      scan: (range: StoreRange) => newest.scan(range),
      set: (key: Uint8Array, value: Uint8Array | undefined) => {
        this.#host.recordWritten(key, value, newest);
        newest.set(key, value);
        written.push({ key, value });
      },
    };
  }

  #run(ask: InvocationProposal, written: WrittenRecord[]): InvocationOutcome | GrpcFailure {
    const { command, place, effects, outbox = [] } = ask;
    const host = this.#host;
    const newest = this.#newest;
    const nowMs = memberClock.nowMs();
    const writer = this.#writer(written);
    if (command.kind === "replace") {
      const own = { hasher: xxh3, records: writer, isErased: (id: string) => this.isErased(id) };
      const verdicts = runReplace(command.data, { ...host.replacing(), ...own });
      return { kind: "replaced", verdicts };
    }
    const across = runAcrossSlots(command, host.ledger(), writer, nowMs);
    if (across !== undefined)
      return across === "done" ? { kind: across } : stillMoving(host.partition);
    const refusal = host.refusalAt(place);
    // While the slot is in transit, the refusal is SLOT_MOVING and the call stays.
    if (refusal?.code === "WRONG_PARTITION") deleteMovedInvocation(command, writer);
    if (refusal !== undefined) return refusal;
    const closed = this.mayHaveMarkers ? refusalByErasure(ask, newest) : undefined;
    if (closed !== undefined) return erased(closed);
    const refused = refusalOfCommit(command, enteredBy(ask), newest, nowMs);
    if (refused !== undefined) return refused;
    if (effects !== undefined && host.isStale(place, effects.token)) return tokenStale(place);
    for (const write of writesOf(ask)) {
      // Only the first write has a condition, so a failure leaves the state unchanged.
      if (host.write(write, effects?.depth ?? 0) !== "planned") return effectsOutdated();
    }
    for (const one of outbox) host.runOutbox(one);
    const outcome = runInvocation(command, writer, nowMs, host.versionOf);
    // The sends of this commit have read the clock after `nowMs`, and must count as due.
    const erasure = applyErasure(ask, writer, memberClock.nowMs());
    this.mayHaveMarkers ||= erasure !== undefined;
    return erasure ?? outcome;
  }
}

function newHold() {
  let isHeld = true;
  const end = (): void => {
    isHeld = false;
  };
  return { isHeld: () => isHeld, end };
}
