// What a channel may reach. Other requests stay on HTTP, where a proxy sees each of them.
import { restFault } from "#workloads/core/net/rest/index.ts";

import type { Exchange } from "../serve/exchange.ts";
import { serveApi } from "../serve/rest-objects.ts";
import { serveRest, type RestOptions } from "../serve/rest.ts";

/** The kinds of the POST routes that answer with a stream. */
const CHANNEL_ROUTES: ReadonlySet<string> = new Set([
  "watch",
  "watch-class",
  "stream",
  "feed",
  "presence",
]);

const NO_STREAM = restFault(
  400,
  "INVALID_REQUEST",
  "path: this route does not stream, so send its request over HTTP",
);

/** Serves a channel like a request. CORS does not cover sockets, so origins are always checked. */
export function serveChannel(exchange: Exchange, options: RestOptions): void {
  serveRest(exchange, { ...options, checksOrigins: true }, (call, route) => {
    if (CHANNEL_ROUTES.has(route.kind)) serveApi(call, route);
    else call.fault(NO_STREAM);
  });
}
