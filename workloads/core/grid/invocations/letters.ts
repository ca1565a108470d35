// Stores the dead letter of a call in the command that ends the call, and finds it again.
import { joined } from "#api/base/index.ts";
import type { RecordReader, RecordWriter } from "#workloads/core/grid/moves/index.ts";
import { recordKeyOf } from "#workloads/core/grid/moves/index.ts";
import { keysIn, parseKey } from "#workloads/core/grid/store/index.ts";

import type { LetterTerms } from "./details.ts";
import { deadPrefixOf, letterCommand, letterIdOf, parseLetterId } from "./dead-calls.ts";
import type { StoredCall } from "./invocation.ts";
import { KIND } from "./keys.ts";
import { findInvocation, putIndexEntry, putInvocation } from "./records.ts";
import { readSteps } from "./steps.ts";

/** Stores the dead letter of a pending call with its steps. The call itself is left unchanged. */
export function putLetter(
  { id, call }: StoredCall,
  { why, diedAtMs, shortRequest, requestSuffix, forget }: LetterTerms,
  writer: RecordWriter,
  nowMs: number,
): void {
  if (call.work === undefined) return;
  const { onObject, request } = call.work;
  const work = { onObject, request: requestSuffix ? joined([request, requestSuffix]) : request };
  const forgotten = new Set(forget);
  const steps = readSteps(writer, id).filter(({ name }) => !forgotten.has(name));
  const dead = { id, call: { ...call, work }, steps, why };
  const { kind: _, id: letterId, ...head } = letterCommand(dead, shortRequest, diedAtMs);
  const expiresAtMs = nowMs + head.ttlMs;
  putIndexEntry(writer, KIND.expiry, expiresAtMs, { id: letterId, slot: head.slot });
  putInvocation(writer, letterId, {
    ...head,
    state: "running",
    atMs: nowMs,
    attempt: 1,
    expiresAtMs,
    result: undefined,
  });
}

/** Whether the call has a dead letter; see {@link findLetterId}. */
export function hasLetter(...asked: Parameters<typeof findLetterId>): boolean {
  return findLetterId(...asked) !== undefined;
}

/** The id of the call's dead letter. Reads the keys of all dead letters of its object. */
export function findLetterId(
  reader: RecordReader,
  { id, object }: { readonly id: string; readonly object: string },
  nowMs: number,
): string | undefined {
  const prefix = deadPrefixOf(object);
  const start = recordKeyOf(reader.number, KIND.invocation, prefix);
  const end = recordKeyOf(reader.number, KIND.invocation, `${prefix}g`);
  for (const key of keysIn(reader, { start, end })) {
    const letterId = parseKey(key).entryKey;
    if (letterId !== letterIdOf(id, object, parseLetterId(letterId).diedAtMs)) continue;
    if (findInvocation(reader, letterId, nowMs) !== undefined) return letterId;
  }
  return undefined;
}
