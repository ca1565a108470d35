// Counts the failed calls of several classes by cause, and gives bulk changes their routes.
import { errorMessage } from "#api/base/index.ts";
import type { CallPage } from "#api/workload/oaas/calls/call-inspection.ts";
import type { CallRoutes } from "#cli/calls/bulk/change.ts";
import { Causes, selectPages, type CallSelector, type Cause } from "#cli/calls/bulk/selection.ts";

import { classKeyOf } from "../model/classes.ts";
import type { CallSelection } from "./calls.ts";
import { gatewayUrl, getJson, request } from "./gateway.ts";
import { HttpError } from "./http.ts";

/** The counts are polled, so they cover only this many pages of a class. */
const PAGES_MAX = 10;

/** The calls of a class, or of one of its objects, that match a selector. */
export interface FailureScope {
  readonly cls: CallSelection["classes"][number];
  readonly object: string | undefined;
  readonly selector: CallSelector;
}

/** The calls of one cause. If it is partial, its count is a lower bound. */
export interface FailureGroup extends FailureScope, Cause {
  readonly isPartial: boolean;
}

/** The groups, and a note for each class that is not counted in full. */
export interface Failures {
  readonly groups: FailureGroup[];
  readonly notes: string[];
}

/** The routes of a scope. The signal ends its reads. */
export function routesOf({ cls, object }: FailureScope, signal: AbortSignal): CallRoutes {
  return {
    list: (query) => getJson<CallPage>(gatewayUrl(cls, object, ["calls"], query), signal),
    show: (call) => getJson(gatewayUrl(cls, call.object, ["calls", call.id]), signal),
    change: (call, action) =>
      request(gatewayUrl(cls, call.object, ["calls", call.id, action]), { method: "POST" }),
    faultOf: (cause) => (cause instanceof HttpError ? cause : undefined),
  };
}

/** Counts with one request at a time. A class that cannot be read does not hide the others. */
export async function countFailures(
  scopes: readonly FailureScope[],
  signal: AbortSignal,
): Promise<Failures> {
  const failures: Failures = { groups: [], notes: [] };
  for (const scope of scopes) {
    await addScope(failures, scope, signal).catch((cause: unknown) => {
      signal.throwIfAborted();
      const storesNone = cause instanceof HttpError && cause.status === 501;
      if (!storesNone) failures.notes.push(`${classKeyOf(scope.cls)}: ${errorMessage(cause)}`);
    });
  }
  failures.groups.sort((a, b) => b.count - a.count);
  return failures;
}

async function addScope(to: Failures, scope: FailureScope, signal: AbortSignal): Promise<void> {
  const causes = new Causes();
  let [pages, isPartial] = [0, false];
  for await (const page of selectPages(routesOf(scope, signal).list, scope.selector)) {
    for (const call of page.calls) causes.add(call);
    pages += 1;
    isPartial = page.next_cursor !== undefined;
    if (pages === PAGES_MAX) break;
  }
  for (const cause of causes.list()) {
    const selector = { ...scope.selector, function: cause.example.function, cause: cause.key };
    to.groups.push({ ...scope, ...cause, selector, isPartial });
  }
  if (isPartial || causes.others > 0)
    to.notes.push(`${classKeyOf(scope.cls)} has more calls than are counted here.`);
}
