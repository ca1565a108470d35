// The query of a listing of stored calls.
import { cutText } from "#api/base/index.ts";
import { CALL_KINDS, CALL_STATES } from "#api/workload/oaas/calls/call-inspection.ts";
import { decodeDecisions } from "#api/workload/oaas/calls/decisions.ts";

import { restFault } from "./fault.ts";
import { parseFlag, parseLimit, parseQuery, type Parsed } from "./query.ts";

/** Named as in oaas.ListCallsRequest. An empty filter admits all calls. */
export interface CallQuery {
  readonly states: string[];
  readonly kinds: string[];
  readonly fnId: string;
  readonly limit: number;
  readonly sample: boolean;
  /** An opaque position, which the data pods validate. */
  readonly cursor: string;
}

/** Parses the query parameters `state`, `kind`, `function`, `sample`, `limit` and `cursor`. */
export function parseCallQuery(query: string): Parsed<CallQuery> {
  const parsed = parseQuery(query);
  if (parsed.kind === "fault") return parsed;
  const values = parsed.value;
  const states = parseChoices(values, "state", CALL_STATES);
  if (states.kind === "fault") return states;
  const kinds = parseChoices(values, "kind", CALL_KINDS);
  if (kinds.kind === "fault") return kinds;
  const limit = parseLimit(values);
  if (limit.kind === "fault") return limit;
  const sample = parseFlag(values, "sample");
  if (sample.kind === "fault") return sample;
  const [fnId = "", cursor = ""] = [values.get("function"), values.get("cursor")];
  const value = { states: states.value, kinds: kinds.value, fnId, limit: limit.value, cursor };
  return { kind: "ok", value: { ...value, sample: sample.value === true } };
}

/** Parses `accept_code`, `decisions` and `replay` of a request for one call (oaas.CallRequest). */
export function parseCodeQuery(
  query: string,
): Parsed<Record<"acceptsCode" | "wantsReplay", boolean> & { readonly decisions: string[] }> {
  const parsed = parseQuery(query);
  if (parsed.kind === "fault") return parsed;
  const accepts = parseFlag(parsed.value, "accept_code");
  if (accepts.kind === "fault") return accepts;
  const replay = parseFlag(parsed.value, "replay");
  if (replay.kind === "fault") return replay;
  const decisions = decodeDecisions(parsed.value.get("decisions") ?? "");
  if (decisions === undefined) {
    const message =
      'the parameter "decisions" is malformed: percent-encode each, and join by commas';
    return { kind: "fault", fault: restFault(400, "INVALID_REQUEST", message) };
  }
  const [acceptsCode, wantsReplay] = [accepts.value === true, replay.value === true];
  return { kind: "ok", value: { acceptsCode, wantsReplay, decisions } };
}

/** Reads whether a request to resume calls discards them. */
export function parseDiscardQuery(query: string): Parsed<boolean | undefined> {
  const parsed = parseQuery(query);
  return parsed.kind === "fault" ? parsed : parseFlag(parsed.value, "discard");
}

function parseChoices(
  values: ReadonlyMap<string, string>,
  name: string,
  choices: readonly string[],
): Parsed<string[]> {
  const text = values.get(name) ?? "";
  const chosen = text === "" ? [] : [...new Set(text.split(","))];
  const unknown = chosen.find((one) => !choices.includes(one));
  if (unknown === undefined) return { kind: "ok", value: chosen };
  const problem = `the parameter "${name}" has "${cutText(unknown, 100)}"`;
  const message = `${problem}: choose from ${choices.join(", ")}`;
  return { kind: "fault", fault: restFault(400, "INVALID_REQUEST", message) };
}
