// Values as plain JSON, which every client reads, with a type note beside it that says where the
// JSON stands for something else. A value returns equal, or an error or warning names its path.
//
//   Date        ISO text           Map, Set     array of pairs, array
//   bigint      decimal text       Uint8Array   base64 text (a Buffer keeps its own JSON form)
//   Infinity    null               undefined    null; as a property it is left out
//   ArrayBuffer base64 text
//
// A note is JSON in the shape of the value: {"2":{"at":"Date"}} says that value[2].at is a Date,
// and ["Set",{"0":"bigint"}] is a Set whose first member is a bigint.
//
// `oaas/client` uses this codec in browsers, so it imports none of Node's modules.
import { builtInOf, bytesExpressionOf, encodeBase64 } from "./built-ins.ts";

export { builtInOf };

/** A value as it is stored or sent. `note` is empty if the JSON says everything. */
export interface Encoded {
  readonly json: string;
  readonly note: string;
}

/** How to encode. */
export interface EncodeOptions {
  /** Called for the first part that will not be decoded as an equal value. */
  readonly warn?: (message: string) => void;
  /** Called when a NaN is found, to decide whether it is allowed. By default it is refused. */
  readonly allowsNaN?: () => boolean;
}

/** The note of a value that is plain JSON where a reader might expect other types. */
export const PLAIN_NOTE = "{}";

interface Notes {
  readonly [key: string]: Note;
}
type Note = string | Notes | readonly [type: string, parts: Note];

/** A part that JSON.stringify would not write as it is. */
interface Replaced {
  readonly json: unknown;
  readonly note: Note | undefined;
}

/** Encodes a value, which messages call `name`. Throws for NaN, cycles, promises and blobs. */
export function encodeValue(value: unknown, name: string, options: EncodeOptions = {}): Encoded {
  const encoder = new Encoder(name, options);
  if (typeof value === "function" || typeof value === "symbol") {
    throw new Error(`${name}: ${typeof value} cannot be stored as JSON`);
  }
  const { json, note } = encoder.replace(value) ?? { json: value, note: undefined };
  return {
    json: JSON.stringify(json ?? null),
    note: note === undefined ? "" : JSON.stringify(note),
  };
}

/** Whether a value was made by a literal or Object.create(null), in any realm. */
export function isPlainObject(value: unknown): value is Record<string, unknown> {
  if (typeof value !== "object" || value === null) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

/** Name of the class of an object. */
export function classNameOf(value: object): string {
  const prototype = Object.getPrototypeOf(value) as { readonly constructor?: unknown } | null;
  return typeof prototype?.constructor === "function" ? prototype.constructor.name : "Object";
}

class Encoder {
  readonly #name: string;
  readonly #options: EncodeOptions;
  readonly #path: (string | number)[] = [];
  readonly #ancestors: object[] = [];
  #hasWarned = false;

  constructor(name: string, options: EncodeOptions) {
    this.#name = name;
    this.#options = options;
  }

  /**
   * Returns the JSON form of a value with its note; undefined for plain JSON, which is not copied.
   */
  replace(value: unknown): Replaced | undefined {
    switch (typeof value) {
      case "string":
      case "boolean":
        return undefined;
      case "number":
        if (Number.isFinite(value)) return undefined;
        if (Number.isNaN(value) && this.#options.allowsNaN?.() !== true) {
          throw this.#refusal("is NaN: check the calculation for a missing or non-numeric operand");
        }
        return { json: null, note: String(value) };
      case "bigint":
        return { json: value.toString(), note: "bigint" };
      case "undefined":
        return { json: null, note: "undefined" };
      case "function":
      case "symbol":
        this.#warn(`is a ${typeof value}, which is left out`);
        return undefined;
      case "object":
        return value === null ? undefined : this.#nested(value);
    }
  }

  #nested(value: object): Replaced | undefined {
    if (this.#ancestors.includes(value)) throw this.#refusal("refers to a value that contains it");
    this.#ancestors.push(value);
    const replaced = this.#object(value);
    this.#ancestors.pop();
    return replaced;
  }

  #object(value: object): Replaced | undefined {
    const { then, toJSON } = value as { readonly then?: unknown; readonly toJSON?: unknown };
    if (typeof then === "function") throw this.#refusal("is a promise: await it first");
    if (isPlainObject(value) && typeof toJSON !== "function") return this.#properties(value);
    const builtIn = builtInOf(value);
    if (classNameOf(value) !== builtIn) this.#checkInstance(value, builtIn);
    if (builtIn === "Date") {
      const date = value as Date;
      if (Number.isNaN(date.getTime())) throw this.#refusal("is an invalid Date");
      return { json: date.toISOString(), note: "Date" };
    }
    if (builtIn === "Buffer") return { json: value, note: builtIn };
    if (builtIn === "Uint8Array") return { json: encodeBase64(value as Uint8Array), note: builtIn };
    if (builtIn === "ArrayBuffer") {
      return { json: encodeBase64(new Uint8Array(value as ArrayBuffer)), note: builtIn };
    }
    if (typeof toJSON === "function") {
      const json: unknown = toJSON.call(value);
      const replaced = json === value ? this.#properties(value) : this.replace(json);
      return replaced ?? { json, note: undefined };
    }
    if (builtIn === "Map" || builtIn === "Set") {
      return this.#collection(builtIn, [...(value as Iterable<unknown>)]);
    }
    return Array.isArray(value) ? this.#items(value) : this.#properties(value);
  }

  /**
   * Refuses instances whose bytes would be lost. Other empty instances cause only a warning,
   * because steps often return a Response that is never read.
   */
  #checkInstance(value: object, builtIn: string | undefined): void {
    const subject = `is an instance of ${classNameOf(value)}`;
    const bytes = bytesExpressionOf(value);
    if (bytes !== undefined)
      throw this.#refusal(`${subject}, whose bytes would be lost: use ${bytes}`);
    if (builtIn === undefined && !("toJSON" in value) && Object.keys(value).length === 0) {
      this.#warn(`${subject} and returns as {}, without its content`);
      return;
    }
    const becomes = builtIn === undefined ? "plain JSON" : `a plain ${builtIn}`;
    this.#warn(`${subject} and returns as ${becomes}, without its methods`);
  }

  #collection(type: string, items: readonly unknown[]): Replaced {
    const { json, note } = this.#items(items) ?? { json: items, note: undefined };
    return { json, note: note === undefined ? type : [type, note] };
  }

  #items(items: readonly unknown[]): Replaced | undefined {
    const parts: [number, Replaced][] = [];
    for (let index = 0; index < items.length; index += 1) {
      const part = this.#at(index, items[index]);
      if (part !== undefined) parts.push([index, part]);
    }
    if (parts.length === 0) return undefined;
    const json = [...items];
    for (const [index, part] of parts) json[index] = part.json;
    return { json, note: noteOf(parts) };
  }

  #properties(value: object): Replaced | undefined {
    const parts: [string, Replaced][] = [];
    for (const key of Object.keys(value)) {
      const property = (value as Record<string, unknown>)[key];
      const part = property === undefined ? undefined : this.#at(key, property);
      if (part !== undefined) parts.push([key, part]);
    }
    if (parts.length === 0) return undefined;
    const replaced = Object.fromEntries(parts.map(([key, part]) => [key, part.json]));
    return { json: { ...value, ...replaced }, note: noteOf(parts) };
  }

  #at(key: string | number, value: unknown): Replaced | undefined {
    this.#path.push(key);
    const replaced = this.replace(value);
    this.#path.pop();
    return replaced;
  }

  #warn(text: string): void {
    if (!this.#hasWarned) this.#options.warn?.(`${this.#place()} ${text}`);
    this.#hasWarned = true;
  }

  #refusal(text: string): Error {
    return new Error(`${this.#place()} ${text}`);
  }

  #place(): string {
    const steps = this.#path.map((key) =>
      typeof key === "string" && /^[A-Za-z_$][\w$]*$/.test(key)
        ? `.${key}`
        : `[${JSON.stringify(key)}]`,
    );
    return this.#name + steps.join("");
  }
}

function noteOf(parts: readonly (readonly [string | number, Replaced])[]): Notes | undefined {
  const noted = parts.flatMap(([key, { note }]) =>
    note === undefined ? [] : [[key, note] as const],
  );
  return noted.length === 0 ? undefined : Object.fromEntries(noted);
}
