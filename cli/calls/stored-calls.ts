// The gateway's routes that list, show, cancel and retry stored calls.
import type {
  CallDetail,
  CallPage,
  CallSummary,
} from "#api/workload/oaas/calls/call-inspection.ts";
import { LIST_LIMIT_MAX } from "#workloads/core/net/rest/query.ts";

import { command } from "../command.ts";
import { Problem } from "../problem.ts";
import { pathOf, type GatewayClient } from "./gateway.ts";
import type { ObjectName } from "./object-name.ts";

/** Which calls are listed. */
export interface CallFilter {
  readonly state?: readonly string[];
  readonly kind?: readonly string[];
  readonly function?: string;
  readonly limit: number;
  readonly cursor?: string;
}

/** Joins the gateway's pages until there are `limit` calls or no more. */
export async function listCalls(
  gateway: GatewayClient,
  name: ObjectName,
  filter: CallFilter,
): Promise<CallPage> {
  const query = new URLSearchParams();
  if (filter.state !== undefined) query.set("state", filter.state.join(","));
  if (filter.kind !== undefined) query.set("kind", filter.kind.join(","));
  if (filter.function !== undefined) query.set("function", filter.function);
  const calls: CallSummary[] = [];
  let { cursor } = filter;
  do {
    query.set("limit", String(Math.min(filter.limit - calls.length, LIST_LIMIT_MAX)));
    if (cursor !== undefined) query.set("cursor", cursor);
    const path = `${pathOf(name)}/calls?${query.toString()}`;
    const text = await gateway.ask({ method: "GET", path, isRepeatable: true });
    const page = JSON.parse(text) as CallPage;
    calls.push(...page.calls);
    cursor = page.next_cursor;
  } while (cursor !== undefined && calls.length < filter.limit);
  return cursor === undefined ? { calls } : { calls, next_cursor: cursor };
}

/** Fetches one call with its argument and steps. */
export async function getCall(
  gateway: GatewayClient,
  name: ObjectName,
  id: string,
): Promise<CallDetail> {
  const text = await gateway.ask({ method: "GET", path: callPath(name, id), isRepeatable: true });
  return JSON.parse(text) as CallDetail;
}

/** Cancels or retries a call. It is sent once: a repetition would report the call as missing. */
export async function changeCall(
  gateway: GatewayClient,
  name: ObjectName,
  id: string,
  action: "cancel" | "retry",
): Promise<void> {
  const path = `${callPath(name, id)}/${action}`;
  await gateway.ask({ method: "POST", path, isRepeatable: false });
}

function callPath(name: ObjectName, id: string): string {
  // A URL parser would remove "." and "..", and the request would go to another route.
  if (!/^\.{0,2}$/.test(id)) return `${pathOf(name)}/calls/${encodeURIComponent(id)}`;
  const advice = `copy it from: ${command(`calls list ${name.cls}`)}`;
  throw new Problem(`"${id}" is not the id of a call`, advice);
}
