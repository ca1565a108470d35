// Follows the feed of a table. The id of each event is the cursor from which a new connection
// continues.
import { decodeValue } from "../classes/state/revive.ts";
import { addressOf } from "./connect.ts";
import { requestOf, resumed, segment, type Gateway, type GatewayRequest } from "./gateway.ts";
import type { FeedPage, Feeds } from "./live-types.ts";
import { methodsBy } from "./method-proxy.ts";
import { subscribe } from "./reconnect.ts";
import { Recovery } from "./recovery.ts";
import type { WatchOptions } from "./remote.ts";

/**
 * Returns the methods of an object that grant a feed, as streams of pages. Each row comes once and
 * in order, also across reconnections, unless a page announces a reset. Leaving the loop closes the
 * feed. Fails like `watch`, but an open feed waits until a bug in the method is fixed.
 *
 * @example
 * ```ts
 * import { connect, feed, type Feed } from "oaas/client";
 *
 * const client = connect({ url: "http://localhost:8080" });
 * const room = client.object<{ history(): Feed<string> }>("chat.Room", "lobby");
 * for await (const { reset, rows } of feed(room).history()) {
 *   if (reset) console.clear();
 *   for (const { value } of rows) console.log(value);
 * }
 * ```
 */
export function feed<R extends object>(object: R): Feeds<R> {
  const { gateway, path } = addressOf(object, "feed");
  return methodsBy((name) => (argument: unknown, options?: WatchOptions) => {
    const request = requestOf(`${path}/feeds/${segment(name, "method")}`, name, argument);
    return pagesOf(gateway, request, options ?? {});
  }) as Feeds<R>;
}

/** Decodes the data of an event `rows`. */
export function parseFeedPage(data: string): FeedPage<unknown> {
  const { reset, more, rows } = JSON.parse(data) as Omit<FeedPage<unknown>, "rows"> & {
    readonly rows: readonly { key: string; value: unknown; types?: unknown }[];
  };
  const decoded = rows.map(({ key, value, types }) => ({
    key,
    value: types === undefined ? value : decodeValue(JSON.stringify(value), JSON.stringify(types)),
  }));
  return { reset, more, rows: decoded };
}

function pagesOf(
  gateway: Gateway,
  call: GatewayRequest,
  options: WatchOptions,
): AsyncGenerator<FeedPage<unknown>, void> {
  let [cursor, expectsMore] = ["", true];
  const recovery = new Recovery(gateway.session, options, () => (cursor = ""));
  return subscribe(gateway, recovery, {
    request: () => resumed(call, cursor),
    outlastsBugs: true,
    *read(events) {
      for (const { event, id = "", data } of events) {
        // A new connection begins with a page even if nothing has happened.
        if (event !== "rows" || (id === cursor && !expectsMore)) continue;
        const page = parseFeedPage(data);
        [cursor, expectsMore] = [id, page.more];
        yield page;
      }
    },
  });
}
