// The proxies through which a program calls and watches objects.
import { FollowedCall } from "./call-stream.ts";
import { call, startCall, type LastingRequest } from "./call.ts";
import { remoteFilesOf, type RemoteFiles } from "./files.ts";
import { Gateway, requestOf, segment, type ConnectOptions } from "./gateway.ts";
import { methodsBy } from "./method-proxy.ts";
import type {
  CallOptions,
  Connection,
  Remote,
  Started,
  Streamed,
  StreamOptions,
  Token,
  Untyped,
  Watched,
  WatchOptions,
} from "./remote.ts";
import { follow } from "./watch.ts";

/** Settings of an object's address. */
export interface ObjectOptions {
  /** The partition of the object. Give it only for a class with Explicit partitioning. */
  readonly partition?: number;
}

/** The classes behind one gateway. `cls` is "package.Class", and `T` is the type of the class. */
export interface Client {
  /**
   * Returns a proxy whose methods call an object, which need not exist yet. It sends no request by
   * itself. Throws a TypeError if the class or the id is empty, ".", ".." or not valid Unicode.
   */
  object<T = Untyped>(cls: string, id: string, options?: ObjectOptions): Remote<T>;
  /** Returns a proxy for the stateless methods of a class. Throws like `object`. */
  class<T = Untyped>(cls: string): Remote<T>;
}

/** A {@link Client} with its caller and its connection. */
export interface GatewayClient extends Client {
  /** `retrying` while any call or subscription is; otherwise `live` or `closed`. */
  readonly connection: Connection;
  /** Calls the listener at each change of `connection`. Returns a function that stops this. */
  readonly onConnection: (listener: (connection: Connection) => void) => () => void;
  /**
   * Changes the caller; `undefined` signs out. Watches, feeds and presence start again. Open calls
   * and streams reject with `CALLER_CHANGED`, or with `OUTCOME_UNKNOWN` if they were ever sent.
   */
  readonly authenticate: (token: Token) => void;
  /** Ends all subscriptions. Calls reject as for `authenticate`, but with the code `CLOSED`. */
  readonly close: () => void;
}

interface Address {
  readonly gateway: Gateway;
  readonly cls: string;
  readonly path: string;
}

const objects = new WeakMap<object, Address>();
const classes = new WeakMap<object, Address>();

/**
 * Returns a client of a gateway, which opens no connection until the first call. Throws a TypeError
 * if the URL is not one of HTTP or HTTPS.
 *
 * Each call gets an idempotency key and is retried after temporary failures, so it takes effect
 * once. A call that fails for good rejects with a {@link CallError}.
 *
 * @example
 * ```ts
 * import { connect } from "oaas/client";
 *
 * // In a project, import the class instead: import type Cart from "./cart.ts";
 * interface Cart {
 *   add(item: { sku: string }): number;
 * }
 *
 * const client = connect({ url: "http://localhost:8080" });
 * const cart = client.object<Cart>("shop.Cart", "anna");
 * const count: number = await cart.add({ sku: "tea" });
 * ```
 */
export function connect(options: ConnectOptions): GatewayClient {
  const gateway = new Gateway(options);
  const { session } = gateway;
  return {
    get connection() {
      return session.connection;
    },
    onConnection: (listener) => {
      session.listeners.add(listener);
      return () => void session.listeners.delete(listener);
    },
    authenticate: (token) => session.authenticate(token),
    close: () => gateway.close(),
    object: <T>(cls: string, id: string, { partition }: ObjectOptions = {}) => {
      const base =
        gateway.classPath(cls) + (partition === undefined ? "" : `/${Number(partition)}`);
      const address = { gateway, cls, path: `${base}/objects/${segment(id, "object id")}` };
      const remote = remoteOf(address, address.path);
      objects.set(remote, address);
      return remote as Remote<T>;
    },
    class: <T>(cls: string) => {
      const address = { gateway, cls, path: gateway.classPath(cls) };
      const remote = remoteOf(address);
      classes.set(remote, address);
      return remote as Remote<T>;
    },
  };
}

/**
 * Returns the readonly methods of an object or class as streams, which yield the current result,
 * and a new one after each change of the object or of what the method has queried. A slow reader
 * skips results. Leaving the loop closes the connection.
 *
 * A stream reconnects after temporary failures. Without the option `onConnection`, it throws a
 * {@link CallError} for a refusal, and for an exception of the method.
 * `watch` throws a TypeError if its argument comes from neither `Client.object` nor `Client.class`.
 *
 * @example
 * ```ts
 * import { connect, watch } from "oaas/client";
 *
 * const client = connect({ url: "http://localhost:8080" });
 * const room = client.object<{ recent(): string[] }>("chat.Room", "lobby");
 * for await (const messages of watch(room).recent()) console.log(messages.at(-1));
 * ```
 */
export function watch<R extends object>(object: R): Watched<R> {
  const { gateway, path } = classes.get(object) ?? addressOf(object, "watch");
  return methodsBy((name) => (argument: unknown, options?: WatchOptions) => {
    const request = requestOf(`${path}/watches/${segment(name, "method")}`, name, argument);
    return follow(gateway, request, options ?? {});
  }) as Watched<R>;
}

/**
 * Returns the methods of an object as calls that resolve once they are stored, to a handle for the
 * result. Use it for workflows, which can take months. To get the handle again in another process,
 * repeat the call with its `id` as the idempotency key. Throws like {@link watch}.
 *
 * @example
 * ```ts
 * import { connect, start } from "oaas/client";
 *
 * const client = connect({ url: "http://localhost:8080" });
 * const booking = client.object<{ book(day: string): string }>("hotel.Booking", "b-17");
 * const call = await start(booking).book("2030-05-01");
 * console.log(call.id, await call.result());
 * ```
 */
export function start<R extends object>(object: R): Started<R> {
  const { gateway, path } = addressOf(object, "start");
  return methodsBy((name) => async (argument: unknown, options?: CallOptions) => {
    const request = lastingRequestOf(path, "invokes", name, argument);
    return await startCall(gateway, request, options ?? {});
  }) as Started<R>;
}

/**
 * Returns the methods of an object as calls that yield what the method emits. A call starts when it
 * is first read, and resumes after a lost connection. Throws like {@link watch}.
 *
 * @example
 * ```ts
 * import { connect, stream } from "oaas/client";
 *
 * const client = connect({ url: "http://localhost:8080" });
 * const chat = client.object<{ ask(question: string): string }>("agent.Chat", "anna");
 * let text = "";
 * const call = stream(chat).ask<string>("Why?", { onReset: (words) => (text = words.join("")) });
 * for await (const word of call) text += word;
 * console.log(text, await call.result());
 * ```
 */
export function stream<R extends object>(object: R): Streamed<R> {
  const { gateway, path } = addressOf(object, "stream");
  return methodsBy((name) => (argument: unknown, options?: StreamOptions<unknown>) => {
    const request = lastingRequestOf(path, "streams", name, argument);
    return new FollowedCall(gateway, request, options ?? {});
  }) as Streamed<R>;
}

/**
 * Returns the entries of type File of an object. Throws a TypeError if its argument does not come
 * from `Client.object`.
 *
 * @example
 * ```ts
 * import { connect, files } from "oaas/client";
 *
 * const profile = connect({ url: "http://localhost:8080" }).object("app.Profile", "anna");
 * await files(profile).put("notes", new Blob(["hello"], { type: "text/plain" }));
 * console.log(await files(profile).url("notes"));
 * ```
 */
export function files(object: object): RemoteFiles {
  const { gateway, path } = addressOf(object, "files");
  return remoteFilesOf(gateway, path);
}

function lastingRequestOf(
  path: string,
  route: "invokes" | "streams",
  name: string,
  argument: unknown,
): LastingRequest {
  const method = segment(name, "method");
  const request = requestOf(`${path}/${route}/${method}`, name, argument);
  return { ...request, objectPath: path, resultsPath: `${path}/results/${method}` };
}

/** The address behind a proxy. Throws a TypeError that names `user` for any other value. */
export function addressOf(object: object, user: string): Address {
  const address = objects.get(object);
  if (address !== undefined) return address;
  throw new TypeError(`${user} takes what connect(...).object(...) returns`);
}

function remoteOf({ gateway, cls, path }: Address, objectPath?: string): object {
  return methodsBy((name) => async (argument: unknown, options?: CallOptions) => {
    const request = requestOf(`${path}/invokes/${segment(name, "method")}`, name, argument);
    return await call(gateway, cls, { ...request, objectPath }, options ?? {});
  });
}
