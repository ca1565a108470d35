// What a shard that remembers invocations offers to the code that calls functions for it.
import type { ExclusiveToken } from "#workloads/core/grid/demand/index.ts";
import type { OutboxCommand } from "#workloads/core/grid/events/index.ts";
import type {
  InvocationCommand,
  InvocationOutcome,
} from "#workloads/core/grid/invocations/index.ts";
import type { RecordReader } from "#workloads/core/grid/moves/index.ts";
import type { ObjectWrite } from "#workloads/core/grid/store/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import { refuse } from "../base/errors.ts";

/** What a call has written, carried out with its end: all of it or nothing. */
export interface CallEffects {
  /** Only the first has a condition. */
  readonly writes: readonly ObjectWrite[];
  /** Of the exclusive call. */
  readonly token: ExclusiveToken;
  /** Of the event on whose behalf it ran; 0: a client called. */
  readonly depth: number;
}

/** What is asked about an invocation. */
export interface InvocationProposal {
  readonly command: InvocationCommand;
  /** The object, or the id of an invocation without one: it has to be served here. */
  readonly place: string;
  readonly effects?: CallEffects | undefined;
  /** Applied atomically with the command, such as the triggers on the end of a durable call. */
  readonly outbox?: readonly OutboxCommand[] | undefined;
}

/** The invocations of one shard. */
export interface ShardInvocations {
  /** What can be read now. */
  readonly reader: RecordReader;
  /** Whether every replica can store durable calls. Asking raises a group's feature level. */
  mayStoreDurable(): boolean;
  /** The same for the commands that cancel and retry calls and events. */
  maySteer(): boolean;
  /**
   * Runs the command where writes are decided; `done` is called once, when it is durable. Refused
   * as a write of the object would be; VERSION_MISMATCH if the effects of an end do not fit any
   * more, and then nothing was done.
   */
  run(proposal: InvocationProposal, done: (outcome: InvocationOutcome | GrpcFailure) => void): void;
}

/** Another writer has changed data that the call depended on. */
export function effectsOutdated(): GrpcFailure {
  return refuse(
    "VERSION_MISMATCH",
    "the object was modified while the function ran: the call's writes were discarded",
  );
}
