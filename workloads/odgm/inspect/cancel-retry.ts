// Cancels, retries or interrupts one call on the leader of its partition. The partition refuses a
// change if the call's slot has moved.
import type { OutboxCommand, StoredEvent } from "#workloads/core/grid/events/index.ts";
import { eventRanges, readDeadLetters } from "#workloads/core/grid/events/index.ts";
import type {
  InvocationCommand,
  InvocationOutcome,
} from "#workloads/core/grid/invocations/index.ts";
import { DEAD_CALL_BYTES_MAX } from "#workloads/core/grid/invocations/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import { outcomeOf, refuse } from "../base/errors.ts";
import { DEAD_LETTERS_MAX } from "../events/dispatcher.ts";
import { noteLetterRemoved } from "../invoke/durable/letter-room.ts";
import { isSuccessReason } from "../invoke/durable/letter-rules.ts";
import type { InvocationProposal } from "../shards/invocations.ts";
import { isCallSummary, placeOf, type Found } from "../invoke/call-ids.ts";
import { overflowErrorOf, requeueCommands } from "./overflow.ts";
import type { LedPartition } from "./partition.ts";

/** What is done to a call. */
export type Action = "cancel" | "retry" | "interrupt";
type Of<Kind> = Extract<Found, { kind: Kind }>;

const NO_SETTLEMENT = { kind: "settle", acknowledged: [], dead: [], evicted: [] } as const;

/**
 * Resolves when the change is durable. Rejects with SHARD_NOT_READY, which callers repeat, if the
 * call has changed since it was read. The caller must run one change of a call at a time.
 */
export function steer(at: LedPartition, found: Found, action: Action): Promise<void> {
  if (action === "interrupt") return interrupt(at, found);
  switch (found.kind) {
    case "pending":
      return steerPending(at, found, action);
    case "letter":
      return steerLetter(at, found, action);
    case "event":
      return steerEvent(at, found.stored, action);
    case "dead-event":
      return steerDeadEvent(at, found.stored, action);
  }
}

async function interrupt(at: LedPartition, found: Found): Promise<void> {
  if (found.kind !== "pending") {
    throw refuse("NOT_INTERRUPTIBLE", "only a pending workflow can be interrupted");
  }
  checkChanged(await at.host.durable.interrupt({ ...at, id: found.id, call: found.call }));
  at.host.queue.endPause({ ...at, id: found.id });
}

async function steerPending(at: LedPartition, found: Of<"pending">, action: Action): Promise<void> {
  const { host, collection, shard } = at;
  const { id } = found;
  const { attempt, atMs, durable, state } = found.call;
  const run = { collection, shard, id };
  const overflow = overflowErrorOf(found.call);
  if (overflow !== undefined && host.durable.runningFingerprint(run) !== undefined)
    throw refuse("SHARD_NOT_READY", "the call may be getting its dead letter: ask again");
  if (action === "cancel") {
    const isRunning = state === "running" && host.durable.runningFingerprint(run) !== undefined;
    if (isRunning && durable === undefined) throw stillRunning();
    checkChanged(
      await host.durable.cancel({ ...run, invocations: at.invocations, call: found.call }),
    );
  } else if (overflow !== undefined) {
    const commands = requeueCommands(found, overflow, host.time.clock.nowMs());
    await Promise.all(commands.map((command) => change(at, found, command)));
  } else if (atMs > host.time.clock.nowMs()) {
    await change(at, found, { kind: "hasten", id, attempt, atMs });
  }
  host.queue.endPause(run);
}

async function steerLetter(at: LedPartition, found: Of<"letter">, action: Action): Promise<void> {
  const { id, dead } = found;
  const isDurable = dead.call.durable !== undefined;
  if (action === "cancel") {
    await change(at, found, { kind: "drop", id, attempt: found.call.attempt });
  } else if (isSuccessReason(dead.why)) {
    throw notRetryable("its call has succeeded, and its changes are stored");
  } else if (dead.isWhole) {
    await change(at, found, { kind: "revive", id, isDurable });
    at.host.queue.endPause({ ...at, id: dead.id });
  } else {
    const size = `more than ${DEAD_CALL_BYTES_MAX} bytes`;
    throw notRetryable(`its argument and steps had ${size} and were not kept`);
  }
  noteLetterRemoved(at, dead.call);
  if (isDurable) await deleteSummary(at, id);
}

/** A summary that remains is hidden from listings, so a failure does not fail the request. */
async function deleteSummary(at: LedPartition, letter: string): Promise<void> {
  try {
    const letters = readDeadLetters(at.outbox.reader, undefined, 2 * DEAD_LETTERS_MAX);
    const summary = letters.find(({ event }) => event.context["letter"] === letter);
    if (summary !== undefined) await steerDeadEvent(at, summary, "cancel");
  } catch (cause: unknown) {
    at.host.log.warn("the summary of a dead letter remains", { letter, error: String(cause) });
  }
}

async function steerEvent(at: LedPartition, stored: StoredEvent, action: Action): Promise<void> {
  if (action === "retry") {
    at.dispatcher.hasten(stored);
    return;
  }
  const release = at.dispatcher.hold(stored);
  if (release === undefined) throw stillRunning();
  let isDeleted = false;
  try {
    const command = { ...NO_SETTLEMENT, acknowledged: eventRanges([stored.id]) };
    await changeOutbox(at, command, stored.event.object);
    isDeleted = true;
  } finally {
    release(isDeleted);
  }
}

async function steerDeadEvent(
  at: LedPartition,
  stored: StoredEvent,
  action: Action,
): Promise<void> {
  const { id, event } = stored;
  if (action === "cancel") {
    await changeOutbox(at, { ...NO_SETTLEMENT, evicted: eventRanges([id]) }, undefined);
  } else {
    if (isCallSummary(stored)) throw notRetryable("it was stored without its request and steps");
    if (event.object !== undefined && at.shard.slots?.markOf(event.object).kind === "gone") {
      throw notRetryable("its object has moved to another partition");
    }
    if (!at.invocations.maySteer()) {
      throw refuse(
        "SHARD_NOT_READY",
        "dead letters are not retried until all replicas are upgraded",
      );
    }
    await changeOutbox(at, { kind: "revive", id }, event.object);
  }
  at.dispatcher.noteDeadCall();
}

async function change(at: LedPartition, found: Found, command: InvocationCommand): Promise<void> {
  checkChanged(await propose(at, { command, place: placeOf(found) ?? "" }));
}

function checkChanged({ kind }: InvocationOutcome): void {
  if (kind === "reused") throw notRetryable("a later call has its key or the name of its alarm");
  if (kind !== "done") throw refuse("SHARD_NOT_READY", "the call has just changed: ask again");
}

/**
 * If a place is given, the command is sent together with a `sweep`, for which the partition checks
 * that it serves the slot.
 */
async function changeOutbox(
  at: LedPartition,
  command: OutboxCommand,
  place: string | undefined,
): Promise<void> {
  if (place !== undefined) {
    await propose(at, { command: { kind: "sweep" }, place, outbox: [command] });
    return;
  }
  await outcomeOf<undefined>((done) => at.outbox.run(command, done));
}

function propose(at: LedPartition, proposal: InvocationProposal): Promise<InvocationOutcome> {
  return outcomeOf((done) => at.invocations.run(proposal, done));
}

function stillRunning(): GrpcFailure {
  const text = "an attempt is under way, and its effects cannot be discarded";
  return refuse("CALL_RUNNING", `${text}: cancel the call when that attempt has failed`);
}

function notRetryable(why: string): GrpcFailure {
  return refuse("NOT_RETRYABLE", `the dead letter can only be cancelled: ${why}`);
}
