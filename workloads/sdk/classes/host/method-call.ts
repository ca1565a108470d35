// One call of a method, and how the author's code is run for it within its time.
import { errorMessage } from "#api/base/index.ts";

import { FunctionError, ObjectError } from "../../errors.ts";
import type { Invocation } from "../../serve.ts";
import type { MethodOptions } from "../api/decorators.ts";
import { timeoutOf } from "../api/decorators.ts";
import { isOaaSError } from "../errors.ts";
import { parseInput } from "./input.ts";
import type { Migration } from "../state/migrations.ts";
import type { ObjectRef } from "../api/object-ref.ts";
import type { Commit } from "./storage.ts";
import { Waits } from "./waits.ts";
import type { HostWorld } from "../api/world.ts";

/** A class that authors write. */
export type ObjectClass = new () => object;

/** A class as the host serves it. */
export interface HostedClass {
  readonly target: ObjectClass;
  readonly methods: ReadonlyMap<string, MethodOptions>;
  readonly migrations: readonly Migration[];
  readonly world: HostWorld;
  readonly commit: Commit;
  /** Large fields of the class that were warned of. */
  readonly told: Set<string>;
}

/** One call of one of its methods. */
export interface MethodCall extends HostedClass {
  readonly name: string;
  readonly options: MethodOptions;
  readonly ref: ObjectRef;
  readonly call: Invocation;
  /** When the method is given up at the latest, as of performance.now(). */
  readonly endMs: number;
}

/** What one run of a method has done. Its parts set these fields, and nothing resets them. */
export interface Trace {
  /** The version of the object that the run began with; 0 until it is read. */
  version: bigint;
  /** It has changed or called another object, which a second run would do again. */
  hasEffects: boolean;
  /** It has read its caller, or used another object with that caller's rights. */
  dependsOnCaller: boolean;
  /**
   * Ends the run even if the method has caught it: a call was refused to prevent a deadlock, or a
   * step could not be recorded.
   */
  failure: Error | undefined;
  /** Its open reads and, in a watch, its open nested calls. */
  readonly waits: Waits;
}

/** The trace of a run that has done nothing yet. */
export function newTrace(): Trace {
  return {
    version: 0n,
    hasEffects: false,
    dependsOnCaller: false,
    failure: undefined,
    waits: new Waits(),
  };
}

/**
 * Checks the argument and runs the method. An OaaSError becomes APP_ERROR. The time limit is a
 * SYSTEM_ERROR, or ObjectError DEADLINE_EXCEEDED if one of the `waits` of a readonly method stalls.
 */
export async function runMethod(
  what: MethodCall,
  object: object,
  argument: unknown,
  waits?: Waits,
): Promise<unknown> {
  const { input } = what.options;
  const body = (object as Record<string, (argument: unknown) => unknown>)[what.name];
  const parsed =
    input === undefined ? argument : await withinLimit(what, () => parseInput(input, argument));
  return await withinLimit(what, () => body?.call(object, parsed), waits);
}

async function withinLimit(what: MethodCall, run: () => unknown, waits?: Waits): Promise<unknown> {
  const { name, options } = what;
  const startMs = performance.now();
  const limitMs = Math.ceil(
    Math.min(timeoutOf(options) ?? Number.POSITIVE_INFINITY, what.endMs - startMs),
  );
  let timer: NodeJS.Timeout | undefined;
  try {
    const result = run();
    // A method that has returned a plain value needs no timer, which costs more than most methods.
    if (typeof (result as Partial<PromiseLike<unknown>> | undefined)?.then !== "function")
      return result;
    const late = Promise.withResolvers<never>();
    timer = setTimeout(
      () => {
        const text = `${name} took longer than ${limitMs} ms`;
        late.reject(
          options.readonly === true && waits?.hasStalled(limitMs) === true
            ? new ObjectError("DEADLINE_EXCEEDED", `a request has stalled, and ${text}`, {})
            : new FunctionError("SYSTEM_ERROR", text),
        );
      },
      Math.max(0, Math.ceil(startMs + limitMs - performance.now())),
    );
    return await Promise.race([result, late.promise]);
  } catch (cause: unknown) {
    if (isOaaSError(cause)) throw new FunctionError("APP_ERROR", errorMessage(cause), cause);
    throw cause;
  } finally {
    clearTimeout(timer);
  }
}
