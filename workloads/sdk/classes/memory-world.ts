// Objects in memory, so that a class is tested without a server. It runs the same host and codec as
// the runner, and applies the id rules and write limits of odgm.
import { AsyncLocalStorage } from "node:async_hooks";

import { DEFAULT_FUNCTION_TIMEOUT_MS } from "#api/oaas/v1alpha1/function-spec.funcs.ts";
import { callTimeoutOf } from "#api/workload/code.ts";
import type { ObjectIds } from "#api/workload/object-ids.ts";
import { parseId } from "#api/workload/object-ids.ts";
import { classPrincipal, principalOf } from "#api/workload/principal.ts";
import { EFFECT_BYTES_MAX, LATER_MAX } from "#api/workload/write-limits.ts";
import { packageOf } from "#workloads/core/grid/demand/index.ts";

import type { CallContext } from "../call-context.ts";
import { runFor } from "../call-context.ts";
import type { Caller } from "../caller.ts";
import { frozenCaller } from "../caller.ts";
import { FunctionError, ObjectError } from "../errors.ts";
import type { Batch, LaterCall, ObjectState, TargetCall } from "../object-client.ts";
import type { FunctionHandlers, Invocation } from "../serve.ts";
import { ALARM_OPTION } from "./alarms.ts";
import { callableMethods, timeoutOf } from "./decorators.ts";
import { OaaSError } from "./errors.ts";
import { classHandlers } from "./host.ts";
import type { ObjectClass } from "./host.ts";
import { Later } from "./later.ts";
import { ObjectProxy } from "./oaas-object.ts";
import { ObjectRef } from "./object-ref.ts";
import { decodePayload, encodeArgument } from "./payloads.ts";
import { withShiftedDate } from "./shifted-date.ts";
import { classWarnings, Warnings } from "./warnings.ts";
import type { LogLevel, World } from "./world.ts";

/** Objects whose calls wait for the one that runs. */
const holding = new AsyncLocalStorage<ReadonlySet<string>>();

/** Who makes calls now: a method of `cls`, or without it the test. */
const acting = new AsyncLocalStorage<{
  readonly cls?: string;
  readonly caller: Caller | undefined;
}>();

const NO_HEADERS: CallContext = { deadlineAtMs: Number.POSITIVE_INFINITY, header: () => undefined };

/** A caller in a test: an id such as "login:alice", alone or with a namespace and claims. */
export type TestCaller = string | (Pick<Caller, "id"> & Partial<Caller>);

/** One line that a method has logged. */
export interface LoggedLine {
  readonly level: LogLevel;
  readonly message: string;
  readonly ref: ObjectRef;
}

/** Settings of a {@link TestWorld}. */
export interface TestWorldOptions {
  /** The id rule of all its classes. Default Exact, as for a new class. */
  readonly objectIds?: ObjectIds;
  /** The namespace of its classes, which shows when a class is the caller. Default "default". */
  readonly namespace?: string;
}

interface TestClass {
  readonly target: ObjectClass;
  readonly handlers: FunctionHandlers;
  readonly warnings: readonly string[];
}

type Argument = Pick<TargetCall, "payload" | "options"> & Pick<Invocation, "caller">;

interface Queued {
  readonly atMs: number;
  readonly call: TargetCall & Argument;
}

/** Classes by wire id, with objects that live as long as this. */
export class TestWorld implements World {
  /** What methods have logged, and warnings about them. */
  readonly lines: LoggedLine[] = [];
  readonly #classes = new Map<string, TestClass>();
  readonly #objectIds: ObjectIds;
  readonly #namespace: string;
  readonly #objects = new Map<string, ObjectState>();
  /** Last version of deleted objects, from which their next life counts on. */
  readonly #tombstones = new Map<string, bigint>();
  /** Calls that wait for their time, by object and name. */
  readonly #later = new Map<string, Queued>();
  readonly #warnings = new Warnings();
  #passedMs = 0;
  /** The end of the last call in each line. */
  readonly #lastCalls = new Map<string, Promise<unknown>>();

  constructor(classes: Readonly<Record<string, ObjectClass>>, options: TestWorldOptions = {}) {
    this.#objectIds = options.objectIds ?? "Exact";
    this.#namespace = options.namespace ?? "default";
    for (const [name, target] of Object.entries(classes)) {
      const handlers = classHandlers(target, this);
      this.#classes.set(name, { target, handlers, warnings: classWarnings(target) });
    }
  }

  /** An object of one of the classes, to read, write and call it. */
  object(cls: string, id: string): ObjectProxy {
    return new ObjectProxy(ObjectRef.from(cls, 0, id), this);
  }

  /** The same objects, called as this caller; undefined is anonymous. No rules are evaluated. */
  as(who: TestCaller | undefined): Pick<TestWorld, "object"> {
    const actor = { caller: who === undefined ? undefined : parseTestCaller(who) };
    const world: World = {
      read: (ref) => this.read(ref),
      write: (ref, batch) => this.write(ref, batch),
      delete: (ref) => this.delete(ref),
      invoke: (ref, method, payload) => acting.run(actor, () => this.invoke(ref, method, payload)),
      send: (ref, method, payload) => acting.run(actor, () => this.send(ref, method, payload)),
      refusalOf: (ref, method) => this.refusalOf(ref, method),
      log: (level, message, ref) => this.log(level, message, ref),
      warn: (message, ref) => this.warn(message, ref),
    };
    return { object: (cls, id) => new ObjectProxy(ObjectRef.from(cls, 0, id), world) };
  }

  async read(ref: ObjectRef): Promise<ObjectState | undefined> {
    return await Promise.resolve(this.#objects.get(this.#keyOf(ref)));
  }

  async write(ref: ObjectRef, batch: Batch): Promise<void> {
    const key = this.#keyOf(ref);
    assertWithinLimits(batch);
    const found = this.#objects.get(key);
    const version = found?.version ?? 0n;
    if (batch.expectedVersion !== undefined && batch.expectedVersion !== version) {
      const message = `${ref}: version is ${version}, not ${batch.expectedVersion}`;
      throw new ObjectError("VERSION_MISMATCH", message, {});
    }
    const last = found?.version ?? this.#tombstones.get(key) ?? 0n;
    this.#objects.set(key, { ...changed(found, batch), version: last + 1n });
    this.#queue(ref, batch.later ?? []);
    await Promise.resolve();
  }

  async delete(ref: ObjectRef): Promise<void> {
    const key = this.#keyOf(ref);
    const found = this.#objects.get(key);
    if (found !== undefined) this.#tombstones.set(key, found.version + 1n);
    this.#objects.delete(key);
    await Promise.resolve();
  }

  async send(ref: ObjectRef, method: string, payload: unknown): Promise<void> {
    const refusal = await this.refusalOf(ref, method);
    if (refusal !== undefined) throw new Error(refusal);
    const later = new Later(ref, this);
    later.send(ref, method, payload, undefined);
    this.#queue(ref, later.calls);
  }

  refusalOf(ref: ObjectRef, method: string | undefined): Promise<string | undefined> {
    const id = parseId(this.#objectIds, ref.id);
    const missing = method === undefined ? undefined : this.#missing(ref.cls, method);
    return Promise.resolve(missing ?? (id.kind === "ok" ? undefined : id.message));
  }

  /**
   * Lets time pass, also for `Date` in methods. Makes the sent calls and alarms that are due by
   * then, the earliest first, and those that they cause. A failed call throws and is not retried.
   */
  async pass(ms = 0): Promise<void> {
    const untilMs = this.#passedMs + ms;
    for (;;) {
      const [next] = [...this.#later].toSorted(([, a], [, b]) => a.atMs - b.atMs);
      if (next === undefined || next[1].atMs > untilMs) break;
      const [name, { atMs, call }] = next;
      this.#later.delete(name);
      this.#passedMs = Math.max(this.#passedMs, atMs);
      const ref = ObjectRef.from(call.ref.class, call.ref.partition, call.ref.object);
      await this.#inTurn(ref, call.fn, call);
    }
    this.#passedMs = untilMs;
  }

  async invoke(ref: ObjectRef, method: string, payload: unknown): Promise<unknown> {
    const argument = encodeArgument(payload, method, (message) => this.warn(message, ref));
    return await this.#inTurn(ref, method, { ...argument, caller: this.#callerFor(ref.cls) });
  }

  log(level: LogLevel, message: string, ref: ObjectRef): void {
    this.lines.push({ level, message, ref });
  }

  warn(message: string, ref: ObjectRef): void {
    if (this.#warnings.isNew(ref.cls, message)) this.log("warn", message, ref);
  }

  /** The reference with the id as it is stored. Throws for an id that the rule refuses. */
  #stored(ref: ObjectRef): ObjectRef {
    const parsed = parseId(this.#objectIds, ref.id);
    if (parsed.kind === "invalid") throw new ObjectError("INVALID_ARGUMENT", parsed.message, {});
    return ObjectRef.from(ref.cls, ref.partition, parsed.id);
  }

  #keyOf(ref: ObjectRef): string {
    return this.#stored(ref).toString();
  }

  #missing(cls: string, method: string): string | undefined {
    const handlers = this.#classes.get(cls)?.handlers;
    if (handlers === undefined) return `the test has no class ${cls}`;
    return method in handlers ? undefined : `${cls} has no method ${method}`;
  }

  #queue(ref: ObjectRef, calls: readonly LaterCall[]): void {
    for (const { name, afterMs, call } of calls) {
      const place = `${this.#keyOf(ref)}\0${name}`;
      this.#later.delete(place);
      if (call === undefined) continue;
      const isAlarm = call.options?.[ALARM_OPTION] !== undefined;
      const caller = isAlarm ? this.#classCaller(ref.cls) : this.#callerFor(call.ref.class);
      this.#later.set(place, { atMs: this.#passedMs + afterMs, call: { ...call, caller } });
    }
  }

  /** A call within a package keeps its caller; another package sees the calling class. */
  #callerFor(target: string): Caller | undefined {
    const { cls, caller } = acting.getStore() ?? {};
    const isKept = cls === undefined || packageOf(cls) === packageOf(target);
    return isKept ? caller : this.#classCaller(cls);
  }

  #classCaller(cls: string): Caller {
    return frozenCaller(classPrincipal(this.#namespace, cls));
  }

  async #inTurn(ref: ObjectRef, method: string, argument: Argument): Promise<unknown> {
    const key = this.#keyOf(ref);
    const held = holding.getStore();
    if (held?.has(key) === true) throw new Error(`${key} is in a call that waits for this one`);
    // Calls from outside run one at a time, so that none waits for what another one holds.
    const line = held === undefined ? "" : key;
    const before = this.#lastCalls.get(line) ?? Promise.resolve();
    const call = before.then(() => {
      return holding.run(new Set([...(held ?? []), key]), () => this.#call(ref, method, argument));
    });
    this.#lastCalls.set(
      line,
      call.catch(() => undefined),
    );
    return await call;
  }

  async #call(
    ref: ObjectRef,
    method: string,
    { payload, options = {}, caller }: Argument,
  ): Promise<unknown> {
    const known = this.#classes.get(ref.cls);
    const handler = known?.handlers[method];
    if (known === undefined || handler === undefined)
      throw new Error(this.#missing(ref.cls, method));
    for (const message of known.warnings) this.warn(message, ref);
    const timeoutMs = timeoutOf(callableMethods(known.target).get(method) ?? {});
    const call: Invocation = {
      class: ref.cls,
      function: method,
      partition: ref.partition,
      object: ref.id,
      caller,
      options,
      payload,
      signal: new AbortController().signal,
      remainingMs: callTimeoutOf(timeoutMs, DEFAULT_FUNCTION_TIMEOUT_MS),
    };
    const run = async () => await runFor(NO_HEADERS, () => handler(call), { caller });
    try {
      const answer = await withShiftedDate(
        () => this.#passedMs,
        () => acting.run({ cls: ref.cls, caller }, run),
      );
      return decodePayload(String(answer.payload), answer.headers);
    } catch (cause: unknown) {
      const isOurs = cause instanceof FunctionError && cause.code === "APP_ERROR";
      throw isOurs ? new OaaSError(cause.message, { cause }) : cause;
    }
  }
}

function parseTestCaller(who: TestCaller): Caller {
  const { id, namespace = "", claims = {} } = typeof who === "string" ? { id: who } : who;
  const [, issuer, subject] = /^([^:]+):(.+)$/s.exec(id) ?? [];
  if (issuer === undefined || subject === undefined) {
    throw new Error(
      `caller ${JSON.stringify(id)}: an id is "ISSUER:SUBJECT", such as "login:alice"`,
    );
  }
  return frozenCaller(principalOf(issuer, subject, { namespace, claims: structuredClone(claims) }));
}

function changed(found: ObjectState | undefined, batch: Batch): Omit<ObjectState, "version"> {
  const entries = new Map(found?.entries);
  const notes = new Map(found?.notes);
  for (const [key, value] of Object.entries(batch.set ?? {})) {
    entries.set(key, Buffer.from(value));
    const note = batch.notes?.get(key);
    if (note === undefined) notes.delete(key);
    else notes.set(key, note);
  }
  for (const key of batch.delete ?? []) {
    entries.delete(key);
    notes.delete(key);
  }
  return { entries, notes };
}

/** A method's own write, which expects a version, is limited as under an idempotency key. */
function assertWithinLimits({ set = {}, notes, later = [], expectedVersion }: Batch): void {
  if (later.length > LATER_MAX) {
    throw new ObjectError("INVALID_ARGUMENT", `one write queues at most ${LATER_MAX} calls`, {});
  }
  const payloads = later.flatMap(({ call }) => (call === undefined ? [] : [call.payload]));
  const parts = [...Object.entries(set).flat(), ...(notes?.values() ?? []), ...payloads];
  const bytes = parts.reduce((sum, part) => sum + Buffer.byteLength(part), 0);
  if (expectedVersion === undefined || bytes <= EFFECT_BYTES_MAX) return;
  const message = `one call writes at most ${EFFECT_BYTES_MAX} bytes to its object`;
  throw new ObjectError("INVALID_ARGUMENT", message, {});
}
