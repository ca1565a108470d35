// Function calls over REST. The response is the function's answer, or for an asynchronous call the
// location of its result.
import { randomUUID } from "node:crypto";

import { fromBinary, type MessageShape } from "@bufbuild/protobuf";

import {
  GetInvocationRequestSchema,
  InvocationState,
  InvocationStatusSchema,
} from "#api/gen/oaas-invocation_pb.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { InvocationResponseSchema } from "#api/gen/oprc-invoke_pb.ts";
import { TYPED_JSON } from "#api/workload/oaas/classes/typed-json.ts";
import type { CallHeaders } from "#workloads/core/grid/call-metadata/index.ts";
import { isIdempotencyKey, NO_DEMAND } from "#workloads/core/grid/call-metadata/index.ts";
import { encodeInvokeRequest } from "#workloads/core/grid/store/index.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import type { RestScope } from "#workloads/core/net/rest/index.ts";
import {
  FUNCTION_HEADER,
  INVOCATION_HEADER,
  INVOCATION_STATE_HEADER,
  isHeaderValue,
  payloadContentType,
  renderFault,
  restFault,
  restFromCall,
  restFromResponseStatus,
  resultHeaders,
  STATUS_HEADER,
  typedWrapping,
} from "#workloads/core/net/rest/index.ts";

import { isAcceptance } from "../calls/acceptance.ts";
import { headerOf, reader, type ApiRoute, type RestCall } from "./rest.ts";

type Invoke = Extract<ApiRoute, { readonly kind: "invoke-class" | "invoke-object" }>;
type Result = Extract<ApiRoute, { readonly id: string }>;
type Response = MessageShape<typeof InvocationResponseSchema>;

const readResponse = reader(InvocationResponseSchema);
const JSON_TYPE = { "content-type": "application/json" };
const NOTHING_SAID: CallHeaders = {
  idempotencyKey: undefined,
  demand: NO_DEMAND,
  session: undefined,
  token: undefined,
  respondAsync: false,
};

/** Calls a function of a class or object. */
export function serveInvoke(call: RestCall, route: Invoke): void {
  const { id, scope, fn } = route;
  if (id !== undefined && !isIdempotencyKey(id)) {
    call.fault(restFault(400, "INVALID_IDEMPOTENCY_KEY", "an id has 1 to 255 visible characters"));
    return;
  }
  const said = call.headers ?? NOTHING_SAID;
  const headers = id === undefined ? said : { ...said, idempotencyKey: id, respondAsync: true };
  const answer = ([response]: readonly Response[]): void => {
    if (response !== undefined && isAcceptance(response)) accepted(call, route, response);
    else answerInvocation(call, response);
  };
  call.withTypedBody((given) => {
    const objectId = route.kind === "invoke-object" ? route.object : undefined;
    const request = encodeInvokeRequest({
      partitionId: scope.partition ?? 0,
      clsId: scope.cls,
      fnId: fn,
      options: given.options,
      payload: given.payload,
      objectId,
    });
    const method = objectId === undefined ? Method.INVOKE_FN : Method.INVOKE_OBJ;
    call.call({ route, fn, headers, read: readResponse, method, request }, answer);
  });
}

/** Returns the function's answer if the call has ended, and otherwise 202 with its state. */
export function serveResult(call: RestCall, route: Result): void {
  const { scope, object, fn, id } = route;
  const request = {
    clsId: scope.cls,
    partitionId: scope.partition ?? 0,
    objectId: object,
    invocationId: id,
  };
  call.call(
    {
      method: Method.GET_INVOCATION,
      route,
      request: encoded(GetInvocationRequestSchema, request),
      read: reader(InvocationStatusSchema),
    },
    ([status]) => {
      if (status === undefined || status.fnId !== fn) {
        call.fault(restFault(404, "NO_INVOCATION", `function "${fn}" has no invocation "${id}"`));
      } else if (status.state === InvocationState.QUEUED) {
        pending(call, route, "queued");
      } else if (status.state === InvocationState.RUNNING) {
        pending(call, route, "running");
      } else if (status.code !== 0) {
        // The header tells a stored failure from one of this request, which is worth a retry.
        call.fault(restFromCall(status), { [INVOCATION_STATE_HEADER]: "failed" });
      } else {
        answerInvocation(call, fromBinary(InvocationResponseSchema, status.response));
      }
    },
  );
}

function accepted(call: RestCall, route: Invoke, response: Response): void {
  const { invocationId: id } = response;
  const fn = response.headers[FUNCTION_HEADER] ?? route.fn;
  pending(call, { ...route, fn, id }, response.headers[INVOCATION_STATE_HEADER] ?? "queued");
}

function pending(
  call: RestCall,
  at: { readonly scope: RestScope; readonly object?: string; readonly fn: string; id: string },
  state: string,
): void {
  const { id } = at;
  const body = JSON.stringify({ invocation_id: id, state });
  const headers = {
    ...JSON_TYPE,
    location: placeOf(at),
    [INVOCATION_HEADER]: id,
    [INVOCATION_STATE_HEADER]: state,
  };
  call.respond(202, headers, Buffer.from(body));
}

/** Returns the URL path at which the invocation's result can be read. */
function placeOf({
  scope,
  object = "",
  fn,
  id,
}: {
  readonly scope: RestScope;
  readonly object?: string;
  readonly fn: string;
  readonly id: string;
}): string {
  const partition = scope.partition === undefined ? [] : [String(scope.partition)];
  const of = object === "" ? [] : ["objects", object];
  const { cls, namespace } = scope;
  const address =
    namespace === undefined ? ["class", cls] : ["namespaces", namespace, "class", cls];
  const parts = ["api", ...address, ...partition, ...of, "results", fn, "async", id];
  return `/${parts.map((part) => encodeURIComponent(part)).join("/")}`;
}

/** Sends a function's payload with the HTTP status that corresponds to its ResponseStatus. */
export function answerInvocation(call: RestCall, response: Response | undefined): void {
  if (response === undefined) {
    call.fault(restFault(502, "DECODE_ERROR", "the function gave no answer"));
    return;
  }
  const { status, code } = restFromResponseStatus(response.status);
  const payload = response.payload ?? new Uint8Array(0);
  const named = response.invocationId !== "" && isHeaderValue(response.invocationId);
  const id = named ? response.invocationId : randomUUID();
  if (status !== 200 && payload.length === 0) {
    const message = `the function answered ${code} without a payload`;
    const body = Buffer.from(renderFault({ status, code, message }));
    call.respond(status, { ...JSON_TYPE, [INVOCATION_HEADER]: id, [STATUS_HEADER]: code }, body);
    return;
  }
  const accept = headerOf(call.exchange, "accept");
  const type = payloadContentType(accept);
  const headers = {
    ...(type === undefined ? {} : { "content-type": type }),
    ...resultHeaders(response.headers),
    [INVOCATION_HEADER]: id,
    ...(status === 200 ? {} : { [STATUS_HEADER]: code }),
  };
  const wrapping = status === 200 ? typedWrapping(accept, response) : undefined;
  if (wrapping === undefined) {
    call.respond(status, headers, payload);
    return;
  }
  const typed = Buffer.concat([Buffer.from(wrapping.before), payload, Buffer.from(wrapping.after)]);
  call.respond(status, { ...headers, "content-type": TYPED_JSON }, typed);
}
