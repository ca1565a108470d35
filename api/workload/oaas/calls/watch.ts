// The option and headers that the gateway and the runner use to call a readonly method for a watch.
import { isRecord, parseJson } from "#api/base/index.ts";

/** The call option that asks the runner for the headers below. */
export const WATCH_OPTION = "oaas-watch";
/**
 * Header of the result, also of an application error: the lowest version of the object that the
 * method has read, in decimal. It is 0 if the object does not exist.
 */
export const READ_VERSION_HEADER = "oaas-version";
/**
 * Header of the result: "true" if this run has neither read its caller nor called another method,
 * so that other callers may get the same result.
 */
export const SHAREABLE_HEADER = "oaas-shareable";
/**
 * Header of a successful result: the JSON of a list of {@link QueriedClass}. Runners of older
 * releases leave it out.
 */
export const QUERIES_HEADER = "oaas-queries";
/** The most classes that one run of a watched method may query. */
export const QUERIED_CLASSES_MAX = 16;
/** The most keys that a run reports for one class. */
export const QUERY_KEYS_MAX = 64;

/** The queries that a run has made of one class of its package. */
export interface QueriedClass {
  readonly cls: string;
  /** The number of queries. */
  readonly count: number;
  /** The keys of their conditions, which the leaders publish for each write that may match. */
  readonly keys: readonly number[];
}

/** Parses the value of {@link QUERIES_HEADER}; undefined if it is malformed or too large. */
export function parseQueried(json: string): readonly QueriedClass[] | undefined {
  const list = parseJson(json);
  if (!Array.isArray(list) || list.length > QUERIED_CLASSES_MAX) return undefined;
  return list.every(isQueriedClass) ? list : undefined;
}

function isQueriedClass(value: unknown): value is QueriedClass {
  if (!isRecord(value)) return false;
  const { cls, count, keys } = value;
  const hasKeys = Array.isArray(keys) && keys.length <= QUERY_KEYS_MAX;
  const isCounted = Number.isSafeInteger(count) && Number(count) > 0;
  return typeof cls === "string" && isCounted && hasKeys && keys.every(Number.isSafeInteger);
}
