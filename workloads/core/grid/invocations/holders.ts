// A durable call with `hold` keeps its object between attempts: no other method commits there.
//
// A holder that gives way to a cycle admits the calls of that cycle. If such a call holds too, it
// becomes the holder until it ends, and then the earlier one is the holder again.
import type { RecordReader, RecordWriter } from "#workloads/core/grid/moves/index.ts";

import { putHolderIds, readHolderIds } from "./holder-records.ts";
import type { Invocation, StoredCall } from "./invocation.ts";
import { findPendingCall } from "./records.ts";

/**
 * The most calls that may hold one object. A further call waits, even if a holder has admitted it.
 */
const HOLDERS_MAX = 64;

/** A call that wants to begin or commit on an object. */
export interface Entrant {
  /** The invocation id; undefined for a call without a key. */
  readonly id?: string | undefined;
  /** The id of the holder that lets this call run first, to resolve a deadlock. */
  readonly admittedBy?: string | undefined;
}

/** The pending call that holds the object, if any. */
export function holderOf(reader: RecordReader, object: string): StoredCall | undefined {
  for (const id of readHolderIds(reader, object).toReversed()) {
    const call = findPendingCall(reader, id);
    if (call?.heldSince !== undefined) return { id, call };
  }
  return undefined;
}

/** Whether another call holds the object, and has not admitted this one. */
export function isHeldAgainst(reader: RecordReader, object: string, entrant: Entrant): boolean {
  const holder = holderOf(reader, object)?.id;
  return holder !== undefined && holder !== entrant.id && holder !== entrant.admittedBy;
}

/**
 * Returns a durable call as its next attempt stores it, after making it the holder if it has
 * `hold`. Returns undefined and changes nothing if the call must wait for another holder.
 */
export function enterObject(
  writer: RecordWriter,
  entrant: Entrant & { readonly id: string },
  call: Invocation,
): Invocation | undefined {
  if (call.durable === undefined || call.object === "" || call.workflow === true) return call;
  if (isHeldAgainst(writer, call.object, entrant)) return undefined;
  if (call.hold !== true || call.heldSince !== undefined) return call;
  const ids = readHolderIds(writer, call.object);
  if (ids.length >= HOLDERS_MAX) return undefined;
  putHolderIds(writer, call, [...ids, entrant.id]);
  return { ...call, heldSince: call.attempt + 1 };
}
