// The routes `http/METHOD`, which pass a request to a method as it was received, and send the
// Response that it returns. The call has no idempotency key: such a header belongs to the method.
import { fromBinary } from "@bufbuild/protobuf";

import { HttpRequestSchema, HttpResponseSchema } from "#api/gen/oaas-runner_pb.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import type { InvocationResponse } from "#api/gen/oprc-invoke_pb.ts";
import {
  InvocationResponseSchema,
  ObjectInvocationRequestSchema,
  ResponseStatus,
} from "#api/gen/oprc-invoke_pb.ts";
import { HTTP_MARK } from "#api/workload/oaas/calls/http.ts";
import { NO_CALL_HEADERS } from "#workloads/core/grid/call-metadata/index.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import {
  hostOf,
  methodRequestHeaders,
  methodResponseHeaders,
  restFault,
} from "#workloads/core/net/rest/index.ts";

import { answerInvocation } from "./rest-invocations.ts";
import { reader, type ApiRoute, type RestCall } from "./rest.ts";

type HttpRoute = Extract<ApiRoute, { readonly kind: "http-class" | "http-object" }>;

const readResponse = reader(InvocationResponseSchema);

/** Calls an `http` method. */
export function serveHttp(call: RestCall, route: HttpRoute): void {
  const { scope, object, fn } = route;
  const { method: verb, headers: given } = call.exchange;
  const verbs = call.options.caller.verbsOf(scope, fn, call.headers?.caller);
  if (verbs.length > 0 && !verbs.includes(verb)) {
    const allow = verbs.join(", ");
    call.fault(restFault(405, "METHOD_NOT_ALLOWED", `"${fn}" allows ${allow}`, { allow }));
    return;
  }
  call.withExactBody((body) => {
    const wrapped = { verb, url: urlOf(call), headers: methodRequestHeaders(given), body };
    // Without an object, these bytes are also an oprc.InvocationRequest.
    const request = encoded(ObjectInvocationRequestSchema, {
      partitionId: scope.partition ?? 0,
      clsId: scope.cls,
      fnId: fn,
      options: { [HTTP_MARK]: "true" },
      payload: encoded(HttpRequestSchema, wrapped),
      ...(object === "" ? {} : { objectId: object }),
    });
    const method = object === "" ? Method.INVOKE_FN : Method.INVOKE_OBJ;
    const said = call.headers ?? NO_CALL_HEADERS;
    const headers = { ...said, idempotencyKey: undefined, respondAsync: false };
    const what = { method, route, fn, request, headers, read: readResponse, isHttp: true };
    call.call(what, ([response]) => answerHttp(call, response));
  });
}

/**
 * The URL that the client has used. Without a configured address, its Host header must be believed.
 */
function urlOf({ exchange, options }: RestCall): string {
  const { path, query, headers } = exchange;
  const base = options.publicUrl ?? `http://${hostOf(headers) || "localhost"}`;
  return `${base}${path}${query === "" ? "" : `?${query}`}`;
}

function answerHttp(call: RestCall, response: InvocationResponse | undefined): void {
  if (response?.status !== ResponseStatus.OKAY || !(HTTP_MARK in response.headers)) {
    answerInvocation(call, response);
    return;
  }
  const { status, headers, body } = fromBinary(
    HttpResponseSchema,
    response.payload ?? Uint8Array.of(),
  );
  if (status >= 200 && status <= 599) call.respond(status, methodResponseHeaders(headers), body);
  else call.fault(restFault(502, "DECODE_ERROR", `the method has answered with status ${status}`));
}
