// Follows a watch.
import { parseTyped, type Gateway, type GatewayRequest } from "./gateway.ts";
import { batchesOf } from "./reconnect.ts";

/**
 * Yields the method's result now and after each change. A slow reader skips results. Throws a
 * `CallError` for a final refusal; ends without an error when the signal aborts.
 */
export async function* follow(
  gateway: Gateway,
  call: GatewayRequest,
  signal: AbortSignal | undefined,
): AsyncGenerator<unknown, void> {
  // A new connection often repeats the last result.
  let last: string | undefined;
  for await (const events of batchesOf(
    { gateway, request: () => call, hasWorked: false },
    signal,
  )) {
    const newest = events.findLast(({ event }) => event === "result")?.data;
    if (newest === undefined || newest === last) continue;
    last = newest;
    yield parseTyped(newest);
  }
}
