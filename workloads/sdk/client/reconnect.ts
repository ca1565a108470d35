// Keeps a request for server-sent events open: reconnects until it is refused for good.
import type { EventSourceMessage } from "eventsource-parser";

import { CallError, networkFault, type Fault } from "./errors.ts";
import { EVENT_STREAM, eventsOf } from "./events.ts";
import type { Gateway, GatewayRequest } from "./gateway.ts";
import { pause } from "./pause.ts";

/** A stream of events that outlasts its connections. */
export interface Subscription {
  readonly gateway: Gateway;
  /** Returns the request of the next connection. */
  readonly request: () => GatewayRequest;
  /** Called when a connection has ended, with its fault if it has one. */
  readonly onEnded?: (fault: Fault | undefined) => void;
  /** If true, an exception of the method is retried once the stream has worked. */
  readonly outlastsBugs?: boolean;
  /** Set by the first event. Until then the address may be wrong, so the retries end. */
  hasWorked: boolean;
}

/**
 * Yields the events that arrive together, except errors. Throws a {@link CallError} for a final
 * refusal; ends without an error when the signal aborts.
 */
export async function* batchesOf(
  subscription: Subscription,
  signal: AbortSignal | undefined,
): AsyncGenerator<readonly EventSourceMessage[], void> {
  const { gateway } = subscription;
  /** The number of connections since the last event arrived, which determines the backoff. */
  let failures = 0;
  const onEvents = (): void => {
    subscription.hasWorked = true;
    failures = 0;
  };
  const isAborted = (): boolean => signal?.aborted === true;
  let firstFailureMs: number | undefined;
  let wasUnauthenticated = false;
  while (!isAborted()) {
    const fault = yield* connection(subscription, onEvents, signal);
    if (isAborted()) return;
    subscription.onEnded?.(fault);
    if (fault !== undefined) {
      // A token is renewed once; a second refusal in a row is final.
      const mayRenew = gateway.canRenew && (!wasUnauthenticated || failures === 0);
      firstFailureMs ??= performance.now();
      const isOver =
        !subscription.hasWorked && performance.now() - firstFailureMs >= gateway.retryMs;
      if (fault.status === 401 ? !mayRenew : isOver || !isPassing(fault, subscription))
        throw new CallError(fault);
    }
    wasUnauthenticated = fault?.status === 401;
    await pause(failures, fault?.retryAfterMs, signal);
    failures += 1;
  }
}

/** Yields the events of one connection. Returns its fault, or undefined if it just ended. */
async function* connection(
  { gateway, request: requestOf }: Subscription,
  onEvents: () => void,
  signal: AbortSignal | undefined,
): AsyncGenerator<readonly EventSourceMessage[], Fault | undefined> {
  const closing = new AbortController();
  const close = (): void => closing.abort();
  signal?.addEventListener("abort", close);
  try {
    const asked = requestOf();
    const request = { ...asked, headers: { ...asked.headers, accept: EVENT_STREAM } };
    const headers = await gateway.authorize(request);
    const batches = eventsOf(gateway.send(request, headers, closing.signal), closing);
    for (;;) {
      const next = await batches.next().catch((cause: unknown) => ({
        done: true as const,
        value: networkFault(gateway.url, cause),
      }));
      if (next.done === true) return next.value;
      const error = next.value.find(({ event }) => event === "error");
      const events = error === undefined ? next.value : next.value.filter((one) => one !== error);
      if (events.length > 0) {
        onEvents();
        yield events;
      }
      if (error !== undefined) return JSON.parse(error.data) as Fault;
    }
  } finally {
    signal?.removeEventListener("abort", close);
    close();
  }
}

/** Whether a fault is temporary. An unsupported feature is not. */
function isPassing({ status, code }: Fault, { outlastsBugs, hasWorked }: Subscription): boolean {
  if (code === "SYSTEM_ERROR") return outlastsBugs === true && hasWorked;
  if (status === 501) return false;
  return status === 0 || status === 429 || status >= 500;
}
