// A Raft shard is one partition that is replicated on several members.
//
// It offers the same reads and writes as a shard with one copy, but cannot answer them from its
// local state in the same way. A write that was checked against that state may be outdated by the
// entries that commit before it. A read may be stale, because a follower lags, and a leader that
// was cut off does not know that it has been replaced.
//
// So a write becomes a command in the group's log, and is decided when it is applied
// (raft-machine.ts). A read uses the applied state once its consistency level allows it: at once,
// after the replica has reached the client's session mark, or after a majority or a lease has
// confirmed the leader. If leadership is lost while a write is in flight, its outcome can be
// unknown, and the caller is told so.
import { assertNever, utf8Encode, type Scheduler } from "#api/base/index.ts";
import type { ExclusiveToken, SessionMark } from "#workloads/core/grid/call-metadata/index.ts";
import { changesPlaces } from "#workloads/core/grid/moves/index.ts";
import type { InvocationOutcome } from "#workloads/core/grid/invocations/index.ts";
import type { LogIndex, MemberId } from "#workloads/core/grid/raft/index.ts";
import type { ObjectWrite, TableFilter } from "#workloads/core/grid/store/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import { refuse } from "../../base/errors.ts";
import type {
  CommandOutcome,
  Group,
  GroupOptions,
  GroupView,
  ReadReady,
  WantedGroup,
} from "../../raft/group.ts";
import { timedSource } from "../expiry.ts";
import { effectsOutdated } from "../invocations.ts";
import { listObjects } from "../listing.ts";
import type { ObjectSource } from "../objects.ts";
import { listValues, mayGrow, readMerged, readObject, readValue } from "../objects.ts";
import type { Purge } from "../purge.ts";
import type {
  Lead,
  ObjectPage,
  PageOf,
  ReadRequest,
  Shard,
  ShardIndexes,
  Standing,
  StoredObject,
  ValuesPage,
  WhenReadable,
  WriteOptions,
  WriteOutcome,
} from "../shard.ts";
import type { ChangeListener, ShardSlots, SlotWatcher } from "../slots.ts";
import { hasHere, refusalOfMark, stillMoving, withListener } from "../slots.ts";
import type { ChangeFeed } from "./change-feed.ts";
import { damageReportingReader, reportingDamage } from "./damage-reports.ts";
import { refusalOfMove } from "./move-levels.ts";
import type { PartitionOutcome } from "./raft-commands.ts";
import {
  COMMAND_LEVELS,
  decodeOutcome,
  encodeCommand,
  levelOf,
  levelOfFormat,
  MIRROR_LEVEL,
  REPLACE_LEVEL,
} from "./raft-commands.ts";
import { RaftEvents } from "./raft-events.ts";
import { raftIndexes } from "./raft-indexes.ts";
import { RaftInvocations } from "./raft-invocations.ts";
import { isLeaseToken } from "./raft-leases.ts";
import { RaftMachine } from "./raft-machine.ts";
import { raftPurge } from "./raft-purge.ts";
import { EARLY_KINDS, slotOfRecord } from "./raft-records.ts";
import { notUpgraded, refusalOf, refusalOfCommand } from "./raft-refusals.ts";
import { RaftSweep } from "./raft-sweep.ts";
import { StartFence } from "./start-fence.ts";

/** The shard's settings from its class and the operator. */
export interface RaftShardSettings {
  readonly wanted: WantedGroup;
  /** If true, the leader serves reads within its lease and so relies on its clock. */
  readonly leaseReads: boolean;
  /** The call format that the generation allows. */
  readonly callFormat?: number;
  readonly hasFunctions?: boolean;
}

/** The dependencies and identity of a shard. */
export interface RaftShardOptions {
  readonly partition: number;
  readonly number: number;
  readonly self: MemberId;
  /** Names the history of the partition, the same on all replicas. */
  readonly history: string;
  /** The shard's history name before a conversion from Basic. Session tokens may still carry it. */
  readonly basicHistory?: string | undefined;
  readonly settings: RaftShardSettings;
  /** Present for a private collection. */
  readonly feed?: ChangeFeed | undefined;
  readonly timers: Scheduler;
  /** Opens the group for this machine. */
  readonly open: (
    parts: Pick<GroupOptions, "machine" | "onApplied" | "onChange" | "wanted">,
  ) => Group;
  /** Called when the leader or the shard's standing changes. */
  readonly onChange: () => void;
}

/** A read that waits until the replica has applied the entry `index`. */
interface ReadWaiter {
  readonly index: LogIndex;
  readonly done: (failure: GrpcFailure | undefined) => void;
  readonly cancelTimeout: () => void;
}

/** One replica of one partition. */
export class RaftShard implements Shard {
  readonly partition: number;
  readonly number: number;
  /** Always 0, because this lag is measured only for the pulls of Mst shards. */
  readonly lagMs = 0;
  readonly checksConditions = true;
  private readonly options: RaftShardOptions;
  private readonly machine = new RaftMachine();
  readonly rowEdits = this.machine.rowEdits;
  private readonly group: Group;
  private readonly source: ObjectSource;
  private readonly startFence: StartFence;
  /** Filled by `awaitMarks`. A waiter leaves when its entry is applied, or else with a failure. */
  private readonly readWaiters = new Set<ReadWaiter>();
  private slotWatcher: SlotWatcher | undefined;
  private listener: ChangeListener | undefined;
  /** False while the constructor opens the group, which can call back. */
  private readonly isOpen: boolean = false;
  private readonly sweeper: RaftSweep;
  private leaseReads: boolean;
  readonly slots: ShardSlots;
  readonly events: RaftEvents;
  readonly invocations: RaftInvocations;
  readonly indexes: ShardIndexes;
  readonly purge: Purge;
  readonly hold: Group["hold"];
  readonly feed: ChangeFeed | undefined;

  constructor(options: RaftShardOptions) {
    this.options = options;
    this.partition = options.partition;
    this.number = options.number;
    this.leaseReads = options.settings.leaseReads;
    this.feed = this.machine.feed = options.feed;
    this.group = options.open({
      machine: this.machine,
      wanted: options.settings.wanted,
      onApplied: (index) => this.onApplied(index),
      onChange: () => {
        if (this.isOpen) this.invocations.leases.noteChange();
        options.onChange();
      },
    });
    this.hold = this.group.hold;
    this.source = timedSource(this.group, this.machine);
    this.startFence = new StartFence(this.group, this.machine.moves, this.partition);
    this.slots = this.makeSlots();
    this.events = new RaftEvents(this.group, this.machine.events, options.timers, (outcome) =>
      refusalOfCommand(outcome, this.refusalContext),
    );
    const { partition, group, machine, events, startFence } = this;
    this.invocations = new RaftInvocations({
      partition,
      group,
      machine,
      events,
      startFence,
      timers: options.timers,
      decode: (outcome) => this.invocationOutcome(outcome),
    });
    const host = { group, machine, invocations: this.invocations };
    this.indexes = raftIndexes({ ...host, source: this.source });
    this.purge = raftPurge(host);
    this.sweeper = new RaftSweep(host);
    this.isOpen = true;
    this.allowCallFormat(options.settings);
  }

  /** A class with functions raises its level at once, so that its first call does not wait. */
  private allowCallFormat({ callFormat = 0, hasFunctions }: RaftShardSettings): void {
    this.invocations.format.allow(callFormat);
    if (hasFunctions === true) this.invocations.format.reaches(levelOfFormat(callFormat));
  }

  private invocationOutcome(commandOutcome: CommandOutcome): InvocationOutcome | GrpcFailure {
    const result = this.decodeResult(commandOutcome);
    if ("code" in result) return result;
    if (result.kind === "invocation") return result.outcome;
    const outcome = this.writeOutcome(result, { id: "", view: false });
    return outcome.kind === "refused" ? outcome.failure : effectsOutdated();
  }

  private makeSlots(): ShardSlots {
    const { machine, group } = this;
    return {
      get ledger() {
        return machine.moves.ledger;
      },
      reader: damageReportingReader(group),
      get hasClosed() {
        return machine.moves.hasClosed;
      },
      get mayMove() {
        return group.level >= COMMAND_LEVELS.move;
      },
      mayReplace: () => group.reaches(REPLACE_LEVEL),
      storeKeys: (done) => this.sweeper.storeKeys(done),
      // An expired key stays behind, because at the target it could hide a later use of its name.
      slotOfRecord: (key, value) =>
        machine.storedKeys?.isExpired(key, value) === true ? undefined : slotOfRecord(key, value),
      earlyKinds: EARLY_KINDS,
      mirroring: () => {
        const { format } = this.invocations;
        if (!format.has("mirroring")) return "deferred";
        return format.reaches(MIRROR_LEVEL) ? "on" : "awaited";
      },
      get tokenTerm() {
        return machine.tokenFloor;
      },
      markOf: (id) => machine.moves.markOf(id),
      run: (command, done) => {
        const { partition, invocations, slots } = this;
        const refusal = refusalOfMove(command, { partition, group, invocations, slots });
        if (refusal !== undefined) {
          done(refusal);
          return;
        }
        const release = command.kind === "cut-over" ? this.startFence.hold(command.id) : undefined;
        group.propose(encodeCommand({ kind: "move", command }), (outcome) => {
          release?.();
          if (changesPlaces(command)) this.listener?.slotsChanged();
          const result = this.decodeResult(outcome);
          if ("code" in result) done(result);
          else if (result.kind === "move") done(result.outcome);
        });
      },
      watch: (watcher) => {
        this.slotWatcher = watcher;
        machine.watcher = withListener(watcher, this.listener);
      },
      // Applied changes are readable at once.
      whenSettled: (done) => done(),
    };
  }

  listen(listener: ChangeListener | undefined): void {
    this.listener = listener;
    this.machine.watcher = withListener(this.slotWatcher, listener);
  }

  /** Switches to the settings of a new generation. */
  configure(settings: RaftShardSettings): void {
    this.leaseReads = settings.leaseReads;
    if (settings.leaseReads) this.group.keepLeases();
    this.group.setWanted(settings.wanted);
    this.allowCallFormat(settings);
  }

  /** False on a leader that refuses writes that could make the data larger. */
  get hasRoom(): boolean {
    return this.group.hasRoom;
  }

  get objects(): number {
    return this.machine.objects;
  }

  get appliedIndex(): number {
    return this.group.appliedIndex;
  }

  get standing(): Standing {
    const { standing, standingMessage, leader } = this.group;
    if (standing !== "ready") return { kind: "starting", message: standingMessage };
    if (leader === undefined) return { kind: "starting", message: "no leader is known" };
    return { kind: "ready" };
  }

  get lead(): Lead {
    const { leader } = this.group;
    if (leader === undefined) return { kind: "nobody" };
    if (leader === this.options.self) return { kind: "here" };
    return { kind: "elsewhere", incarnation: leader };
  }

  get mark(): SessionMark {
    return { incarnation: this.options.history, index: this.group.appliedIndex };
  }

  /** See {@link Group.takesPart}. */
  get takesPart(): boolean {
    return this.group.takesPart;
  }

  get hasFailed(): boolean {
    return this.group.standing === "failed";
  }

  /** The replica, for status and metrics. */
  view(): GroupView {
    return this.group.view();
  }

  whenReadable(demand: ReadRequest, done: WhenReadable): void {
    const refusal = this.notReadyRefusal();
    if (refusal !== undefined) {
      done(refusal);
      return;
    }
    // A staleness bound is met by a linearizable read.
    const isStrong = demand.strong || demand.boundMs !== undefined;
    const read = isStrong ? (): void => this.readLinearizable(done) : (): void => done(undefined);
    this.awaitMarks(demand, (failure) => {
      if (failure === undefined) read();
      else done(failure);
    });
  }

  /** Why this replica cannot serve any read; undefined if it can. */
  private notReadyRefusal(): GrpcFailure | undefined {
    const { standing, standingMessage } = this.group;
    const text = `partition ${this.partition}: ${standingMessage}`;
    switch (standing) {
      case "ready":
        return undefined;
      case "joining":
        return refuse("SHARD_NOT_READY", text);
      case "rebuilding":
        return refuse("REPLICA_QUARANTINED", text);
      case "failed":
        return refuse("STORE_DAMAGED", text);
      default:
        return assertNever(standing);
    }
  }

  private readLinearizable(done: WhenReadable): void {
    this.group.read(this.leaseReads ? "lease" : "quorum", (ready) => {
      if (ready.kind === "refused") {
        done(this.readRefusal(ready));
        return;
      }
      if (ready.stillHolds === undefined) done(undefined);
      else done(undefined, ready.stillHolds);
    });
  }

  private readRefusal({ reason }: Extract<ReadReady, { kind: "refused" }>): GrpcFailure {
    const text = `partition ${this.partition}`;
    switch (reason) {
      case "no-leader":
        return refuse("NO_LEADER", `${text} has no leader now`);
      case "not-leader":
        return refuse("NOT_LEADER", `${text} has changed its leader`);
      case "overloaded":
        return refuse("OVERLOADED", `${text}: too many reads wait`);
      case "closed":
        return refuse("SHUTTING_DOWN", `${text} is being closed here`);
      case "failed":
        return refuse("STORE_DAMAGED", `${text}: ${this.group.standingMessage}`);
      default:
        return assertNever(reason);
    }
  }

  /** Waits until the applied state has reached the caller's marks. */
  private awaitMarks(demand: ReadRequest, done: (failure: GrpcFailure | undefined) => void): void {
    const { history, basicHistory } = this.options;
    const isKnown = (name: string): boolean => name === history || name === basicHistory;
    if (demand.marks.some(({ incarnation }) => !isKnown(incarnation))) {
      const text = `partition ${this.partition} was reset after the session wrote to it`;
      done(refuse("SESSION_LOST", text));
      return;
    }
    const index = demand.marks.reduce((highest, mark) => Math.max(highest, mark.index), 0);
    if (index <= this.group.appliedIndex) {
      done(undefined);
      return;
    }
    const waiter: ReadWaiter = {
      index,
      done,
      cancelTimeout: this.options.timers.schedule(demand.waitMs, () => {
        this.readWaiters.delete(waiter);
        const text = `partition ${this.partition}: this replica has not reached entry ${index}`;
        done(refuse("REPLICA_BEHIND", text));
      }),
    };
    this.readWaiters.add(waiter);
  }

  private onApplied(index: LogIndex): void {
    this.events.releaseHeldWrites();
    this.invocations.format.resume();
    for (const waiter of this.readWaiters) {
      if (waiter.index > index) continue;
      this.readWaiters.delete(waiter);
      waiter.cancelTimeout();
      waiter.done(undefined);
    }
  }

  write(write: ObjectWrite, options: WriteOptions, done: (outcome: WriteOutcome) => void): void {
    // The local disk does not decide this: a majority of the replicas must have free space.
    if (!this.hasRoom && mayGrow(write)) {
      done({ kind: "growth-refused" });
      return;
    }
    if (!this.group.reaches(levelOf(write))) {
      done({ kind: "refused", failure: notUpgraded(this.partition, "such writes are rejected") });
      return;
    }
    const { identity, token, depth } = options;
    if (token !== undefined && (isLeaseToken(token) || this.invocations.leases.has(write.id))) {
      done({ kind: "refused", failure: refusalOf("token-stale") });
      return;
    }
    const command = encodeCommand({ kind: "write", write, identity, token });
    this.events.proposeWrite(write, command, depth ?? 0, (outcome) => {
      const result = this.decodeResult(outcome);
      if ("code" in result) {
        done({ kind: "refused", failure: result });
        return;
      }
      done(this.writeOutcome(result, { id: write.id, view: options.view }));
    });
  }

  private writeOutcome(
    outcome: PartitionOutcome,
    request: { readonly id: string; readonly view: boolean },
  ): WriteOutcome {
    switch (outcome.kind) {
      case "done": {
        // This is the state right after the write, or for a repeated write the current state.
        const object = request.view ? readMerged(this.source, request.id) : undefined;
        return { ...outcome, object };
      }
      case "version-mismatch":
      case "crdt-merge":
      case "entry-missing":
      case "condition-failed":
        return outcome;
      case "moved":
      case "moving":
        return { kind: "refused", failure: this.movedRefusal(outcome) };
      case "token":
      case "move":
      case "invocation":
      case "expired":
      case "session-expired":
      case "request-settled":
      case "key-reused":
      case "window-full":
      case "ERASED":
      case "RESULT_ERASED":
      case "token-stale":
        return { kind: "refused", failure: refusalOf(outcome.kind) };
      default:
        return assertNever(outcome);
    }
  }

  private movedRefusal(
    outcome: Extract<PartitionOutcome, { kind: "moved" | "moving" }>,
  ): GrpcFailure {
    const { partition } = this;
    if (outcome.kind === "moving") return stillMoving(partition);
    const isInTransit = this.machine.moves.ledger.outgoing.some(
      ({ to, state }) => to === outcome.partition && state === "cut-over",
    );
    const gone = { kind: "gone" as const, partition: outcome.partition, isInTransit };
    return refusalOfMark(gone, partition) ?? stillMoving(partition);
  }

  openSession(session: string, done: (failure: GrpcFailure | undefined) => void): void {
    this.proposeSessionCommand("open-session", session, done);
  }

  closeSession(session: string, done: (failure: GrpcFailure | undefined) => void): void {
    this.proposeSessionCommand("close-session", session, done);
  }

  private proposeSessionCommand(
    kind: "open-session" | "close-session",
    session: string,
    done: (failure: GrpcFailure | undefined) => void,
  ): void {
    this.group.propose(encodeCommand({ kind, session }), (outcome) => {
      done(outcome.kind === "applied" ? undefined : refusalOfCommand(outcome, this.refusalContext));
    });
  }

  issueToken(
    id: string,
    done: (result: ExclusiveToken | GrpcFailure) => void,
    isHeld?: () => boolean,
  ): void {
    if (isHeld !== undefined) this.invocations.leases.hold(id, isHeld);
    this.invocations.leases.revoke(id);
    this.group.propose(encodeCommand({ kind: "token", id }), (outcome) => {
      const result = this.decodeResult(outcome);
      if ("code" in result) done(result);
      else if (result.kind === "token") done(result.token);
      else if (result.kind === "moved" || result.kind === "moving") done(this.movedRefusal(result));
    });
  }

  private get refusalContext() {
    return { partition: this.partition, standingMessage: this.group.standingMessage };
  }

  private decodeResult(outcome: CommandOutcome): PartitionOutcome | GrpcFailure {
    return outcome.kind === "applied"
      ? decodeOutcome(outcome.result)
      : refusalOfCommand(outcome, this.refusalContext);
  }

  get(id: string, omits?: TableFilter): StoredObject | undefined {
    return reportingDamage(this.group, () => readObject(this.source, id, omits));
  }

  getValue(
    id: string,
    key: string,
  ): { readonly value: Uint8Array | undefined; readonly version: number | undefined } {
    return reportingDamage(this.group, () => readValue(this.source, id, key));
  }

  listValues(id: string, page: ValuesPage): ReturnType<Shard["listValues"]> {
    return reportingDamage(this.group, () => listValues(this.source, id, page));
  }

  listObjects(page: PageOf): ObjectPage {
    const has = hasHere(this.slots, page.has);
    return reportingDamage(this.group, () => listObjects(this.source, { ...page, has }));
  }

  get logsErased(): boolean {
    const { scrubbedIndex } = this.machine;
    return scrubbedIndex > 0 && scrubbedIndex >= this.group.view().firstIndex;
  }

  trimLog(monotonicMs: number): void {
    this.group.trimLog(this.machine.scrubbedIndex, monotonicMs);
  }

  sweep(nowMs: number): boolean {
    return this.lead.kind === "here" && this.sweeper.step(nowMs);
  }

  receive(): void {
    throw refuse("UNSUPPORTED", "Raft messages must be sent to the Raft host");
  }

  /** Deletes the local replica; see {@link Group.remove}. */
  remove(): void {
    this.failWaiters();
    this.group.remove();
  }

  close(): void {
    this.failWaiters();
    this.group.close();
  }

  private failWaiters(): void {
    this.events.close();
    this.invocations.leases.noteChange();
    this.invocations.format.endWaits();
    for (const { cancelTimeout, done } of this.readWaiters) {
      cancelTimeout();
      done(refuse("SHUTTING_DOWN", `partition ${this.partition} is being closed here`));
    }
    this.readWaiters.clear();
  }
}

/** Names the history of a partition: a group that is founded anew has other founders. */
export function historyOf(founders: readonly string[], hash: (data: Uint8Array) => bigint): string {
  return hash(utf8Encode([...founders].sort().join(" "))).toString(16);
}
