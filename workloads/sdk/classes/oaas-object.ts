// Base class of what authors write, and the proxy through which one object reaches another.
import { SYSTEM_ENTRY } from "#api/workload/code.ts";

import type { Caller } from "../caller.ts";
import type { Later, When } from "./later.ts";
import { ObjectRef } from "./object-ref.ts";
import { parseEntry, setOf } from "./state.ts";
import { encodeValue } from "./values.ts";
import type { LogLevel, World } from "./world.ts";

/** What an object is given for the time of one call. */
export interface Binding {
  readonly ref: ObjectRef;
  readonly world: World;
  readonly caller: Caller | undefined;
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

/** The name "caller" as a pattern, because an index signature takes no literal. */
type CallerKey = `caller${string}` & `${string}caller`;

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
  readonly [name: CallerKey]: [this] extends [unknown] ? any : Caller | undefined;

  static {
    Object.defineProperty(this.prototype, "caller", {
      configurable: true,
      get(this: object): Caller | undefined {
        return bindings.get(this)?.caller;
      },
      // A constructor that assigns `this.caller` makes a field. In a method this throws.
      set(this: object, value: unknown): void {
        const field = { value, writable: true, enumerable: true, configurable: true };
        Object.defineProperty(this, "caller", field);
      },
    });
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

  /** The value of an entry; undefined if there is none. */
  async get(key: string): Promise<unknown> {
    const stored = await this.#world.read(this.ref);
    return stored === undefined ? undefined : parseEntry(stored, key);
  }

  async getRaw(key: string): Promise<Uint8Array | undefined> {
    return (await this.#world.read(this.ref))?.entries.get(key);
  }

  /** Entries of one version of the object, by name. */
  async getMany(...keys: readonly string[]): Promise<Readonly<Record<string, unknown>>> {
    const all = await this.getAll();
    return Object.fromEntries(keys.map((key) => [key, all[key]]));
  }

  async getAll(): Promise<Readonly<Record<string, unknown>>> {
    const stored = await this.#world.read(this.ref);
    if (stored === undefined) return {};
    const keys = [...stored.entries.keys()].filter((key) => key !== SYSTEM_ENTRY);
    return Object.fromEntries(keys.map((key) => [key, parseEntry(stored, key)]));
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
}
