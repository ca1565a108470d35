// Checks the request of a listing. A cursor is: partition "-" section "-" name as base64url.
import type { ListCallsRequest } from "#api/gen/oaas-calls_pb.ts";
import { CALL_KINDS, CALL_STATES } from "#api/workload/oaas/calls/call-inspection.ts";

import { refuse } from "../base/errors.ts";
import { FIRST_POSITION, type PageQuery, type Position } from "./page.ts";

const LIMIT_DEFAULT = 100;
const LIMIT_MAX = 1_000;
const CURSOR = /^(\d{1,5})-(\d)-([\w-]{0,2700})$/;
/** Finished calls are listed only on request, so an empty listing means that all work is done. */
const DEFAULT_STATES = CALL_STATES.filter((state) => state !== "finished");

/**
 * Returns the query and the partition in which it begins. Throws a refusal if the request is
 * invalid.
 */
export function parseListRequest(
  request: ListCallsRequest,
  object: string,
): PageQuery & { readonly partition: number } {
  if (request.limit > LIMIT_MAX) throw refuse("INVALID_REQUEST", `limit is at most ${LIMIT_MAX}`);
  if (request.sample && object !== "") {
    throw refuse("INVALID_REQUEST", "sample applies to a whole class: name no object");
  }
  const limit = request.limit === 0 ? LIMIT_DEFAULT : request.limit;
  const states =
    request.states.length === 0 ? DEFAULT_STATES : parseWords("state", request.states, CALL_STATES);
  const kinds = parseWords("kind", request.kinds, CALL_KINDS);
  const filter = { object, fn: request.fnId, states, kinds };
  if (request.cursor === "") return { filter, limit, partition: 0, from: FIRST_POSITION };
  const [, partition, section, name] = CURSOR.exec(request.cursor) ?? [];
  if (name === undefined) throw refuse("INVALID_CURSOR", "the cursor is not from a list of calls");
  const from = { section: Number(section), name: Buffer.from(name, "base64url") };
  return { filter, limit, partition: Number(partition), from };
}

/** The cursor of a position. */
export function encodeCursor(partition: number, { section, name }: Position): string {
  return `${partition}-${section}-${Buffer.from(name).toString("base64url")}`;
}

function parseWords<Word extends string>(
  field: string,
  given: readonly string[],
  known: readonly Word[],
): readonly Word[] {
  if (given.some((word) => !known.some((one) => one === word))) {
    throw refuse("INVALID_REQUEST", `a ${field} is one of ${known.join(", ")}`);
  }
  return given.length === 0 ? known : known.filter((word) => given.includes(word));
}
