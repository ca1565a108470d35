// Writes what a method has done to its object, at the version that the method read.
import { SYSTEM_ENTRY } from "#api/workload/code.ts";

import { ObjectError } from "../errors.ts";
import type { ObjectState } from "../object-client.ts";
import { alarmsOf, systemEntryWith } from "./alarms.ts";
import type { Later } from "./later.ts";
import type { ObjectRef } from "./object-ref.ts";
import type { Entries } from "./state.ts";
import { setOf } from "./state.ts";
import type { World } from "./world.ts";

/** The object that a method has run on. */
export interface Commit {
  readonly world: World;
  readonly ref: ObjectRef;
  readonly stored: ObjectState | undefined;
  readonly later: Later;
}

/** Throws if a send or an alarm names a method that cannot be called. `own`: those of the class. */
export async function assertTargets(
  { world, ref, later }: Commit,
  own: ReadonlyMap<string, unknown>,
): Promise<void> {
  for (const target of later.targets) {
    // During a rollout the gateway does not know a new method yet.
    const isOwn = target.ref.cls === ref.cls && own.has(target.method);
    if (isOwn && target.ref.id === ref.id) continue;
    const refusal = await world.refusalOf(target.ref, isOwn ? undefined : target.method);
    if (refusal === undefined) continue;
    throw new Error(`${target.action} of ${target.method} on ${target.ref}: ${refusal}`);
  }
}

/** Writes these fields, the list of alarms and the queued calls in one record. */
export async function commitState(
  { world, ref, stored, later }: Commit,
  fields: Entries,
): Promise<void> {
  const { calls, alarms } = later;
  const before = alarmsOf(stored);
  const areAlarmsSame =
    before.size === alarms.size && [...alarms].every(([method, id]) => before.get(method) === id);
  if (fields.size === 0 && calls.length === 0 && areAlarmsSame && stored !== undefined) return;
  const system = areAlarmsSame ? undefined : systemEntryWith(stored, alarms);
  await world.write(ref, {
    ...setOf(system === undefined ? fields : new Map([...fields, [SYSTEM_ENTRY, system]])),
    delete: areAlarmsSame || system !== undefined ? [] : [SYSTEM_ENTRY],
    expectedVersion: stored?.version ?? 0n,
    later: calls,
  });
}

/**
 * Deletes the object. A delete cannot queue calls, so those are written first, in one record with
 * the removal of all entries: a crash before the delete leaves an object without state or alarms.
 * For a call with an idempotency key, odgm makes one record of both.
 */
export async function commitDeletion({ world, ref, stored, later }: Commit): Promise<void> {
  const { calls } = later;
  if (calls.length > 0) {
    const isSending = calls.some(({ call }) => call !== undefined);
    const keys = isSending ? [...(stored?.entries.keys() ?? [])] : [];
    const batch = { expectedVersion: stored?.version ?? 0n, later: calls };
    await world.write(ref, { ...batch, delete: keys }).catch(async (cause: unknown) => {
      const isRefused = cause instanceof ObjectError && cause.code === "INVALID_ARGUMENT";
      if (!isRefused || keys.length === 0) throw cause;
      // A required entry can be removed only with its object.
      await world.write(ref, batch);
    });
  }
  await world.delete(ref);
}
