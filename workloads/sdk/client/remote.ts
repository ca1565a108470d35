// The types of a class as its callers see it. They are derived from the class, which a caller
// imports with `import type`, so none of its code reaches a browser.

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

/** Settings of one streamed call. */
export interface StreamOptions<Chunk> extends CallOptions {
  /**
   * Called when chunks are withdrawn, because their step runs again, or lost, as after a failover.
   * It gets the chunks that still count, to show them in place of all earlier ones. Without it, the
   * iteration throws a `CallError` with the code `STREAM_RESET`.
   */
  readonly onReset?: (chunks: readonly Chunk[]) => void;
}

/**
 * A call whose iteration yields what its method emits, and ends or throws when the call does.
 * Leaving the loop does not stop the call. `result` then waits for its end.
 */
export interface CallStream<Chunk, Result> extends AsyncIterable<Chunk> {
  /** The idempotency key of the call. */
  readonly id: string;
  /** The result of the call. Call it after the loop, or in place of it to skip the chunks. */
  result(): Promise<Result>;
  /**
   * Interrupts the call as a {@link CallHandle} does. The iteration lasts until the workflow ends.
   * Rejects with the code `NO_CALL` if the stream was never read, because no call has started.
   */
  interrupt(options?: Pick<CallOptions, "signal">): Promise<void>;
}

/**
 * The methods of a {@link Remote} as calls that return a {@link CallStream}. Each takes the
 * method's argument and {@link StreamOptions}. Its type parameter is the type of the chunks.
 */
export type Streamed<R> = {
  readonly [K in keyof R]: <Chunk = unknown>(
    ...args: ArgumentsOf<R[K], StreamOptions<Chunk>>
  ) => CallStream<Chunk, ResultOf<R[K]>>;
};

/** A token or API key, or a function that returns one. Without a token the caller is anonymous. */
export type Token = string | undefined | (() => string | undefined | Promise<string | undefined>);

/** Whether a subscription or a client works. */
export interface Connection {
  /**
   * - `connecting`: nothing has arrived for the present caller, so forget all earlier values.
   * - `live`: nothing is known to fail.
   * - `retrying`: a temporary failure, such as a lost network, is being retried.
   * - `failed`: the subscription was refused, or its method has thrown. It is tried again.
   * - `closed`: the client is closed.
   */
  readonly state: "connecting" | "live" | "retrying" | "failed" | "closed";
  /** The last failure, while the state is `retrying` or `failed`. */
  readonly error: Error | undefined;
}

/** Settings of one watch. */
export interface WatchOptions {
  /** Ends the iteration without an error. */
  readonly signal?: AbortSignal;
  /** Gets each change of the state. No failure then ends the iteration: it subscribes again. */
  readonly onConnection?: (connection: Connection) => void;
}

/** The type of a class that the caller has not imported: any name is a method. */
export type Untyped = Readonly<Record<string, (argument?: unknown) => unknown>>;

type Method = (...args: never[]) => unknown;

/** OaaSObject, taken from its subclass because the client's package lacks it; else no members. */
type BaseOf<T> = "~base" extends keyof T ? NonNullable<T["~base"]> : unknown;

/** A member of OaaSObject counts only if the class has replaced it by one of another type. */
type IsInherited<T, K extends keyof T> = K extends keyof BaseOf<T>
  ? BaseOf<T>[K] extends T[K]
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

/** The methods of class `T`, each with its argument and these options, and an awaited result. */
export type MethodsOf<T, Options> = {
  readonly [K in keyof T as MethodName<T, K>]: (
    ...args: ArgumentsOf<T[K], Options>
  ) => Promise<ResultOf<T[K]>>;
};

/** The methods of a proxy with other options and one other result. */
export type ResultsOf<R, Options, Result> = {
  readonly [K in keyof R]: (...args: ArgumentsOf<R[K], Options>) => Result;
};

/** A method that returns nothing answers null. */
type ResultOf<F> = F extends (...args: never[]) => infer R ? NullForVoid<Awaited<R>> : never;
type NullForVoid<R> = R extends ReturnType<() => void> ? null : R;

/**
 * The methods of class `T` as a client calls them: each takes the method's argument and
 * {@link CallOptions}, and resolves to its result, or to null if it returns nothing. A failed call
 * rejects with a `CallError`. The type also lists methods without `@method`, whose calls fail.
 */
export type Remote<T> = MethodsOf<T, CallOptions>;

/** A call that is stored. */
export interface CallHandle<Result> {
  /** The idempotency key of the call. */
  readonly id: string;
  /**
   * Waits for the end of the call, and resolves or rejects as the call itself would. The result of
   * a workflow is kept for eight days.
   */
  result(options?: Pick<CallOptions, "signal">): Promise<Result>;
  /**
   * Makes the workflow's open waits throw `Interrupted`, and aborts the signal of its running
   * steps. Resolves when that request is stored, or if the call has ended; `result` tells the
   * outcome. Rejects with the code `NOT_INTERRUPTIBLE` unless the method is `interruptible`.
   */
  interrupt(options?: Pick<CallOptions, "signal">): Promise<void>;
}

/**
 * The methods of a {@link Remote} as calls that resolve to a {@link CallHandle}. Each takes the
 * method's argument and {@link CallOptions}.
 */
export type Started<R> = {
  readonly [K in keyof R]: (
    ...args: ArgumentsOf<R[K], CallOptions>
  ) => Promise<CallHandle<ResultOf<R[K]>>>;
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
