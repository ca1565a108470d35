// The proxies and subscriptions of a Zenoh client.
import { call } from "../client/call.ts";
import type { Client, ObjectOptions } from "../client/connect.ts";
import { CallError } from "../client/errors.ts";
import { requestOf } from "../client/gateway.ts";
import { methodsBy } from "../client/method-proxy.ts";
import type { CallOptions, Remote } from "../client/remote.ts";
import { parseChange, type ObjectChange } from "./changes.ts";
import { eventsKey, methodKey, targetKey, type Address } from "./keys.ts";
import type { Subscription } from "./router.ts";
import type { ZenohTransport } from "./transport.ts";

/** Settings of one subscription. */
export interface SubscribeOptions {
  /** Only the changes of this object. For a class with Folded ids, give it in lower case. */
  readonly id?: string;
  /** Only the changes in this partition. */
  readonly partition?: number;
  /** Called when the subscription works again after a lost connection, which loses changes. */
  readonly onReconnect?: () => void;
}

/** The classes behind one router. `cls` is "package.Class", and `T` is the type of the class. */
export interface ZenohClient extends Client {
  /**
   * Calls `onChange` for writes to the objects of a class that has the option
   * `zenoh_event_publish`. Resolves when the router has the subscription, and rejects with a
   * `CallError` if it cannot be reached. Publications that are not events are skipped.
   *
   * @example
   * ```ts
   * import { connect } from "oaas/zenoh";
   *
   * const client = connect({ url: "ws://localhost:10000" });
   * const cart = client.object<{ total(): number }>("shop.Cart", "anna");
   * const show = () => cart.total().then(console.log, console.error);
   * await client.subscribe("shop.Cart", show, { id: "anna", onReconnect: show });
   * ```
   */
  subscribe(
    cls: string,
    onChange: (change: ObjectChange) => void,
    options?: SubscribeOptions,
  ): Promise<Subscription>;
  /** Disconnects for good, so that a program can exit. Calls reject with the code `CLOSED`. */
  close(): void;
}

/** Returns the client that uses this transport. */
export function clientOf(transport: ZenohTransport): ZenohClient {
  const { router } = transport;
  return {
    // A missing id must be refused, and not be taken for a call of the class.
    object: <T>(cls: string, id = "", { partition }: ObjectOptions = {}) =>
      remoteOf(transport, { cls, id, partition }) as Remote<T>,
    class: <T>(cls: string) => remoteOf(transport, { cls }) as Remote<T>,
    subscribe: async (cls, onChange, { id, partition, onReconnect } = {}) => {
      const key = eventsKey({ cls, id, partition });
      if (typeof onChange !== "function") throw new TypeError("onChange must be a function");
      const onPayload = (payload: Uint8Array): void => {
        const change = parseChange(payload);
        if (change !== undefined) onChange(change);
      };
      return await router.subscribe({ key, onPayload, onReconnect }).catch((cause: unknown) => {
        throw new CallError(router.faultOf(cause));
      });
    },
    close: () => router.close(),
  };
}

function remoteOf(transport: ZenohTransport, address: Address): object {
  const target = targetKey(address);
  return methodsBy((name) => async (argument: unknown, options?: CallOptions) => {
    const request = requestOf(methodKey(target, name), name, argument);
    return await call(transport, address.cls, request, options ?? {});
  });
}
