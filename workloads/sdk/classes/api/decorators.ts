// The decorators of classes. Each works both as a standard decorator and as an experimental one of
// TypeScript. The mark is stored on the decorated function under a global symbol, so it is found
// even if the class was built with another copy of this module.
import type { StandardSchemaV1 } from "@standard-schema/spec";

import type { HttpVerb } from "#api/workload/oaas/calls/http.ts";
import { allowedVerbs, HTTP_VERBS, isSafeVerb } from "#api/workload/oaas/calls/http.ts";
import { METHOD_TIMEOUT_MS_MAX, type CodeMethod } from "#api/workload/oaas/classes/code.ts";
import { ATTEMPTS_MAX } from "#api/workload/oaas/classes/method-options.ts";

const MARK = Symbol.for("oaas.member");
const SERVICE = Symbol.for("oaas.service");

/** The settings of {@link method}. */
export interface MethodOptions {
  /**
   * The method is called on the class and needs no object: `this` has the initial state, and
   * nothing is written. Default false.
   */
  readonly stateless?: boolean;
  /**
   * The method changes nothing, so its calls run concurrently and can be watched. A call that
   * changes a field fails. Default false.
   */
  readonly readonly?: boolean;
  /**
   * Milliseconds that the method may run, at most 15 minutes. A call that takes longer fails with
   * 502 and writes nothing, and a loop loses its process. Default: about 30 seconds.
   */
  readonly timeout?: number;
  /**
   * A Standard Schema, such as one of Zod, Valibot or ArkType. An argument that violates it is
   * answered with 400; otherwise the method gets the schema's output.
   */
  readonly input?: StandardSchemaV1;
  /**
   * The call is stored before it starts, and retried for a day until the method returns or throws
   * OaaSError. Effects outside the object belong in `this.step`. Default false.
   */
  readonly durable?: boolean | DurableOptions;
  /**
   * A durable call that can {@link sleep} and wait {@link until} a condition holds. It has no
   * fields, and changes its object by calling other methods. Default false.
   */
  readonly workflow?: boolean;
  /**
   * The client that has started this workflow may stop it with `call.interrupt()`, at any point. So
   * catch `Interrupted` wherever work must be undone or paid for. Default false.
   */
  readonly interruptible?: boolean;
  /**
   * The method is called at the route `http/METHOD` with one of these HTTP methods. It gets a
   * standard Request, and may return a Response. "GET" needs `readonly` or `stateless`.
   */
  readonly http?: readonly HttpVerb[];
  /**
   * "Private" admits only calls from this class, and "Internal" those from its package. Default
   * "Public".
   */
  readonly access?: "Public" | "Internal" | "Private";
}

/** Settings of a durable method. */
export interface DurableOptions {
  /**
   * Whether a call keeps its object between attempts, so that other writers wait. Default:
   * `durableCalls` of the package.
   */
  readonly hold?: boolean;
  /** A call becomes a dead letter when this many attempts have failed. Default: no limit. */
  readonly attempts?: number;
  /**
   * A failure is final once another step, call or write has followed it, so no retry runs a step
   * that a `catch` has undone. A call keeps this option from its first recorded step, whatever is
   * deployed later. A call that holds its object always has this rule. Default false.
   */
  readonly finalErrors?: boolean;
}

/** The mark that a decorator leaves on a member of a class. */
export type MemberMark =
  | { readonly kind: "method"; readonly options: MethodOptions }
  | { readonly kind: "getter" | "setter"; readonly field: string | undefined };

/** The mark that `@service` leaves on a class. */
export interface ServiceMark {
  readonly name: string;
  readonly package: string | undefined;
}

type AnyFunction = (...args: never[]) => unknown;
/** A method decorator that works both as a standard and as an experimental one. */
export type MethodDecorator = (
  target: object,
  context: string | symbol | object,
  descriptor?: PropertyDescriptor,
) => void;

/**
 * The decorator `@method()` makes a method callable from outside; other methods cannot be called.
 * The method gets the payload of the call as its only argument, and its result is the answer. When
 * it returns, its changes are stored atomically. If it throws, nothing is stored.
 *
 * The class fails to load with a TypeError if an option is invalid, or excludes another one:
 * `durable` and `workflow` exclude each other, `readonly` and `stateless`, and `http` excludes
 * those two and `input`.
 *
 * @example
 * ```ts
 * import { method, OaaSObject } from "oaas";
 * import { z } from "zod";
 *
 * const Deposit = z.object({ cents: z.int().positive() });
 *
 * export default class Account extends OaaSObject {
 *   cents = 0;
 *
 *   @method({ input: Deposit })
 *   deposit({ cents }: z.infer<typeof Deposit>) {
 *     this.cents += cents;
 *   }
 *
 *   @method({ readonly: true })
 *   balance() {
 *     return this.cents;
 *   }
 * }
 * ```
 */
export function method(options: MethodOptions = {}): MethodDecorator {
  const mark = marking({ kind: "method", options });
  return (target, context, descriptor) => {
    const problem = problemOf(options);
    const name = typeof context === "object" && "name" in context ? context.name : context;
    if (problem !== undefined) throw new TypeError(`method ${String(name)}: ${problem}`);
    mark(target, context, descriptor);
  };
}

function problemOf(options: MethodOptions): string | undefined {
  const other = (["readonly", "stateless"] as const).find((name) => options[name] === true);
  const durable = durableOf(options);
  const kind = options.workflow === true ? "workflow" : "durable";
  if (durable !== undefined && other !== undefined) {
    return `${kind} cannot be combined with ${other}, because the call is stored with its object`;
  }
  if (options.workflow === true && options.durable !== undefined) {
    return "a workflow is always durable: remove the option durable";
  }
  if (options.interruptible === true && options.workflow !== true) {
    return "only a workflow can be interrupted: add workflow: true, or remove interruptible";
  }
  // The source of a class is compiled without a type check, so the options are checked here.
  const problem = (durable && durableProblemOf(durable)) ?? httpProblemOf(options, kind);
  if (problem !== undefined) return problem;
  if (![undefined, "Public", "Internal", "Private"].includes(options.access)) {
    return 'access must be "Public", "Internal" or "Private"';
  }
  const input = options.input as Partial<StandardSchemaV1> | null | undefined;
  if (input === undefined || typeof input?.["~standard"]?.validate === "function") return undefined;
  return "input must be a Standard Schema, such as z.object({ ... }) of Zod";
}

function durableProblemOf(options: DurableOptions): string | undefined {
  const { hold = false, finalErrors = false, attempts = 1, ...rest } = options;
  const [unknown] = Object.keys(rest);
  if (unknown !== undefined) {
    return `durable has no option ${unknown}: use hold, attempts or finalErrors`;
  }
  if (typeof hold !== "boolean") return "durable.hold must be true or false";
  if (typeof finalErrors !== "boolean") return "durable.finalErrors must be true or false";
  if (Number.isInteger(attempts) && attempts >= 1 && attempts <= ATTEMPTS_MAX) return undefined;
  return `durable.attempts must be a whole number from 1 to ${ATTEMPTS_MAX}`;
}

function httpProblemOf(options: MethodOptions, kind: string): string | undefined {
  const { http, input, readonly, stateless } = options;
  if (http === undefined) return undefined;
  const known: readonly unknown[] = HTTP_VERBS;
  if (!Array.isArray(http) || http.length === 0 || !http.every((one) => known.includes(one))) {
    return `http must list some of ${HTTP_VERBS.join(", ")}, such as ["POST"]`;
  }
  if (durableOf(options) !== undefined) {
    return `http cannot be combined with ${kind}: verify the request, and then send the work`;
  }
  if (input !== undefined) return "http cannot be combined with input: parse the request's body";
  if (!http.some(isSafeVerb) || readonly === true || stateless === true) return undefined;
  return "GET and HEAD need readonly or stateless, because mail scanners and crawlers follow links";
}

/** The descriptor of a method with these options, as `oaas dev` and the operator receive it. */
export function descriptorOf(name: string, options: MethodOptions): CodeMethod {
  const { stateless = false, readonly = false, workflow, http, access = "Public" } = options;
  const timeoutMs = timeoutOf(options);
  const durable = durableOf(options);
  // The runner applies `finalErrors` by itself.
  const { finalErrors: _, ...routed } = durable ?? {};
  return {
    name,
    stateless,
    readonly,
    ...(durable === undefined ? {} : { durable: true, ...routed }),
    ...(timeoutMs === undefined ? {} : { timeoutMs }),
    ...(workflow === true ? { workflow } : {}),
    ...(options.interruptible === true ? { interruptible: true } : {}),
    ...(http === undefined ? {} : { http: allowedVerbs(http) }),
    ...(access === "Public" ? {} : { access }),
  };
}

/** The settings of a durable method or a workflow; undefined for any other. */
export function durableOf({ durable, workflow }: MethodOptions): DurableOptions | undefined {
  if (durable === true || workflow === true) return {};
  return typeof durable === "object" && durable !== null ? durable : undefined;
}

/**
 * The decorator `@getter()` lists a method in {@link extractPackageMetadata} as the reader of
 * `field`, which defaults to the name of the method. It does not make the method callable. The
 * class fails to load with a TypeError if the decorated member is a field.
 */
export function getter(field?: string): MethodDecorator {
  return marking({ kind: "getter", field });
}

/**
 * The decorator `@setter()` lists a method in {@link extractPackageMetadata} as the writer of
 * `field`. In all other respects it works like {@link getter}.
 */
export function setter(field?: string): MethodDecorator {
  return marking({ kind: "setter", field });
}

/**
 * The optional decorator `@service` gives a class the name and the package that
 * {@link extractPackageMetadata} reports. `oaas dev` and `oaas deploy` serve the class under that
 * name, so a class that gets another one starts without objects. The option `package` does not
 * affect the address. If you write the OPackage yourself, that manifest names the class.
 *
 * @example
 * ```ts
 * import { extractPackageMetadata, OaaSObject, service } from "oaas";
 *
 * @service("Cart", { package: "shop" })
 * class ShoppingCart extends OaaSObject {}
 *
 * console.log(extractPackageMetadata(ShoppingCart).name); // "shop"
 * ```
 */
export function service(
  name: string,
  options: { readonly package?: string } = {},
): (target: abstract new () => object, context?: object) => void {
  const mark: ServiceMark = { name, package: options.package };
  return (target) => void Object.defineProperty(target, SERVICE, { value: mark });
}

function marking(mark: MemberMark): MethodDecorator {
  return (target, _context, descriptor) => {
    // An experimental decorator gets the prototype and a descriptor, a standard one the function.
    const decorated = (descriptor === undefined ? target : descriptor.value) as AnyFunction;
    if (typeof decorated !== "function") throw new TypeError("decorate a method with this");
    Object.defineProperty(decorated, MARK, { value: mark });
  };
}

/** The decorated members of a class, its own and inherited, by name. */
export function membersOf(target: abstract new () => object): ReadonlyMap<string, MemberMark> {
  const found = new Map<string, MemberMark>();
  for (
    let prototype = target.prototype as object | null;
    prototype !== null && prototype !== Object.prototype;
    prototype = Object.getPrototypeOf(prototype) as object | null
  ) {
    for (const name of Object.getOwnPropertyNames(prototype)) {
      const value: unknown = Object.getOwnPropertyDescriptor(prototype, name)?.value;
      if (typeof value !== "function" || found.has(name)) continue;
      const mark = (value as { readonly [MARK]?: MemberMark })[MARK];
      if (mark !== undefined) found.set(name, mark);
    }
  }
  return found;
}

/** The methods that can be called, by name. */
export function callableMethods(
  target: abstract new () => object,
): ReadonlyMap<string, MethodOptions> {
  const members = [...membersOf(target)];
  return new Map(
    members.flatMap(([name, mark]) => (mark.kind === "method" ? [[name, mark.options]] : [])),
  );
}

/** The timeout in force, in whole milliseconds; undefined if the method sets no valid one. */
export function timeoutOf({ timeout }: MethodOptions): number | undefined {
  if (timeout === undefined || !(timeout > 0)) return undefined;
  return Math.min(Math.ceil(timeout), METHOD_TIMEOUT_MS_MAX);
}

/** The arguments of the class's `@service`; without that decorator, the name of the class. */
export function serviceOf(target: abstract new () => object): ServiceMark {
  const mark = (target as { readonly [SERVICE]?: ServiceMark })[SERVICE];
  return mark ?? { name: target.name, package: undefined };
}
