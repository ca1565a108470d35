// The outbox of a Raft partition: events are part of the replicated state, decided with the write
// that they come from. Rules are part of it, too, and come through the log: replicas learn of a
// generation at different times, and must judge each write alike. Numbers of commands of their own
// follow at a distance after those of raft-commands.ts:
//
//   32 | command of workloads/core/grid/events |        33 | depth varint | command of a write |
import type { Rope } from "#api/base/index.ts";
import { assert } from "#api/base/index.ts";
import type {
  OutboxCommand,
  OutboxMoment,
  OutboxWriter,
} from "#workloads/core/grid/events/index.ts";
import {
  decodeOutboxCommand,
  encodeOutboxCommand,
  entriesBefore,
  hasTriggers,
  Outbox,
  parseRules,
} from "#workloads/core/grid/events/index.ts";
import type { MoveCommand } from "#workloads/core/grid/moves/index.ts";
import { changesPlaces } from "#workloads/core/grid/moves/index.ts";
import type { Term } from "#workloads/core/grid/raft/index.ts";
import { ByteReader, ByteWriter } from "#workloads/core/grid/raft/index.ts";
import type { ObjectWrite, WritePlan } from "#workloads/core/grid/store/index.ts";
import { eventKey } from "#workloads/core/grid/store/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import { refuse } from "../../base/errors.ts";
import type { StopTimer, Timers } from "../../base/timers.ts";
import type {
  CommandOutcome,
  Group,
  GroupReader,
  GroupView,
  GroupWriter,
} from "../../raft/group.ts";
import { objectReader } from "../objects.ts";
import type { OnEvents, ShardEvents } from "../shard-events.ts";
import { damageReportingReader } from "./damage-reports.ts";

const OUTBOX = 32;
const CAUSED = 33;
/** The feature level of a group from which these commands may be proposed. */
const EVENTS_LEVEL = 4;
/** How long a write waits for that level. A new group reaches it just after its first election. */
const LEVEL_WAIT_MS = 2_000;

/** A command without what is said of events. */
export type OpenedCommand =
  | { readonly kind: "outbox"; readonly command: OutboxCommand }
  | { readonly kind: "other"; readonly depth: number; readonly data: Uint8Array };

/** Takes off what this file has put on. */
export function openCommand(data: Uint8Array): OpenedCommand {
  if (data[0] === OUTBOX) {
    const command = decodeOutboxCommand(data.subarray(1));
    assert(command !== undefined, "a command of events that this release knows");
    return { kind: "outbox", command };
  }
  if (data[0] !== CAUSED) return { kind: "other", depth: 0, data };
  const reader = new ByteReader(data.subarray(1));
  const depth = reader.varint();
  return { kind: "other", depth, data: data.subarray(data.byteLength - reader.remaining) };
}

function outboxBytes(command: OutboxCommand): Rope {
  return [Uint8Array.of(OUTBOX), encodeOutboxCommand(command)];
}

function causedBytes(depth: number, command: Rope): Rope {
  const writer = new ByteWriter();
  writer.byte(CAUSED);
  writer.varint(depth);
  return [writer.finish(), ...command];
}

/** Its part of the state machine. */
export class MachineEvents {
  readonly outbox = new Outbox();
  /** Hears that there are events; they are committed. */
  onEvents: OnEvents | undefined;
  /** See `ShardEvents.isHere`. */
  readonly isHere: (object: string) => boolean;

  constructor(isHere: (object: string) => boolean) {
    this.isHere = isHere;
  }

  /** A write that is planned and not carried out yet. */
  written(
    {
      write,
      plan,
      depth,
      nowMs,
    }: {
      readonly write: ObjectWrite;
      readonly plan: Extract<WritePlan, { kind: "planned" }>;
      readonly depth: number;
      /** What ended up to then is not there. */
      readonly nowMs: number;
    },
    at: OutboxMoment,
    state: GroupWriter,
  ): void {
    const { outbox } = this;
    if (!outbox.isOn || plan.changes.length === 0) return;
    const isWatched = plan.changes.some(hasTriggers);
    if (!isWatched && !outbox.watchesEntries) return;
    const own = write.kind === "mutate" ? write.event : undefined;
    const triggers = isWatched ? (own ?? triggersOf(state, write.id)) : undefined;
    const before = entriesBefore(objectReader(state), write.id, nowMs);
    if (outbox.written({ write, before, triggers, depth }, at, state)) this.onEvents?.(false);
  }

  run(command: OutboxCommand, at: OutboxMoment, state: OutboxWriter): void {
    const hasNew = this.outbox.run(command, at, state, (id) => triggersOf(state, id));
    if (hasNew) this.onEvents?.(false);
  }

  /** A command of a move was carried out. */
  moved(command: MoveCommand, state: OutboxWriter): void {
    this.outbox.keepBase(state);
    if (changesPlaces(command)) this.onEvents?.(true);
  }
}

function triggersOf(state: Pick<GroupReader, "number" | "get">, id: string) {
  return state.get(eventKey(state.number, id))?.value;
}

/** Rules on their way into the log. */
interface ProposedRules {
  readonly text: string;
  readonly term: Term;
  /** Callbacks that wait for them, in their order. */
  readonly behind: ((outcome: CommandOutcome) => void)[];
}

/** A write that waits for the feature level of events. */
interface HeldWrite {
  readonly propose: () => void;
  readonly refuse: (reason: "level" | "closed") => void;
  readonly stopTimer: StopTimer;
}

/** The group, as far as it matters here. */
export interface EventsGroup extends Pick<
  Group,
  "isLeading" | "level" | "propose" | "state" | "stateDamaged"
> {
  view(): Pick<GroupView, "role" | "term">;
}

/** The events of one Raft replica. Its leader proposes the rules ahead of the writes. */
export class RaftEvents implements ShardEvents {
  readonly reader: GroupReader;
  private readonly group: EventsGroup;
  private readonly machine: MachineEvents;
  private readonly refusal: (outcome: Exclude<CommandOutcome, { kind: "applied" }>) => GrpcFailure;
  private readonly timers: Pick<Timers, "after">;
  private readonly held = new Set<HeldWrite>();
  private wanted: string | undefined;
  /** The class has triggers of entries. */
  private isCalling = false;
  /** The text that the state had when it was compared last, and that on its way to it. */
  private seen: string | undefined;
  private proposed: ProposedRules | undefined;

  constructor(
    group: EventsGroup,
    machine: MachineEvents,
    timers: Pick<Timers, "after">,
    refusal: RaftEvents["refusal"],
  ) {
    this.timers = timers;
    this.reader = damageReportingReader(group);
    this.group = group;
    this.machine = machine;
    this.refusal = refusal;
  }

  get isOrigin(): boolean {
    return this.group.isLeading;
  }

  judgeBy(text: string): void {
    this.wanted = text;
    this.isCalling = (parseRules(text)?.data.length ?? 0) > 0;
    this.seen = undefined;
    this.bringRules();
  }

  /** Sees to it that the wanted rules are in force; answers those that have yet to get there. */
  private bringRules(): ProposedRules | undefined {
    const { wanted, group, machine } = this;
    const { rulesText } = machine.outbox;
    // The same text object as last time is the usual case, and costs nothing.
    if (wanted === undefined || (this.seen !== undefined && this.seen === rulesText)) return;
    if (rulesText === wanted) {
      this.seen = rulesText;
      return;
    }
    if (group.level < EVENTS_LEVEL) return;
    const { role, term } = group.view();
    // A new leader takes writes before anything of its term is committed.
    if (role !== "leader") return;
    // What was proposed in an earlier term may never be in the log.
    if (this.proposed?.text === wanted && this.proposed.term === term) return this.proposed;
    const proposed: ProposedRules = { text: wanted, term, behind: [] };
    this.proposed = proposed;
    group.propose(outboxBytes({ kind: "rules", text: wanted }), (outcome) => {
      if (this.proposed === proposed) this.proposed = undefined;
      for (const told of proposed.behind) told(outcome);
    });
    return this.proposed;
  }

  /**
   * Proposes a command of which events may come, on behalf of an event of this depth. It waits for
   * rules that are on their way: a full log may refuse them and take a smaller command behind them,
   * which would call nothing. If they do not get there, it is refused.
   */
  propose(command: Rope, depth: number, done: (outcome: CommandOutcome) => void): void {
    const { group } = this;
    const isCaused = depth > 0 && group.level >= EVENTS_LEVEL;
    const data = isCaused ? causedBytes(depth, command) : command;
    const rules = this.bringRules();
    if (rules === undefined) {
      group.propose(data, done);
      return;
    }
    rules.behind.push((outcome) => {
      if (outcome.kind === "applied") group.propose(data, done);
      else if (outcome.kind === "refused") done(outcome);
      // The outcome for the rules is unknown, but this was surely not logged.
      else done({ kind: "refused", reason: "no-leader", leader: undefined });
    });
  }

  /**
   * Like {@link propose}, for the command of this write. Below the feature level of events it would
   * fire nothing, so a write that may fire a trigger waits for the level, and is refused if the
   * level does not come. Throws STORE_DAMAGED.
   */
  proposeWrite(
    write: ObjectWrite,
    command: Rope,
    depth: number,
    done: (outcome: CommandOutcome) => void,
  ): void {
    const { group } = this;
    this.releaseWrites();
    const propose = (): void => this.propose(command, depth, done);
    if (group.level >= EVENTS_LEVEL || group.view().role !== "leader" || !this.mayFire(write)) {
      propose();
      return;
    }
    const held: HeldWrite = {
      propose,
      refuse: (reason) => {
        this.held.delete(held);
        held.stopTimer();
        done({ kind: "refused", reason, leader: undefined });
      },
      stopTimer: this.timers.after(LEVEL_WAIT_MS, () => held.refuse("level")),
    };
    this.held.add(held);
  }

  /** Proposes the waiting writes, in their order, if the group has reached the level. */
  releaseWrites(): void {
    if (this.held.size === 0 || this.group.level < EVENTS_LEVEL) return;
    for (const held of this.held) {
      this.held.delete(held);
      held.stopTimer();
      held.propose();
    }
  }

  /** Refuses the waiting writes. */
  close(): void {
    for (const held of this.held) held.refuse("closed");
  }

  /** The class or the object has triggers, and events are not switched off. */
  private mayFire(write: ObjectWrite): boolean {
    if (this.wanted === undefined || this.wanted === "") return false;
    if (this.isCalling) return true;
    const own = write.kind === "mutate" ? write.event : undefined;
    return ((own ?? triggersOf(this.reader, write.id))?.byteLength ?? 0) > 0;
  }

  listens(fn: string, object: string | undefined): boolean {
    const triggers = object === undefined ? undefined : triggersOf(this.reader, object);
    const { outbox } = this.machine;
    if (outbox.listens(fn, triggers)) return true;
    // A new group logs its rules ahead of its first command, and a restore adds objects earlier.
    const { wanted } = this;
    if (wanted === undefined || wanted === outbox.rulesText) return false;
    return outbox.listens(fn, triggers, parseRules(wanted));
  }

  isHere(object: string): boolean {
    return this.machine.isHere(object);
  }

  /** The read that found the damage has already reported it to the group. */
  discard(): boolean {
    return false;
  }

  watch(onEvents: OnEvents | undefined): void {
    this.machine.onEvents = onEvents;
  }

  run(command: OutboxCommand, done: (failure: GrpcFailure | undefined) => void): void {
    if (this.group.level < EVENTS_LEVEL) {
      done(refuse("SHARD_NOT_READY", "events are rejected until all replicas are upgraded"));
      return;
    }
    this.propose(outboxBytes(command), 0, (outcome) => {
      if (outcome.kind !== "applied") done(this.refusal(outcome));
      // There is a result only of what was not done: the object has gone since the caller looked.
      else if (outcome.result.byteLength > 0) done(refuse("SLOT_MOVING", "the object has moved"));
      else done(undefined);
    });
  }
}
