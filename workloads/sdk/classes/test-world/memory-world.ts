// Objects in memory, so that a class is tested without a server. It runs the same host and codec as
// the runner, and applies the id rules and write limits of odgm.
import type { Timer } from "#api/oaas/v1alpha1/class-spec.ts";
import type { DurableCalls } from "#api/oaas/v1alpha1/durable-calls.ts";
import type { KeyAliases } from "#api/workload/oaas/calls/derived-keys.ts";
import { parseFields } from "#api/workload/oaas/calls/json-fields.ts";
import { INTERRUPT_FUNCTION } from "#api/workload/oaas/calls/marks.ts";
import { GRANT_RUN } from "#api/workload/oaas/calls/grants.ts";
import { WATCH_OPTION } from "#api/workload/oaas/calls/watch.ts";
import { parseId, type ObjectIds } from "#api/workload/oaas/classes/object-ids.ts";
import type { Seal } from "#workloads/core/grid/call-metadata/index.ts";
import type { ChunkBatch } from "#workloads/core/grid/streams/index.ts";

import type { FeedPage, Membership, PresenceOptions } from "../../client/live-types.ts";
import { ObjectError } from "../../errors.ts";
import type {
  Batch,
  EntryPage,
  EntryRange,
  EntryState,
  LaterCall,
  ObjectState,
} from "../../object-client.ts";
import type { FoundPage, PageRequest } from "../../object-queries.ts";
import type { Answer } from "../../serve.ts";
import { Later } from "../api/deferred-effects.ts";
import { ObjectProxy } from "../api/oaas-object.ts";
import { ObjectRef } from "../api/object-ref.ts";
import { queryIn, type QueryOptions, type QueryPage } from "../api/query.ts";
import type { Upload, UploadWish } from "../api/upload.ts";
import type { AnswerKind, NewsPoll, PolledNews, StoredRecord } from "../api/world.ts";
import type { HostWorld, LogLevel, Queueing, ReadOptions, Sealed, World } from "../api/world.ts";
import type { ObjectClass } from "../host/host.ts";
import { decodeResponse, encodeRequest, HttpAnswer } from "../host/http.ts";
import { newestKeyOf } from "../host/nested/keys.ts";
import { Warnings } from "../host/warnings.ts";
import { ALARM_OPTION } from "../state/alarms.ts";
import { decodePayload, encodeArgument } from "../state/payloads.ts";
import { MemoryCalls } from "./memory-calls.ts";
import { memoryUpload, memoryUrl } from "./memory-files.ts";
import { MemoryGrants, type GrantingCall } from "./memory-grants.ts";
import { errorForMethod, errorForTest, MemoryMethods } from "./memory-methods.ts";
import { MemoryObjects } from "./memory-objects.ts";
import { findInMemory } from "./memory-queries.ts";
import { MemorySends } from "./memory-sends.ts";
import { MemoryStreams } from "./memory-streams.ts";
import { startTimers, type TimersHost } from "./memory-timers.ts";
import { MemoryWatches, resultsOf, type WatchedCall } from "./memory-watches.ts";
import { parseDurableCalls, readDurableCalls } from "./project-settings.ts";
import { actAs, callerFor, classCaller, parseTestCaller, type TestCaller } from "./test-callers.ts";

export type { TestCaller };

/** One line that a method has logged. */
export interface LoggedLine {
  readonly level: LogLevel;
  readonly message: string;
  readonly ref: ObjectRef;
}

/** Settings of a {@link TestWorld}. */
export interface TestWorldOptions {
  /** The id rule of all classes, "Exact" or "Folded". Default "Exact", as for a new class. */
  readonly objectIds?: ObjectIds;
  /** The namespace of the classes, which shows when a class is the caller. Default "default". */
  readonly namespace?: string;
  /**
   * "Hold" if a durable call keeps its object between attempts. Default: as in the oaas.yaml of the
   * project in the working directory, else "Interleave".
   */
  readonly durableCalls?: DurableCalls;
  /** The `timers` of each "package.Class", as oaas.yaml has them. They fire as the time passes. */
  readonly timers?: Readonly<Record<string, readonly Timer[]>>;
}

/**
 * Runs classes in memory, for tests. It applies the same rules for calls, values, ids and limits as
 * the servers. Each durable call runs twice, so a test notices an effect outside of a step. A
 * failed call rejects with the error that the method has thrown.
 *
 * Start a workflow with `send`, and let it run with `pass`; `invoke` advances the time until it has
 * ended. An `http` method is called with a Request.
 *
 * @example
 * ```ts
 * import assert from "node:assert/strict";
 * import { method, OaaSObject, TestWorld } from "oaas";
 *
 * class Counter extends OaaSObject {
 *   count = 0;
 *
 *   @method()
 *   add() {
 *     return ++this.count;
 *   }
 * }
 *
 * const world = new TestWorld({ "demo.Counter": Counter });
 * const counter = world.object("demo.Counter", "a");
 * await counter.send("add");
 * await world.pass();
 * assert.equal(await counter.invoke("add"), 2);
 * ```
 */
export class TestWorld implements HostWorld {
  /** The namespace of the classes. */
  readonly namespace: string;
  /** The lines that methods have logged, and warnings. Each has `level`, `message` and `ref`. */
  readonly lines: LoggedLine[] = [];
  /** A test of a faulty workflow must fail before its own timeout. @internal */
  readonly replayPauseMsMax = 2_000;
  /** @internal */
  readonly patienceMs = 0;
  readonly #objectIds: ObjectIds;
  readonly #objects = new MemoryObjects();
  readonly #methods: MemoryMethods;
  readonly #calls = new MemoryCalls((object) => this.#objects.versionOf(object));
  readonly #clock = this.#calls.clock;
  readonly #sends = new MemorySends(this.#calls, (error) => this.#clock.fail(errorForTest(error)));
  readonly #streams = new MemoryStreams();
  readonly #watches = new MemoryWatches();
  readonly #grants = new MemoryGrants(this.#objects);
  readonly #warnings = new Warnings();

  /**
   * Creates a world without objects. `classes` maps "package.Class" to the class, and must name
   * every class that a method calls. Throws for an invalid `durableCalls` or timer.
   */
  constructor(classes: Readonly<Record<string, ObjectClass>>, options: TestWorldOptions = {}) {
    const durableCalls = parseDurableCalls(
      options.durableCalls ?? readDurableCalls(process.cwd()) ?? "Interleave",
    );
    this.#objectIds = options.objectIds ?? "Exact";
    this.namespace = options.namespace ?? "default";
    this.#methods = new MemoryMethods(classes, { world: this, clock: this.#clock, durableCalls });
    const host: TimersHost = {
      namespace: this.namespace,
      clock: this.#clock,
      refusalOf: (...target) => this.#methods.refusalOf(...target),
      deliver: (queue, call) =>
        this.#sends.add(queue, () => this.#methods.requestOf(call, this.#keyOf(call.ref))),
    };
    startTimers(host, options.timers ?? {});
  }

  /**
   * Replaces the code of these classes, as a deploy does. Objects and pending calls stay. A call
   * that a data pod would park fails with the message of `CODE_CHANGED` when it next runs.
   */
  deploy(classes: Readonly<Record<string, ObjectClass>>): void {
    this.#methods.deploy(classes);
    this.#calls.workflows.recheck();
    this.#watches.changed();
  }

  /**
   * Returns a proxy that reads, writes and calls an object. Throws {@link OaaSError} for an empty
   * class or id. An unknown class fails when a method is called.
   */
  object(cls: string, id: string): ObjectProxy {
    return new ObjectProxy(ObjectRef.from(cls, 0, id), this);
  }

  /**
   * Returns a view whose calls run as this caller; undefined is anonymous. No rules are evaluated.
   * Throws if the id is not of the form "ISSUER:SUBJECT".
   */
  as(who: TestCaller | undefined): Pick<TestWorld, "object" | "watch" | "feed" | "presence"> {
    const actor = { caller: who === undefined ? undefined : parseTestCaller(who) };
    const world: World = {
      read: (ref, options) => this.read(ref, options),
      readEntry: (ref, key) => this.readEntry(ref, key),
      write: (ref, batch) => this.write(ref, batch),
      delete: (ref) => this.delete(ref),
      invoke: (ref, method, payload) => actAs(actor, () => this.invoke(ref, method, payload)),
      send: (...sent) => actAs(actor, () => this.send(...sent)),
      find: (request) => this.find(request),
      refusalOf: (ref, method) => this.refusalOf(ref, method),
      signUpload: (ref, key, wish) => this.signUpload(ref, key, wish),
      signDownload: (ref, key, name) => this.signDownload(ref, key, name),
      log: (level, message, ref) => this.log(level, message, ref),
      warn: (message, ref) => this.warn(message, ref),
    };
    return {
      object: (cls, id) => new ObjectProxy(ObjectRef.from(cls, 0, id), world),
      watch: (...watched) => actAs(actor, () => this.watch(...watched)),
      feed: (...followed) => actAs(actor, () => this.feed(...followed)),
      presence: (...joined) => actAs(actor, () => this.presence(...joined)),
    };
  }

  /**
   * Yields the result of a readonly method, and then each different one, as a client's `watch`
   * does. `next()` runs the method if its object, its queries' classes or its code have changed,
   * and otherwise waits for that. It rejects with the method's error. A stateless method takes any
   * id.
   */
  watch(
    cls: string,
    id: string,
    method: string,
    argument?: unknown,
  ): AsyncGenerator<unknown, void> {
    const watched = this.#watched(ObjectRef.from(cls, 0, id), method, argument, "true");
    return resultsOf(this.#watches.follow(watched));
  }

  /**
   * Yields the pages of the feed that a method grants, as a client's `feed` does. `next()` waits
   * for new rows, and rejects if the method refuses.
   */
  feed(
    cls: string,
    id: string,
    method: string,
    argument?: unknown,
  ): AsyncGenerator<FeedPage<unknown>, void> {
    return this.#grants.feed(this.#granting(ObjectRef.from(cls, 0, id), method, argument));
  }

  /**
   * Returns a membership in the presence that a method grants, as a client's `presence` does. It
   * begins when it is first read, and ends with the loop or when the method refuses. No rate or
   * number of members is limited.
   */
  presence(
    cls: string,
    id: string,
    method: string,
    argument?: unknown,
    options: Omit<PresenceOptions<unknown, unknown>, "onConnection"> = {},
  ): Membership<unknown, unknown> {
    return this.#grants.presence(
      this.#granting(ObjectRef.from(cls, 0, id), method, argument),
      options,
    );
  }

  #granting(ref: ObjectRef, method: string, argument: unknown): GrantingCall {
    const watched = { ...this.#watched(ref, method, argument, GRANT_RUN), followsAll: true };
    const answers: GrantingCall["answers"] = (signal) => this.#watches.follow(watched, signal);
    return { object: this.#keyOf(ref), method, answers };
  }

  /** A watched method, for the caller of this moment. */
  #watched(ref: ObjectRef, method: string, argument: unknown, watchOption: string): WatchedCall {
    const given = encodeArgument(argument, method, (message) => this.warn(message, ref));
    const options = { ...given.options, [WATCH_OPTION]: watchOption };
    const caller = callerFor(this.namespace, ref.cls);
    const watched = { payload: given.payload, options, ref, method, caller, isNested: false };
    const object = this.#keyOf(ref);
    const run = async (): Promise<Answer> => {
      const call = { ...watched, id: crypto.randomUUID() };
      const outcome = await this.#calls.call(this.#methods.requestOf(call, object));
      if ("error" in outcome) throw errorForTest(outcome.error);
      return outcome.answer;
    };
    const isStateless = this.#methods.isStateless(ref.cls, method);
    return { object: isStateless ? undefined : object, run };
  }

  /**
   * Returns the values that the calls of an object have emitted and not withdrawn, call by call.
   */
  emitted(cls: string, id: string): readonly unknown[] {
    return this.#streams.valuesOf(this.#keyOf(ObjectRef.from(cls, 0, id)));
  }

  /**
   * Interrupts the pending workflows of an object, as `oaas calls interrupt` does, and lets them
   * react. Rejects if there is none, and as `pass` does.
   */
  async interrupt(cls: string, id: string): Promise<void> {
    const object = this.#keyOf(ObjectRef.from(cls, 0, id));
    if (this.#calls.interrupt(object) === 0) {
      throw new Error(`${object} has no pending workflow: after a send, await world.pass() first`);
    }
    await this.pass();
  }

  /** @internal */
  awaitNews(ref: ObjectRef, _callId: string, poll: NewsPoll): Promise<PolledNews> {
    return this.#calls.awaitNews(this.#keyOf(ref), poll);
  }

  /** Runs a query as {@link query} does in a method. */
  query<T = Record<string, unknown>>(
    cls: string,
    index: string,
    options: QueryOptions<NoInfer<T>> = {},
  ): Promise<QueryPage<T>> {
    return queryIn(this, cls, index, options);
  }

  /** @internal */
  async find(request: PageRequest): Promise<FoundPage> {
    const objects = this.#objects.names.flatMap((name) => {
      const [{ cls, id }, state] = [ObjectRef.parse(name), this.#objects.read(name, true)];
      return cls === request.class && state !== undefined ? [[id, state] as const] : [];
    });
    const cls = this.#methods.indexed(request.class);
    return await Promise.resolve(findInMemory(request, cls, objects));
  }

  /** @internal */
  emit(ref: ObjectRef, callId: string, batch: ChunkBatch): Promise<void> {
    return Promise.resolve(this.#streams.append(this.#keyOf(ref), callId, batch));
  }

  /** @internal */
  async read(ref: ObjectRef, options?: ReadOptions): Promise<ObjectState | undefined> {
    const withoutRows = options?.withoutRows === true;
    return await Promise.resolve(this.#objects.read(this.#openKeyOf(ref), withoutRows));
  }

  /** @internal */
  async readEntry(ref: ObjectRef, key: string): Promise<EntryState> {
    return await Promise.resolve(this.#objects.readEntry(this.#openKeyOf(ref), key));
  }

  /** @internal */
  async listEntries(ref: ObjectRef, range: EntryRange): Promise<EntryPage> {
    return await Promise.resolve(this.#objects.list(this.#openKeyOf(ref), range));
  }

  /** @internal */
  async write(ref: ObjectRef, batch: Batch): Promise<void> {
    this.#objects.write(this.#openKeyOf(ref), batch);
    this.#queue(ref, batch.later ?? []);
    this.#calls.workflows.objectChanged(this.#keyOf(ref), false);
    this.#watches.changed({ object: this.#keyOf(ref), cls: ref.cls });
    await Promise.resolve();
  }

  /** @internal */
  async delete(ref: ObjectRef, expectedVersion?: bigint): Promise<void> {
    const object = this.#keyOf(ref);
    this.#objects.delete(object, expectedVersion);
    this.#calls.workflows.objectChanged(object, true);
    this.#watches.changed({ object, cls: ref.cls });
    await Promise.resolve();
  }

  /** @internal */
  async erase(ref: ObjectRef): Promise<void> {
    await this.delete(ref);
    this.#calls.erase(this.#keyOf(ref));
    this.#watches.changed({ object: this.#keyOf(ref), cls: ref.cls });
  }

  /** @internal */
  listSteps(ref: ObjectRef, callId: string): Promise<ReadonlyMap<string, Uint8Array>> {
    return Promise.resolve(new Map(this.#calls.findDurable(this.#keyOf(ref), callId)?.steps));
  }

  /** @internal */
  recordStep(
    ref: ObjectRef,
    callId: string,
    name: string,
    result: Uint8Array,
    _signal?: AbortSignal,
    send?: LaterCall,
    earlier?: StoredRecord,
  ): Promise<{ readonly isCancelled: boolean }> {
    const call = this.#calls.findDurable(this.#openKeyOf(ref), callId);
    if (earlier !== undefined) call?.record(earlier.name, earlier.result);
    const isNew = call?.record(name, result);
    if (isNew === true && send !== undefined) this.#queue(ref, [send]);
    return Promise.resolve({ isCancelled: false });
  }

  /** @internal */
  seal(
    ref: ObjectRef,
    _method: string,
    _payload: unknown,
    key: string,
    seal: Seal,
    _signal?: AbortSignal,
    aliases?: KeyAliases,
  ): Promise<Sealed> {
    return Promise.resolve(this.#calls.seal(this.#keyOf(ref), newestKeyOf({ key, aliases }), seal));
  }

  /** @internal */
  signUpload(ref: ObjectRef, key: string, wish: UploadWish): Promise<Upload> {
    return Promise.resolve(memoryUpload(ref, key, wish));
  }

  /** @internal */
  signDownload(ref: ObjectRef, key: string, name: string): Promise<string | undefined> {
    return Promise.resolve(memoryUrl(ref, key, name));
  }

  /** @internal */
  async send(ref: ObjectRef, method: string, payload: unknown, how?: Queueing): Promise<void> {
    const refusal = await this.refusalOf(ref, method);
    if (refusal !== undefined) throw new Error(refusal);
    const later = new Later(ref, this);
    later.send(ref, method, payload, undefined);
    const key = newestKeyOf({ ...how, key: how?.key ?? crypto.randomUUID() });
    this.#queue(
      undefined,
      later.calls.map((one) => ({ ...one, call: one.call && { ...one.call, key } })),
    );
  }

  /** @internal */
  refusalOf(ref: ObjectRef, method: string | undefined): Promise<string | undefined> {
    const id = parseId(this.#objectIds, ref.id);
    const refusal = method === undefined ? undefined : this.#methods.refusalOf(ref.cls, method);
    return Promise.resolve(refusal ?? (id.kind === "ok" ? undefined : id.message));
  }

  /**
   * Advances the time by `ms` milliseconds, also for `Date` in methods. Runs the sends, alarms
   * and workflows that are due by then, the earliest first, and those that they cause. Rejects if
   * one of them fails. Only a durable call is retried, and it causes a rejection when its failure
   * is final.
   */
  async pass(ms = 0): Promise<void> {
    await this.#clock.pass(ms);
  }

  /**
   * Time advances while the call waits for its own retry or for that of the call which holds its
   * object.
   *
   * @internal
   */
  async invoke(
    ref: ObjectRef,
    method: string,
    payload: unknown,
    key?: string,
    _signal?: AbortSignal,
    aliases?: KeyAliases,
    onAnswer?: (kind: AnswerKind) => void,
  ): Promise<unknown> {
    const isNested = this.#calls.isInMethod;
    const argument =
      payload instanceof Request && !isNested
        ? await encodeRequest(payload)
        : encodeArgument(payload, method, (message) => this.warn(message, ref));
    const id = newestKeyOf({ key: key ?? crypto.randomUUID(), aliases });
    const caller = callerFor(this.namespace, ref.cls);
    const call = { ...argument, ref, method, id, caller, isNested };
    const outcome = await this.#calls.call(this.#methods.requestOf(call, this.#keyOf(ref)));
    onAnswer?.(this.#methods.isReadonly(ref.cls, method) ? "readonly" : "kept");
    if ("error" in outcome) throw (isNested ? errorForMethod : errorForTest)(outcome.error);
    if (outcome.answer instanceof HttpAnswer) return decodeResponse(outcome.answer);
    return decodePayload(String(outcome.answer.payload), outcome.answer.headers);
  }

  /** @internal */
  isReadonly(ref: ObjectRef, method: string): Promise<boolean> {
    return Promise.resolve(this.#methods.isReadonly(ref.cls, method));
  }

  /** @internal */
  log(level: LogLevel, message: string, ref: ObjectRef): void {
    this.lines.push({ level, message, ref });
  }

  /** @internal */
  warn(message: string, ref: ObjectRef): void {
    if (this.#warnings.isNew(ref.cls, message)) this.log("warn", message, ref);
  }

  /** The reference with the id as it is stored. Throws for an id that the rule refuses. */
  #stored(ref: ObjectRef): ObjectRef {
    const parsed = parseId(this.#objectIds, ref.id);
    if (parsed.kind === "invalid") throw new ObjectError("INVALID_ARGUMENT", parsed.message, {});
    return ObjectRef.from(ref.cls, ref.partition, parsed.id);
  }

  /** Like `#keyOf`, but throws for an erased object. */
  #openKeyOf(ref: ObjectRef): string {
    const object = this.#keyOf(ref);
    if (this.#calls.erasedAtMs(object) === undefined) return object;
    throw new ObjectError("ERASED", `${object} was erased`, {});
  }

  #keyOf(ref: ObjectRef): string {
    return this.#stored(ref).toString();
  }

  /**
   * Schedules sends and alarms. `sender` is undefined for the sends of the test and of stateless
   * methods, which are unordered.
   */
  #queue(sender: ObjectRef | undefined, calls: readonly LaterCall[]): void {
    const from = sender === undefined ? crypto.randomUUID() : this.#keyOf(sender);
    for (const { name, afterMs, call } of calls) {
      const timer = `${from}\0${name}`;
      this.#clock.cancel(timer);
      if (call === undefined) continue;
      const { fn: method, key: id, payload, options = {} } = call;
      const ref = ObjectRef.from(call.ref.class, call.ref.partition, call.ref.object);
      if (method === INTERRUPT_FUNCTION) {
        this.#calls.interrupt(this.#keyOf(ref), String(parseFields(String(payload))?.["key"]));
        continue;
      }
      const isAlarm = ALARM_OPTION in options;
      const caller = (isAlarm ? classCaller : callerFor)(this.namespace, ref.cls);
      const sent = { ref, method, id, payload, options, caller, isNested: false };
      this.#clock.set(timer, afterMs, () => {
        if (this.#clock.passedMs > (this.#calls.erasedAtMs(from) ?? Infinity)) return;
        const to = this.#keyOf(ref);
        this.#sends.add(isAlarm ? id : `${from}\0${to}`, () => this.#methods.requestOf(sent, to));
      });
    }
  }
}
