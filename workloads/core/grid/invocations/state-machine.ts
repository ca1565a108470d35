// The part of a partition's state machine that tracks recorded invocations.
//
// A call must take effect once although its caller retries and its leader changes. A leader cannot
// decide that from its own view, because it may already be deposed, or an earlier command may still
// be on its way. So it only proposes, and each command is decided here, in the order of the log:
// every attempt gets a number, and a command of an older attempt changes nothing.
//
// All replicas must decide alike, so this code uses only its arguments and the stored records.
// keys.ts lists the records.
import { assertNever } from "#api/base/index.ts";
import { MARK_PREFIX } from "#api/workload/oaas/calls/marks.ts";
import { REASON_ROWS } from "#api/workload/reasons.ts";
import type { RecordReader, RecordWriter } from "#workloads/core/grid/moves/index.ts";
import { recordKeyOf } from "#workloads/core/grid/moves/index.ts";

import { findUnscoped } from "./call-ids.ts";
import type { InvocationCommand, InvocationOutcome } from "./commands.ts";
import { putKeyedResult, seal } from "./commits.ts";
import { deadCallOf } from "./dead-calls.ts";
import type { AttemptFailure, StoredRefusal } from "./details.ts";
import { releaseObject } from "./holder-records.ts";
import { enterObject } from "./holders.ts";
import type { Invocation } from "./invocation.ts";
import { indexKey, isSuspended, KIND, parseIndexKey, queueKey, queueKindOf } from "./keys.ts";
import { queueLater } from "./later.ts";
import { putLetter } from "./letters.ts";
import { expiredKeys } from "./listings.ts";
import { announceEnd, markStarts, putNotice, subscribe } from "./notices.ts";
import { changeReceipts } from "./receipts.ts";
import {
  deleteInvocation,
  deleteQueued,
  enqueue,
  findInvocation,
  findOrVacate,
  findPendingCall,
  isCurrentAttempt,
  isReceipt,
  putDurableIndexEntry,
  putIndexEntry,
  putInvocation,
  putQueued,
  storeResult,
} from "./records.ts";
import { resume } from "./resume.ts";
import { deleteSteps, hasStep, putMark, putStep } from "./steps.ts";
import { listWorkflow } from "./workflow-records.ts";
import { hasRoomForWorkflow, passWait, resumed, suspend, type VersionOf } from "./workflows.ts";

/**
 * A `finish` command and the acceptance of a workflow sweep expired records only if their time is a
 * multiple of this many milliseconds, because the scan costs more than the command itself.
 */
const FINISH_SWEEP_MS = 7;
/** Maximum number of expired invocations that one command deletes. */
const SWEPT_MAX = 32;
/** A durable call that is overdue by this much was interrupted, for example by a restore. */
const INTERRUPTED_MS = 3_600_000;
const CANCELLED: StoredRefusal = {
  code: REASON_ROWS.CALL_CANCELLED.code,
  reason: "CALL_CANCELLED",
  message: "the call was cancelled",
};

/**
 * Applies an invocation command at time `nowMs`, after deleting some expired records. The caller
 * must have checked that this partition owns the invocation's slot, and `refusalOfCommit`. Only
 * `suspend` uses `versionOf`.
 */
export function runInvocation(
  command: InvocationCommand,
  writer: RecordWriter,
  nowMs: number,
  versionOf: VersionOf = () => 0,
): InvocationOutcome {
  if (command.kind === "step") return recordStep(command, writer, nowMs);
  const isFrequent =
    command.kind === "finish" || (command.kind === "accept" && command.workflow === true);
  if (!isFrequent || nowMs % FINISH_SWEEP_MS === 0) sweep(writer, nowMs);
  switch (command.kind) {
    case "open":
      return open(command, writer, nowMs);
    case "start":
      return start(command, writer, nowMs);
    case "end":
      return end(command, writer, nowMs);
    case "drop":
      return drop(command, writer, nowMs);
    // The shard applies these three with `runErasure`.
    case "erase":
    case "release":
    case "scrub":
    case "sweep":
      return { kind: "done" };
    case "accept":
      return accept(command, writer, nowMs);
    case "retry":
      return retry(command, writer, nowMs);
    case "suspend": {
      const call = runningDurableCall(writer, command, nowMs);
      if (call === undefined) return { kind: "superseded" };
      suspend({ id: command.id, call }, command, writer, { nowMs, versionOf });
      return { kind: "done" };
    }
    case "mark":
      return mark(command, writer, nowMs);
    case "subscribe":
      return subscribe(command, writer);
    case "notice":
      return putNotice(command, writer, nowMs);
    case "cancel":
    case "hasten":
      return steer(command, writer, nowMs);
    case "revive":
      return revive(command.id, writer, nowMs);
    case "finish":
      if (command.keyed !== undefined) putKeyedResult(command.keyed, writer, nowMs);
      return { kind: "done" };
    case "seal":
      return seal(command, writer, nowMs);
    case "resume":
      resume(command.discards, writer, nowMs);
      return { kind: "done" };
    case "receipts":
      changeReceipts(command.receipts, writer);
      return { kind: "done" };
    case "replace": // Shards apply it themselves, because it changes objects.
    case "forget":
    case "discard":
      // The slot is served here. See moving.ts for the other case.
      return { kind: "superseded" };
    default:
      return assertNever(command);
  }
}

function open(
  { kind: _, id, work, ...head }: Extract<InvocationCommand, { kind: "open" }>,
  writer: RecordWriter,
  nowMs: number,
): InvocationOutcome {
  const existing = findOrVacate(writer, id, nowMs);
  if (existing === undefined && findUnscoped(writer, { id, object: head.object }, nowMs)) {
    return { kind: "superseded" };
  }
  if (existing !== undefined) {
    if (existing.fingerprint !== head.fingerprint) return { kind: "reused" };
    // A leader sends no second `open` while it runs an invocation. So a synchronous invocation that
    // is still `running` was abandoned, and a synchronous retry takes it over with a new attempt.
    const isAbandoned = existing.state === "running" && existing.work === undefined;
    return isAbandoned && work === undefined
      ? beginAttempt(writer, id, existing)
      : { kind: "known" };
  }
  const fresh = { ...head, work, result: undefined, atMs: nowMs, attempt: 0 };
  if (work === undefined) {
    const expiresAtMs = nowMs + head.ttlMs;
    putIndexEntry(writer, KIND.expiry, expiresAtMs, { id, slot: head.slot });
    return beginAttempt(writer, id, { ...fresh, state: "running", expiresAtMs });
  }
  putQueued(id, { ...head, work }, writer, nowMs);
  return { kind: "queued" };
}

function accept(
  {
    kind: _,
    id,
    depth,
    begins,
    admittedBy,
    ...head
  }: Extract<InvocationCommand, { kind: "accept" }>,
  writer: RecordWriter,
  nowMs: number,
): InvocationOutcome {
  const existing = findOrVacate(writer, id, nowMs);
  if (existing === undefined && findUnscoped(writer, { id, object: head.object }, nowMs)) {
    return { kind: "superseded" };
  }
  if (existing !== undefined) {
    if (existing.fingerprint !== head.fingerprint) return { kind: "reused" };
    if (existing.durable !== undefined || existing.state === "ended") return { kind: "known" };
  }
  const isWorkflow = head.workflow === true;
  // A queued call that becomes a workflow was already accepted.
  if (isWorkflow && existing === undefined && !hasRoomForWorkflow(writer, head.object)) {
    return { kind: "workflows-full" };
  }
  if (existing !== undefined) deleteQueued(id, writer);
  if (isWorkflow) listWorkflow(writer, id, head, false);
  const call: Invocation = {
    ...head,
    state: "queued",
    atMs: nowMs,
    attempt: existing?.attempt ?? 0,
    expiresAtMs: undefined,
    result: undefined,
    durable: { acceptedAtMs: nowMs, depth, interruptedMs: 0 },
  };
  putDurableIndexEntry(writer, id, call);
  const entered = begins ? enterObject(writer, { id, admittedBy }, call) : undefined;
  if (entered !== undefined) return beginAttempt(writer, id, entered);
  putInvocation(writer, id, call);
  return { kind: begins ? "held" : "queued" };
}

function retry(
  command: Extract<InvocationCommand, { kind: "retry" }>,
  writer: RecordWriter,
  nowMs: number,
): InvocationOutcome {
  const { id, dueMs, revision } = command;
  const existing = runningDurableCall(writer, command, nowMs);
  if (existing?.durable === undefined) return { kind: "superseded" };
  writer.set(queueKey(writer.number, id, existing), undefined);
  const lostMs = command.isInterrupted === true ? Math.max(0, dueMs - existing.atMs) : 0;
  const durable = { ...existing.durable, interruptedMs: existing.durable.interruptedMs + lostMs };
  // An earlier attempt that kept the object may have had effects.
  const releases = command.releases === true && existing.heldSince === command.attempt;
  if (releases) releaseObject(writer, id, existing);
  const heldSince = releases ? undefined : existing.heldSince;
  const failed = withFailure(existing, command.failure, nowMs);
  enqueue(writer, id, { ...failed, state: "queued", atMs: dueMs, durable, heldSince, revision });
  return { kind: "done" };
}

/** The record with this failure as its last error. */
export function withFailure(
  call: Invocation,
  failure: AttemptFailure | undefined,
  atMs: number,
): Invocation {
  if (failure === undefined) return call;
  const { why, report = "", counts = true } = failure;
  const count = (call.lastError?.count ?? 0) + (counts ? 1 : 0);
  return { ...call, lastError: { why, report, atMs, count } };
}

function steer(
  {
    kind,
    id,
    attempt,
    atMs,
    letter,
    refusal = CANCELLED,
  }: Extract<InvocationCommand, { kind: "cancel" | "hasten" }>,
  writer: RecordWriter,
  nowMs: number,
): InvocationOutcome {
  const call = findPendingCall(writer, id);
  if (call?.attempt !== attempt || call.atMs !== atMs) return { kind: "superseded" };
  if (kind === "cancel") {
    if (letter !== undefined) putLetter({ id, call }, letter, writer, nowMs);
    storeResult({ id, result: { ...refusal, kind: "failed" } }, call, writer, nowMs);
    announceEnd(call, writer, nowMs);
  } else if (atMs > nowMs) {
    writer.set(queueKey(writer.number, id, call), undefined);
    enqueue(writer, id, { ...call, atMs: nowMs });
  }
  return { kind: "done" };
}

function revive(letterId: string, writer: RecordWriter, nowMs: number): InvocationOutcome {
  const dead = deadCallOf(findInvocation(writer, letterId, nowMs));
  if (dead?.isWhole !== true) return { kind: "superseded" };
  const { id, call, steps } = dead;
  const acceptedAtMs = call.durable?.acceptedAtMs ?? call.atMs;
  const existing = findInvocation(writer, id, nowMs);
  if (existing !== undefined) {
    const isOwnResult =
      existing.state === "ended" &&
      existing.atMs === acceptedAtMs &&
      existing.attempt === call.attempt;
    const isLeftByMove = existing.work !== undefined && findPendingCall(writer, id) === undefined;
    if (!isOwnResult && !isLeftByMove) return { kind: "reused" };
  }
  deleteQueued(letterId, writer);
  deleteQueued(id, writer);
  // The keys of steps depend on the acceptance time, and a first attempt loads no steps. So a
  // durable call keeps both numbers, and its whole age counts as an interruption.
  const interruptedMs = Math.max(0, nowMs - acceptedAtMs);
  const durable = call.durable && { ...call.durable, interruptedMs };
  const attempt = durable === undefined ? 0 : call.attempt;
  const lastError = call.lastError && { ...call.lastError, count: 0 };
  const wait = call.wait && { ...call.wait, isOrphaned: false };
  // A dead letter gets no notices.
  const inbox = call.inbox && { ...call.inbox, askAtMs: 0 };
  const afresh = { attempt, durable, lastError, heldSince: undefined, resumedAtMs: undefined };
  enqueue(writer, id, { ...call, ...afresh, wait, inbox, state: "queued", atMs: nowMs });
  if (call.workflow === true) listWorkflow(writer, id, call, false);
  for (const step of steps) {
    const isMark = inbox !== undefined && step.name.startsWith(MARK_PREFIX);
    if (isMark) putMark(id, call.slot, step, writer);
    else putStep(id, call, step, writer);
  }
  return { kind: "done" };
}

function mark(
  command: Extract<InvocationCommand, { kind: "mark" }>,
  writer: RecordWriter,
  nowMs: number,
): InvocationOutcome {
  const { id, open } = command;
  const call = runningDurableCall(writer, command, nowMs);
  if (call === undefined || open === undefined) return { kind: "superseded" };
  const inbox = markStarts({ id, call }, open, writer, nowMs);
  putInvocation(writer, id, { ...call, inbox });
  return { kind: "done" };
}

function recordStep(
  command: Extract<InvocationCommand, { kind: "step" }>,
  writer: RecordWriter,
  nowMs: number,
): InvocationOutcome {
  const { kind, attempt, earlier } = command;
  const first = earlier && recordStep({ ...earlier, kind, id: command.id, attempt }, writer, nowMs);
  if (first !== undefined && first.kind !== "done") return first;
  const call = runningDurableCall(writer, command, nowMs);
  // Released replicas sweep at every step, but never see a workflow.
  if (call?.workflow !== true) sweep(writer, nowMs);
  if (call === undefined) return { kind: "superseded" };
  const { id, name, send } = command;
  if (hasStep(writer, id, name)) return { kind: "done" };
  if (!putStep(id, call, command, writer)) return { kind: "steps-full" };
  passWait({ id, call }, name, writer);
  if (send !== undefined)
    queueLater([send], { object: call.object, slot: call.slot }, writer, nowMs);
  return { kind: "done" };
}

/** Returns the durable call if this attempt is running and is its latest. */
function runningDurableCall(
  reader: RecordReader,
  { id, attempt }: { readonly id: string; readonly attempt: number },
  nowMs: number,
): Invocation | undefined {
  const call = findInvocation(reader, id, nowMs);
  if (call?.durable === undefined) return undefined;
  return call.state === "running" && call.attempt === attempt ? call : undefined;
}

function start(
  { id, atMs, admittedBy }: Extract<InvocationCommand, { kind: "start" }>,
  writer: RecordWriter,
  nowMs: number,
): InvocationOutcome {
  const existing = findInvocation(writer, id, nowMs);
  // A durable call leaves records behind if its slot goes and returns before the `forget` command.
  const isPending = existing?.durable !== undefined;
  for (const kind of [KIND.durableWaiting, KIND.suspended]) {
    const key = indexKey(writer.number, kind, atMs, id);
    const isOwn = isPending && existing.atMs === atMs && queueKindOf(existing) === kind;
    if (isOwn || writer.get(key) === undefined) continue;
    writer.set(key, undefined);
    if (!isPending) deleteSteps(id, writer);
  }
  if (existing?.work !== undefined) {
    const entered = enterObject(writer, { id, admittedBy }, existing);
    if (entered === undefined) return { kind: "held" };
    return beginAttempt(writer, id, noteInterruption(writer, id, resumed(entered, nowMs), nowMs));
  }
  // The invocation has ended or was deleted. Its index entry can remain after a slot move by an
  // older release, which copies the entry but not its deletion.
  writer.set(indexKey(writer.number, KIND.waiting, atMs, id), undefined);
  return { kind: "superseded" };
}

/** Makes a long overdue durable call due now, and adds the delay to its time of retries. */
function noteInterruption(
  writer: RecordWriter,
  id: string,
  call: Invocation,
  nowMs: number,
): Invocation {
  const { durable, atMs } = call;
  if (durable === undefined || nowMs - atMs < INTERRUPTED_MS) return call;
  const interruptedMs = durable.interruptedMs + nowMs - atMs;
  const dueNow = { ...call, atMs: nowMs, durable: { ...durable, interruptedMs } };
  writer.set(queueKey(writer.number, id, call), undefined);
  putDurableIndexEntry(writer, id, dueNow);
  return dueNow;
}

function beginAttempt(writer: RecordWriter, id: string, existing: Invocation): InvocationOutcome {
  const attempt = existing.attempt + 1;
  const running: Invocation = { ...existing, state: "running", attempt };
  if (isSuspended(existing)) {
    writer.set(queueKey(writer.number, id, existing), undefined);
    putDurableIndexEntry(writer, id, running);
  }
  putInvocation(writer, id, running);
  return { kind: "begun", attempt };
}

function end(
  command: Extract<InvocationCommand, { kind: "end" }>,
  writer: RecordWriter,
  nowMs: number,
): InvocationOutcome {
  const { id } = command;
  const existing = findInvocation(writer, id, nowMs);
  if (existing === undefined || !isCurrentAttempt(writer, command, nowMs)) {
    return { kind: "superseded" };
  }
  const call = withFailure(existing, command.failure, nowMs);
  if (command.letter !== undefined) putLetter({ id, call }, command.letter, writer, nowMs);
  storeResult(command, call, writer, nowMs);
  announceEnd(call, writer, nowMs);
  return { kind: "done" };
}

function drop(
  command: Extract<InvocationCommand, { kind: "drop" }>,
  writer: RecordWriter,
  nowMs: number,
): InvocationOutcome {
  const { id } = command;
  const existing = findInvocation(writer, id, nowMs);
  const isCurrent = isCurrentAttempt(writer, command, nowMs);
  if (isCurrent && existing?.work !== undefined && command.failure !== undefined) {
    putInvocation(writer, id, withFailure(existing, command.failure, nowMs));
    return { kind: "done" };
  }
  // A queued invocation (it has no expiry time yet) is never dropped: the queue retries it.
  if (existing?.expiresAtMs === undefined || !isCurrent) return { kind: "superseded" };
  writer.set(indexKey(writer.number, KIND.expiry, existing.expiresAtMs, id), undefined);
  writer.set(recordKeyOf(writer.number, KIND.invocation, id), undefined);
  return { kind: "done" };
}

function sweep(writer: RecordWriter, nowMs: number): void {
  for (const key of expiredKeys(writer, nowMs, SWEPT_MAX)) {
    const { atMs, id } = parseIndexKey(key);
    writer.set(key, undefined);
    const call = findInvocation(writer, id, 0);
    // The index entry may be stale: an invocation that came back with its slot can have another
    // expiry time.
    if (call?.expiresAtMs === atMs && !isReceipt(call)) deleteInvocation(writer, id, call);
  }
}
