// The table of a method's options. An option travels from the runner to the operator as a letter,
// because the whole report must fit into a termination message. During a rollout, pods report
// different versions of a method, but its route can have only one. So each row gives the letters of
// an option, and the value that is safe while versions differ. The compiler demands a row for each
// field of the descriptor. Released letters keep their meaning.
import type { MethodStatus, RouteOptions } from "../../../oaas/v1alpha1/index.ts";
import { allowedVerbs, HTTP_VERBS } from "../calls/http.ts";

/** The highest limit of attempts that a durable method can set. */
export const ATTEMPTS_MAX = 1_000_000;

/** The name and the timeout have their own places in the report. */
type Options = Omit<MethodStatus, "name" | "timeoutMs">;
type Flags = Readonly<Record<string, boolean | number | undefined>>;

/** The versions of a method, or of one of its options, that the pods of a class report. */
export interface Versions<T> {
  /** From each pod that serves. */
  readonly serving: readonly T[];
  /** From each pod that starts, serves or drains, if the method is durable there. */
  readonly durable: readonly T[];
}

/** One option. The value undefined means that it is not set. */
interface Row<T> {
  readonly encode: (value: T) => Flags;
  readonly parse: (flags: string) => T;
  readonly merge: (versions: Versions<T>) => T;
}

type Table<Names extends keyof Options> = { readonly [Name in Names]: Row<Options[Name]> };

const ROUTE_OPTIONS: Table<keyof RouteOptions> = {
  durable: flag("d", ({ durable }) => durable.length > 0),
  hold: {
    encode: (hold) => ({ h: hold, i: hold === false }),
    parse: (flags) => (/[hi]/.test(flags) ? flags.includes("h") : undefined),
    // A hold wins. An unset option comes next, because the package may ask for a hold.
    merge: ({ durable }) => [true, undefined, false].find((one) => durable.includes(one)),
  },
  attempts: {
    encode: (attempts) => ({ a: attempts }),
    parse: (flags) => Math.min(parseCount(flags, "a"), ATTEMPTS_MAX) || undefined,
    // The higher limit wins, and a version without a limit has the highest.
    merge: ({ durable }) => (durable.includes(undefined) ? undefined : highestOf(durable)),
  },
  workflow: flag("w", ({ durable }) => durable.includes(true)),
  // Any version may get the interruption, so all must expect it.
  interruptible: flag("x", ({ durable }) => durable.length > 0 && durable.every(Boolean)),
  http: {
    encode: (http = []) => ({ v: http.reduce((v, one) => v | (1 << HTTP_VERBS.indexOf(one)), 0) }),
    parse: (flags) => nonEmpty(HTTP_VERBS.filter((_, at) => parseCount(flags, "v") & (1 << at))),
    // The route admits the HTTP methods of every version, and each pod checks its own.
    merge: ({ serving }) => nonEmpty(allowedVerbs(serving.flatMap((http) => http ?? []))),
  },
};

/** The other options configure the binding of a method. */
const OPTIONS: Table<keyof Options> = {
  stateless: flag("s", ({ serving, durable }) => durable.length === 0 && serving.every(Boolean)),
  readonly: flag("r", ({ serving, durable }) => durable.length === 0 && serving.every(Boolean)),
  ...ROUTE_OPTIONS,
  access: {
    encode: (access) => ({ n: access === "Internal", p: access === "Private" }),
    parse: (flags) =>
      flags.includes("p") ? "Private" : flags.includes("n") ? "Internal" : undefined,
    // The stricter access wins.
    merge: ({ serving }) => (["Private", "Internal"] as const).find((one) => serving.includes(one)),
  },
};

const NAMES = Object.keys(OPTIONS) as readonly (keyof Options)[];
/** The names of the options that a route carries. */
export const ROUTE_OPTION_NAMES = Object.keys(ROUTE_OPTIONS) as readonly (keyof RouteOptions)[];

/** The flags of a method in the runner's report. */
export function encodeOptions(method: Options): string {
  const encode = <Name extends keyof Options>(name: Name): string =>
    encodeFlags(OPTIONS[name].encode(method[name]));
  return NAMES.map(encode).join("");
}

/** The options that these flags set. Unknown letters are ignored. */
export function parseOptions(flags: string): Options {
  return collect(NAMES, (name) => OPTIONS[name].parse(flags));
}

/** The one descriptor that serves all versions of a method. */
export function mergeVersions(name: string, versions: Versions<MethodStatus>): MethodStatus {
  const { serving, durable } = versions;
  const options = collect(NAMES, (option) => {
    const valuesOf = (methods: readonly Options[]) => methods.map((one) => one[option]);
    return OPTIONS[option].merge({ serving: valuesOf(serving), durable: valuesOf(durable) });
  });
  // The route gets the longest timeout, and each pod enforces its own.
  const timeoutMs = highestOf(serving.map((one) => one.timeoutMs));
  return timeoutMs === undefined ? { name, ...options } : { name, ...options, timeoutMs };
}

/** The options of a method that its route carries. */
export function routeOptionsOf(method: Options): RouteOptions {
  return collect(ROUTE_OPTION_NAMES, (name) => method[name]);
}

/** Encodes each true flag as its letter, and each positive number as its letter and digits. */
export function encodeFlags(flags: Flags): string {
  return Object.entries(flags)
    .filter(([, value]) => Number(value) > 0)
    .map(([letter, value]) => (value === true ? letter : `${letter}${value}`))
    .join("");
}

/** The number that follows `letter`; 0 if there is none. */
export function parseCount(flags: string, letter: string): number {
  return Number(new RegExp(`${letter}(\\d{1,9})`).exec(flags)?.[1] ?? 0);
}

/** The row of an option that is true or unset. */
function flag(
  letter: string,
  isSet: (versions: Versions<boolean | undefined>) => boolean,
): Row<boolean | undefined> {
  return {
    encode: (value) => ({ [letter]: value }),
    parse: (flags) => flags.includes(letter) || undefined,
    merge: (versions) => isSet(versions) || undefined,
  };
}

/** The named options with their values, without those that are not set. */
function collect(
  names: readonly (keyof Options)[],
  valueOf: <Name extends keyof Options>(name: Name) => Options[Name],
): Options {
  const entries = names.map((name) => [name, valueOf(name)] as const);
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
}

function highestOf(counts: readonly (number | undefined)[]): number | undefined {
  return Math.max(0, ...counts.map((count) => count ?? 0)) || undefined;
}

function nonEmpty<T>(list: readonly T[]): readonly T[] | undefined {
  return list.length === 0 ? undefined : list;
}
