// Applies the declarations of a class to a call: hidden entries, entry types and Singletons.
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { SYSTEM_ENTRY } from "#api/workload/oaas/classes/code.ts";
import { CALLER_HEADER } from "#workloads/core/grid/call-metadata/index.ts";
import type { HiddenEntries } from "#workloads/core/grid/entries/index.ts";
import {
  checkWrite,
  hiddenAccess,
  hiddenFrom,
  hiddenIn,
  NOTHING_HIDDEN,
  SINGLETON_ID,
} from "#workloads/core/grid/entries/index.ts";
import type { ObjectWrite } from "#workloads/core/grid/store/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import type { DataCall } from "../base/call.ts";
import { refuse } from "../base/errors.ts";
import { callerIn, type Callers } from "../invoke/function-call.ts";
import { classSettings, classState, isProtected } from "../meta/class-settings.ts";

const SYSTEM_HIDDEN: HiddenEntries = new Map([[SYSTEM_ENTRY, "Private"]]);

/**
 * The entries that the caller may neither read nor write. Without certificates callers cannot be
 * identified: an open class then hides nothing, and a protected one treats all as outside callers.
 */
export function hiddenFromCaller(
  spec: CollectionSpec,
  callers: Callers | undefined,
  { headers }: Pick<DataCall, "headers">,
): HiddenEntries {
  const isOpen = !isProtected(spec);
  if (callers === undefined && isOpen) return NOTHING_HIDDEN;
  const state = classState(spec);
  const caller = callers && callerIn(callers, headers);
  const hasClosed = state !== undefined && state.access.size > 0;
  const declared = hasClosed ? hiddenFrom(state, caller) : NOTHING_HIDDEN;
  // A runner that cannot see the list of alarms skips them, so an expired credential still sees it.
  // Gateways pass on only credentials that they have verified. A protected class refuses calls with
  // an expired credential instead (`authorize.ts`).
  const mayBeOwn =
    caller === undefined ? isOpen && CALLER_HEADER in headers : caller === spec.collection;
  if (mayBeOwn) return declared;
  return declared.size === 0 ? SYSTEM_HIDDEN : new Map([...declared, ...SYSTEM_HIDDEN]);
}

/** Returns the ACCESS_DENIED failure for an entry that is {@link hiddenFromCaller}. */
export function refuseHidden(cls: string, key: string, hidden: HiddenEntries): GrpcFailure {
  const access = hiddenAccess(key, hidden) ?? "Private";
  const only = access === "Internal" ? "package" : "class";
  const text = `it is ${access}, for functions of its ${only}`;
  return refuse("ACCESS_DENIED", `class ${cls}, entry "${key}": ${text}`);
}

/**
 * Checks a write against the declarations of its class, and adds the terms that the shard must
 * apply. Throws INVALID_OBJECT_ID, ACCESS_DENIED or INVALID_ENTRY.
 */
export function withClassRules(
  spec: CollectionSpec,
  write: ObjectWrite,
  hidden: HiddenEntries,
): ObjectWrite {
  const state = classState(spec);
  // An object created before the class became a Singleton can still be deleted.
  if (state?.isSingleton === true && write.id !== SINGLETON_ID && write.kind !== "delete") {
    const text = `class ${spec.collection} is a Singleton: its one object is "${SINGLETON_ID}"`;
    throw refuse("INVALID_OBJECT_ID", text);
  }
  const denied = hiddenIn(write, hidden);
  if (denied !== undefined) throw refuseHidden(spec.collection, denied, hidden);
  if (state === undefined) return withMigrationCount(spec, write);
  const checked = checkWrite(state, write);
  if (checked.kind === "ok") return withMigrationCount(spec, checked.write);
  throw refuse("INVALID_ENTRY", checked.message);
}

/**
 * While an index names a migration, only a method can create an object. Any other object would stop
 * the index, and then go through all migrations without a caller asking for that.
 */
function withMigrationCount(spec: CollectionSpec, write: ObjectWrite): ObjectWrite {
  const isNeeded = classSettings(spec).indexes?.some(({ migrations }) => migrations !== undefined);
  if (isNeeded !== true || write.kind === "delete") return write;
  if (write.sets.some(({ key }) => key === SYSTEM_ENTRY)) return write;
  return { ...write, terms: { missing: SYSTEM_ENTRY, ...write.terms } };
}
