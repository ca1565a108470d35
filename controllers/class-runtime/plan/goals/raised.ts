// The settings that goals have raised above the spec: requests of functions, and replicas and
// partitions of data. Each is a lower bound that holds in every enforcement mode, until the spec
// reaches it. The record is a ConfigMap that is retained with the data, so that a ClassRuntime that
// is created again finds it. `status.nfr.applied` is a second copy, and either restores the other.

import { ANNOTATIONS } from "#api/meta/index.ts";
import type { EnforcementDimension, NfrDecision } from "#api/oaas/v1alpha1/index.ts";
import { ODGM_SLOTS } from "#api/workload/oaas/programs/odgm.ts";
import { DATA_REPLICAS_MAX } from "#api/workload/oaas/programs/odgm-sizing.ts";
import { compareText, present } from "#controllers/objects/index.ts";

import type { ObservedRuntime } from "../observed.ts";

/** The name under which status lists the class's data beside its functions. */
export const DATA_NAME = "collection";
/** The maximum number of data pods of one collection. */
export const DATA_NODES_MAX = 256;

/** The dimensions whose values are kept in the record. */
export type RaisedDimension = Exclude<EnforcementDimension, "FunctionReplicas">;

/** Identifies one setting of one function or of the data. */
export type Setting = Pick<NfrDecision, "name" | "dimension">;

const RECORD_KEY = "raised.json";
const TARGETS_MAX: Readonly<Record<string, number>> = {
  DataReplicas: DATA_REPLICAS_MAX,
  FunctionCpu: Number.MAX_SAFE_INTEGER,
  FunctionMemory: Number.MAX_SAFE_INTEGER,
  Partitions: ODGM_SLOTS.count,
} satisfies Record<RaisedDimension, number>;

/** The entry for this setting, if the list has one. */
export function entryOf<T extends Setting>(
  entries: readonly T[] | undefined,
  { name, dimension }: Setting,
): T | undefined {
  return entries?.find((one) => one.name === name && one.dimension === dimension);
}

/** The newest entry for each setting, sorted. Of two with the same time, the later one counts. */
export function newestEntries(entries: readonly NfrDecision[]): readonly NfrDecision[] {
  const byTime = entries.toSorted((a, b) => compareText(a.time ?? "", b.time ?? ""));
  const newest = new Map(byTime.map((one) => [`${one.name} ${one.dimension}`, one]));
  return [...newest].toSorted(([a], [b]) => compareText(a, b)).map(([, one]) => one);
}

/** The raised values, from the record and the status. Written partitions replace planned ones. */
export function raisedOf({
  runtime,
  goalsRecord,
}: Pick<ObservedRuntime, "runtime" | "goalsRecord">): readonly NfrDecision[] {
  const applied = runtime.status?.nfr?.applied ?? [];
  const copies = applied.filter(({ dimension }) => dimension !== "FunctionReplicas");
  const entries = newestEntries([...copies, ...parseRecord(goalsRecord)]);
  const isWritten = runtime.metadata.annotations?.[ANNOTATIONS.plannedPartitions] === "false";
  return isWritten ? entries.filter((entry) => !isPlannedPartitions(entry)) : entries;
}

/**
 * Whether the entry records partitions that the package planned. Unlike a step made for a goal, it
 * has no previous value.
 */
function isPlannedPartitions({ dimension, previous }: NfrDecision): boolean {
  return dimension === "Partitions" && previous === undefined;
}

/** The data of the record's ConfigMap. */
export function encodeRecord(entries: readonly NfrDecision[]): Readonly<Record<string, string>> {
  return { [RECORD_KEY]: JSON.stringify(entries.flatMap(parseEntry)) };
}

/** The valid entries of a record. The next pass replaces a damaged one with the copy in status. */
function parseRecord(data: Readonly<Record<string, string>> | undefined): readonly NfrDecision[] {
  try {
    const entries: unknown = JSON.parse(data?.[RECORD_KEY] ?? "[]");
    return Array.isArray(entries) ? entries.flatMap(parseEntry) : [];
  } catch (cause: unknown) {
    if (cause instanceof SyntaxError) return [];
    throw cause;
  }
}

function parseEntry(given: unknown): readonly NfrDecision[] {
  const fields = (given ?? {}) as Readonly<Record<string, unknown>>;
  const text = (key: string, pattern: RegExp): string | undefined => {
    const value = fields[key];
    return typeof value === "string" && pattern.test(value) ? value : undefined;
  };
  const count = (key: string, max: number): number | undefined => {
    const value = Number.isInteger(fields[key]) ? Number(fields[key]) : -1;
    return value >= 0 && value <= max ? value : undefined;
  };
  const name = text("name", /^\S+$/);
  const dimension = Object.keys(TARGETS_MAX).find((one) => one === fields["dimension"]);
  const max = TARGETS_MAX[dimension ?? ""] ?? -1;
  const target = count("target", max);
  if (name === undefined || target === undefined) return [];
  const entry = present({
    name,
    dimension: dimension as RaisedDimension,
    target,
    previous: count("previous", max),
    nodes: count("nodes", DATA_NODES_MAX),
    throughputRps: text("throughputRps", /^\d{1,12}(\.\d{1,6})?$/),
    reverted: fields["reverted"] === true ? true : undefined,
    basis: text("basis", /^[^]{0,512}$/),
    time: text("time", /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$/),
  });
  return [entry];
}
