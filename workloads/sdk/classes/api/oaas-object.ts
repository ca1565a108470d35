// The base class of all classes, and the proxy through which one object reaches another.
import { SYSTEM_ENTRY } from "#api/workload/oaas/classes/code.ts";

import type { Caller } from "../../caller.ts";
import { bindingOf, findBinding, type Binding } from "./binding.ts";
import { OaaSError, type Key } from "../errors.ts";
import { filesOf, type Files } from "./files.ts";
import type { Later, Sender, SendOptions, When } from "./deferred-effects.ts";
import { ObjectRef } from "./object-ref.ts";
import { readFields, readKeys } from "./proxy-reads.ts";
import { samePromise } from "./same-promise.ts";
import { parseEntry, setOf } from "../state/state.ts";
import type { Step } from "./step.ts";
import { encodeValue, isPlainObject } from "../state/values.ts";
import type { LogLevel, World } from "./world.ts";

const KEY_WITH_STATE =
  "only a stateless method gives an idempotencyKey: other sends take effect once without it";

/** The keys of an object of options that are not known. Classes run without a type check. */
function otherKeys(options: unknown, known: readonly string[]): readonly string[] {
  return isPlainObject(options) ? Object.keys(options).filter((key) => !known.includes(key)) : [];
}

function laterOf(object: object, action: string): Later {
  const { later, workflow } = bindingOf(object);
  if (later !== undefined) return later;
  workflow?.refuseState(action);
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
      const binding = findBinding(this);
      return binding === undefined ? undefined : read(binding, this);
    },
    set(this: object, value: unknown): void {
      const field = { value, writable: true, enumerable: true, configurable: true };
      Object.defineProperty(this, name, field);
    },
  });
}

/**
 * The base of every class. The fields of an object are its durable state: they are loaded before a
 * method runs, and their changes are stored atomically when it returns.
 *
 * Declare each field with its initial value. A field holds JSON, Date, Map, Set, bigint or
 * Uint8Array, at any depth. A call fails and writes nothing if it assigns an undeclared field,
 * changes the JSON type of a field, or leaves a value that cannot be stored, such as NaN.
 *
 * The members below work only in methods. In the constructor, `caller`, `step`, `callId`, `files`
 * and `erase` are undefined, and the others throw. A subclass may declare its own member under one
 * of these five names, which then hides the one described here.
 *
 * @example
 * ```ts
 * import { method, OaaSObject } from "oaas";
 *
 * export default class Cart extends OaaSObject {
 *   items: Record<string, number> = {};
 *
 *   @method()
 *   add({ sku, count = 1 }: { sku: string; count?: number }) {
 *     this.items[sku] = (this.items[sku] ?? 0) + count;
 *     return this.items;
 *   }
 * }
 * ```
 */
export class OaaSObject {
  // @NOTE A subclass may have its own member under the next five names, of any kind or type.
  // Declared members would forbid that, so these are index signatures. Their type is `any` where
  // members are checked against them, and the real type inside methods, where the condition on
  // `this` stays unresolved.

  /**
   * `this.caller` is the caller on whose behalf the method runs. It is undefined for an anonymous
   * caller and in a class without rules.
   *
   * @example
   * ```ts
   * import { method, OaaSError, OaaSObject } from "oaas";
   *
   * export default class Ticket extends OaaSObject {
   *   owner = "";
   *
   *   @method()
   *   claim() {
   *     if (this.caller === undefined) throw new OaaSError("sign in first");
   *     this.owner = this.caller.id;
   *   }
   * }
   * ```
   */
  // eslint-disable-next-line @typescript-eslint/no-explicit-any -- see the note
  readonly [name: Key<"caller">]: [this] extends [unknown] ? any : Caller | undefined;

  /**
   * `this.step(name, run, options)` runs an effect of a durable method and stores its result. A
   * retry of the call gets that result without running the step again. A pod can fail between the
   * effect and its record, so `run` gets an idempotency key that is the same in every attempt.
   *
   * The step rejects with the error of `run`. An {@link OaaSError} is stored and thrown in every
   * attempt. If any other error leaves the method, the call is retried and the step runs again. A
   * step also rejects if the method is not durable, if the call has used its name before, or with a
   * TimeoutError after its timeout.
   *
   * With the compiler option noUncheckedIndexedAccess or noPropertyAccessFromIndexSignature, put
   * `declare step: Step;` into the class.
   *
   * @example
   * ```ts
   * import { method, OaaSObject } from "oaas";
   *
   * declare function charge(cents: number, idempotencyKey: string): Promise<string>;
   *
   * export default class Order extends OaaSObject {
   *   receipt = "";
   *
   *   @method({ durable: true })
   *   async pay(cents: number) {
   *     this.receipt = await this.step("charge", (key) => charge(cents, key), { attempts: 3 });
   *   }
   * }
   * ```
   */
  // eslint-disable-next-line @typescript-eslint/no-explicit-any -- subclasses may redeclare it
  readonly [name: Key<"step">]: [this] extends [unknown] ? any : Step;

  /**
   * `this.callId` is the id of the running call, which is the same in every attempt. A call that
   * has neither an idempotency key nor a stored record gets a random id.
   */
  // eslint-disable-next-line @typescript-eslint/no-explicit-any -- subclasses may redeclare it
  readonly [name: Key<"callId">]: [this] extends [unknown] ? any : string;

  /**
   * `this.files` signs uploads and download URLs for the fields that the package declares as keys
   * of type File. Such a field holds the name of a blob or null; the bytes never pass through the
   * method.
   *
   * @example
   * ```ts
   * import { method, OaaSObject, type UploadWish } from "oaas";
   *
   * export default class Profile extends OaaSObject {
   *   picture: string | null = null;
   *
   *   @method({ readonly: true })
   *   async beginUpload(wish: UploadWish) {
   *     return await this.files.upload("picture", wish);
   *   }
   *
   *   @method()
   *   async finishUpload(name: string) {
   *     await this.files.set("picture", name);
   *   }
   * }
   * ```
   */
  // eslint-disable-next-line @typescript-eslint/no-explicit-any -- subclasses may redeclare it
  readonly [name: Key<"files">]: [this] extends [unknown] ? any : Files;

  /**
   * `this.erase()` removes this object with its calls, results and files when the running method
   * returns, unless it throws. Its id then answers `ERASED` until `oaas object release` frees it.
   * Sends without a delay are still made. It throws where `destroy` does, and fails the call on Mst
   * and under `deferNewFormats`.
   *
   * @example
   * ```ts
   * import { method, OaaSObject } from "oaas";
   *
   * export default class User extends OaaSObject {
   *   @method()
   *   async forget() {
   *     await this.object(`shop.Cart/0/${this.ref.id}`).send("forget");
   *     this.erase();
   *   }
   * }
   * ```
   */
  // eslint-disable-next-line @typescript-eslint/no-explicit-any -- subclasses may redeclare it
  readonly [name: Key<"erase">]: [this] extends [unknown] ? any : () => void;

  /** Only a type, by which `Remote` tells inherited members from a class's own. @internal */
  declare readonly "~base"?: OaaSObject;

  static {
    const { prototype } = this;
    defineReplaceable(prototype, "caller", ({ caller }) => caller());
    defineReplaceable(prototype, "step", ({ step }) => step);
    defineReplaceable(prototype, "callId", (binding) => (binding.callId ??= crypto.randomUUID()));
    defineReplaceable(prototype, "files", ({ ref, world }, object) => filesOf(object, ref, world));
    defineReplaceable(prototype, "erase", (_, object) => () => laterOf(object, "erase").erase());
  }

  /** `this.ref` is the address of this object. */
  get ref(): ObjectRef {
    return bindingOf(this).ref;
  }

  /**
   * Returns a proxy that reads, writes and calls another object, which need not exist yet. Throws
   * {@link OaaSError} if a string is not of the form "class/partition/id".
   */
  object(ref: ObjectRef | string): ObjectProxy {
    const binding = bindingOf(this);
    const target = typeof ref === "string" ? ObjectRef.parse(ref) : ref;
    return new ObjectProxy(target, binding.world, binding.later ?? binding.workflow);
  }

  /**
   * Schedules a call of a method of this object. The alarm is stored with the state when the
   * running method returns, and survives restarts. It replaces an earlier alarm for the same
   * method.
   *
   * Throws {@link OaaSError} for an invalid time. Throws an Error in a stateless method, after
   * `destroy()`, and after the method has returned. The running call fails if it is readonly or if
   * the class has no such method.
   *
   * @example
   * ```ts
   * import { method, OaaSObject } from "oaas";
   *
   * export default class Session extends OaaSObject {
   *   @method()
   *   touch() {
   *     this.setAlarm("expire", { after: 30 * 60_000 });
   *   }
   *
   *   @method()
   *   expire() {
   *     this.destroy();
   *   }
   * }
   * ```
   */
  setAlarm(method: string, when: When, payload?: unknown): void {
    laterOf(this, "setAlarm").setAlarm(method, payload, when);
  }

  /**
   * Removes the alarm of a method, if there is one, when the running method returns. Throws in a
   * stateless method and after the method has returned.
   */
  cancelAlarm(method: string): void {
    laterOf(this, "cancelAlarm").cancelAlarm(method);
  }

  /**
   * Deletes this object and its alarms when the running method returns, unless it throws. Calls
   * that the method sends are still made. Throws in a stateless method and after the method has
   * returned.
   */
  destroy(): void {
    laterOf(this, "destroy").destroy();
  }

  /**
   * `this.log(level, message)` writes a line with the address of this object to the log of the
   * class, which `oaas logs` prints. In a test, the line goes to `lines` of the {@link TestWorld}.
   *
   * @example
   * ```ts
   * import { method, OaaSObject } from "oaas";
   *
   * export default class Door extends OaaSObject {
   *   @method()
   *   open() {
   *     this.log("info", `opened by ${this.caller?.id ?? "an anonymous caller"}`);
   *   }
   * }
   * ```
   */
  log(level: LogLevel, message: string): void {
    const { ref, world } = bindingOf(this);
    world.log(level, message, ref);
  }
}

/**
 * Reads, writes and calls another object. `this.object(...)` and `TestWorld.object` return one.
 *
 * Every method rejects if the class does not exist, if access is denied, or if the object stays
 * unreachable until the calling method times out. Reads and writes reach the stored entries
 * directly: they run no method and do not wait for one. A write takes effect at once, and stays if
 * the calling method fails afterwards. In `TestWorld`, a read of an unknown class finds nothing.
 *
 * @example
 * ```ts
 * import { method, OaaSObject } from "oaas";
 *
 * export default class Order extends OaaSObject {
 *   @method()
 *   async place(sku: string) {
 *     await this.object(`shop.Stock/0/${sku}`).invoke("take", 1);
 *     await this.object("shop.Mail/0/anna").send("remind", sku, { after: 86_400_000 });
 *   }
 * }
 * ```
 */
export class ObjectProxy {
  /** The address of the object. */
  readonly ref: ObjectRef;
  readonly #world: World;
  readonly #sender: Sender | undefined;

  /** Without `sender`, sends go to their target at once. @internal */
  constructor(ref: ObjectRef, world: World, sender?: Sender) {
    this.ref = ref;
    this.#world = world;
    this.#sender = sender;
  }

  /**
   * Returns the value of an entry; undefined if the entry or the object does not exist. A row of a
   * table is the entry "table/key". Rejects if the entry is not JSON.
   */
  async get(key: string): Promise<unknown> {
    return await this.#read(["get", key], async () => {
      const stored = await readKeys(this.#world, this.ref, [key]);
      return stored === undefined ? undefined : parseEntry(stored, key);
    });
  }

  /**
   * Returns the object that a reference of this object names; undefined if the reference is unset,
   * null or hidden. Rejects with {@link OaaSError} if the entry is not an address.
   */
  async follow(reference: string): Promise<ObjectProxy | undefined> {
    const name = (await this.get(reference)) ?? undefined;
    if (name === undefined) return undefined;
    if (typeof name !== "string") {
      throw new OaaSError(`entry ${reference} of ${this.ref.toString()} is not a reference`);
    }
    return new ObjectProxy(ObjectRef.parse(name), this.#world, this.#sender);
  }

  /** Returns the bytes of an entry; undefined if the entry or the object does not exist. */
  async getRaw(key: string): Promise<Uint8Array | undefined> {
    return await this.#read(["getRaw", key], async () => {
      return (await readKeys(this.#world, this.ref, [key]))?.entries.get(key);
    });
  }

  /**
   * Returns several entries from the same version of the object. A missing entry is undefined.
   * Rejects if one of them is not JSON.
   */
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

  /**
   * Returns all entries except tables; none if the object does not exist. Rejects if one of them is
   * not JSON.
   */
  async getAll(): Promise<Readonly<Record<string, unknown>>> {
    return await this.#read(["getAll"], async () => {
      const stored = await readFields(this.#world, this.ref);
      if (stored === undefined) return {};
      return Object.fromEntries(
        [...stored.entries.keys()].map((key) => [key, parseEntry(stored, key)]),
      );
    });
  }

  /**
   * Writes one entry, and creates the object if necessary. Rejects if the value cannot be stored,
   * such as NaN or a cycle, or violates the declared type of the key.
   */
  async set(key: string, value: unknown): Promise<void> {
    await this.setMany({ [key]: value });
  }

  /** Like `set`, but stores the bytes as they are instead of encoding a value. */
  async setRaw(key: string, value: Uint8Array): Promise<void> {
    await this.#world.write(this.ref, { set: { [key]: value } });
  }

  /** Like `set`, but writes several entries atomically. Other entries stay unchanged. */
  async setMany(values: Readonly<Record<string, unknown>>): Promise<void> {
    const warn = (message: string): void => this.#world.warn(message, this.ref);
    const encoded = Object.entries(values).map(
      ([key, value]) => [key, encodeValue(value, `entry ${key}`, { warn })] as const,
    );
    await this.#world.write(this.ref, setOf(new Map(encoded)));
  }

  /**
   * Deletes the object and its alarms; a missing object is no error. In a method of the same
   * object, this has the effect of `this.destroy()`.
   */
  async delete(): Promise<void> {
    await this.#world.delete(this.ref);
  }

  /**
   * Calls a method and resolves to its result. The call has an idempotency key, so it takes effect
   * once even if it has to be sent again.
   *
   * Rejects with the method's {@link OaaSError}, or with an Error for any other failure; the called
   * method has then committed nothing. The error's `code` is `LOCK_CONFLICT` if calls wait for each
   * other, `CALL_CYCLE` for a call back into its own chain, and `LIMIT_EXCEEDED` if the call has
   * exceeded a limit, such as that of one write.
   */
  invoke(name: string, payload?: unknown, ...ignored: []): Promise<unknown> {
    for (const option of otherKeys(ignored.at(0), [])) {
      const why = "it takes only the argument, and takes effect once for each call of its caller";
      this.#world.warn(`the nested call of ${name} ignores ${option}: ${why}`, this.ref);
    }
    return samePromise(() => this.#world.invoke(this.ref, name, payload));
  }

  /**
   * Queues a call of a method and does not wait for its result; `when` delays it. The call is
   * stored with the state when the running method returns, so both take effect or neither does. If
   * the called method fails, the call becomes a dead letter.
   *
   * The running call fails if it is readonly, or if the target's class or method does not exist. A
   * workflow stores the call before `send` resolves. So does a stateless method, where `when` is an
   * error. Only a stateless method may give an idempotency key.
   */
  async send(name: string, payload?: unknown, when?: When, options?: SendOptions): Promise<void> {
    const key: unknown = options?.idempotencyKey;
    const hasKey = options !== undefined && "idempotencyKey" in options;
    if (hasKey) this.#sender?.refuse?.(`send of ${name}: ${KEY_WITH_STATE}`);
    const ignored = [
      ...otherKeys(when, ["after", "at"]),
      ...otherKeys(options, ["idempotencyKey"]),
    ];
    for (const option of ignored) {
      const known = "the time takes after or at, and the options after it take idempotencyKey";
      this.#world.warn(`send of ${name} ignores ${option}: ${known}`, this.ref);
    }
    if (hasKey && (typeof key !== "string" || key === "")) {
      throw new Error(`send of ${name}: idempotencyKey must be a text that is not empty`);
    }
    if (this.#sender !== undefined) {
      if (hasKey) throw new Error(`send of ${name}: ${KEY_WITH_STATE}`);
      await this.#sender.send(this.ref, name, payload, when);
    } else if (when === undefined) {
      await this.#world.send(this.ref, name, payload, { key: options?.idempotencyKey });
    } else {
      throw new Error("a delayed call is written with the state, and a stateless method has none");
    }
  }

  #read<T>(query: readonly string[], read: () => Promise<T>): Promise<T> {
    return this.#world.remember?.(this.ref, query, read) ?? read();
  }
}
