// Base class of what authors write, and the proxy through which one object reaches another.
import { SYSTEM_ENTRY } from "#api/workload/oaas/classes/code.ts";

import type { Caller } from "../../caller.ts";
import type { Key } from "../errors.ts";
import { OaaSError } from "../errors.ts";
import type { Files } from "./files.ts";
import { filesOf } from "./files.ts";
import type { Later, When } from "./deferred-effects.ts";
import { ObjectRef } from "./object-ref.ts";
import { readFields, readKeys } from "./proxy-reads.ts";
import { parseEntry, setOf } from "../state/state.ts";
import type { Step } from "./step.ts";
import { encodeValue } from "../state/values.ts";
import type { LogLevel, World } from "./world.ts";

/** What an object is given for the time of one call. */
export interface Binding {
  readonly ref: ObjectRef;
  readonly world: World;
  readonly caller: () => Caller | undefined;
  /** Undefined for a call that has no id, until the method reads it and gets a random one. */
  callId: string | undefined;
  readonly step: Step;
  /** What is written with the state; undefined where there is none. */
  readonly later: Later | undefined;
}

const bindings = new WeakMap<object, Binding>();

/** Gives an object its name and what it reaches. */
export function bind(object: object, binding: Binding): void {
  bindings.set(object, binding);
}

function bindingOf(object: object): Binding {
  const binding = bindings.get(object);
  if (binding === undefined) {
    throw new Error("ref, object() and log() are available in methods, not in the constructor");
  }
  return binding;
}

function laterOf(object: object, action: string): Later {
  const { later } = bindingOf(object);
  if (later !== undefined) return later;
  throw new Error(`${action} is written with the state, and a stateless method has none`);
}

/**
 * Defines a member that a subclass may replace with its own. It is undefined in the constructor,
 * and a constructor that assigns it makes a field. In a method an assignment throws.
 */
function defineReplaceable(
  prototype: object,
  name: string,
  read: (binding: Binding, object: object) => unknown,
): void {
  Object.defineProperty(prototype, name, {
    configurable: true,
    get(this: object): unknown {
      const binding = bindings.get(this);
      return binding === undefined ? undefined : read(binding, this);
    },
    set(this: object, value: unknown): void {
      const field = { value, writable: true, enumerable: true, configurable: true };
      Object.defineProperty(this, name, field);
    },
  });
}

/**
 * An object whose own fields are its durable state. A field is declared with its initial value and
 * is one entry of the object. It holds JSON, Date, Map, Set, bigint or Uint8Array, at any depth.
 */
export class OaaSObject {
  /**
   * `this.caller`: on whose behalf the method runs. Undefined for an anonymous caller, in a class
   * without rules, and in the constructor.
   *
   * @NOTE A subclass may have its own `caller`, of any kind and type. A declared member would
   * forbid that, so this is an index signature. Its type is `any` where members are checked against
   * it, and `Caller | undefined` inside methods, where the condition on `this` stays unresolved.
   */
  // eslint-disable-next-line @typescript-eslint/no-explicit-any -- see the note
  readonly [name: Key<"caller">]: [this] extends [unknown] ? any : Caller | undefined;

  /**
   * `this.step(name, fn, options)` of a durable method stores the result or OaaSError of `fn`, so
   * that a retry of the call gets the same without running it. A crash can come between the effect
   * and its record, so `fn` gets an idempotency key that is the same in every attempt. Each step of
   * a call needs its own name. A subclass may have its own `step`, as with `caller`.
   *
   * With the compiler option noUncheckedIndexedAccess or noPropertyAccessFromIndexSignature, put
   * `declare step: Step;` into the class.
   */
  // eslint-disable-next-line @typescript-eslint/no-explicit-any -- subclasses may redeclare it
  readonly [name: Key<"step">]: [this] extends [unknown] ? any : Step;

  /**
   * `this.callId`: the id of the running call, which is the same in every attempt. A subclass may
   * have its own `callId`, as with `caller`.
   */
  // eslint-disable-next-line @typescript-eslint/no-explicit-any -- subclasses may redeclare it
  readonly [name: Key<"callId">]: [this] extends [unknown] ? any : string;

  /**
   * `this.files`: uploads and URLs for the fields that are declared as keys of type File. A
   * subclass may have its own `files`, as with `caller`.
   */
  // eslint-disable-next-line @typescript-eslint/no-explicit-any -- subclasses may redeclare it
  readonly [name: Key<"files">]: [this] extends [unknown] ? any : Files;

  static {
    const { prototype } = this;
    defineReplaceable(prototype, "caller", ({ caller }) => caller());
    defineReplaceable(prototype, "step", ({ step }) => step);
    defineReplaceable(prototype, "callId", (binding) => (binding.callId ??= crypto.randomUUID()));
    defineReplaceable(prototype, "files", ({ ref, world }, object) => filesOf(object, ref, world));
  }

  /** The name of this object. */
  get ref(): ObjectRef {
    return bindingOf(this).ref;
  }

  /** Another object, by its name or the text of it. */
  object(ref: ObjectRef | string): ObjectProxy {
    const { world, later } = bindingOf(this);
    return new ObjectProxy(typeof ref === "string" ? ObjectRef.parse(ref) : ref, world, later);
  }

  /**
   * Schedules a call of a method of this object; the alarm survives restarts. It is set with the
   * state when the running method ends; a new one for the same method replaces it.
   */
  setAlarm(method: string, when: When, payload?: unknown): void {
    laterOf(this, "setAlarm").setAlarm(method, payload, when);
  }

  /** Takes the alarm of a method back. */
  cancelAlarm(method: string): void {
    laterOf(this, "cancelAlarm").cancelAlarm(method);
  }

  /**
   * Deletes this object and its alarms when the running method returns, unless it throws. Calls
   * that the method sends are still made.
   */
  destroy(): void {
    laterOf(this, "destroy").destroy();
  }

  /** Writes a line to the log of the function, with this object's name. */
  log(level: LogLevel, message: string): void {
    const { ref, world } = bindingOf(this);
    world.log(level, message, ref);
  }
}

/** Reads, writes and calls another object. The raw forms take and return bytes. */
export class ObjectProxy {
  readonly ref: ObjectRef;
  readonly #world: World;
  readonly #later: Later | undefined;

  /** With `later` what is sent waits there for the end of the method that sends. */
  constructor(ref: ObjectRef, world: World, later?: Later) {
    this.ref = ref;
    this.#world = world;
    this.#later = later;
  }

  /** The value of an entry; undefined if there is none. A row is the entry "table/key". */
  async get(key: string): Promise<unknown> {
    return await this.#read(["get", key], async () => {
      const stored = await readKeys(this.#world, this.ref, [key]);
      return stored === undefined ? undefined : parseEntry(stored, key);
    });
  }

  /** The object that a reference of this one names; undefined if it is unset, null or hidden. */
  async follow(reference: string): Promise<ObjectProxy | undefined> {
    const name = (await this.get(reference)) ?? undefined;
    if (name === undefined) return undefined;
    if (typeof name !== "string") {
      throw new OaaSError(`entry ${reference} of ${this.ref.toString()} is not a reference`);
    }
    return new ObjectProxy(ObjectRef.parse(name), this.#world, this.#later);
  }

  async getRaw(key: string): Promise<Uint8Array | undefined> {
    return await this.#read(["getRaw", key], async () => {
      return (await readKeys(this.#world, this.ref, [key]))?.entries.get(key);
    });
  }

  /** Entries of one version of the object, by name. */
  async getMany(...keys: readonly string[]): Promise<Readonly<Record<string, unknown>>> {
    const values = await this.#read(["getMany", ...keys], async () => {
      const stored = await readKeys(this.#world, this.ref, keys);
      const valueOf = (key: string): unknown =>
        stored === undefined || key === SYSTEM_ENTRY ? undefined : parseEntry(stored, key);
      return Object.fromEntries(keys.map((key) => [key, valueOf(key)]));
    });
    // A recorded value lacks the keys of missing entries.
    return { ...Object.fromEntries(keys.map((key) => [key, undefined])), ...values };
  }

  /** All entries except tables. */
  async getAll(): Promise<Readonly<Record<string, unknown>>> {
    return await this.#read(["getAll"], async () => {
      const stored = await readFields(this.#world, this.ref);
      if (stored === undefined) return {};
      return Object.fromEntries(
        [...stored.entries.keys()].map((key) => [key, parseEntry(stored, key)]),
      );
    });
  }

  async set(key: string, value: unknown): Promise<void> {
    await this.setMany({ [key]: value });
  }

  async setRaw(key: string, value: Uint8Array): Promise<void> {
    await this.#world.write(this.ref, { set: { [key]: value } });
  }

  /** Writes these entries in one step. */
  async setMany(values: Readonly<Record<string, unknown>>): Promise<void> {
    const warn = (message: string): void => this.#world.warn(message, this.ref);
    const encoded = Object.entries(values).map(
      ([key, value]) => [key, encodeValue(value, `entry ${key}`, { warn })] as const,
    );
    await this.#world.write(this.ref, setOf(new Map(encoded)));
  }

  /** Deletes the object and its alarms. In the object's own method this is `destroy()`. */
  async delete(): Promise<void> {
    await this.#world.delete(this.ref);
  }

  /** Calls a method and waits for its answer. It happens once, however often it has to be sent. */
  async invoke(name: string, payload?: unknown): Promise<unknown> {
    return await this.#world.invoke(this.ref, name, payload);
  }

  /**
   * Has a method called and does not wait for it. From a method with state the call is written with
   * that state when the method ends, so that both happen or neither does; `when` delays it.
   */
  async send(name: string, payload?: unknown, when?: When): Promise<void> {
    if (this.#later !== undefined) this.#later.send(this.ref, name, payload, when);
    else if (when === undefined) await this.#world.send(this.ref, name, payload);
    else
      throw new Error("a delayed call is written with the state, and a stateless method has none");
  }

  #read<T>(query: readonly string[], read: () => Promise<T>): Promise<T> {
    return this.#world.remember?.(this.ref, query, read) ?? read();
  }
}
