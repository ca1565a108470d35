// The routes with server-sent events of the hub: a method's results, the feed or presence that it
// grants, an object's versions, and the chunks of one call.
import { randomUUID } from "node:crypto";

import { Method } from "#api/gen/oaas-stream_pb.ts";
import { InvocationRequestSchema, ObjectInvocationRequestSchema } from "#api/gen/oprc-invoke_pb.ts";
import { GRANT_RUN } from "#api/workload/oaas/calls/grants.ts";
import { WATCH_OPTION } from "#api/workload/oaas/calls/watch.ts";
import { NO_CALL_HEADERS } from "#workloads/core/grid/call-metadata/index.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import { INVOCATION_HEADER } from "#workloads/core/net/rest/index.ts";

import type { GatewayCall } from "../calls/call.ts";
import type { WatchClient, Wish } from "../watch/parts.ts";
import { answerInvocation } from "./rest-invocations.ts";
import { withJoining } from "./rest-presence.ts";
import { headerOf, type ApiRoute, type RestCall, type TypedBody } from "./rest.ts";

type Watch = Extract<ApiRoute, { readonly kind: "watch" | "watch-class" | "feed" | "presence" }>;
type Stream = Extract<ApiRoute, { readonly kind: "stream" }>;
type Changes = Extract<ApiRoute, { readonly kind: "changes" }>;

/** These options differ between clients and would keep them from sharing runs. */
const DROPPED_OPTIONS: ReadonlySet<string> = new Set([
  "accept",
  "last-event-id",
  "traceparent",
  "tracestate",
]);
const STREAM_HEADERS: Readonly<Record<string, string>> = {
  "content-type": "text/event-stream",
  // A proxy that compresses the stream would also buffer it.
  "cache-control": "no-store, no-transform",
  "x-accel-buffering": "no",
};

/** Serves a route that answers with server-sent events. */
export function serveEvents(call: RestCall, route: Watch | Stream | Changes): void {
  if (route.kind === "stream") serveStream(call, route);
  else if (route.kind === "changes") open(call, route, new Uint8Array(0));
  else if (route.kind === "presence")
    withJoining(call, (...read) => openWatch(call, route, ...read));
  else {
    const wish =
      route.kind === "feed" ? ({ kind: "feed", cursor: cursorOf(call) } as const) : undefined;
    call.withTypedBody((given) => openWatch(call, route, given, wish));
  }
}

function cursorOf({ exchange }: RestCall): string {
  return headerOf(exchange, "last-event-id") ?? "";
}

/** Watches a method. With a wish, the client gets what the method grants, and not its results. */
function openWatch(call: RestCall, route: Watch, given: TypedBody, wish?: Wish): void {
  const kept = Object.entries(given.options).filter(([name]) => !DROPPED_OPTIONS.has(name));
  const fields = {
    partitionId: route.scope.partition ?? 0,
    clsId: route.scope.cls,
    fnId: route.fn,
    options: { ...Object.fromEntries(kept), [WATCH_OPTION]: watchOptionOf(wish) },
    payload: given.payload,
  };
  const request =
    route.kind === "watch-class"
      ? encoded(InvocationRequestSchema, fields)
      : encoded(ObjectInvocationRequestSchema, { ...fields, objectId: route.object });
  open(call, route, request, wish);
}

/** Calls a method, and streams what it emits and then its result. */
function serveStream(call: RestCall, route: Stream): void {
  call.withTypedBody((given) => {
    const { scope, object, fn } = route;
    const place = { partitionId: scope.partition ?? 0, clsId: scope.cls, objectId: object };
    const { options, payload } = given;
    const request = encoded(ObjectInvocationRequestSchema, {
      ...place,
      fnId: fn,
      options,
      payload,
    });
    const said = call.headers ?? NO_CALL_HEADERS;
    const key = said.idempotencyKey ?? randomUUID();
    const streamed: GatewayCall = {
      method: Method.INVOKE_OBJ,
      cls: scope.cls,
      namespace: scope.namespace,
      partition: scope.partition,
      zeroIsNone: false,
      object,
      fn,
      request,
      timeoutMs: call.timeoutMs,
      headers: { ...said, idempotencyKey: key, respondAsync: false },
      pass: call.pass,
    };
    const cursor = cursorOf(call);
    const client = clientOf(call, { ...STREAM_HEADERS, [INVOCATION_HEADER]: key });
    const asked = { head: call.headOf(route), call: streamed, key, cursor };
    call.exchange.onGone(call.options.watches.openStream(asked, client));
  });
}

function open(call: RestCall, route: Watch | Changes, request: Uint8Array, wish?: Wish): void {
  const { timeoutMs } = call;
  const head = call.headOf(route);
  const run = { ...runOf(call, route, head.method, request), watchOption: watchOptionOf(wish) };
  const watch = { head, call: run, timeoutMs, wish };
  call.exchange.onGone(call.options.watches.open(watch, clientOf(call)));
}

function watchOptionOf(wish: Wish | undefined): string {
  return wish === undefined ? "true" : GRANT_RUN;
}

/** Of the request's headers only the credential applies to every run. */
function runOf(
  { pass, headers }: RestCall,
  route: Watch | Changes,
  method: Method,
  request: Uint8Array,
): GatewayCall {
  const { cls, namespace, partition } = route.scope;
  return {
    method,
    cls,
    namespace,
    partition,
    zeroIsNone: false,
    object: route.object,
    fn: "fn" in route ? route.fn : "",
    request,
    timeoutMs: undefined,
    headers: { ...NO_CALL_HEADERS, caller: headers?.caller },
    pass,
  };
}

function clientOf(call: RestCall, headers = STREAM_HEADERS): WatchClient {
  return {
    open: (onDrained) => {
      if (call.exchange.method !== "HEAD") return call.openStream(headers, onDrained);
      call.respond(200, STREAM_HEADERS);
      return undefined;
    },
    refuse: ({ fault, response }) => {
      if (response === undefined) call.fault(fault);
      else answerInvocation(call, response);
    },
  };
}
