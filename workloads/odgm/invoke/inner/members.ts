// The requests and answers of the functions add, remove and list, which work on the members of an
// object whose class has stateType Collection.
import { fromBinary } from "@bufbuild/protobuf";

import { utf8Encode } from "#api/base/index.ts";
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { ValueEnvelopeSchema } from "#api/gen/oprc-data_pb.ts";
import { MEMBER_PREFIX } from "#api/workload/oaas/classes/collections.ts";
import { notAName, parseName } from "#workloads/core/grid/entries/index.ts";

import { refuse } from "../../base/errors.ts";
import { classState } from "../../meta/class-settings.ts";
import { parsePayload } from "./answer.ts";
import { relatedClasses } from "./entry-types.ts";

const LIMIT = 100;
const LIMIT_MAX = 1_000;
const PRESENT = { data: utf8Encode("true") };

/** The entries that `add` sets. The class checks them like any write. Throws INVALID_REQUEST. */
export function addedEntries(
  spec: CollectionSpec,
  payload: Uint8Array,
): Record<string, typeof PRESENT> {
  const keys = memberKeys(spec, payload, classState(spec)?.members?.cls);
  return Object.fromEntries(keys.map((key) => [key, PRESENT]));
}

/**
 * The keys of the members that a payload names: one name, or a list. `remove` passes no `wanted`,
 * so that it also removes members that the class no longer allows. Throws INVALID_REQUEST.
 */
export function memberKeys(spec: CollectionSpec, payload: Uint8Array, wanted?: string): string[] {
  const value = parsePayload(payload) ?? null;
  const names: readonly unknown[] = Array.isArray(value) ? value : [value];
  return names.map((given) => {
    const name = parseName(relatedClasses(spec), wanted, given);
    if (name !== undefined) return MEMBER_PREFIX + name;
    const shown = JSON.stringify(given).slice(0, 200);
    throw refuse("INVALID_REQUEST", `${shown} ${notAName(wanted)}, or a list of such names`);
  });
}

/** The listing of entries that the payload of `list` asks for. Throws INVALID_REQUEST. */
export function memberRange(payload: Uint8Array): {
  readonly keyPrefix: string;
  readonly limit: number;
  readonly startKey?: string;
} {
  const value = parsePayload(payload) ?? {};
  const { limit = LIMIT, after } = value as { readonly limit?: unknown; readonly after?: unknown };
  const isLimit = typeof limit === "number" && Number.isInteger(limit) && limit >= 1;
  const isAfter = after === undefined || typeof after === "string";
  if (typeof value !== "object" || Array.isArray(value) || !isLimit || !isAfter) {
    const text = 'the payload must be a JSON object with an optional "limit" from 1, and "after"';
    throw refuse("INVALID_REQUEST", `${text}, which is the "next" of the previous page`);
  }
  const range = { keyPrefix: MEMBER_PREFIX, limit: Math.min(limit, LIMIT_MAX) };
  // No name contains NUL, so this is the lowest key above that member.
  return after === undefined ? range : { ...range, startKey: `${MEMBER_PREFIX}${after}\u0001` };
}

/** The answer of `list` for the entries of a {@link memberRange}. */
export function memberPage(responses: readonly Uint8Array[]): {
  readonly members: readonly string[];
  readonly next: string | undefined;
} {
  const entries = responses.map((response) => fromBinary(ValueEnvelopeSchema, response));
  const members = entries.map(({ key }) => key.slice(MEMBER_PREFIX.length));
  return { members, next: entries.at(-1)?.nextCursor === undefined ? undefined : members.at(-1) };
}
