// The application error that authors throw, and the errors for failed nested calls.

const MARK = Symbol.for("oaas.error");

/** The class names of errors that were revived from a record or an answer. */
const revivedClasses = new WeakMap<object, readonly string[]>();

/**
 * A template type that stands for one name, because an index signature accepts no string literal.
 */
export type Key<Name extends string> = `${Name}${string}` & `${string}${Name}`;

/** The details of an {@link OaaSError} beside its message. */
export interface OaaSErrorOptions {
  /** A stable value by which callers tell errors apart, such as "card_declined". */
  readonly code?: string | number;
  /** Details for the caller. They keep their types, as fields do. */
  readonly data?: unknown;
  /** The underlying error. Clients do not see it. */
  readonly cause?: unknown;
}

/**
 * An application error. If a method throws it, nothing is written, the caller gets status 422 with
 * the message, and a durable call ends without a retry. Any other error that leaves a method is a
 * system error, with status 502.
 *
 * The error keeps its class, fields and causes through steps and nested calls. `instanceof`
 * recognizes a subclass by its name.
 *
 * @example
 * ```ts
 * import { method, OaaSError, OaaSObject } from "oaas";
 *
 * class OutOfStock extends OaaSError {}
 *
 * export default class Stock extends OaaSObject {
 *   count = 0;
 *
 *   @method()
 *   take(wanted: number) {
 *     if (wanted > this.count) {
 *       throw new OutOfStock("too few left", { code: "out_of_stock", data: this.count });
 *     }
 *     this.count -= wanted;
 *   }
 * }
 * ```
 */
export class OaaSError extends Error {
  // `code` and `data` are index signatures, because declared members would conflict with the
  // members of subclasses.

  /** The `code` that the constructor was given; undefined without one. */
  readonly [name: Key<"code">]: unknown;
  /** The `data` that the constructor was given; undefined without any. */
  readonly [name: Key<"data">]: unknown;
  /** "OaaSError", unless a subclass sets another name. */
  override readonly name: string = "OaaSError";
  /** Lets {@link isOaaSError} recognize the errors of other copies of this module. @internal */
  readonly [MARK] = true;

  /** Creates an error whose message, `code` and `data` reach the caller. */
  constructor(message?: string, options?: OaaSErrorOptions) {
    super(message, options);
    if (options?.code !== undefined) Object.assign(this, { code: options.code });
    if (options?.data !== undefined) Object.assign(this, { data: options.data });
  }

  /**
   * A process that revives an error may never have seen its class, so a subclass is recognized by
   * its name. The error then gets that prototype, and with it the methods of the class.
   *
   * @internal
   */
  static override [Symbol.hasInstance](value: unknown): boolean {
    if (Function.prototype[Symbol.hasInstance].call(this, value)) return true;
    if (!isOaaSError(value) || revivedClasses.get(value)?.includes(this.name) !== true)
      return false;
    Reflect.setPrototypeOf(value, this.prototype);
    return true;
  }
}

/**
 * Thrown once into a workflow that is interrupted, so that it can clean up. Later steps, calls and
 * waits run as usual. If it leaves the method, the caller gets it with the code "INTERRUPTED".
 *
 * @example
 * ```ts
 * import { Interrupted, method, OaaSObject, sleep } from "oaas";
 *
 * export default class Trial extends OaaSObject {
 *   @method({ workflow: true })
 *   async run() {
 *     try {
 *       await sleep("trial", { after: 86_400_000 });
 *       return "over";
 *     } catch (error) {
 *       if (error instanceof Interrupted) return "stopped";
 *       throw error;
 *     }
 *   }
 * }
 * ```
 */
export class Interrupted extends OaaSError {
  /** "Interrupted". */
  override readonly name: string = "Interrupted";

  /** Creates the error that the platform throws. */
  constructor() {
    super("the workflow was interrupted", { code: "INTERRUPTED" });
  }
}

/** A called method has answered with a failure other than OaaSError, and has written nothing. */
export class FailedCall extends Error {}

/** A nested call, or a call below it, has become a dead letter. A retry must use the same key. */
export class GivenUpCall extends Error {}

/**
 * Returns whether a thrown value is an {@link OaaSError}, also one of a subclass or of another copy
 * of this module. Use it to tell the refusal of a called method from other failures.
 *
 * @example
 * ```ts
 * import { isOaaSError, method, OaaSObject } from "oaas";
 *
 * export default class Cart extends OaaSObject {
 *   @method()
 *   async reserve(sku: string) {
 *     try {
 *       await this.object(`shop.Stock/0/${sku}`).invoke("take", 1);
 *       return true;
 *     } catch (error) {
 *       if (isOaaSError(error) && error.code === "out_of_stock") return false;
 *       throw error;
 *     }
 *   }
 * }
 * ```
 */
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
