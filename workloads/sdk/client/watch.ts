// Follows a watch: reads its server-sent events, and reconnects until it is refused for good.
import { CallError, networkFault, type Fault } from "./errors.ts";
import { EVENT_STREAM, eventsOf } from "./events.ts";
import { parseTyped, type Gateway, type GatewayRequest } from "./gateway.ts";
import { pause } from "./pause.ts";

/**
 * Yields the method's result now and after each change. A slow reader skips results. Throws a
 * {@link CallError} for a final refusal; ends without an error when the signal aborts.
 */
export async function* follow(
  gateway: Gateway,
  call: GatewayRequest,
  signal: AbortSignal | undefined,
): AsyncGenerator<unknown, void> {
  const request = { ...call, headers: { ...call.headers, accept: EVENT_STREAM } };
  const progress: Progress = { last: undefined, failures: 0 };
  const isAborted = (): boolean => signal?.aborted === true;
  let firstFailureMs: number | undefined;
  let wasUnauthenticated = false;
  while (!isAborted()) {
    const fault = yield* connection(gateway, request, progress, signal);
    if (isAborted()) return;
    if (fault !== undefined) {
      // A token is renewed once; a second refusal in a row is final.
      const mayRenew = gateway.canRenew && (!wasUnauthenticated || progress.failures === 0);
      // A watch that has never worked may have a wrong address, so it gives up like a call.
      firstFailureMs ??= performance.now();
      const isOver =
        progress.last === undefined && performance.now() - firstFailureMs >= gateway.retryMs;
      if (fault.status === 401 ? !mayRenew : isOver || !isPassing(fault))
        throw new CallError(fault);
    }
    wasUnauthenticated = fault?.status === 401;
    await pause(progress.failures, fault?.retryAfterMs, signal);
    progress.failures += 1;
  }
}

/** The state that the successive connections of one watch share. */
interface Progress {
  /** The data of the last result that was yielded. A new connection often repeats it. */
  last: string | undefined;
  /** The number of connections since the last result arrived, which determines the backoff. */
  failures: number;
}

/** Yields the results of one connection. Returns its fault, or undefined if it just ended. */
async function* connection(
  gateway: Gateway,
  request: GatewayRequest,
  progress: Progress,
  signal: AbortSignal | undefined,
): AsyncGenerator<unknown, Fault | undefined> {
  const closing = new AbortController();
  const close = (): void => closing.abort();
  signal?.addEventListener("abort", close);
  try {
    const headers = await gateway.authorize(request);
    const batches = eventsOf(gateway.send(request, headers, closing.signal), closing);
    for (;;) {
      const next = await batches.next().catch((cause: unknown) => ({
        done: true as const,
        value: networkFault(gateway.url, cause),
      }));
      if (next.done === true) return next.value;
      const newest = next.value.findLast(({ event }) => event === "result")?.data;
      if (newest !== undefined) progress.failures = 0;
      if (newest !== undefined && newest !== progress.last) {
        progress.last = newest;
        yield parseTyped(newest);
      }
      const error = next.value.find(({ event }) => event === "error");
      if (error !== undefined) return JSON.parse(error.data) as Fault;
    }
  } finally {
    signal?.removeEventListener("abort", close);
    close();
  }
}

/** Whether a fault is temporary. An exception of the method and an unsupported feature are not. */
function isPassing({ status, code }: Fault): boolean {
  if (status === 501 || code === "SYSTEM_ERROR") return false;
  return status === 0 || status === 429 || status >= 500;
}
