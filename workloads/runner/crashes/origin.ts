// Traces running code back to the call that has started it, also across awaits and timers.
import { AsyncLocalStorage } from "node:async_hooks";

import type { LogFields } from "#api/base/index.ts";
import type { ServerContext } from "#workloads/platform/grpc/index.ts";
import type { Invocation } from "#workloads/sdk/index.ts";

import type { Usage } from "./culprits.ts";

/** A call whose code may be running. The watchdog creates it and sets its fields. */
export interface Origin extends Usage, Pick<Invocation, "function" | "object"> {
  /** Cleared when the call has its answer. */
  open: { readonly call: Invocation; readonly context: ServerContext } | undefined;
  /** The stacks at which samples have last found the call, the newest first. */
  stacks: readonly Error[];
}

/** The call that has started the running code. It stays set after that call has returned. */
export const origins = new AsyncLocalStorage<Origin>();

/** The fields that name a call in the log. */
export function fieldsOf(origin: Origin | undefined): LogFields {
  return origin === undefined ? {} : { function: origin.function, object: origin.object };
}
