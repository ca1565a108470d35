// The state machine of a Raft partition. It stores objects in the same form as every shard.
//
// Every replica applies the same commands and must reach the same state, at different times and
// possibly with different releases. A machine that read its own clock would expire an object on one
// replica and keep it on another. A machine that simply ran each command would run a write twice if
// a client repeats it after a lost answer, because both attempts can reach the log.
//
// So the result of a command depends only on the command and the state. Each write is decided when
// it is applied, and time comes from the log entries. The outcome of a request with an identity is
// stored in the state, so that a repetition gets the first answer, also from a new leader.
import { assertNever } from "#api/base/index.ts";
import { isOlderToken, type ExclusiveToken } from "#workloads/core/grid/call-metadata/index.ts";
import { isWaitingEvent } from "#workloads/core/grid/events/index.ts";
import { Indexes } from "#workloads/core/grid/indexes/index.ts";
import {
  deleteMovedInvocation,
  isInvocationKey,
  isMarkerKey,
  isQueueKey,
  putNewResult,
  queueLater,
  refusalOfCommit,
  runInvocation,
  wakeWorkflows,
  type InvocationCommand,
} from "#workloads/core/grid/invocations/index.ts";
import type { MoveCommand, RecordWriter } from "#workloads/core/grid/moves/index.ts";
import { changesPlaces, SlotMoves } from "#workloads/core/grid/moves/index.ts";
import type { SessionSettings } from "#workloads/core/grid/raft/index.ts";
import { DEFAULT_SESSION_SETTINGS, SessionTable } from "#workloads/core/grid/raft/index.ts";
import { closedIn, runReplace } from "#workloads/core/grid/replace/index.ts";
import { slotOf } from "#workloads/core/grid/slots/index.ts";
import type { ObjectChange, ObjectWrite, StoreRange } from "#workloads/core/grid/store/index.ts";
import {
  keysIn,
  planEnding,
  planWrite,
  purgeTombstones,
} from "#workloads/core/grid/store/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";

import type {
  GroupCommand,
  GroupMachine,
  GroupReader,
  GroupWriter,
  RecentChanges,
} from "../../raft/group.ts";
import { applyErasure, hasMarkers, isErased, refusalByErasure, writesOf } from "../erasure.ts";
import { dueObjects, timedSource } from "../expiry.ts";
import { enteredBy, runAcrossSlots, versionsAt } from "../invocations.ts";
import { failedCondition, keepChange, objectReader } from "../objects.ts";
import { isMoving, type PurgeBatch } from "../purge.ts";
import { editedRowsOf, RowEdits } from "../row-edits.ts";
import { SWEPT_CALLS, type SlotWatcher } from "../slots.ts";
import type { ChangeFeed } from "./change-feed.ts";
import { decidedResultOf, storesOtherCalls } from "./decided-keys.ts";
import type {
  LoggedProposal,
  PartitionCommand,
  PartitionOutcome,
  WriteCommand,
} from "./raft-commands.ts";
import { decodeCommand, encodeOutcome, isMutationCommand, termsOf } from "./raft-commands.ts";
import { MachineEvents, unwrapCommand } from "./raft-events.ts";
import {
  answerKey,
  decodeSealed,
  decodeTokenRecord,
  encodeHeader,
  encodeKeyRecord,
  encodeSealed,
  encodeTokenRecord,
  isRequestKey,
  isSessionRecord,
  readSessions,
  requestKey,
  sessionKey,
  tokenKey,
} from "./raft-records.ts";
import { rangesRemovedBy } from "./raft-removals.ts";
import { outcomeOf } from "./request-outcomes.ts";
import { StoredKeys } from "./stored-keys.ts";

const EMPTY_RESULT = new Uint8Array(0);
const UNGUARDED = { identity: undefined, token: undefined };

/** The time at which a write is decided, and the depth of the event that caused it. */
interface WriteContext extends Pick<GroupCommand, "index" | "timeMs"> {
  readonly depth: number;
}

/** The writers of a state. `inserting` is for the record of a call that has none. */
type Writers = Readonly<Record<"state" | "plain" | "inserting", GroupWriter>>;

/** The state machine of one partition on one replica. */
export class RaftMachine implements GroupMachine {
  /** Tracks which slots this partition serves. */
  readonly moves: SlotMoves;
  readonly indexes = new Indexes();
  /** Not part of the replicated state: no outcome depends on it. */
  readonly rowEdits = new RowEdits();
  /** Notified of all writes while slots are copied away. */
  watcher: SlotWatcher | undefined;
  /** Set for a private collection, before the first command. */
  feed: ChangeFeed | undefined;
  /** See `ShardInvocations.onQueued`. */
  onQueued: ((key: Uint8Array) => void) | undefined;
  readonly events = new MachineEvents((id) => !this.moves.isInMove(id));
  /** See `SealedCounters.tokenFloor`. Set by `load`, and raised by purges and arriving slots. */
  tokenFloor = 0;
  /** Set by `load` or by the command `store-keys`. From then on, `sessions` holds no keys. */
  storedKeys: StoredKeys | undefined;
  /** Set by `load` and by each new marker. It only saves reads, so replicas may differ in it. */
  mayHaveMarkers = false;
  /** See `SealedCounters.scrubbedIndex`. Set by `load`, and raised by `scrub` and `replace`. */
  scrubbedIndex = 0;
  private readonly keyTtlMs: number;
  private readonly sessions: SessionTable;
  /** The next entry's commands, by position. `removedBy` decodes them, and `apply` takes them. */
  private readonly predecoded: ({ data: Uint8Array; request: PartitionCommand } | undefined)[] = [];
  /** The writer of the latest `apply`, through which the session table stores its changes. */
  private state: GroupWriter | undefined;
  /** The latest result of `writersOf`, which a command needs several times. */
  private writers: Writers | undefined;
  private objectCount = 0;
  /** See {@link nowMs}. It is 0 until the first command with which objects can expire. */
  private timeMs = 0;

  constructor(settings: SessionSettings = DEFAULT_SESSION_SETTINGS) {
    this.keyTtlMs = settings.keyTtlMs;
    this.sessions = new SessionTable(settings, {
      session: (id, header) =>
        this.persist((shard) => sessionKey(shard, id), header && encodeHeader(header)),
      result: (id, sequence, result) =>
        this.persist((shard) => answerKey(shard, id, sequence), result),
      key: (key, record) => {
        this.persist((shard) => requestKey(shard, key), record && encodeKeyRecord(record));
      },
    });
    this.moves = new SlotMoves(xxh3, {
      swept: SWEPT_CALLS,
      adopt: (key, value) => this.importRecord(key, value),
      beside: (shard, id) => [tokenKey(shard, id)],
      changed: (ids, writer) => this.reindex(ids, writer),
      closedIn,
    });
  }

  /**
   * The time at which readers see the objects: the latest of any command since the first time to
   * live, unless `rewind` has set it back. It comes from the log, so all replicas agree on it.
   */
  get nowMs(): number {
    return this.timeMs;
  }

  /** The later of {@link nowMs} and the time of sessions and keys. */
  get latestMs(): number {
    return Math.max(this.timeMs, this.sessions.timeMs);
  }

  /** The number of existing objects. */
  get objects(): number {
    return this.objectCount;
  }

  /** The idempotency keys that are held in memory. */
  get loadedKeys(): number {
    return this.sessions.keyCount;
  }

  load(state: GroupReader, sealed: Uint8Array): void {
    const { sessionTimeMs: timeMs, ...counters } = decodeSealed(sealed);
    this.objectCount = counters.objects;
    this.timeMs = counters.timeMs;
    this.tokenFloor = counters.tokenFloor;
    this.scrubbedIndex = counters.scrubbedIndex ?? 0;
    this.mayHaveMarkers = hasMarkers(state);
    const records = readSessions(state, timeMs);
    this.sessions.restore(counters.storesKeys ? { ...records, keys: [] } : records);
    this.storedKeys = undefined;
    if (counters.storesKeys) this.storeKeys();
    this.feed?.reset();
    this.moves.load(state);
    this.indexes.load(state);
    this.events.outbox.load(state);
  }

  seal(): Uint8Array {
    const { objectCount: objects, timeMs, tokenFloor, scrubbedIndex } = this;
    const sessionTimeMs = this.sessions.timeMs;
    const storesKeys = this.storedKeys !== undefined;
    return encodeSealed({ objects, sessionTimeMs, timeMs, tokenFloor, storesKeys, scrubbedIndex });
  }

  removedBy(
    { data, position, timeMs }: Pick<GroupCommand, "data" | "position" | "timeMs">,
    state: GroupReader,
  ): readonly StoreRange[] {
    const unwrapped = unwrapCommand(data);
    if (unwrapped.kind === "outbox" || isMutationCommand(unwrapped.data)) return [];
    const request = decodeCommand(unwrapped.data);
    this.predecoded[position] = { data, request };
    return rangesRemovedBy(request, timeMs, state, this.moves);
  }

  apply(command: GroupCommand, state: GroupWriter): Uint8Array {
    this.state = state;
    const { timeMs } = command;
    const unwrapped = unwrapCommand(command.data);
    if (unwrapped.kind === "outbox") {
      const { command: event } = unwrapped;
      const object = event.kind === "ended" ? event.object : undefined;
      const moveRefusal = object === undefined ? undefined : this.refusalByMove(object);
      if (moveRefusal !== undefined) return encodeOutcome(moveRefusal);
      this.events.run(event, command, this.recordWriter(state));
      return EMPTY_RESULT;
    }
    const cached = this.predecoded[command.position];
    this.predecoded[command.position] = undefined;
    const request = cached?.data === command.data ? cached.request : decodeCommand(unwrapped.data);
    if (this.timeMs > 0 || enablesExpiry(request)) this.timeMs = Math.max(this.timeMs, timeMs);
    switch (request.kind) {
      case "write":
        return encodeOutcome(
          this.applyWrite(request, { ...command, depth: unwrapped.depth }, state),
        );
      case "open-session":
        this.sessions.register(timeMs, request.session);
        return EMPTY_RESULT;
      case "close-session":
        this.sessions.close(timeMs, request.session);
        return EMPTY_RESULT;
      case "rewind":
        this.timeMs = Math.min(this.timeMs, timeMs);
        // Keys in memory expire in the order of their arrival, so a key with a future time would
        // keep all later ones from expiring.
        this.storeKeys();
        this.sessions.rewind(timeMs);
        return EMPTY_RESULT;
      case "store-keys":
        this.storeKeys();
        return EMPTY_RESULT;
      case "token":
        return encodeOutcome(
          this.refusalByMove(request.id) ?? {
            kind: "token",
            token: this.issueToken(command.term, request.id, state),
          },
        );
      case "move":
        return encodeOutcome(this.applyMove(request.command, state));
      case "invocation":
        return encodeOutcome(this.applyInvocation(request, command, state));
      case "purge":
        this.purge(request.batch, state);
        return EMPTY_RESULT;
      case "index":
        this.indexes.step(request.wanted, { records: state, objects: objectReader(state) });
        return EMPTY_RESULT;
      case "expire":
        this.expire(request.limit, state);
        return encodeOutcome({ kind: "expired" });
      default:
        return assertNever(request);
    }
  }

  private storeKeys(): void {
    this.sessions.unloadKeys();
    this.storedKeys = new StoredKeys(this.sessions, this.keyTtlMs);
  }

  /** Refuses objects whose slot is elsewhere. Runs first, as sessions and keys move with slots. */
  private refusalByMove(id: string): PartitionOutcome | undefined {
    const mark = this.moves.markOf(id);
    switch (mark.kind) {
      case "plain":
      case "owned":
        return undefined;
      case "incoming":
        return { kind: "moving" };
      case "gone":
        return { kind: "moved", partition: mark.partition };
      default:
        return assertNever(mark);
    }
  }

  private applyMove(command: MoveCommand, state: GroupWriter): PartitionOutcome {
    this.feed?.reset();
    const { outcome, objects } = this.moves.run(command, state);
    this.objectCount += objects;
    if (command.kind === "arrive") this.tokenFloor = Math.max(this.tokenFloor, command.term);
    this.events.onMoveCommand(command, state);
    if (changesPlaces(command)) this.indexes.listener?.allChanged();
    return { kind: "move", outcome };
  }

  /** Adds the sessions and keys that arrive with a slot to those of this partition. */
  private importRecord(key: Uint8Array, value: Uint8Array): boolean {
    if (isWaitingEvent(key)) this.events.outbox.noteImported(key);
    if (isQueueKey(key)) this.onQueued?.(key);
    this.mayHaveMarkers ||= isMarkerKey(key);
    if (!isSessionRecord(key)) return false;
    if (this.storedKeys !== undefined && this.state !== undefined && isRequestKey(key)) {
      this.storedKeys.adopt(key, value, this.recordWriter(this.state));
      return true;
    }
    const source = { number: 0, scan: () => [{ key, value, index: 0 }] };
    this.sessions.take(readSessions(source, this.sessions.timeMs));
    return true;
  }

  /**
   * The token that follows `newest` in an entry of this term. Terms only rise, and within one the
   * sequence does. A token that came with its slot may be of a term that the group has not reached.
   */
  tokenAfter(newest: ExclusiveToken, entryTerm: number): ExclusiveToken {
    const term = Math.max(entryTerm, this.tokenFloor + 1);
    if (newest.term < term) return { term, sequence: 1 };
    return { term: newest.term, sequence: newest.sequence + 1 };
  }

  private issueToken(
    term: number,
    id: string,
    state: GroupWriter,
    newest = storedToken(id, state),
  ): ExclusiveToken {
    const token = this.tokenAfter(newest, term);
    this.recordWriter(state).set(tokenKey(state.number, id), encodeTokenRecord(token));
    return token;
  }

  private isStale(token: ExclusiveToken, id: string, state: GroupReader): boolean {
    const newest = newestToken(id, state);
    if (newest !== undefined) return isOlderToken(token, newest);
    return this.tokenFloor > 0 && token.term <= this.tokenFloor;
  }

  private applyWrite(
    command: WriteCommand,
    at: WriteContext,
    state: GroupWriter,
  ): PartitionOutcome {
    const { identity } = command;
    const moveRefusal = this.refusalByMove(command.write.id);
    if (moveRefusal !== undefined) return moveRefusal;
    if (this.mayHaveMarkers && isErased(state, command.write.id)) return { kind: "ERASED" };
    if (identity === undefined) return this.executeWrite(command, at, state);
    const execute = (): Uint8Array => encodeOutcome(this.executeWrite(command, at, state));
    return outcomeOf(
      identity.kind === "key" && this.storedKeys !== undefined
        ? this.storedKeys.apply(at.timeMs, identity, this.recordWriter(state), execute)
        : this.sessions.apply(at.timeMs, identity, execute),
    );
  }

  private executeWrite(
    { write, token }: WriteCommand,
    at: WriteContext,
    state: GroupWriter,
  ): PartitionOutcome {
    if (token !== undefined && this.isStale(token, write.id, state)) return { kind: "token-stale" };
    const conditions = termsOf(write)?.conditions;
    const key = conditions && failedCondition(timedSource({ state }, this), write.id, conditions);
    if (key !== undefined) return { kind: "condition-failed", key };
    const plan = planWrite(objectReader(state), write, this.timeMs);
    if (plan.kind !== "planned") return plan;
    const planned = { write, plan, depth: at.depth, nowMs: this.timeMs };
    this.events.appendForWrite(planned, at, this.recordWriter(state));
    if (plan.changes.length > 0) {
      const edited = editedRowsOf(write, () => timedSource({ state }, this));
      this.storeChanges(plan.changes, state, write);
      this.rowEdits.note(write.id, edited, plan.version);
      this.onObjectChanged(write.id, plan, state, at.timeMs);
    } else if (write.kind === "delete") {
      // An object that was never written can have workflows.
      wakeWorkflows(this.recordWriter(state), { object: write.id, isDeleted: true }, at.timeMs);
    }
    const later = termsOf(write)?.later;
    if (later !== undefined) {
      const of = { object: write.id, slot: slotOf(xxh3, write.id) };
      queueLater(later, of, this.recordWriter(state), at.timeMs);
    }
    return { kind: "done", version: plan.version, repeated: false };
  }

  private storeChanges(
    changes: readonly ObjectChange[],
    state: GroupWriter,
    write?: ObjectWrite,
  ): void {
    if (this.feed !== undefined && write !== undefined) {
      this.feed.record(write, state, () => changes.forEach((one) => keepChange(one, state)));
      return;
    }
    this.feed?.reset();
    for (const change of changes) keepChange(change, state);
  }

  /** Counts and indexes a changed object, and wakes the workflows that wait for it. */
  private onObjectChanged(
    object: string,
    { changes, objects }: { readonly changes: readonly ObjectChange[]; readonly objects: number },
    state: GroupWriter,
    timeMs: number,
  ): void {
    this.objectCount += objects;
    this.reindex([object], state);
    this.watcher?.objectWritten(object, changes);
    wakeWorkflows(this.recordWriter(state), { object, isDeleted: objects < 0 }, timeMs);
  }

  private reindex(ids: Iterable<string>, records: RecordWriter): void {
    if (this.indexes.isEmpty) return;
    const writer = { records, objects: objectReader(records) };
    for (const id of ids) this.indexes.reindex(id, writer);
  }

  /** Applies an invocation command. The writes of an exclusive call are atomic with its end. */
  private applyInvocation(
    request: LoggedProposal,
    { index, term, timeMs }: GroupCommand,
    state: GroupWriter,
  ): PartitionOutcome {
    const { command, place, effects, fence, outbox = [] } = request;
    if (command.kind === "replace")
      return this.applyReplace(command.data, { index, term, timeMs }, state);
    const crossSlot = runAcrossSlots(command, this.moves.ledger, state, timeMs);
    if (crossSlot === "moving") return { kind: crossSlot };
    if (crossSlot === "done") return { kind: "invocation", outcome: { kind: crossSlot } };
    const moveRefusal = this.refusalByMove(place);
    if (moveRefusal?.kind === "moved") deleteMovedInvocation(command, state);
    if (moveRefusal !== undefined) return moveRefusal;
    const erasureRefusal = this.mayHaveMarkers ? refusalByErasure(request, state) : undefined;
    if (erasureRefusal !== undefined) return { kind: erasureRefusal };
    let newResult = decidedResultOf(request, state);
    const checked = newResult ? withoutResult(command) : command;
    const refused = refusalOfCommit(checked, enteredBy(request), state, timeMs);
    if (refused !== undefined) return { kind: "invocation", outcome: refused };
    if (this.isFencedOff(request, term, state)) return { kind: "token-stale" };
    const at = { index, timeMs, depth: effects?.depth ?? 0 };
    for (const write of writesOf(request)) {
      const written = this.executeWrite({ kind: "write", write, ...UNGUARDED }, at, state);
      // Only the first write has a condition, so a failure leaves the state unchanged.
      if (written.kind !== "done") return written;
    }
    if (fence !== undefined) this.issueToken(term, place, state, fence.after);
    for (const one of outbox) this.events.run(one, at, this.recordWriter(state));
    const versionOf = (id: string): number => versionsAt(objectReader(state), this.timeMs)(id);
    if (storesOtherCalls(request)) newResult &&= decidedResultOf(request, state);
    const toRun = newResult ? checked : command;
    const outcome = runInvocation(toRun, this.recordWriter(state), timeMs, versionOf);
    if (newResult !== undefined) putNewResult(newResult, this.writersOf(state).inserting, timeMs);
    if (command.kind === "scrub") this.scrubbedIndex = index;
    const erasure = applyErasure(request, this.recordWriter(state), timeMs);
    this.mayHaveMarkers ||= erasure !== undefined;
    return { kind: "invocation", outcome: erasure ?? outcome };
  }

  private applyReplace(
    data: Uint8Array,
    { index, term, timeMs }: Pick<GroupCommand, "index" | "term" | "timeMs">,
    state: GroupWriter,
  ): PartitionOutcome {
    // The objects may bring times to live.
    this.timeMs = Math.max(this.timeMs, timeMs);
    const verdicts = runReplace(data, {
      hasher: xxh3,
      records: this.recordWriter(state),
      objects: objectReader(state),
      slots: this.moves,
      nowMs: this.timeMs,
      stateOf: () => state,
      isErased: (id) => {
        const isRefused = this.mayHaveMarkers && isErased(state, id);
        if (isRefused) this.scrubbedIndex = index;
        return isRefused;
      },
      keep: (id, plan) => {
        this.storeChanges(plan.changes, state);
        this.onObjectChanged(id, plan, state, timeMs);
      },
      fence: (id) => {
        if (newestToken(id, state) !== undefined) this.issueToken(term, id, state);
      },
    });
    return { kind: "invocation", outcome: { kind: "replaced", verdicts } };
  }

  /**
   * Whether the call has lost the right to commit, by its token or its fence. The object's version
   * cannot show that the call before it has failed, as a direct write can produce the same number.
   */
  private isFencedOff(
    { place, effects, fence }: LoggedProposal,
    term: number,
    state: GroupReader,
  ): boolean {
    if (fence === undefined)
      return effects !== undefined && this.isStale(effects.token, place, state);
    if (fence.term !== term) return true;
    const stored = storedToken(place, state);
    return stored.term !== fence.after.term || stored.sequence !== fence.after.sequence;
  }

  /** A writer for records that move with their slot. */
  private recordWriter(state: GroupWriter): GroupWriter {
    return this.writersOf(state).plain;
  }

  private writersOf(state: GroupWriter): Writers {
    if (this.writers?.state === state) return this.writers;
    const inserting = this.newWriter(state, state.recent);
    return (this.writers = { state, plain: this.newWriter(state), inserting });
  }

  private newWriter(state: GroupWriter, recent?: RecentChanges): GroupWriter {
    return {
      number: state.number,
      get: (key) => state.get(key),
      scan: (range, order) => state.scan(range, order),
      keysIn: (range) => keysIn(state, range),
      set: (key, value) => {
        this.watcher?.recordWritten(key, value, state);
        if (recent && value && isInvocationKey(key)) recent.insert(key, value);
        else state.set(key, value);
        if (value !== undefined && isQueueKey(key)) this.onQueued?.(key);
      },
    };
  }

  private expire(limit: number, state: GroupWriter): void {
    for (const { key, id } of dueObjects(state, this.timeMs, limit)) {
      const expiry = planEnding(objectReader(state), id, this.timeMs);
      if (expiry !== undefined) {
        this.storeChanges(expiry.changes, state);
        this.onObjectChanged(id, expiry, state, this.timeMs);
      }
      state.set(key, undefined);
    }
  }

  /** The leader has read the batch before this entry, so each record is checked again. */
  private purge({ tombstones, tokens, keys, tokenFloor }: PurgeBatch, state: GroupWriter): void {
    if (isMoving(this.moves.ledger)) return;
    if (tombstones.length > 0) this.feed?.reset();
    purgeTombstones(tombstones, state);
    this.storedKeys?.purge(keys, state);
    for (const id of tokens) {
      const isCovered = storedToken(id, state).term <= this.tokenFloor;
      if (isCovered) state.set(tokenKey(state.number, id), undefined);
    }
    this.tokenFloor = Math.max(this.tokenFloor, tokenFloor);
  }

  /** Stores or deletes a record of the session table. */
  private persist(key: (shard: number) => Uint8Array, value: Uint8Array | undefined): void {
    const { state } = this;
    if (state === undefined) return;
    const storeKey = key(state.number);
    state.set(storeKey, value);
    this.watcher?.recordWritten(storeKey, value, state);
  }
}

function withoutResult(command: InvocationCommand): InvocationCommand {
  return command.kind === "finish" ? { kind: "finish", admittedBy: command.admittedBy } : command;
}

/** Whether objects can expire from this command on. */
function enablesExpiry(request: PartitionCommand): boolean {
  if (request.kind === "write") return hasTtl(request.write);
  if (request.kind === "invocation") return request.effects?.writes.some(hasTtl) === true;
  return request.kind === "expire";
}

function hasTtl(write: ObjectWrite): boolean {
  const terms = termsOf(write);
  return terms?.ttlMs !== undefined || terms?.entryTtls !== undefined;
}

function newestToken(id: string, state: GroupReader): ExclusiveToken | undefined {
  const stored = state.get(tokenKey(state.number, id));
  return stored === undefined ? undefined : decodeTokenRecord(stored.value);
}

/** The object's newest token; zeros if it has none. */
export function storedToken(id: string, state: GroupReader): ExclusiveToken {
  return newestToken(id, state) ?? { term: 0, sequence: 0 };
}
