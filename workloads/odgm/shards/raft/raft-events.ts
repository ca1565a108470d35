// The outbox of a Raft partition. Events are replicated state, created when the write that fires
// them is applied. The trigger rules go through the log too: replicas learn of a class update at
// different times, but all must compute the same events for a write.
//
// This file adds two log commands, whose tags leave a gap after those of raft-commands.ts:
//
//   32 | outbox command (workloads/core/grid/events/commands.ts) |
//   33 | event depth varint | command of raft-commands.ts |
import { assert, type CancelTimer, type Rope, type Scheduler } from "#api/base/index.ts";
import {
  decodeOutboxCommand,
  encodeOutboxCommand,
  entriesBefore,
  hasTriggers,
  Outbox,
  parseRules,
  writeSummaryOf,
  type OutboxCommand,
  type OutboxMoment,
  type OutboxWriter,
  type StoredEvent,
} from "#workloads/core/grid/events/index.ts";
import { changesPlaces, type MoveCommand } from "#workloads/core/grid/moves/index.ts";
import { ByteReader, ByteWriter, type Term } from "#workloads/core/grid/raft/index.ts";
import { eventKey, type ObjectWrite, type WritePlan } from "#workloads/core/grid/store/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import { refuse } from "../../base/errors.ts";
import type {
  CommandOutcome,
  Group,
  GroupReader,
  GroupView,
  GroupWriter,
} from "../../raft/group.ts";
import { objectReader } from "../objects.ts";
import type { OnEvents, OnWrite, ShardEvents } from "../shard-events.ts";
import { damageReportingReader } from "./damage-reports.ts";
import { EventTraces } from "./event-traces.ts";

const OUTBOX_TAG = 32;
const DEPTH_TAG = 33;
/** The feature level that a group must have reached before the two commands may be proposed. */
const EVENTS_LEVEL = 4;
/**
 * Longest time that a write is held until the group reaches {@link EVENTS_LEVEL}. A new group
 * reaches the level just after its first election.
 */
const LEVEL_WAIT_MS = 2_000;

/**
 * A log command, split by {@link unwrapCommand}: either an outbox command, or a still encoded
 * command of raft-commands.ts with the depth of the event that caused it (0 for a client's).
 */
export type UnwrappedCommand =
  | { readonly kind: "outbox"; readonly command: OutboxCommand }
  | { readonly kind: "other"; readonly depth: number; readonly data: Uint8Array };

/** Decodes the tags 32 and 33. A command with any other tag is returned unchanged, at depth 0. */
export function unwrapCommand(data: Uint8Array): UnwrappedCommand {
  if (data[0] === OUTBOX_TAG) {
    const command = decodeOutboxCommand(data.subarray(1));
    assert(command !== undefined, "a command of events that this release knows");
    return { kind: "outbox", command };
  }
  if (data[0] !== DEPTH_TAG) return { kind: "other", depth: 0, data };
  const reader = new ByteReader(data.subarray(1));
  const depth = reader.varint();
  return { kind: "other", depth, data: data.subarray(data.byteLength - reader.remaining) };
}

/** The bytes of an outbox command in the log. */
export function wrapOutboxCommand(command: OutboxCommand): Rope {
  return [Uint8Array.of(OUTBOX_TAG), encodeOutboxCommand(command)];
}

function wrapWithDepth(depth: number, command: Rope): Rope {
  const writer = new ByteWriter();
  writer.byte(DEPTH_TAG);
  writer.varint(depth);
  return [writer.finish(), ...command];
}

/** The part of a Raft partition's state machine that maintains the outbox, on every replica. */
export class MachineEvents {
  readonly outbox = new Outbox();
  /**
   * The dispatcher's listener, set through `RaftEvents.watch`. Called when a committed command has
   * added events or moved slots.
   */
  onEvents: OnEvents | undefined;
  /** Set and removed through `RaftEvents.observeWrites`. */
  onWrite: OnWrite | undefined;
  /** False while the object's slot is moving; see {@link ShardEvents.mayDeliver}. */
  readonly mayDeliver: (object: string) => boolean;

  constructor(mayDeliver: (object: string) => boolean) {
    this.mayDeliver = mayDeliver;
  }

  /** Reports a planned write and appends its events. Call it before the write is applied. */
  appendForWrite(
    {
      write,
      plan,
      depth,
      nowMs,
    }: {
      readonly write: ObjectWrite;
      readonly plan: Extract<WritePlan, { kind: "planned" }>;
      readonly depth: number;
      /** Entries that have expired by this time count as absent before the write. */
      readonly nowMs: number;
    },
    at: OutboxMoment,
    state: GroupWriter,
  ): void {
    const { outbox } = this;
    if (plan.changes.length === 0) return;
    if (this.onWrite !== undefined) {
      const entries = entriesBefore(objectReader(state), write.id, nowMs);
      const summary = writeSummaryOf(entries, write, plan.version);
      if (summary !== undefined) this.onWrite(summary);
    }
    if (!outbox.isEnabled) return;
    const objectHasTriggers = plan.changes.some(hasTriggers);
    if (!objectHasTriggers && !outbox.watchesEntries) return;
    const newTriggers = write.kind === "mutate" ? write.event : undefined;
    const triggers = objectHasTriggers ? (newTriggers ?? readTriggers(state, write.id)) : undefined;
    const before = entriesBefore(objectReader(state), write.id, nowMs);
    if (outbox.appendForWrite({ write, before, triggers, depth }, at, state)) {
      this.onEvents?.(false);
    }
  }

  run(command: OutboxCommand, at: OutboxMoment, state: OutboxWriter): void {
    const hasNew = this.outbox.run(command, at, state, (id) => readTriggers(state, id));
    if (hasNew) this.onEvents?.(false);
  }

  /**
   * Called after a slot-move command was applied. Stores the outbox's order base, and notifies the
   * dispatcher if slots arrived or left.
   */
  onMoveCommand(command: MoveCommand, state: OutboxWriter): void {
    this.outbox.storeOrderBase(state);
    if (changesPlaces(command)) this.onEvents?.(true);
  }
}

function readTriggers(state: Pick<GroupReader, "number" | "get">, id: string) {
  return state.get(eventKey(state.number, id))?.value;
}

/** A `rules` command that this leader has proposed and whose outcome is still pending. */
interface ProposedRules {
  readonly text: string;
  readonly term: Term;
  /** Callbacks of the commands that wait for these rules, in order of arrival. */
  readonly waiters: ((outcome: CommandOutcome) => void)[];
}

/**
 * A write that may fire a trigger. It is held back until all replicas are known to run a release
 * that supports events, which the group records as feature level {@link EVENTS_LEVEL}.
 */
interface HeldWrite {
  readonly propose: () => void;
  readonly refuse: (reason: "level" | "closed") => void;
  readonly stopTimer: CancelTimer;
}

/** The part of a Raft group's interface that {@link RaftEvents} uses. */
export interface EventsGroup extends Pick<
  Group,
  "isLeading" | "level" | "propose" | "state" | "stateDamaged"
> {
  view(): Pick<GroupView, "role" | "term">;
}

/**
 * The outbox interface of one Raft replica. On the leader, it makes sure that the class's current
 * trigger rules are in the log before any write that they apply to.
 */
export class RaftEvents implements ShardEvents {
  readonly reader: GroupReader;
  private readonly group: EventsGroup;
  private readonly machine: MachineEvents;
  private readonly toFailure: (
    outcome: Exclude<CommandOutcome, { kind: "applied" }>,
  ) => GrpcFailure;
  private readonly timers: Scheduler;
  /**
   * Writes that wait for {@link EVENTS_LEVEL}, in order of arrival. `proposeWrite` adds them;
   * `releaseHeldWrites`, their timeout or `close` removes them.
   */
  private readonly heldWrites = new Set<HeldWrite>();
  /**
   * The rules text of the class as this member knows it, set by `setRules`. The replicated rules
   * differ from it until the leader has logged a `rules` command.
   */
  private wantedRules: string | undefined;
  /** Whether `wantedRules` contains triggers on entry changes. Set by `setRules`. */
  private hasEntryTriggers = false;
  /**
   * The replicated rules text that `ensureRules` last found equal to `wantedRules`. It spares a
   * comparison of the full text on every write. Cleared by `setRules`.
   */
  private confirmedRules: string | undefined;
  /** The latest pending `rules` proposal. `ensureRules` sets it, and its outcome clears it. */
  private proposed: ProposedRules | undefined;
  /** Created by `noteTrace` when the first traced write fires an event. */
  private traces: EventTraces | undefined;

  constructor(
    group: EventsGroup,
    machine: MachineEvents,
    timers: Scheduler,
    toFailure: RaftEvents["toFailure"],
  ) {
    this.timers = timers;
    this.reader = damageReportingReader(group);
    this.group = group;
    this.machine = machine;
    this.toFailure = toFailure;
  }

  get isDeliverer(): boolean {
    return this.group.isLeading;
  }

  setRules(text: string): void {
    this.wantedRules = text;
    this.hasEntryTriggers = (parseRules(text)?.data.length ?? 0) > 0;
    this.confirmedRules = undefined;
    this.ensureRules();
  }

  /**
   * Proposes `wantedRules` if the replicated rules differ, and returns the pending proposal.
   * Returns undefined if the rules are up to date or this replica cannot propose them.
   */
  private ensureRules(): ProposedRules | undefined {
    const { wantedRules, group, machine } = this;
    const { rulesText } = machine.outbox;
    if (wantedRules === undefined) return;
    // Fast path: `confirmedRules` is usually the same string instance as the replicated text, so
    // this comparison takes constant time.
    if (this.confirmedRules !== undefined && this.confirmedRules === rulesText) return;
    if (rulesText === wantedRules) {
      this.confirmedRules = rulesText;
      return;
    }
    if (group.level < EVENTS_LEVEL) return;
    const { role, term } = group.view();
    // Checks the role rather than `isLeading`: a new leader accepts writes before it has committed
    // an entry in its term, and the rules must precede those writes.
    if (role !== "leader") return;
    // Only a proposal of the current term is reused: one from an earlier term may have been lost.
    if (this.proposed?.text === wantedRules && this.proposed.term === term) return this.proposed;
    const proposed: ProposedRules = { text: wantedRules, term, waiters: [] };
    this.proposed = proposed;
    group.propose(wrapOutboxCommand({ kind: "rules", text: wantedRules }), (outcome) => {
      if (this.proposed === proposed) this.proposed = undefined;
      for (const waiter of proposed.waiters) waiter(outcome);
    });
    return this.proposed;
  }

  /**
   * Proposes a command that may fire events. `depth` is that of the event that caused it, or 0.
   *
   * If new rules are pending, the command waits until they are applied, and is refused if they are
   * not. Otherwise a nearly full log could reject the rules but accept the smaller command, which
   * would then miss its triggers.
   */
  propose(command: Rope, depth: number, done: (outcome: CommandOutcome) => void): void {
    const { group } = this;
    const needsDepth = depth > 0 && group.level >= EVENTS_LEVEL;
    const data = needsDepth ? wrapWithDepth(depth, command) : command;
    const rules = this.ensureRules();
    if (rules === undefined) {
      group.propose(data, done);
      return;
    }
    rules.waiters.push((outcome) => {
      if (outcome.kind === "applied") group.propose(data, done);
      else if (outcome.kind === "refused") done(outcome);
      // The outcome of the rules is unknown, but the command itself was never proposed, so the
      // caller can safely retry it.
      else done({ kind: "refused", reason: "no-leader", leader: undefined });
    });
  }

  /**
   * Proposes an object write through {@link propose}. A group below {@link EVENTS_LEVEL} fires no
   * events, so the leader holds a write that may fire a trigger until the group reaches that level,
   * and refuses it after {@link LEVEL_WAIT_MS}. Throws STORE_DAMAGED if the object's triggers
   * cannot be read.
   */
  proposeWrite(
    write: ObjectWrite,
    command: Rope,
    depth: number,
    done: (outcome: CommandOutcome) => void,
  ): void {
    const { group } = this;
    this.releaseHeldWrites();
    const traced = (outcome: CommandOutcome): void => {
      this.noteTrace(write, outcome);
      done(outcome);
    };
    const propose = (): void =>
      this.propose(command, depth, write.traceparent === undefined ? done : traced);
    if (group.level >= EVENTS_LEVEL || group.view().role !== "leader" || !this.mayFire(write)) {
      propose();
      return;
    }
    const held: HeldWrite = {
      propose,
      refuse: (reason) => {
        this.heldWrites.delete(held);
        held.stopTimer();
        done({ kind: "refused", reason, leader: undefined });
      },
      stopTimer: this.timers.schedule(LEVEL_WAIT_MS, () => held.refuse("level")),
    };
    this.heldWrites.add(held);
  }

  /** Remembers the trace of a write for its events. Call it as soon as the outcome is known. */
  noteTrace(write: ObjectWrite | undefined, outcome: CommandOutcome): void {
    if (write?.traceparent === undefined || outcome.kind !== "applied") return;
    const next = this.machine.outbox.idAfter(outcome.index);
    if (next === undefined) return;
    this.traces ??= new EventTraces();
    this.traces.note(write.id, next, write.traceparent);
  }

  traceOf(stored: StoredEvent): string | undefined {
    return this.traces?.find(stored);
  }

  /** Proposes the held writes in order, if the group has reached {@link EVENTS_LEVEL}. */
  releaseHeldWrites(): void {
    if (this.heldWrites.size === 0 || this.group.level < EVENTS_LEVEL) return;
    for (const held of this.heldWrites) {
      this.heldWrites.delete(held);
      held.stopTimer();
      held.propose();
    }
  }

  /** Refuses all held writes. */
  close(): void {
    for (const held of this.heldWrites) held.refuse("closed");
  }

  /** Whether events are enabled, and the class has entry triggers or the object has triggers. */
  private mayFire(write: ObjectWrite): boolean {
    if (this.wantedRules === undefined || this.wantedRules === "") return false;
    if (this.hasEntryTriggers) return true;
    const newTriggers = write.kind === "mutate" ? write.event : undefined;
    return ((newTriggers ?? readTriggers(this.reader, write.id))?.byteLength ?? 0) > 0;
  }

  hasEndTrigger(fn: string, object: string | undefined): boolean {
    const triggers = object === undefined ? undefined : readTriggers(this.reader, object);
    const { outbox } = this.machine;
    if (outbox.hasEndTrigger(fn, triggers)) return true;
    // The wanted rules count too, although they are not replicated yet: they will be logged before
    // the `ended` command. A restored group can hold objects before it has any rules.
    const { wantedRules } = this;
    if (wantedRules === undefined || wantedRules === outbox.rulesText) return false;
    return outbox.hasEndTrigger(fn, triggers, parseRules(wantedRules));
  }

  mayDeliver(object: string): boolean {
    return this.machine.mayDeliver(object);
  }

  /**
   * Never deletes a damaged record. The read that found the damage has reported it to the group,
   * which repairs the state from another replica.
   */
  discard(): boolean {
    return false;
  }

  watch(onEvents: OnEvents | undefined): void {
    this.machine.onEvents = onEvents;
  }

  observeWrites(onWrite: OnWrite | undefined): void {
    this.machine.onWrite = onWrite;
  }

  run(command: OutboxCommand, done: (failure: GrpcFailure | undefined) => void): void {
    if (this.group.level < EVENTS_LEVEL) {
      done(refuse("SHARD_NOT_READY", "events are rejected until all replicas are upgraded"));
      return;
    }
    this.propose(wrapOutboxCommand(command), 0, (outcome) => {
      if (outcome.kind !== "applied") done(this.toFailure(outcome));
      // An outbox command has a result only if it was rejected: the object's slot started to move
      // after the caller checked it.
      else if (outcome.result.byteLength > 0) done(refuse("SLOT_MOVING", "the object has moved"));
      else done(undefined);
    });
  }
}
