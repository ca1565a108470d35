// The types of a class as its callers see it. They are derived from the class, which a caller
// imports with `import type`, so none of its code reaches a browser.
import type { OaaSObject } from "../classes/api/oaas-object.ts";

/** Settings of one call. */
export interface CallOptions {
  /**
   * Calls with the same key run once. By default every call gets a random key, which covers the
   * client's own retries. Give one to cover a reload of the page or a restart of the program.
   */
  readonly idempotencyKey?: string;
  /** Stops waiting and rejects with the signal's reason. The method may still run. */
  readonly signal?: AbortSignal;
}

/** Settings of one watch. */
export interface WatchOptions {
  /** Ends the iteration without an error. */
  readonly signal?: AbortSignal;
}

/** The type of a class that the caller has not imported: any name is a method. */
export type Untyped = Readonly<Record<string, (argument?: unknown) => unknown>>;

type Method = (...args: never[]) => unknown;

/** A member of OaaSObject counts only if the class has replaced it by one of another type. */
type IsInherited<T, K extends keyof T> = K extends keyof OaaSObject
  ? OaaSObject[K] extends T[K]
    ? true
    : false
  : false;

type MethodName<T, K extends keyof T> = string extends K
  ? K
  : IsInherited<T, K> extends true
    ? never
    : T[K] extends Method
      ? K
      : never;

type ArgumentsOf<F, Options> = F extends (...args: infer A) => unknown
  ? A extends readonly []
    ? [argument?: undefined, options?: Options]
    : [] extends A
      ? [argument?: A[0], options?: Options]
      : [argument: A[0], options?: Options]
  : never;

/** A method that returns nothing answers null. */
type ResultOf<F> = F extends (...args: never[]) => infer R ? NullForVoid<Awaited<R>> : never;
type NullForVoid<R> = R extends ReturnType<() => void> ? null : R;

/**
 * The methods of class `T` as a client calls them: each takes the method's argument and
 * {@link CallOptions}, and resolves to its result, or to null if it returns nothing. A failed call
 * rejects with a `CallError`. The type also lists methods without `@method`, whose calls fail.
 */
export type Remote<T> = {
  readonly [K in keyof T as MethodName<T, K>]: (
    ...args: ArgumentsOf<T[K], CallOptions>
  ) => Promise<ResultOf<T[K]>>;
};

/**
 * The methods of a {@link Remote} as async generators of their results. Each takes the method's
 * argument and {@link WatchOptions}. The watch of a method that is not readonly fails.
 */
export type Watched<R> = {
  readonly [K in keyof R]: R[K] extends (...args: infer A) => Promise<infer Result>
    ? (
        ...args: [] extends A
          ? [argument?: A[0], options?: WatchOptions]
          : [argument: A[0], options?: WatchOptions]
      ) => AsyncGenerator<Result, void>
    : never;
};
