// The hook for watches.
import { watch } from "../client/connect.ts";
import type { Untyped, Remote } from "../client/remote.ts";
import { useFollowed, type Followed } from "./use-followed.ts";

/** The argument of a method of a proxy, as a list that is empty if it may be left out. */
export type ArgumentOf<F> = F extends (...args: infer A) => unknown
  ? [] extends A
    ? [argument?: A[0]]
    : [argument: A[0]]
  : never;

/** The result of a method of a proxy. */
export type DataOf<F> = F extends (...args: never[]) => Promise<infer Result> ? Result : never;

/**
 * Watches a readonly method while the component is mounted, and renders each result.
 *
 * The proxy and the argument may be new in each render, but the client must stay the same: call
 * `connect` outside of components, or in `useMemo`. Nothing is watched while `object` is undefined.
 * After a failure, `data` keeps the last result, and the hook subscribes again. Throws a TypeError
 * if `object` does not come from a client.
 *
 * @example
 * ```ts
 * import { connect } from "oaas/client";
 * import { useWatch } from "oaas/react";
 *
 * const client = connect({ url: "http://localhost:8080" });
 *
 * export function Balance({ id }: { id: string }) {
 *   const account = client.object<{ balance(): number }>("shop.Account", id);
 *   const { data, error } = useWatch(account, "balance");
 *   return error?.message ?? data ?? "Loading";
 * }
 * ```
 */
export function useWatch<R extends object, Method extends keyof R & string>(
  object: R | undefined,
  method: Method,
  ...[argument]: ArgumentOf<R[Method]>
): Followed<DataOf<R[Method]>> {
  return useFollowed({ hook: "useWatch", object, method, argument }, (options) => {
    const results = watch(object as Remote<Untyped>)[method]?.(argument, options);
    return results as AsyncIterable<DataOf<R[Method]>>;
  });
}
