// The report in which the runner lists a class's methods for the operator. It is the termination
// message of a pod's init container, which holds 4,096 bytes. This file also has the names and
// limits that the runner shares with the gateway, the data pods and the command line.
import type { IndexDefinition, MethodStatus } from "../../../oaas/v1alpha1/index.ts";
import { encodeIndexes, parseIndexes } from "./indexes.ts";
import { encodeFlags, encodeOptions, parseCount, parseOptions } from "./method-options.ts";

/** Maximum size of a container's termination message. */
export const REPORT_BYTES_MAX = 4096;

/**
 * The entry in which the runner records an object's alarms, applied migrations and tables. It is
 * not a field of the class.
 */
export const SYSTEM_ENTRY = "$oaas";

/** Option of a call, and header of its result, with the type note of the JSON payload. */
export const TYPE_NOTE = "oaas-types";

/** Maximum size of the JSON Schemas of inputs, per method, per class and per package. */
export const INPUT_SCHEMA_BYTES_MAX = {
  method: 64 * 1024,
  class: 512 * 1024,
  package: 2048 * 1024,
} as const;

/** Longest timeout of a method: the credential of a call may expire after 30 minutes. */
export const METHOD_TIMEOUT_MS_MAX = 900_000;
/** Added to a method's timeout for reading and writing its object. */
const STATE_ACCESS_MS = 5_000;

/** Timeout of a whole call: that of the function, or longer if the method's own needs it. */
export function callTimeoutOf(methodMs: number | undefined, functionMs: number): number {
  return methodMs === undefined ? functionMs : Math.max(functionMs, methodMs + STATE_ACCESS_MS);
}

/** One method of a class, as its decorator describes it and the runner reports it. */
export interface CodeMethod extends MethodStatus {
  readonly stateless: boolean;
  readonly readonly: boolean;
}

/** The runner's report of a class's methods and features. */
export interface CodeReport {
  readonly methods: readonly CodeMethod[];
  /** The class has a `Table` field. */
  readonly hasTables?: boolean;
  readonly indexes?: readonly IndexDefinition[];
  /** The length of the class's list of migrations; absent if that is 0. */
  readonly migrations?: number;
  /** The highest format of stored calls that the runner supports; absent for the first one. */
  readonly callFormat?: number;
}

const NAME = /^[A-Za-z_][A-Za-z0-9_]{0,127}$/;

/**
 * Writes a report: a word `NAME:FLAGS:TIMEOUT:CLASS` per method, without empty parts at its end.
 * `method-options.ts` defines the flags of a method. Only the first word has the last part, with
 * `t` (tables), `mN` (migrations) and `fN` (call format). Its indexes follow as a further part.
 * Older operators ignore what they do not know.
 */
export function encodeCodeReport(report: CodeReport): string {
  const { hasTables: t, migrations: m, callFormat: f, indexes } = report;
  const ofClass = `${encodeFlags({ t, m, f })}:${indexes ? encodeIndexes(indexes) : ""}`;
  const words = report.methods.map((method, at) => {
    const parts = [method.name, encodeOptions(method), method.timeoutMs, at === 0 ? ofClass : ""];
    return parts.join(":").replace(/:+$/, "");
  });
  return `methods ${words.join(" ")}`;
}

/** Reads a termination message; undefined if it is no report. */
export function parseCodeReport(text: string): CodeReport | undefined {
  const [head, ...words] = text.trim().split(" ");
  if (head !== "methods" || words.length === 0) return undefined;
  const methods = words.map(parseMethod);
  if (!methods.every(({ name }) => NAME.test(name))) return undefined;
  const [ofClass = "", declared = ""] = words[0]?.split(":").slice(3) ?? [];
  const indexes = parseIndexes(declared);
  const migrations = parseCount(ofClass, "m");
  const callFormat = parseCount(ofClass, "f");
  return {
    methods,
    ...(ofClass.includes("t") ? { hasTables: true } : {}),
    ...(migrations > 0 ? { migrations } : {}),
    ...(callFormat > 0 ? { callFormat } : {}),
    ...(indexes === undefined ? {} : { indexes }),
  };
}

function parseMethod(word: string): CodeMethod {
  const [name = "", flags = "", timeout = ""] = word.split(":");
  const timeoutMs = Math.min(Number(timeout), METHOD_TIMEOUT_MS_MAX);
  const limit = /^[1-9]\d*$/.test(timeout) ? { timeoutMs } : {};
  return { name, stateless: false, readonly: false, ...parseOptions(flags), ...limit };
}

/**
 * Why a class cannot run on Mst shards; undefined if it can. Mst shards record no calls, and they
 * merge each entry separately, which could leave a table or a migrated object inconsistent.
 */
export function mstProblemOf({
  methods,
  hasTables,
  indexes = [],
  migrations = 0,
}: CodeReport): string | undefined {
  const used = [
    ...(methods.some((one) => one.durable === true && !one.workflow) ? ["durable methods"] : []),
    ...(methods.some(({ workflow }) => workflow === true) ? ["workflows"] : []),
    ...(hasTables === true ? ["tables"] : []),
    ...(indexes.length > 0 ? ["indexes"] : []),
    ...(migrations > 0 ? ["migrations"] : []),
  ];
  if (used.length === 0) return undefined;
  const fix = "remove them, or deploy a new class with shardType Basic or Raft";
  return `Mst shards do not support ${used.join(", ")}: ${fix}`;
}

/**
 * Describes code that has fewer migrations than an earlier version. The caller adds the subject.
 */
export function removedMigrationsText(current: number, highest: number): string {
  const counts = `has ${current} of the ${highest} migrations that have already served`;
  return `${counts}, so it cannot serve migrated objects`;
}

/** The fix for {@link removedMigrationsText}. */
export const RESTORE_MIGRATIONS =
  "restore the list `static migrations` and only append to it: " +
  "to undo a migration, append one that reverses it";
