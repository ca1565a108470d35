// Typed calls between classes. The proxies only call `invoke` and `send` of an ObjectProxy, so keys
// and step names are the same in both forms.
import { methodsBy } from "../../client/method-proxy.ts";
import type { MethodsOf, ResultsOf, Untyped } from "../../client/remote.ts";
import { runningBinding } from "./binding.ts";
import type { SendOptions, When } from "./deferred-effects.ts";
import { ObjectProxy } from "./oaas-object.ts";
import { ObjectRef } from "./object-ref.ts";
import { samePromise } from "./same-promise.ts";

/**
 * The methods of class `T` as another method calls them: each takes the method's argument, and
 * resolves to its result, or to null if it returns nothing.
 */
export type Calls<T> = MethodsOf<T, never>;

/** The methods of a {@link Calls} as sends. Each takes the argument and {@link SendOptions}. */
export type Sends<R> = ResultsOf<R, SendOptions, Promise<void>>;

const targets = new WeakMap<object, ObjectRef>();
const methods = new WeakMap<object, { readonly ref: ObjectRef; readonly method: string }>();

/**
 * Returns a proxy whose methods call another object, as `invoke` of an {@link ObjectProxy} does.
 * `target` is "package.Class" if an id follows, and otherwise the address of the object. Import the
 * class with `import type`, so that none of its code is bundled and classes can refer to each
 * other.
 *
 * Throws {@link OaaSError} for an invalid address. The proxy works only while a method runs.
 *
 * @example
 * ```ts
 * import { method, OaaSObject, remote } from "oaas";
 *
 * // In a project, import the class instead: import type Stock from "./stock.ts";
 * interface Stock {
 *   take(count: number): number;
 * }
 *
 * export default class Order extends OaaSObject {
 *   @method()
 *   async place(sku: string) {
 *     return { left: await remote<Stock>("shop.Stock", sku).take(1) };
 *   }
 * }
 * ```
 */
export function remote<T = Untyped>(
  ...address: [cls: string, id: string] | [ref: ObjectRef | string]
): Calls<T> {
  const ref = refOf(address);
  const proxy = methodsBy((method) => {
    const call = (argument: unknown, ...ignored: []): Promise<unknown> =>
      samePromise(() => objectProxy(ref, "remote").invoke(method, argument, ...ignored));
    methods.set(call, { ref, method });
    return call;
  });
  targets.set(proxy, ref);
  return proxy as Calls<T>;
}

/**
 * Returns the methods of a {@link remote} object as sends, which queue the call and do not wait for
 * its result, as `send` of an {@link ObjectProxy} does. `when` delays them. Throws a TypeError if
 * `object` does not come from `remote`.
 *
 * @example
 * ```ts
 * import { method, OaaSObject, remote, send } from "oaas";
 *
 * interface Mail {
 *   remind(sku: string): void;
 * }
 *
 * export default class Cart extends OaaSObject {
 *   @method()
 *   async add(sku: string) {
 *     await send(remote<Mail>("shop.Mail", this.ref.id), { after: 86_400_000 }).remind(sku);
 *   }
 * }
 * ```
 */
export function send<R extends object>(object: R, when?: When): Sends<R> {
  const ref = targets.get(object);
  if (ref === undefined) throw new TypeError("send takes what remote(...) returns");
  return methodsBy((method) => async (argument: unknown, options?: SendOptions) => {
    await objectProxy(ref, "send").send(method, argument, when, options);
  }) as Sends<R>;
}

/** The object and the name of a method of a {@link remote} proxy; undefined for any other value. */
export function remoteMethodOf(value: object): ReturnType<typeof methods.get> {
  return methods.get(value);
}

function refOf([first, ...rest]: readonly unknown[]): ObjectRef {
  const [id] = rest;
  if (rest.length === 0 && first instanceof ObjectRef) return first;
  if (typeof first === "string" && rest.length === 0) return ObjectRef.parse(first);
  if (typeof first === "string" && typeof id === "string") return ObjectRef.from(first, 0, id);
  const given = `${String(first)} and ${typeof id === "string" ? "an id" : `the id ${String(id)}`}`;
  throw new TypeError(`remote takes a class and an id as texts, or an ObjectRef, and got ${given}`);
}

function objectProxy(ref: ObjectRef, user: string): ObjectProxy {
  const { world, later, workflow } = runningBinding(user);
  return new ObjectProxy(ref, world, later ?? workflow);
}
