// The conditions under which a method commits, and the commands that store a result in one step.
import type { RecordReader, RecordWriter } from "#workloads/core/grid/moves/index.ts";
import { recordKeyOf } from "#workloads/core/grid/moves/index.ts";

import { findUnscoped, keyOfId } from "./call-ids.ts";
import type { InvocationCommand, InvocationOutcome, KeyedResult } from "./commands.ts";
import { isHeldAgainst } from "./holders.ts";
import { KIND } from "./keys.ts";
import {
  deleteInvocation,
  findInvocation,
  findOrVacate,
  isCurrentAttempt,
  limitResultSize,
  putEnded,
} from "./records.ts";

/**
 * Returns the outcome of an `end`, `finish` or `erase` that must change nothing, or undefined.
 * Shards ask before they apply the writes. `object` is given if the call ran in that object's turn.
 */
export function refusalOfCommit(
  command: InvocationCommand,
  object: string | undefined,
  reader: RecordReader,
  nowMs: number,
): InvocationOutcome | undefined {
  if (command.kind === "erase") {
    const isHeld = !command.isForced && isHeldAgainst(reader, object ?? "", {});
    return isHeld ? { kind: "held" } : undefined;
  }
  if (command.kind === "end") {
    if (!isCurrentAttempt(reader, command, nowMs)) return { kind: "superseded" };
  } else if (command.kind === "finish") {
    const used = command.keyed && refusalOfKey(command.keyed, reader, nowMs);
    if (used !== undefined) return used;
  } else return undefined;
  return object !== undefined && isHeldAgainst(reader, object, command)
    ? { kind: "held" }
    : undefined;
}

/**
 * Returns the outcome if the idempotency key is already used, and otherwise undefined. A
 * synchronous invocation that never ended counts as unused; its own `end` then fails.
 */
function refusalOfKey(
  keyed: KeyedResult,
  reader: RecordReader,
  nowMs: number,
): InvocationOutcome | undefined {
  const existing = findInvocation(reader, keyed.id, nowMs);
  if (existing === undefined) {
    return findUnscoped(reader, keyed, nowMs) === undefined ? undefined : { kind: "superseded" };
  }
  if (existing.fingerprint !== keyed.fingerprint) return { kind: "reused" };
  return existing.state === "running" && existing.work === undefined
    ? undefined
    : { kind: "known" };
}

/** Applies a `seal` command. */
export function seal(keyed: KeyedResult, writer: RecordWriter, nowMs: number): InvocationOutcome {
  const used = refusalOfKey(keyed, writer, nowMs);
  if (used === undefined) putKeyedResult(keyed, writer, nowMs);
  return used ?? { kind: "done" };
}

/** Stores the result of a key that is unused. */
export function putKeyedResult(keyed: KeyedResult, writer: RecordWriter, nowMs: number): void {
  const abandoned = findOrVacate(writer, keyed.id, nowMs);
  if (abandoned !== undefined) deleteInvocation(writer, keyed.id, abandoned);
  putNewResult(keyed, writer, nowMs, (abandoned?.attempt ?? 0) + 1);
}

/** Whether a call has no record under its id or its key alone, not even an expired one. */
export function hasNoRecord(
  { id }: KeyedResult,
  reader: Pick<RecordReader, "number" | "get">,
): boolean {
  const isFree = (name: string): boolean =>
    reader.get(recordKeyOf(reader.number, KIND.invocation, name)) === undefined;
  return isFree(id) && isFree(keyOfId(id));
}

/** Stores the result of a key that has no record, and reads nothing. */
export function putNewResult(
  keyed: KeyedResult,
  writer: RecordWriter,
  nowMs: number,
  attempt = 1,
): void {
  const { id, fingerprint, slot, fn, object, ttlMs, origin, owner } = keyed;
  putEnded(writer, id, {
    fingerprint,
    slot,
    fn,
    object,
    ttlMs,
    origin,
    owner,
    state: "ended",
    atMs: nowMs,
    attempt,
    expiresAtMs: nowMs + ttlMs,
    work: undefined,
    result: limitResultSize(keyed.result),
  });
}
