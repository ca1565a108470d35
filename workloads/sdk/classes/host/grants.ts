// Turns a grant that a method has returned into its answer to the gateway.
import { GRANT_HEADER, GRANT_MS, GRANT_RUN } from "#api/workload/oaas/calls/grants.ts";
import { WATCH_OPTION } from "#api/workload/oaas/calls/watch.ts";

import { FunctionError } from "../../errors.ts";
import type { Answer } from "../../serve.ts";
import type { Granted } from "../api/grants.ts";
import type { MethodCall } from "./method-call.ts";

/** Whether a client has asked for a feed or presence. */
export function isGrantRun({ call }: MethodCall): boolean {
  return call.options[WATCH_OPTION] === GRANT_RUN;
}

/** Throws if the caller cannot use a grant, or the method cannot give one. */
export function grantAnswerOf(ctx: MethodCall, { grant }: Granted): Answer {
  const { name, options, world, ref, startMs } = ctx;
  const { kind } = grant;
  if (options.readonly !== true || options.stateless === true) {
    throw new Error(`${name} returns a ${kind}, so it must be readonly and not stateless`);
  }
  if (!isGrantRun(ctx)) {
    const fix = `open it with ${kind}(object).${name}() of the client`;
    throw new FunctionError("INVALID_REQUEST", `${name} returns a ${kind}, not a value: ${fix}`);
  }
  if (performance.now() - startMs >= GRANT_MS) {
    const effect = `so its callers get no ${kind}: make it faster`;
    world.warn(`${name} has taken ${GRANT_MS / 1_000} seconds or more, ${effect}`, ref);
  }
  const headers = { "content-type": "application/json", [GRANT_HEADER]: "true" };
  return { payload: JSON.stringify(grant), headers };
}
