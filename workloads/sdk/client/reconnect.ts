// Keeps a watch, a feed or a presence open.
import type { EventSourceMessage } from "eventsource-parser";

import type { Fault } from "./errors.ts";
import { valuesOf } from "./events.ts";
import type { Gateway, GatewayRequest } from "./gateway.ts";
import { pause } from "./pause.ts";
import type { Recovery } from "./recovery.ts";

const PAUSED = "the gateway cannot run the method at present";

/** A stream of events that outlasts its connections. */
export interface Subscription<Value> {
  /** Returns the request of the next connection. */
  readonly request: () => GatewayRequest;
  /** Turns the events that arrive together into values. */
  readonly read: (events: readonly EventSourceMessage[]) => Iterable<Value>;
  /** Called when a connection has failed. */
  readonly onFault?: (fault: Fault) => void;
  /** If true, an exception of the method is temporary once the stream has worked. */
  readonly outlastsBugs?: boolean;
}

/** Throws for a failure that the recovery gives up. Ends when that is aborted or closed. */
export async function* subscribe<Value>(
  gateway: Gateway,
  recovery: Recovery,
  { request, read, onFault, outlastsBugs = false }: Subscription<Value>,
): AsyncGenerator<Value, void> {
  /** Set by the first event. Until then the address may be wrong, so the retries end. */
  let hasWorked = false;
  /** The code of the fault for which the gateway has paused this connection; else empty. */
  let pausedBy = "";
  /** The restarts since the last event. A program may sign out again at each refusal. */
  let restarts = 0;
  function* reader(events: readonly EventSourceMessage[]): Generator<Value, Fault | undefined> {
    const error = events.find(({ event }) => event === "error");
    if (events[0] !== error) {
      [hasWorked, restarts] = [true, 0];
      const before = pausedBy;
      pausedBy =
        events.findLast(({ event = "" }) => /^(paused|resumed)$/.test(event))?.data ?? pausedBy;
      if (before === "" || pausedBy === "") recovery.progress();
    }
    if (pausedBy !== "") recovery.doubt({ status: 503, code: pausedBy, message: PAUSED });
    yield* read(events);
    return error && (JSON.parse(error.data) as Fault);
  }
  async function* attempt(signal: AbortSignal): AsyncGenerator<Value, void> {
    pausedBy = "";
    try {
      const fault = yield* valuesOf(gateway, request(), { recovery, signal }, reader);
      onFault?.(fault);
      const isTemporary = isPassing(fault, outlastsBugs && hasWorked);
      const goesOn = await recovery.retry(
        fault,
        isTemporary,
        signal,
        hasWorked ? Infinity : undefined,
      );
      if (!goesOn) throw recovery.errorOf(fault);
    } catch (cause: unknown) {
      // The stage aborts when the subscription is to start again, or to end.
      if (!signal.aborted) throw cause;
    }
  }
  try {
    while (!recovery.isOver) {
      const { signal } = recovery.begin();
      yield* attempt(signal);
      if (signal.aborted && (restarts += 1) > 1)
        await pause(restarts - 2, 0, recovery.begin().signal);
    }
  } finally {
    recovery.end();
  }
}

/** Whether a fault is temporary. An unsupported feature is not. */
function isPassing({ status, code }: Fault, outlastsBugs: boolean): boolean {
  if (code === "SYSTEM_ERROR") return outlastsBugs;
  return status === 0 || status === 429 || (status >= 500 && status !== 501);
}
