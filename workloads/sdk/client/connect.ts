// The proxies through which a program calls and watches objects.
import { call } from "./call.ts";
import type { RemoteFiles } from "./files.ts";
import { remoteFilesOf } from "./files.ts";
import type { ConnectOptions } from "./gateway.ts";
import { Gateway, requestOf, segment } from "./gateway.ts";
import type { CallOptions, Remote, Untyped, Watched, WatchOptions } from "./remote.ts";
import { follow } from "./stream.ts";

/** Settings of an object's address. */
export interface ObjectOptions {
  /** Only for a class with Explicit partitioning. */
  readonly partition?: number;
}

/** The classes behind one gateway. `cls` is "package.Class". */
export interface Client {
  /** An object, which need not exist yet. Sends nothing. */
  object<T = Untyped>(cls: string, id: string, options?: ObjectOptions): Remote<T>;
  /** The class itself, for its stateless methods. */
  class<T = Untyped>(cls: string): Remote<T>;
}

interface Address {
  readonly gateway: Gateway;
  readonly cls: string;
  readonly path: string;
}

/** Names that JavaScript looks up on any value; a proxy that had `then` would be awaited. */
const NO_METHODS: ReadonlySet<string> = new Set(["then", "toJSON"]);

const objects = new WeakMap<object, Address>();

/** A client of a gateway. It opens no connection until the first call. */
export function connect(options: ConnectOptions): Client {
  const gateway = new Gateway(options);
  return {
    object: <T>(cls: string, id: string, { partition }: ObjectOptions = {}) => {
      const base =
        gateway.classPath(cls) + (partition === undefined ? "" : `/${Number(partition)}`);
      const address = { gateway, cls, path: `${base}/objects/${segment(id, "object id")}` };
      const remote = remoteOf(address);
      objects.set(remote, address);
      return remote as Remote<T>;
    },
    class: <T>(cls: string) =>
      remoteOf({ gateway, cls, path: gateway.classPath(cls) }) as Remote<T>,
  };
}

/**
 * The readonly methods of an object as streams: `for await (const rows of watch(room).recent())`.
 * Leaving the loop closes the connection.
 */
export function watch<R extends object>(object: R): Watched<R> {
  const address = objects.get(object);
  if (address === undefined)
    throw new TypeError("watch takes what connect(...).object(...) returns");
  const { gateway, path } = address;
  return methodsBy((name) => (argument: unknown, options?: WatchOptions) => {
    const request = requestOf(`${path}/watches/${segment(name, "method")}`, name, argument);
    return follow(gateway, request, options?.signal);
  }) as Watched<R>;
}

/** The File entries of an object: `await files(profile).put("picture", blob)`. */
export function files(object: object): RemoteFiles {
  const address = objects.get(object);
  if (address === undefined)
    throw new TypeError("files takes what connect(...).object(...) returns");
  return remoteFilesOf(address.gateway, address.path);
}

function remoteOf({ gateway, cls, path }: Address): object {
  return methodsBy((name) => async (argument: unknown, options?: CallOptions) => {
    const request = requestOf(`${path}/invokes/${segment(name, "method")}`, name, argument);
    return await call(gateway, cls, request, options ?? {});
  });
}

function methodsBy(make: (name: string) => unknown): object {
  return new Proxy(
    {},
    {
      get: (target, name): unknown =>
        typeof name === "symbol" || name in target || NO_METHODS.has(name)
          ? Reflect.get(target, name)
          : make(name),
    },
  );
}
