// Runs the methods of a TestWorld's classes through the runner's host, with the terms that a data
// pod would send.
import { errorMessage } from "#api/base/index.ts";
import type { DurableCalls } from "#api/oaas/v1alpha1/durable-calls.ts";
import { DEFAULT_FUNCTION_TIMEOUT_MS } from "#api/oaas/v1alpha1/function-spec.funcs.ts";
import { ATTEMPT_MS_MAX } from "#api/workload/oaas/calls/attempts.ts";
import { callTimeoutOf } from "#api/workload/oaas/classes/code.ts";
import { GrpcFailure } from "#workloads/platform/grpc/index.ts";

import { runFor, type CallContext } from "../../call-context.ts";
import { FunctionError, MethodFailure } from "../../errors.ts";
import type { TargetCall } from "../../object-client.ts";
import type { Answer, FunctionHandlers, Invocation } from "../../serve.ts";
import { callableMethods, durableOf, timeoutOf, type MethodOptions } from "../api/decorators.ts";
import { indexesOf } from "../api/indexes.ts";
import type { ObjectRef } from "../api/object-ref.ts";
import type { HostWorld } from "../api/world.ts";
import { errorOfAnswer } from "../host/error-codec.ts";
import { classHandlers, type ObjectClass } from "../host/host.ts";
import { uuidOf } from "../host/nested/keys.ts";
import { classWarnings } from "../host/warnings.ts";
import { unshiftedNowMs, withShiftedDate } from "../shifted-date.ts";
import { refusalOfHttp } from "../host/method-call.ts";
import { migrationsOf } from "../state/migrations.ts";
import type { CallRequest } from "./memory-calls.ts";
import type { MemoryClock } from "./memory-clock.ts";
import { MemoryDurableCall, type DurableRun } from "./memory-durable.ts";
import type { IndexedClass } from "./memory-queries.ts";
import { actAs } from "./test-callers.ts";

const NO_HEADERS: CallContext = { deadlineAtMs: Number.POSITIVE_INFINITY, header: () => undefined };

interface TestClass extends IndexedClass {
  readonly revision: number;
  readonly methods: ReadonlyMap<string, MethodOptions>;
  readonly handlers: FunctionHandlers;
  /** A second set of handlers, which discard their writes. */
  readonly rehearsals: FunctionHandlers;
  readonly warnings: readonly string[];
}

/** One call of a method. */
export interface TestCall
  extends Pick<TargetCall, "payload" | "options">, Pick<Invocation, "caller"> {
  readonly ref: ObjectRef;
  readonly method: string;
  readonly id: string;
  /** Whether the caller is a method that waits for the result. */
  readonly isNested: boolean;
}

interface MethodsHost {
  readonly world: HostWorld;
  readonly clock: MemoryClock;
  readonly durableCalls: DurableCalls | undefined;
}

/** The classes of one TestWorld. */
export class MemoryMethods {
  readonly #host: MethodsHost;
  readonly #classes = new Map<string, TestClass>();
  /**
   * Milliseconds added to `Date`. Each rehearsal adds one, because a real retry never sees the same
   * time.
   */
  #rehearsedMs = 0;

  constructor(classes: Readonly<Record<string, ObjectClass>>, host: MethodsHost) {
    this.#host = host;
    this.deploy(classes);
  }

  /** Adds or replaces classes. Each gets a new revision. */
  deploy(classes: Readonly<Record<string, ObjectClass>>): void {
    const host = this.#host;
    for (const [name, target] of Object.entries(classes)) {
      this.#classes.set(name, {
        revision: (this.#classes.get(name)?.revision ?? 0) + 1,
        methods: callableMethods(target),
        handlers: classHandlers(target, host.world),
        rehearsals: classHandlers(target, host.world, () => Promise.resolve()),
        warnings: classWarnings(target),
        indexes: indexesOf(target),
        migrations: migrationsOf(target),
      });
    }
  }

  /** Throws if the test has no such class. */
  indexed(cls: string): IndexedClass {
    const found = this.#classes.get(cls);
    if (found === undefined) throw new Error(`the test has no class ${cls}`);
    return found;
  }

  /** Why this method takes no send, alarm or timer; undefined if it does. */
  refusalOf(cls: string, method: string, hasObject = true): string | undefined {
    const options = this.#classes.get(cls)?.methods.get(method);
    if (options === undefined) return this.missing(cls, method);
    if (options.http !== undefined) return refusalOfHttp(method);
    if (hasObject || options.stateless === true) return undefined;
    return `${method} is not stateless: name its object in the target`;
  }

  isReadonly(cls: string, method: string): boolean {
    return this.#classes.get(cls)?.methods.get(method)?.readonly === true;
  }

  isStateless(cls: string, method: string): boolean {
    return this.#classes.get(cls)?.methods.get(method)?.stateless === true;
  }

  /** Why this method cannot be called; undefined if it can. */
  missing(cls: string, method: string): string | undefined {
    const handlers = this.#classes.get(cls)?.handlers;
    if (handlers === undefined) return `the test has no class ${cls}`;
    return method in handlers ? undefined : `${cls} has no method ${method}`;
  }

  /**
   * Builds the request for a call. `object` is the address of its object, with the id as it is
   * stored.
   */
  requestOf(call: TestCall, object: string): CallRequest {
    const { world, clock, durableCalls } = this.#host;
    const { ref, method, id } = call;
    const options = this.#classes.get(ref.cls)?.methods.get(method);
    const declared = options && durableOf(options);
    const isWorkflow = options?.workflow === true;
    const holds =
      declared !== undefined && (isWorkflow || (declared.hold ?? durableCalls === "Hold"));
    const durable =
      declared &&
      new MemoryDurableCall({
        method,
        holds: holds && !isWorkflow,
        isWorkflow,
        nowMs: () => unshiftedNowMs() + clock.passedMs + this.#rehearsedMs,
        attempts: declared.attempts,
        passedMs: () => clock.passedMs,
        log: (level, message) => world.log(level, message, ref),
      });
    const once = (run?: DurableRun): Promise<Answer> => this.#run(call, holds, run);
    const takesTurn =
      options !== undefined &&
      options.readonly !== true &&
      options.stateless !== true &&
      !isWorkflow;
    return { object, method, id, takesTurn, durable, run: () => durable?.attempt(once) ?? once() };
  }

  async #run(call: TestCall, holds: boolean, durableRun: DurableRun | undefined): Promise<Answer> {
    const { ref, method, id, payload, options = {}, caller, isNested } = call;
    const { durable, isRehearsal = false, workflow } = durableRun ?? {};
    const known = this.#classes.get(ref.cls);
    const handler = (isRehearsal ? known?.rehearsals : known?.handlers)?.[method];
    if (known === undefined || handler === undefined)
      throw new Error(this.missing(ref.cls, method));
    for (const message of known.warnings) this.#host.world.warn(message, ref);
    const timeoutMs = timeoutOf(known.methods.get(method) ?? {});
    const callMs = callTimeoutOf(timeoutMs, DEFAULT_FUNCTION_TIMEOUT_MS);
    const invocation: Invocation = {
      class: ref.cls,
      function: method,
      partition: ref.partition,
      object: ref.id,
      caller,
      id,
      durable,
      revision: String(known.revision),
      terms: {
        holds,
        hasScopedKeys: true,
        seed: uuidOf([ref.cls, ref.id, method, id]),
        isNested,
        methodMs: durable && callMs,
        workflow,
      },
      options,
      payload,
      signal: new AbortController().signal,
      remainingMs: durable === undefined ? callMs : ATTEMPT_MS_MAX,
    };
    const run = async () => await runFor(NO_HEADERS, () => handler(invocation), { caller });
    try {
      const shiftMs = (): number => this.#host.clock.passedMs + this.#rehearsedMs;
      return await withShiftedDate(shiftMs, () => actAs({ cls: ref.cls, caller }, run));
    } finally {
      if (isRehearsal) this.#rehearsedMs += 1;
    }
  }
}

/** The error of a call as a calling method gets it over the wire. */
export function errorForMethod(error: unknown): Error {
  if (error instanceof GrpcFailure) return error;
  const known = error instanceof FunctionError ? error : undefined;
  return errorOfAnswer(known?.code === "APP_ERROR", errorMessage(error), known?.answer.headers);
}

/** The error of a call for the test: the one that the method has thrown, with its stack. */
export function errorForTest(error: unknown): unknown {
  if (error instanceof MethodFailure) return error.cause;
  if (!(error instanceof FunctionError && error.code === "APP_ERROR")) return error;
  return error.cause ?? errorForMethod(error);
}
