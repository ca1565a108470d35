// Object ids of REST requests, checked and converted by the rule of their class.
import { isPortableId, parseId, type ObjectIds } from "#api/workload/oaas/classes/object-ids.ts";
import { matchRoute, restFault, withEscapedBytes } from "#workloads/core/net/rest/index.ts";

import type { ApiRoute, RestCall } from "./rest.ts";

/** Returns the rule for object ids of the class that the request names. */
export function objectIdsAt(call: RestCall, { scope }: ApiRoute): ObjectIds {
  return call.options.caller.objectIdsOf(scope, call.headers?.caller);
}

/** The route with its id in the stored form. Answers 400 and returns undefined for a bad id. */
export function withCheckedId(call: RestCall, route: ApiRoute): ApiRoute | undefined {
  // Most ids mean the same under both rules, so their class need not be looked up.
  if (!("object" in route) || route.object === "" || isPortableId(route.object)) return route;
  const given = idInPath(call, route.object);
  if (given === undefined) {
    call.fault(restFault(400, "INVALID_OBJECT_ID", "object id must be valid UTF-8"));
    return undefined;
  }
  const parsed = parseId(objectIdsAt(call, route), given);
  if (parsed.kind === "ok") return { ...route, object: parsed.id };
  call.fault(restFault(400, "INVALID_OBJECT_ID", parsed.message));
  return undefined;
}

/** An id that the client sent as UTF-8 without percent-encoding names the same object. */
function idInPath({ exchange }: RestCall, matched: string): string | undefined {
  const path = withEscapedBytes(exchange.path);
  if (path === exchange.path) return matched;
  const match = matchRoute(exchange.method, path);
  return match.kind === "route" && "object" in match.route ? match.route.object : undefined;
}
