// The error that an author throws on purpose, and the one of a called method that has failed.

const MARK = Symbol.for("oaas.error");

/** The class names of errors that were revived from a record or an answer. */
const revivedClasses = new WeakMap<object, readonly string[]>();

/** A name as a pattern, because an index signature takes no literal. */
export type Key<Name extends string> = `${Name}${string}` & `${string}${Name}`;

/** What an {@link OaaSError} carries beside its message. Callers see `code` and `data`. */
export interface OaaSErrorOptions {
  readonly code?: string | number;
  readonly data?: unknown;
  readonly cause?: unknown;
}

/**
 * An application error: the caller gets status 422 and `{"error": message}`. Any other error that
 * leaves a method is a system error (502). Its class, fields and causes survive steps and nested
 * calls.
 */
export class OaaSError extends Error {
  /** `code` and `data`. As declared members they would conflict with those of subclasses. */
  readonly [name: Key<"code"> | Key<"data">]: unknown;
  override readonly name: string = "OaaSError";
  readonly [MARK] = true;

  constructor(message?: string, options?: OaaSErrorOptions) {
    super(message, options);
    if (options?.code !== undefined) Object.assign(this, { code: options.code });
    if (options?.data !== undefined) Object.assign(this, { data: options.data });
  }

  /**
   * A process that revives an error may never have seen its class, so a subclass is recognised by
   * its name. The error then gets that prototype, and with it the methods of the class.
   */
  static override [Symbol.hasInstance](value: unknown): boolean {
    if (Function.prototype[Symbol.hasInstance].call(this, value)) return true;
    if (!isOaaSError(value) || revivedClasses.get(value)?.includes(this.name) !== true)
      return false;
    Reflect.setPrototypeOf(value, this.prototype);
    return true;
  }
}

/** A called method has answered with a failure other than OaaSError, and has written nothing. */
export class FailedCall extends Error {}

/** The called method, or one that it has called, is a dead letter. Its key must not change. */
export class GivenUpCall extends Error {}

/** Whether an error is an {@link OaaSError}, also one of another copy of this module. */
export function isOaaSError(error: unknown): error is OaaSError {
  return typeof error === "object" && error !== null && MARK in error;
}

/** Notes the classes that a revived error had where it was thrown. */
export function noteClasses(error: Error, classes: readonly string[]): void {
  revivedClasses.set(error, classes);
}

/** The names of an error's class and of its base classes, the most specific first. */
export function classesOf(error: object): readonly string[] {
  const revived = revivedClasses.get(error);
  if (revived !== undefined) return revived;
  const names: string[] = [];
  for (let at = Reflect.getPrototypeOf(error); at !== null; at = Reflect.getPrototypeOf(at)) {
    if (typeof at.constructor === "function") names.push(at.constructor.name);
  }
  return names.filter((name) => name !== "Object" && name !== "Error");
}
