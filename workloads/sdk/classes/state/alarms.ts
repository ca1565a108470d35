// The alarms of an object are listed in one of its entries, and each alarm's call carries its id. A
// call whose id is not listed is skipped, so every way of deleting an object cancels its alarms.
import { classPrincipal } from "#api/workload/oaas/access/principal.ts";
import { ALARM_OPTION } from "#api/workload/oaas/calls/write-limits.ts";

import { FunctionError } from "../../errors.ts";
import type { FunctionHandler, FunctionHandlers } from "../../serve.ts";

export { ALARM_OPTION };

/** Ids of alarms by method. */
export type Alarms = ReadonlyMap<string, unknown>;

/**
 * Wraps the handlers of a class with rules. Any caller can set options, so a call counts as an
 * alarm only if it runs as the class itself.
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
