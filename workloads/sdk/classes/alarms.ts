// The alarms of an object are listed in one of its entries, and each alarm's call carries its id. A
// call whose id is not listed is skipped, so every way of deleting an object cancels its alarms.
import { SYSTEM_ENTRY } from "#api/workload/code.ts";
import { classPrincipal } from "#api/workload/principal.ts";

import { FunctionError } from "../errors.ts";
import type { ObjectState } from "../object-client.ts";
import type { FunctionHandler, FunctionHandlers } from "../serve.ts";
import { parseEntry } from "./state.ts";
import type { Encoded } from "./values.ts";
import { isPlainObject } from "./values.ts";

/** Option of an alarm's call that has its id. */
export const ALARM_OPTION = "oaas-alarm";

/** Ids of alarms by method. */
export type Alarms = ReadonlyMap<string, unknown>;

/** The alarms that an object lists. */
export function alarmsOf(stored: ObjectState | undefined): Alarms {
  const { alarms } = systemEntryOf(stored);
  return new Map(isPlainObject(alarms) ? Object.entries(alarms) : []);
}

/** The entry with these alarms and whatever else it holds; undefined if that is nothing. */
export function systemEntryWith(
  stored: ObjectState | undefined,
  alarms: Alarms,
): Encoded | undefined {
  const { alarms: _replaced, ...others } = systemEntryOf(stored);
  const entry = alarms.size === 0 ? others : { ...others, alarms: Object.fromEntries(alarms) };
  return Object.keys(entry).length === 0 ? undefined : { json: JSON.stringify(entry), note: "" };
}

/**
 * The handlers of a protected class. Any caller can set options, so a call counts as an alarm only
 * if it runs as the class itself.
 */
export function withOwnAlarmsOnly(
  handlers: FunctionHandlers,
  namespace: string,
  cls: string,
): FunctionHandlers {
  const own = classPrincipal(namespace, cls).id;
  const guarded = Object.entries(handlers).map(([name, handler]): [string, FunctionHandler] => [
    name,
    (call) => {
      if (!(ALARM_OPTION in call.options) || call.caller?.id === own) return handler(call);
      throw new FunctionError("INVALID_REQUEST", `only the class sets the option ${ALARM_OPTION}`);
    },
  ]);
  return Object.fromEntries(guarded);
}

function systemEntryOf(stored: ObjectState | undefined): Readonly<Record<string, unknown>> {
  const entry = stored === undefined ? undefined : parseEntry(stored, SYSTEM_ENTRY);
  return isPlainObject(entry) ? entry : {};
}
