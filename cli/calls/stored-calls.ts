// The gateway's routes that list, show and change stored calls.
import type {
  CallChild,
  CallDetail,
  CallPage,
  CallSummary,
} from "#api/workload/oaas/calls/call-inspection.ts";

import { command } from "../command.ts";
import { Problem } from "../problem.ts";
import type { CallAction, CallRoutes } from "./bulk/change.ts";
import { PAGE_CALLS_MAX, selectPage, type CallSelector } from "./bulk/selection.ts";
import { pathOf, Refused, Unreachable, type GatewayClient } from "./gateway.ts";
import type { ObjectName } from "./object-name.ts";

/** Which calls are listed. */
export interface CallFilter extends CallSelector {
  readonly limit: number;
  readonly cursor?: string;
}

/** Joins the gateway's pages until there are `limit` calls or no more. */
export async function listCalls(
  gateway: GatewayClient,
  name: ObjectName,
  filter: CallFilter,
): Promise<CallPage> {
  const { list } = routesOf(gateway, name);
  const calls: CallSummary[] = [];
  let { cursor } = filter;
  let size = Math.min(filter.limit, PAGE_CALLS_MAX);
  do {
    let page = await selectPage(list, filter, cursor, size);
    // A cursor cannot point into a page, so one with too many matches is read again, shorter.
    while (calls.length + page.calls.length > filter.limit && size > 1) {
      size = Math.ceil(size / 2);
      page = await selectPage(list, filter, cursor, size);
    }
    size = Math.min(2 * size, PAGE_CALLS_MAX);
    calls.push(...page.calls);
    cursor = page.next_cursor;
  } while (cursor !== undefined && calls.length < filter.limit);
  return cursor === undefined ? { calls } : { calls, next_cursor: cursor };
}

/** The routes of the calls of a class or an object. */
export function routesOf(gateway: GatewayClient, name: ObjectName): CallRoutes {
  const ownerOf = (id: string | undefined): ObjectName =>
    id === undefined ? name : { ...name, id };
  return {
    list: async (query) => {
      const path = `${pathOf(name)}/calls?${new URLSearchParams(query).toString()}`;
      return JSON.parse(await gateway.ask({ method: "GET", path, isRepeatable: true })) as CallPage;
    },
    show: ({ object, id }) => getCall(gateway, ownerOf(object), id),
    change: ({ object, id }, action) => changeCall(gateway, ownerOf(object), id, action),
    faultOf: (cause) => {
      if (cause instanceof Unreachable) return { status: 0, code: "" };
      return cause instanceof Refused ? cause.refusal : undefined;
    },
  };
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

/** Fetches a call by its link; undefined if it is not stored. */
export function getChild(gateway: GatewayClient, at: CallChild): Promise<CallDetail | undefined> {
  return unlessGone(getCall(gateway, { cls: at.class, id: at.object }, at.link));
}

/** Resolves to undefined if the request is refused because its call does not exist. */
export async function unlessGone<T>(request: Promise<T>): Promise<T | undefined> {
  try {
    return await request;
  } catch (cause: unknown) {
    if (cause instanceof Refused && cause.refusal.code === "NO_CALL") return undefined;
    throw cause;
  }
}

/** Changes a call. It is sent once: a repetition would report the call as missing. */
export async function changeCall(
  gateway: GatewayClient,
  name: ObjectName,
  id: string,
  action: CallAction,
): Promise<void> {
  const path = `${callPath(name, id)}/${action}`;
  await gateway.ask({ method: "POST", path, isRepeatable: false });
}

/** The path of one call. Throws Problem. */
export function callPath(name: ObjectName, id: string): string {
  // A URL parser would remove "." and "..", and the request would go to another route.
  if (!/^\.{0,2}$/.test(id)) return `${pathOf(name)}/calls/${encodeURIComponent(id)}`;
  const advice = `copy it from: ${command(`calls list ${name.cls}`)}`;
  throw new Problem(`"${id}" is not the id of a call`, advice);
}
