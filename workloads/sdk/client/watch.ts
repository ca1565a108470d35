// Follows a watch.
import { parseTyped, type Gateway, type GatewayRequest } from "./gateway.ts";
import { subscribe } from "./reconnect.ts";
import { Recovery } from "./recovery.ts";
import type { WatchOptions } from "./remote.ts";

/** Yields the method's result now and after each change. A slow reader skips results. */
export function follow(
  gateway: Gateway,
  call: GatewayRequest,
  options: WatchOptions,
): AsyncGenerator<unknown, void> {
  // A new connection often repeats the last result.
  let last: string | undefined;
  const recovery = new Recovery(gateway.session, options, () => (last = undefined));
  return subscribe(gateway, recovery, {
    request: () => call,
    *read(events) {
      const newest = events.findLast(({ event }) => event === "result")?.data;
      if (newest === undefined || newest === last) return;
      last = newest;
      yield parseTyped(newest);
    },
  });
}
