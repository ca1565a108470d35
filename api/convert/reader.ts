// Reads an upstream document without losing anything: each field is looked up by its names, each
// value is taken exactly or refused, and unread fields are reported.

import { withoutExponent } from "./numbers.ts";
import { entryOf, type ScalarSource, type Source } from "./source.ts";

/** A warning or refusal that the conversion reports to the user. */
export interface Note {
  /** Path in the foreign document, such as `classes[0].state_spec`; empty for the root. */
  readonly path: string;
  /** Line in the text, from 1. */
  readonly line: number;
  readonly message: string;
}

/**
 * Collects notes. A warning reports a field that was left out or has another meaning here. A
 * refusal reports a field that cannot be converted, in which case there is no result.
 */
export class Notes {
  readonly warnings: Note[] = [];
  readonly refusals: Note[] = [];
}

/**
 * A field with its path, its value and the collector of its warnings and errors. Absent fields and
 * nulls are `undefined`.
 */
export class Field {
  readonly path: string;
  readonly source: Source;
  readonly #notes: Notes;

  constructor(path: string, source: Source, notes: Notes) {
    this.path = path;
    this.source = source;
    this.#notes = notes;
  }

  warn(message: string): void {
    this.#notes.warnings.push({ path: this.path, line: this.source.line, message });
  }

  refuse(message: string): undefined {
    this.#notes.refusals.push({ path: this.path, line: this.source.line, message });
    return undefined;
  }

  /** Reads the value as a map. All its fields must be read before {@link Fields.done}. */
  fields(): Fields | undefined {
    if (this.source.kind !== "map") return this.refuse("must be a map");
    return new Fields(this, this.source.entries, this.#notes);
  }

  /** The items of a list. */
  items(): readonly Field[] {
    if (this.source.kind !== "list") {
      this.refuse("must be a list");
      return [];
    }
    return this.source.items.map((item, index) => this.child(`[${index}]`, item));
  }

  /** The entries of a map whose keys are data, in their order. */
  entries(): readonly (readonly [string, Field])[] {
    if (this.source.kind !== "map") {
      this.refuse("must be a map");
      return [];
    }
    return [...this.source.entries].map(([key, value]) => [key, this.child(`[${key}]`, value)]);
  }

  /** Reads the value as text. Numbers and booleans are returned as they were written. */
  text(): string | undefined {
    const scalar = this.#scalar("text");
    return scalar?.text;
  }

  /** Reads the value as an exact integer; `1.0` and `1E3` are accepted. */
  integer(range: { readonly min: number; readonly max: number }): number | undefined {
    const scalar = this.#scalar("a whole number");
    if (scalar === undefined) return undefined;
    const text = withoutExponent(scalar.text);
    if (!/^-?[0-9]+(\.0*)?$/.test(text)) {
      return this.refuse(`${scalar.text} is not a whole number; it would have to be rounded`);
    }
    const value = Number(text);
    if (!Number.isSafeInteger(value)) return this.refuse(`${scalar.text} is beyond 2^53`);
    if (value < range.min || value > range.max) {
      return this.refuse(`${scalar.text} is not from ${range.min} to ${range.max}`);
    }
    return value;
  }

  boolean(): boolean | undefined {
    const scalar = this.#scalar("true or false");
    if (scalar === undefined) return undefined;
    if (scalar.text.toLowerCase() === "true") return true;
    if (scalar.text.toLowerCase() === "false") return false;
    return this.refuse(`${scalar.text} is not true or false`);
  }

  /** A ratio from 0 to 1 as a decimal string, digit for digit. */
  ratio(): string | undefined {
    const scalar = this.#scalar("a number from 0 to 1");
    if (scalar === undefined) return undefined;
    const text = withoutExponent(scalar.text.replace(/^\./, "0.")).replace(/\.$/, "");
    if (/^(0(\.[0-9]{1,9})?|1(\.0{1,9})?)$/.test(text)) return text;
    if (/^[0-9]+(\.[0-9]+)?$/.test(text) && Number(text) > 1) {
      return this.refuse(`${text} is above 1; a ratio is meant, such as 0.999`);
    }
    return this.refuse(`${text} is not a ratio of at most 9 decimal places`);
  }

  /** Reads the value as one of the words in `table`, ignoring case. */
  word<Value extends string>(table: Readonly<Record<string, Value>>): Value | undefined {
    const scalar = this.#scalar("a word");
    if (scalar === undefined) return undefined;
    const found = table[scalar.text.toUpperCase()];
    if (found !== undefined) return found;
    const known = Object.keys(table).join(", ");
    return this.refuse(`${JSON.stringify(scalar.text)} is not one of ${known}`);
  }

  /** Reads the value as a list of strings. */
  texts(): readonly string[] {
    return this.items().flatMap((item) => item.text() ?? []);
  }

  child(suffix: string, source: Source): Field {
    return new Field(`${this.path}${suffix}`, source, this.#notes);
  }

  #scalar(what: string): ScalarSource | undefined {
    if (this.source.kind === "scalar") return this.source;
    return this.refuse(`must be ${what}`);
  }
}

/** The fields of a map, by name and alias, in any letter case. */
export class Fields {
  readonly field: Field;
  readonly #entries: ReadonlyMap<string, Source>;
  readonly #asked = new Set<string>();
  readonly #notes: Notes;

  constructor(field: Field, entries: ReadonlyMap<string, Source>, notes: Notes) {
    this.field = field;
    this.#entries = entries;
    this.#notes = notes;
  }

  has(name: string): boolean {
    const source = entryOf(this.#entries, name);
    return source !== undefined && !(source.kind === "scalar" && source.type === "null");
  }

  /** The field under one of its names. Two names with different values are refused. */
  get(...names: readonly string[]): Field | undefined {
    const wanted = names.map((name) => name.toLowerCase());
    const written = [...this.#entries.keys()]
      .filter((key) => wanted.includes(key.toLowerCase()))
      .sort((a, b) => wanted.indexOf(a.toLowerCase()) - wanted.indexOf(b.toLowerCase()));
    const found = written.flatMap((name) => {
      this.#asked.add(name);
      const source = this.#entries.get(name);
      if (source === undefined || (source.kind === "scalar" && source.type === "null")) return [];
      const prefix = this.field.path === "" ? "" : ".";
      return [this.field.child(`${prefix}${name}`, source)];
    });
    const [first, second] = found;
    if (first !== undefined && second !== undefined && !sameValue(first.source, second.source)) {
      second.refuse(`contradicts ${first.path}`);
    }
    return first;
  }

  /** Marks fields that have no equivalent here as read, and warns with `reason` if they are set. */
  leave(reason: string, ...names: readonly string[]): void {
    for (const name of names) this.get(name)?.warn(`left out: ${reason}`);
  }

  /** Warns about every field that was not asked for. */
  done(): void {
    for (const [name, source] of this.#entries) {
      if (this.#asked.has(name)) continue;
      const prefix = this.field.path === "" ? "" : ".";
      const path = `${this.field.path}${prefix}${name}`;
      this.#notes.warnings.push({
        path,
        line: source.line,
        message: "left out: not a field that upstream knows",
      });
    }
  }
}

function sameValue(a: Source, b: Source): boolean {
  return a.kind === "scalar" && b.kind === "scalar" && a.text === b.text;
}
