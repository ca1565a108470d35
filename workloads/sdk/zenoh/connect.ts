// Puts the client together with Zenoh's library.
import { clientOf, type ZenohClient } from "./client.ts";
import { openLink } from "./remote-api.ts";
import { ZenohTransport, type ZenohOptions } from "./transport.ts";

/**
 * Returns a client of a router, which connects when it is first used, and again after every loss.
 * Throws a TypeError for an invalid option.
 *
 * Calls have the types, idempotency keys, retries and errors of `oaas/client`.
 *
 * @example
 * ```ts
 * import { connect } from "oaas/zenoh";
 *
 * const client = connect({ url: "ws://localhost:10000" });
 * await client.subscribe("shop.Cart", ({ id, version }) => console.log(id, version));
 * const cart = client.object<{ add(item: { sku: string }): number }>("shop.Cart", "anna");
 * await cart.add({ sku: "tea" });
 * client.close();
 * ```
 */
export function connect(options: ZenohOptions): ZenohClient {
  return clientOf(new ZenohTransport(options, openLink));
}
