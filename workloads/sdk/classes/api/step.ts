// The public types of `this.step`.

/** Settings of one step. */
export interface StepOptions {
  /**
   * Milliseconds that the step may run, at most 15 minutes. Default: five minutes, or the method's
   * timeout if that is longer.
   */
  readonly timeout?: number;
  /**
   * From 1 to 100. The step is retried without the method seeing its failures, and the last failure
   * is thrown and final. By default every failure is thrown.
   */
  readonly attempts?: number;
  /** Milliseconds between a failure of the step and its retry, at most a day. Default: backoff. */
  readonly delay?: number;
  /**
   * Each try of the step makes its readonly calls again, except those that a write, a writing call
   * or an inner step has followed. By default a try gets the results of the earlier ones.
   */
  readonly fresh?: boolean;
}

/** The second argument of a step's function. */
export interface StepContext {
  /** Aborted when the step times out or its call is cancelled. */
  readonly signal: AbortSignal;
  /** {@link emit} for this step. It also works in a callback of a connection that calls share. */
  readonly emit: (value: unknown) => void;
}

/**
 * The type of `this.step` in an {@link OaaSObject}. It calls `run` unless an earlier attempt has
 * stored its result. `key` is an idempotency key to pass to the provider of the effect.
 */
export type Step = <T>(
  name: string,
  run: (key: string, context: StepContext) => T,
  options?: StepOptions,
) => Promise<Awaited<T>>;
