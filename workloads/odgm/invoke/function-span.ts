import type { CollectionFunction } from "#api/gen/oaas-admin_pb.ts";
import { SEND_FUNCTION } from "#workloads/core/grid/invocations/index.ts";
import { INVOCATION_HEADER } from "#workloads/core/net/rest/index.ts";
import { startSpan, type OpenSpan } from "#workloads/platform/tracing/index.ts";

import type { DataCall } from "../base/call.ts";

/**
 * Begins the span around one run of a function, as its data pod sees it. `attempt` is that of a
 * durable function. Only while tracing is on.
 */
export function startFunctionSpan(
  cls: string,
  fn: CollectionFunction,
  headers: DataCall["headers"],
  attempt: number | undefined,
): OpenSpan {
  const verb = fn.macro === "" ? "call" : "macro";
  return startSpan({
    name: fn.name === SEND_FUNCTION ? `send from ${cls}` : `${verb} ${cls}/${fn.name}`,
    kind: fn.url === "" ? "Internal" : "Client",
    parent: headers["traceparent"],
    attributes: {
      "oaas.class": cls,
      "oaas.function": fn.name,
      "oaas.invocation": headers[INVOCATION_HEADER],
      "oaas.attempt": attempt,
    },
  });
}
