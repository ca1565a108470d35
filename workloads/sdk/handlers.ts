// What the handler of a function gets and returns.
import type { RunnerCheck } from "#api/gen/oaas-runner_pb.ts";
import type { AttemptTerms } from "#api/workload/oaas/calls/attempts.ts";
import type { DurableAttempt } from "#api/workload/oaas/calls/durable.ts";

import type { Caller } from "./caller.ts";
import type { Carried } from "./inline-state.ts";

/** One call of a function. */
export interface Invocation {
  /** The class, as "package.Class". */
  readonly class: string;
  /** The name under which the function was called. */
  readonly function: string;
  /** The partition of the object. */
  readonly partition: number;
  /** The id of the object; undefined for a call of the class. */
  readonly object: string | undefined;
  /**
   * The authenticated {@link Caller}; undefined if it is anonymous and in a class without rules.
   */
  readonly caller?: Caller | undefined;
  /** The id of a call that the data service remembers. It is the same when the call runs again. */
  readonly id?: string | undefined;
  /** The id that a nested call has under call format 1, if it differs from `id`. @internal */
  readonly formerId?: string | undefined;
  /** Set if the data service has stored the call and retries it until it ends. @internal */
  readonly durable?: DurableAttempt | undefined;
  /** How the data service runs this attempt; undefined if it is of an older release. @internal */
  readonly terms?: AttemptTerms | undefined;
  /** The version of the running code; undefined if it is unknown. @internal */
  readonly revision?: string | undefined;
  /** The hash of the running class's source or bundle; undefined if it is unknown. @internal */
  readonly codeHash?: string | undefined;
  /** The options of the call: `accept`, `content-type`, the trace, and those of the caller. */
  readonly options: Readonly<Record<string, string>>;
  /** The body of the request; {@link jsonPayload} parses it. */
  readonly payload: Uint8Array;
  /** Aborted when the caller no longer waits. */
  readonly signal: AbortSignal;
  /** Milliseconds from the start of the handler to the deadline of the call; at least 1. */
  readonly remainingMs: number;
  /** Only in the runner of a class: the object, if it came with the call. @internal */
  readonly carried?: Carried | undefined;
  /** Set if a workflow is only replayed on these records, without effects. @internal */
  readonly check?: RunnerCheck | undefined;
  /** The time limit of a class's method, for the watchdog. Each run of it sets this. @internal */
  timeLimit?: { readonly dueAtMs: number; readonly ownMs: number | undefined } | undefined;
  /** How long other code has blocked the process during this call. The watchdog adds. @internal */
  heldUpMs?: number;
  /** The time that the call has lost before it arrived; see HELD_UP_HEADER. @internal */
  readonly waitedMs?: number;
}

/** The successful answer of a function. */
export interface Answer {
  /** The body; a string is sent as UTF-8. Default: empty. */
  readonly payload?: Uint8Array | string;
  /** `content-type` becomes that of the HTTP response, and any other name `x-oprc-h-NAME`. */
  readonly headers?: Readonly<Record<string, string>>;
}

/**
 * Handles the calls of a function. Throw {@link FunctionError} to choose the status of a failure.
 * Any other error is logged and answered as `SYSTEM_ERROR`.
 */
export type FunctionHandler = (call: Invocation) => Promise<Answer> | Answer;

/**
 * Handlers by function name. `"*"` handles all other names; without it, they are answered with
 * `INVALID_REQUEST`.
 */
export type FunctionHandlers = Readonly<Record<string, FunctionHandler>>;
