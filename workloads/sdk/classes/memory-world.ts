// Objects in memory, so that a class is tested without a server: the same host, versions as the
// grid counts them, calls between classes that the test names.
import { AsyncLocalStorage } from "node:async_hooks";

import { FunctionError, ObjectError } from "../errors.ts";
import type { Batch, LaterCall, ObjectState, TargetCall } from "../object-client.ts";
import type { FunctionHandlers, Invocation } from "../serve.ts";
import { OaaSError } from "./errors.ts";
import { classHandlers } from "./host.ts";
import type { ObjectClass } from "./host.ts";
import { Later } from "./later.ts";
import { ObjectProxy } from "./oaas-object.ts";
import { ObjectRef } from "./object-ref.ts";
import type { LogLevel, World } from "./world.ts";

const TIMEOUT_MS = 30_000;

/** Objects whose calls wait for the one that runs. */
const holding = new AsyncLocalStorage<ReadonlySet<string>>();

/** One line that a method has logged. */
export interface LoggedLine {
  readonly level: LogLevel;
  readonly message: string;
  readonly ref: ObjectRef;
}

/** Classes by wire id, with objects that live as long as this. */
export class TestWorld implements World {
  /** What methods have logged. */
  readonly lines: LoggedLine[] = [];
  readonly #handlers = new Map<string, FunctionHandlers>();
  readonly #objects = new Map<string, ObjectState>();
  /** Calls that wait for their time, by object and name. */
  readonly #later = new Map<string, { readonly atMs: number; readonly call: TargetCall }>();
  #nowMs = 0;
  /** The end of the last call in each line. */
  readonly #lastCalls = new Map<string, Promise<unknown>>();

  constructor(classes: Readonly<Record<string, ObjectClass>>) {
    for (const [name, target] of Object.entries(classes)) {
      this.#handlers.set(name, classHandlers(target, this));
    }
  }

  /** An object of one of the classes, to read, write and call it. */
  object(cls: string, id: string): ObjectProxy {
    return new ObjectProxy(ObjectRef.from(cls, 0, id), this);
  }

  read(ref: ObjectRef): Promise<ObjectState | undefined> {
    return Promise.resolve(this.#objects.get(ref.toString()));
  }

  write(ref: ObjectRef, batch: Batch): Promise<void> {
    const found = this.#objects.get(ref.toString());
    const version = found?.version ?? 0n;
    if (batch.expectedVersion !== undefined && batch.expectedVersion !== version) {
      const message = `${ref}: version is ${version}, not ${batch.expectedVersion}`;
      return Promise.reject(new ObjectError("VERSION_MISMATCH", message, {}));
    }
    const entries = new Map(found?.entries);
    for (const [key, value] of Object.entries(batch.set ?? {})) {
      entries.set(key, typeof value === "string" ? Buffer.from(value) : value);
    }
    for (const key of batch.delete ?? []) entries.delete(key);
    this.#objects.set(ref.toString(), { version: version + 1n, entries });
    this.#queue(ref, batch.later ?? []);
    return Promise.resolve();
  }

  delete(ref: ObjectRef): Promise<void> {
    this.#objects.delete(ref.toString());
    return Promise.resolve();
  }

  send(ref: ObjectRef, method: string, payload: unknown): Promise<void> {
    const later = new Later();
    later.send(ref, method, payload, undefined);
    this.#queue(ref, later.calls);
    return Promise.resolve();
  }

  /**
   * Lets time pass: makes the calls that were sent and are due by then, the earliest first, alarms
   * included, and those that come of them. One that fails is tried no more: its error is thrown.
   */
  async pass(ms = 0): Promise<void> {
    const untilMs = this.#nowMs + ms;
    for (;;) {
      const [next] = [...this.#later].toSorted(([, a], [, b]) => a.atMs - b.atMs);
      if (next === undefined || next[1].atMs > untilMs) break;
      const [name, { atMs, call }] = next;
      this.#later.delete(name);
      this.#nowMs = Math.max(this.#nowMs, atMs);
      const ref = ObjectRef.from(call.ref.class, call.ref.partition, call.ref.object);
      const text = Buffer.from(call.payload).toString();
      await this.invoke(ref, call.fn, text === "" ? undefined : JSON.parse(text));
    }
    this.#nowMs = untilMs;
  }

  #queue(ref: ObjectRef, calls: readonly LaterCall[]): void {
    for (const { name, afterMs, call } of calls) {
      const place = `${ref} ${name}`;
      this.#later.delete(place);
      if (call !== undefined) this.#later.set(place, { atMs: this.#nowMs + afterMs, call });
    }
  }

  async invoke(ref: ObjectRef, method: string, payload: unknown): Promise<unknown> {
    const key = ref.toString();
    const held = holding.getStore();
    if (held?.has(key) === true) throw new Error(`${key} is in a call that waits for this one`);
    // Calls from outside run one at a time, so that none waits for what another one holds.
    const line = held === undefined ? "" : key;
    const before = this.#lastCalls.get(line) ?? Promise.resolve();
    const call = before.then(() => {
      return holding.run(new Set([...(held ?? []), key]), () => this.#call(ref, method, payload));
    });
    this.#lastCalls.set(
      line,
      call.catch(() => undefined),
    );
    return await call;
  }

  log(level: LogLevel, message: string, ref: ObjectRef): void {
    this.lines.push({ level, message, ref });
  }

  async #call(ref: ObjectRef, method: string, payload: unknown): Promise<unknown> {
    const handlers = this.#handlers.get(ref.cls);
    if (handlers === undefined) throw new Error(`the test has no class ${ref.cls}`);
    const handler = handlers[method];
    if (handler === undefined) throw new Error(`${ref.cls} has no method ${method}`);
    const call: Invocation = {
      class: ref.cls,
      function: method,
      partition: ref.partition,
      object: ref.id,
      options: {},
      payload: payload === undefined ? new Uint8Array(0) : Buffer.from(JSON.stringify(payload)),
      signal: new AbortController().signal,
      remainingMs: TIMEOUT_MS,
    };
    try {
      const answer = await handler(call);
      return JSON.parse(String(answer.payload));
    } catch (cause: unknown) {
      const isOurs = cause instanceof FunctionError && cause.code === "APP_ERROR";
      throw isOurs ? new OaaSError(cause.message, { cause }) : cause;
    }
  }
}
