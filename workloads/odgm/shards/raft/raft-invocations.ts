import type { Scheduler } from "#api/base/index.ts";
import type { InvocationOutcome } from "#workloads/core/grid/invocations/index.ts";
import { hasNoRecord, storesLetter } from "#workloads/core/grid/invocations/index.ts";
import type { RecordReader } from "#workloads/core/grid/moves/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import { toFailure } from "../../base/errors.ts";
import type { CommandOutcome, Group } from "../../raft/group.ts";
import { formatWith } from "../call-format.ts";
import { erased, refusalByErasure } from "../erasure.ts";
import type {
  CallEffects,
  InvocationProposal,
  ObjectLease,
  ShardInvocations,
} from "../invocations.ts";
import { storageFull, tokenStale } from "../invocations.ts";
import { mayGrow } from "../objects.ts";
import { damageReportingReader } from "./damage-reports.ts";
import type { LeaseFence } from "./raft-commands.ts";
import {
  CALL_FORMAT_LEVEL,
  DURABLE_LEVEL,
  encodeCommand,
  formatOfLevel,
  levelOfProposal,
  STEERING_LEVEL,
} from "./raft-commands.ts";
import type { RaftEvents } from "./raft-events.ts";
import { RaftFormat } from "./raft-format.ts";
import { isLeaseToken, RaftLeases } from "./raft-leases.ts";
import type { RaftMachine } from "./raft-machine.ts";
import { notUpgraded } from "./raft-refusals.ts";
import type { StartFence } from "./start-fence.ts";

type Done = (outcome: InvocationOutcome | GrpcFailure) => void;

/** The parts of a shard that its invocations need. */
export interface RaftInvocationHost {
  readonly partition: number;
  readonly group: Group;
  readonly machine: RaftMachine;
  readonly events: RaftEvents;
  readonly startFence: StartFence;
  readonly timers: Scheduler;
  readonly decode: (outcome: CommandOutcome) => InvocationOutcome | GrpcFailure;
}

/** The invocations of a Raft shard: proposed by the leader, and decided when they are applied. */
export class RaftInvocations implements ShardInvocations {
  readonly reader: RecordReader;
  readonly format: RaftFormat;
  readonly leases: RaftLeases;
  onQueued: ShardInvocations["onQueued"];
  readonly #host: RaftInvocationHost;

  constructor(host: RaftInvocationHost) {
    this.#host = host;
    this.reader = damageReportingReader(host.group);
    this.format = new RaftFormat(host);
    this.leases = new RaftLeases({ ...host, reader: this.reader });
    host.machine.onQueued = (key) => this.onQueued?.(key);
  }

  get mayHaveMarkers(): boolean {
    return this.#host.machine.mayHaveMarkers;
  }

  mayStoreDurable(): boolean {
    return this.#host.group.reaches(DURABLE_LEVEL);
  }

  maySteer(): boolean {
    return this.#host.group.reaches(STEERING_LEVEL);
  }

  lease(object: string, done: (lease: ObjectLease | GrpcFailure) => void): void {
    // A method derives its keys by the current format, so every later leader must know that format.
    const format = Math.max(formatWith("leases"), this.format.current);
    this.format.pass(format, () => this.leases.take(object, done), done);
  }

  run(ask: InvocationProposal, done: Done): void {
    const { group, partition } = this.#host;
    const level = levelOfProposal(ask);
    if (level >= CALL_FORMAT_LEVEL)
      this.format.pass(formatOfLevel(level), () => this.#admit(ask, done), done);
    else if (group.reaches(level)) this.#admit(ask, done);
    else done(notUpgraded(partition, "such calls are rejected"));
  }

  #admit(ask: InvocationProposal, done: Done): void {
    const { effects } = ask;
    const closed = this.mayHaveMarkers ? this.#refusalByErasure(ask) : undefined;
    if (closed !== undefined) done(closed);
    else if (!this.#host.group.hasRoom && needsRoom(ask)) {
      done(storageFull());
    } else if (effects !== undefined && isLeaseToken(effects.token))
      this.#commitLease(ask, effects, done);
    else if (effects !== undefined && ask.command.kind === "finish") {
      const settle = this.leases.proposeUnfenced(ask.place, effects.token);
      this.#propose(ask, undefined, settling(settle, done));
    } else this.#propose(ask, undefined, done);
  }

  /** The state machine would refuse the command too, but its bytes would stay in the log. */
  #refusalByErasure(ask: InvocationProposal): GrpcFailure | undefined {
    try {
      if (this.#host.machine.moves.markOf(ask.place).kind === "gone") return undefined;
      const reason = refusalByErasure(ask, this.reader);
      return reason && erased(reason);
    } catch (cause: unknown) {
      return toFailure(cause);
    }
  }

  #commitLease(ask: InvocationProposal, { token, writes }: CallEffects, done: Done): void {
    const { command, place, outbox = [] } = ask;
    const lease = this.leases.find(place, token);
    if (lease === undefined) {
      done(tokenStale(place));
      return;
    }
    if (command.kind === "finish" && !command.keyed && writes.length + outbox.length === 0) {
      lease.confirm((failure) => done(failure ?? { kind: "done" }));
      return;
    }
    const keyed = command.kind === "finish" ? command.keyed : undefined;
    let settle: (hasSucceeded: boolean) => void;
    let unusedAt: number | undefined;
    try {
      if (keyed && hasNoRecord(keyed, this.reader)) unusedAt = this.#host.group.appliedIndex;
      settle = this.leases.propose(lease, writes);
    } catch (cause: unknown) {
      done(toFailure(cause));
      return;
    }
    const { term, after } = lease.fence;
    this.#propose(ask, { term, after, unusedAt }, settling(settle, done));
  }

  #propose(ask: InvocationProposal, fence: LeaseFence | undefined, done: Done): void {
    const { group, events, startFence, decode } = this.#host;
    const { command, place, effects, outbox } = ask;
    const data = encodeCommand({ kind: "invocation", command, place, effects, outbox, fence });
    const onOutcome = (outcome: CommandOutcome): void => {
      events.noteTrace(effects?.writes[0], outcome);
      done(decode(outcome));
    };
    if (command.kind !== "start") events.propose(data, 0, onOutcome);
    else startFence.pass(place, () => group.propose(data, onOutcome), done);
  }
}

function settling(settle: (hasSucceeded: boolean) => void, done: Done): Done {
  return (outcome) => {
    settle(!("code" in outcome) && outcome.kind === "done");
    done(outcome);
  };
}

/** Whether a full partition refuses the command. It lets the keyed calls that have begun end. */
function needsRoom({ command, effects }: InvocationProposal): boolean {
  if (command.kind === "finish")
    return command.keyed === undefined && effects?.writes.some(mayGrow) === true;
  return command.kind === "accept" || (command.kind === "open" && !storesLetter(command));
}
