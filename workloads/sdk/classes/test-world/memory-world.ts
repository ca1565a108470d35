// Objects in memory, so that a class is tested without a server. It runs the same host and codec as
// the runner, and applies the id rules and write limits of odgm.
import { AsyncLocalStorage } from "node:async_hooks";

import { errorMessage } from "#api/base/index.ts";
import { DEFAULT_FUNCTION_TIMEOUT_MS } from "#api/oaas/v1alpha1/function-spec.funcs.ts";
import { callTimeoutOf } from "#api/workload/code.ts";
import type { ObjectIds } from "#api/workload/object-ids.ts";
import { parseId } from "#api/workload/object-ids.ts";
import { classPrincipal, principalOf } from "#api/workload/principal.ts";
import { packageOf } from "#workloads/core/grid/demand/index.ts";

import type { CallContext } from "../../call-context.ts";
import { runFor } from "../../call-context.ts";
import type { Caller } from "../../caller.ts";
import { frozenCaller } from "../../caller.ts";
import { FunctionError, isUndecided, notNow, ObjectError } from "../../errors.ts";
import type {
  Batch,
  EntryPage,
  EntryRange,
  EntryState,
  LaterCall,
  ObjectState,
  TargetCall,
} from "../../object-client.ts";
import type { FunctionHandlers, Invocation } from "../../serve.ts";
import { ALARM_OPTION } from "../state/alarms.ts";
import type { MethodOptions } from "../api/decorators.ts";
import { callableMethods, durableOf, timeoutOf } from "../api/decorators.ts";
import { FailedCall, isOaaSError, OaaSError } from "../errors.ts";
import { classHandlers } from "../host/host.ts";
import type { ObjectClass } from "../host/host.ts";
import { Later } from "../api/later.ts";
import type { DurableRun } from "./memory-durable.ts";
import { MemoryDurableCall } from "./memory-durable.ts";
import { memoryUpload, memoryUrl } from "./memory-files.ts";
import { MemoryObjects } from "./memory-objects.ts";
import { ObjectProxy } from "../api/oaas-object.ts";
import { ObjectRef } from "../api/object-ref.ts";
import { decodePayload, encodeArgument } from "../state/payloads.ts";
import { withShiftedDate } from "./shifted-date.ts";
import type { Upload, UploadWish } from "../api/upload.ts";
import { classWarnings, Warnings } from "../host/warnings.ts";
import type { HostWorld, LogLevel, ReadOptions, Sealed, World } from "../api/world.ts";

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
  readonly methods: ReadonlyMap<string, MethodOptions>;
  readonly handlers: FunctionHandlers;
  /** The same handlers, which discard their writes. */
  readonly rehearsals: FunctionHandlers;
  readonly warnings: readonly string[];
}

interface TestCall extends Pick<TargetCall, "payload" | "options">, Pick<Invocation, "caller"> {
  readonly ref: ObjectRef;
  readonly method: string;
  readonly id: string;
}

interface Queued {
  readonly atMs: number;
  readonly run: () => Promise<unknown>;
}

/** Classes by wire id, with objects that live as long as this. */
export class TestWorld implements HostWorld {
  readonly namespace: string;
  /** What methods have logged, and warnings about them. */
  readonly lines: LoggedLine[] = [];
  readonly #classes = new Map<string, TestClass>();
  readonly #objectIds: ObjectIds;
  readonly #objects = new MemoryObjects();
  /** Durable calls by id, also those that have ended. */
  readonly #durable = new Map<string, MemoryDurableCall>();
  /** Calls that wait for their time, by object and name. */
  readonly #later = new Map<string, Queued>();
  readonly #warnings = new Warnings();
  #passedMs = 0;
  /** Added to `Date`. Each rehearsal adds one, because a retry never sees the same time. */
  #rehearsedMs = 0;
  /** The end of the last call in each line. */
  readonly #lastCalls = new Map<string, Promise<unknown>>();

  constructor(classes: Readonly<Record<string, ObjectClass>>, options: TestWorldOptions = {}) {
    this.#objectIds = options.objectIds ?? "Exact";
    this.namespace = options.namespace ?? "default";
    for (const [name, target] of Object.entries(classes)) {
      this.#classes.set(name, {
        methods: callableMethods(target),
        handlers: classHandlers(target, this),
        rehearsals: classHandlers(target, this, () => Promise.resolve()),
        warnings: classWarnings(target),
      });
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
      read: (ref, options) => this.read(ref, options),
      readEntry: (ref, key) => this.readEntry(ref, key),
      write: (ref, batch) => this.write(ref, batch),
      delete: (ref) => this.delete(ref),
      invoke: (ref, method, payload) => acting.run(actor, () => this.invoke(ref, method, payload)),
      send: (ref, method, payload) => acting.run(actor, () => this.send(ref, method, payload)),
      refusalOf: (ref, method) => this.refusalOf(ref, method),
      signUpload: (ref, key, wish) => this.signUpload(ref, key, wish),
      signDownload: (ref, key, name) => this.signDownload(ref, key, name),
      log: (level, message, ref) => this.log(level, message, ref),
      warn: (message, ref) => this.warn(message, ref),
    };
    return { object: (cls, id) => new ObjectProxy(ObjectRef.from(cls, 0, id), world) };
  }

  async read(ref: ObjectRef, options?: ReadOptions): Promise<ObjectState | undefined> {
    const withoutRows = options?.withoutRows === true;
    return await Promise.resolve(this.#objects.read(this.#keyOf(ref), withoutRows));
  }

  async readEntry(ref: ObjectRef, key: string): Promise<EntryState> {
    return await Promise.resolve(this.#objects.readEntry(this.#keyOf(ref), key));
  }

  async listEntries(ref: ObjectRef, range: EntryRange): Promise<EntryPage> {
    return await Promise.resolve(this.#objects.list(this.#keyOf(ref), range));
  }

  async write(ref: ObjectRef, batch: Batch): Promise<void> {
    this.#objects.write(this.#keyOf(ref), batch);
    this.#queue(ref, batch.later ?? []);
    await Promise.resolve();
  }

  async delete(ref: ObjectRef, expectedVersion?: bigint): Promise<void> {
    this.#objects.delete(this.#keyOf(ref), expectedVersion);
    await Promise.resolve();
  }

  listSteps(_ref: ObjectRef, callId: string): Promise<ReadonlyMap<string, Uint8Array>> {
    return Promise.resolve(new Map(this.#durable.get(callId)?.steps));
  }

  recordStep(
    _ref: ObjectRef,
    callId: string,
    name: string,
    result: Uint8Array,
  ): Promise<{ readonly isCancelled: boolean }> {
    this.#durable.get(callId)?.steps.set(name, result);
    return Promise.resolve({ isCancelled: false });
  }

  seal(): Promise<Sealed> {
    return Promise.resolve("unsupported");
  }

  signUpload(ref: ObjectRef, key: string, wish: UploadWish): Promise<Upload> {
    return Promise.resolve(memoryUpload(ref, key, wish));
  }

  signDownload(ref: ObjectRef, key: string, name: string): Promise<string | undefined> {
    return Promise.resolve(memoryUrl(ref, key, name));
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
   * then, the earliest first, and those that they cause. A failed call throws. Only a durable one
   * is retried, and it throws when its failure is final.
   */
  async pass(ms = 0): Promise<void> {
    const untilMs = this.#passedMs + ms;
    for (;;) {
      const [next] = [...this.#later].toSorted(([, a], [, b]) => a.atMs - b.atMs);
      if (next === undefined || next[1].atMs > untilMs) break;
      const [name, { atMs, run }] = next;
      this.#later.delete(name);
      this.#advanceTo(atMs);
      await run();
    }
    this.#advanceTo(untilMs);
  }

  /** While a durable method is retried, time passes until it has a result. */
  async invoke(ref: ObjectRef, method: string, payload: unknown, key?: string): Promise<unknown> {
    const argument = encodeArgument(payload, method, (message) => this.warn(message, ref));
    const id = key ?? crypto.randomUUID();
    const call: TestCall = { ...argument, ref, method, id, caller: this.#callerFor(ref.cls) };
    const isNested = holding.getStore() !== undefined;
    try {
      const durable = this.#durableCallOf(call);
      if (durable === undefined) return await this.#inTurn(ref, () => this.#call(call));
      return await this.#awaitDurable(call, durable, isNested);
    } catch (cause: unknown) {
      if (!isNested || isOaaSError(cause) || isUndecided(cause)) throw cause;
      throw new FailedCall(errorMessage(cause), { cause });
    }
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
      const run = (): Promise<unknown> => this.#deliver(call, caller);
      this.#later.set(place, { atMs: this.#passedMs + afterMs, run });
    }
  }

  #advanceTo(passedMs: number): void {
    this.#passedMs = Math.max(this.#passedMs, passedMs);
  }

  /** Makes a sent call or an alarm. */
  async #deliver(target: TargetCall, caller: Caller | undefined): Promise<void> {
    const { fn: method, key: id, payload, options = {} } = target;
    const ref = ObjectRef.from(target.ref.class, target.ref.partition, target.ref.object);
    const call: TestCall = { ref, method, id, payload, options, caller };
    const durable = this.#durableCallOf(call);
    if (durable === undefined) await this.#inTurn(ref, () => this.#call(call));
    else this.#schedule(call, durable, () => durable.result());
  }

  /** Finds or accepts the call; undefined if its method is not durable. */
  #durableCallOf(call: TestCall): MemoryDurableCall | undefined {
    const { ref, method, id } = call;
    if (!durableOf(this.#classes.get(ref.cls)?.methods.get(method) ?? {})) return undefined;
    const durable =
      this.#durable.get(id) ??
      new MemoryDurableCall({
        method,
        passedMs: () => this.#passedMs,
        run: (run) => this.#call(call, run),
        log: (level, message) => this.log(level, message, ref),
      });
    this.#durable.set(id, durable);
    return durable;
  }

  /** Leaves the attempts of a durable call to `pass`. */
  #schedule(call: TestCall, durable: MemoryDurableCall, onEnd?: () => void): void {
    const { dueMs } = durable;
    if (dueMs === undefined) {
      onEnd?.();
      return;
    }
    const run = async (): Promise<void> => {
      await this.#inTurn(call.ref, () => durable.attempt());
      this.#schedule(call, durable, onEnd);
    };
    this.#later.set(call.id, { atMs: dueMs, run });
  }

  /** A test waits until the call ends. A method waits only as long as a call may take. */
  async #awaitDurable(
    call: TestCall,
    durable: MemoryDurableCall,
    isNested: boolean,
  ): Promise<unknown> {
    const endMs = this.#passedMs + (isNested ? DEFAULT_FUNCTION_TIMEOUT_MS : Infinity);
    for (;;) {
      await this.#inTurn(call.ref, () => durable.attempt());
      const { dueMs } = durable;
      if (dueMs === undefined) return durable.result();
      // Other calls cannot run while a method waits, because it holds their line.
      if (isNested) this.#advanceTo(Math.min(dueMs, endMs));
      else await this.pass(dueMs - this.#passedMs);
      if (dueMs <= endMs) continue;
      this.#schedule(call, durable);
      throw notNow(`${call.method} on ${call.ref} has no result yet and is still being retried`);
    }
  }

  /** A call within a package keeps its caller; another package sees the calling class. */
  #callerFor(target: string): Caller | undefined {
    const { cls, caller } = acting.getStore() ?? {};
    const isKept = cls === undefined || packageOf(cls) === packageOf(target);
    return isKept ? caller : this.#classCaller(cls);
  }

  #classCaller(cls: string): Caller {
    return frozenCaller(classPrincipal(this.namespace, cls));
  }

  async #inTurn(ref: ObjectRef, run: () => Promise<unknown>): Promise<unknown> {
    const key = this.#keyOf(ref);
    const held = holding.getStore();
    if (held?.has(key) === true) throw new Error(`${key} is in a call that waits for this one`);
    // Calls from outside run one at a time, so that none waits for what another one holds.
    const line = held === undefined ? "" : key;
    const before = this.#lastCalls.get(line) ?? Promise.resolve();
    const call = before.then(() => holding.run(new Set([...(held ?? []), key]), run));
    this.#lastCalls.set(
      line,
      call.catch(() => undefined),
    );
    return await call;
  }

  async #call(
    { ref, method, id, payload, options = {}, caller }: TestCall,
    durableRun?: DurableRun,
  ): Promise<unknown> {
    const known = this.#classes.get(ref.cls);
    const handler = (durableRun?.isRehearsal === true ? known?.rehearsals : known?.handlers)?.[
      method
    ];
    if (known === undefined || handler === undefined)
      throw new Error(this.#missing(ref.cls, method));
    for (const message of known.warnings) this.warn(message, ref);
    const timeoutMs = timeoutOf(known.methods.get(method) ?? {});
    const call: Invocation = {
      class: ref.cls,
      function: method,
      partition: ref.partition,
      object: ref.id,
      caller,
      id,
      durable: durableRun?.durable,
      options,
      payload,
      signal: new AbortController().signal,
      remainingMs: callTimeoutOf(timeoutMs, DEFAULT_FUNCTION_TIMEOUT_MS),
    };
    const run = async () => await runFor(NO_HEADERS, () => handler(call), { caller });
    try {
      const answer = await withShiftedDate(
        () => this.#passedMs + this.#rehearsedMs,
        () => acting.run({ cls: ref.cls, caller }, run),
      );
      return decodePayload(String(answer.payload), answer.headers);
    } catch (cause: unknown) {
      const isOurs = cause instanceof FunctionError && cause.code === "APP_ERROR";
      throw isOurs ? new OaaSError(cause.message, { cause }) : cause;
    } finally {
      if (durableRun?.isRehearsal === true) this.#rehearsedMs += 1;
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
