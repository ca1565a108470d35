// Every route of the real router and every method of the real gRPC registry has a rule, and asks
// the guard under that rule before it does anything else.
import { describe, expect, it } from "@jest/globals";

import { Method } from "#api/gen/oaas-stream_pb.ts";
import { matchRoute } from "#workloads/core/net/rest/index.ts";
import { GrpcServices, type GrpcMethod, type ServerCall } from "#workloads/platform/grpc/index.ts";

import type { CallHead, Caller, GatewayCall } from "../calls/call.ts";
import type { Dispatcher } from "../calls/dispatcher.ts";
import type { Exchange } from "../serve/exchange.ts";
import { addServices } from "../serve/grpc-services.ts";
import { serveApi } from "../serve/rest-objects.ts";
import { serveRest } from "../serve/rest.ts";
import type { WatchRequest } from "../watch/parts.ts";
import { GRPC_OPERATIONS, METHOD_RULES, restOperation, type Operation } from "./operations.ts";

function ruleOf(operation: Operation | undefined): string | undefined {
  return typeof operation === "number" ? METHOD_RULES[operation] : operation;
}

/** A dispatcher that records the rule of each request to the guard, and of each call. */
function recorder(isRefusing: boolean): Caller & { readonly seen: string[] } {
  const seen: string[] = [];
  const fault = { code: 7, reason: "ACCESS_DENIED", message: "" };
  return {
    seen,
    objectIdsOf: () => "Folded",
    verbsOf: () => [],
    admit: ({ method }: CallHead) => {
      seen.push(`admit ${ruleOf(method)}`);
      return isRefusing ? { kind: "refused", fault } : { kind: "open" };
    },
    call: ({ method }: GatewayCall) => {
      seen.push(`call ${ruleOf(method)}`);
      return () => undefined;
    },
  };
}

/** One request for each verb and template that the router matches, found by trying paths. */
function restRequests(): readonly (readonly [string, string])[] {
  const words = ["x", "objects", "entries", "batch-set", "invokes", "results", "async", "watches"];
  const found = new Map<string, readonly [string, string]>();
  const visit = (path: string, depth: number): void => {
    const match = matchRoute("OPTIONS", path);
    const isKnown = match.kind === "route" || match.fault.status !== 404;
    for (const method of isKnown ? ["GET", "PUT", "POST", "DELETE", "PATCH"] : []) {
      const matched = matchRoute(method, path);
      if (matched.kind !== "route") continue;
      const name = `${method} ${matched.route.template}`;
      if (!found.has(name)) found.set(name, [method, path]);
    }
    if (depth > 0) for (const word of words) visit(`${path}/${word}`, depth - 1);
  };
  const bases = ["/api/class/p.C", "/api/namespaces/n/class/p.C/0"];
  for (const base of bases) visit(base, 6);
  for (const base of bases) visit(`${base}/resume-calls`, 0);
  for (const base of bases) visit(`${base}/objects/x/files`, 2);
  for (const base of bases) visit(`${base}/objects/x/changes`, 1);
  for (const base of bases) visit(`${base}/objects/x/erasure`, 1);
  for (const base of bases) visit(`${base}/objects/x/streams`, 1);
  for (const base of bases) visit(`${base}/objects/x/feeds`, 1);
  for (const base of bases) visit(`${base}/objects/x/presence`, 1);
  for (const owner of bases.flatMap((base) => [base, `${base}/objects/x`])) {
    visit(`${owner}/http`, 1);
    visit(`${owner}/results/x/async/x/interrupt`, 1);
    for (const rest of ["", "/x/cancel", "/x/retry", "/x/interrupt"])
      visit(`${owner}/calls${rest}`, 2);
  }
  for (const path of ["/health", "/healthz", "/readyz"]) visit(path, 0);
  return [...found.values()];
}

function serve(method: string, path: string, isRefusing: boolean): readonly string[] {
  const caller = recorder(isRefusing);
  const exchange: Exchange = {
    method,
    path,
    query: "",
    peerAddress: "",
    headers: { "content-type": "application/x-protobuf" },
    readBody: (_bytesMax, done) => {
      if (isRefusing) caller.seen.push("body");
      const member = path.includes("/presence/") ? `{"session":"${"s".repeat(16)}"}` : "";
      done({ kind: "body", bytes: Buffer.from(path.includes("/files/") ? '{"size":1}' : member) });
    },
    respond: () => undefined,
    openStream: () => undefined,
    onGone: () => undefined,
  };
  const cors = { origins: [], credentials: false };
  const onFault = (cause: unknown): void => void caller.seen.push(String(cause));
  const sink = { reply: () => undefined, fail: () => undefined };
  const open = ({ call }: Pick<WatchRequest, "call">) => caller.call(call, sink);
  const watches = { open, openStream: open };
  const options = { caller, watches, cors, onFault, maxPayloadBytes: 10, ready: () => undefined };
  serveRest(exchange, { ...options, serveDocument: () => undefined }, serveApi);
  return caller.seen;
}

describe("REST", () => {
  const requests = restRequests();

  it("the search finds the 49 routes under both bases, and the three of health", () => {
    expect(requests).toHaveLength(2 * 49 + 3);
  });

  it.each(requests)("%s %s", (method, path) => {
    const match = matchRoute(method, path);
    const rule = match.kind === "route" ? ruleOf(restOperation(match.route)) : undefined;
    if (!path.startsWith("/api/")) {
      expect([rule, serve(method, path, false)]).toEqual(["public", []]);
      return;
    }
    expect(["call", "read", "write"]).toContain(rule);
    expect(serve(method, path, true)).toEqual([`admit ${rule}`]);
    expect(serve(method, path, false)).toEqual([`admit ${rule}`, `call ${rule}`]);
  });
});

describe("gRPC", () => {
  function register(caller: Caller): ReadonlyMap<string, GrpcMethod> {
    const methods = new Map<string, GrpcMethod>();
    const services = new GrpcServices();
    services.add = (path, method) => void methods.set(path, method);
    const dispatcher = caller as Dispatcher;
    addServices(services, { dispatcher, requestTimeoutMs: 1, ready: () => undefined });
    return methods;
  }

  it("every registered method has a rule", () => {
    const paths = [...register(recorder(true)).keys()];
    expect(paths.toSorted()).toEqual([...GRPC_OPERATIONS.keys()].toSorted());
  });

  const unguarded: Operation[] = ["public", Method.STATS, Method.CAPABILITIES, Method.ASK_LEADER];
  const ofClasses = [...GRPC_OPERATIONS].filter(([, one]) => !unguarded.includes(one));

  it.each(ofClasses)("%s asks the guard first", (path, operation) => {
    const rule = ruleOf(operation);
    expect(["call", "read", "write"]).toContain(rule);
    for (const isRefusing of [true, false]) {
      const caller = recorder(isRefusing);
      const nothing = (): undefined => undefined;
      const call = { header: nothing, fail: nothing, setServed: nothing } as unknown as ServerCall;
      const listener = register(caller).get(path)?.(call);
      listener?.message(Buffer.alloc(0));
      listener?.end();
      expect(caller.seen).toEqual([`admit ${rule}`, ...(isRefusing ? [] : [`call ${rule}`])]);
    }
  });
});
