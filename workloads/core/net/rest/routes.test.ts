import { describe, expect, it } from "@jest/globals";

import { matchRoute, type RestRoute } from "./routes.ts";

function matched(method: string, path: string): RestRoute {
  const match = matchRoute(method, path);
  if (match.kind !== "route") throw new Error(`${method} ${path}: ${match.fault.message}`);
  return match.route;
}

function fault(method: string, path: string): { status: number; code: string; allow?: string } {
  const match = matchRoute(method, path);
  if (match.kind !== "fault") throw new Error(`${method} ${path} matched`);
  const { status, code, allow } = match.fault;
  return allow === undefined ? { status, code } : { status, code, allow };
}

const scope = { cls: "shop.Cart", partition: 3 };

describe("matchRoute", () => {
  it.each([
    ["POST", "/api/class/shop.Cart/3/invokes/sum", { kind: "invoke-class", scope, fn: "sum" }],
    ["GET", "/api/class/shop.Cart/3/objects", { kind: "list-objects", scope }],
    ["GET", "/api/class/shop.Cart/3/objects/A-1", { kind: "object", verb: "get", object: "A-1" }],
    ["GET", "/api/class/c/objects/A%40b%2F%C3%A9%20c", { kind: "object", object: "A@b/é c" }],
    ["HEAD", "/api/class/shop.Cart/3/objects/a", { kind: "object", verb: "get" }],
    ["PUT", "/api/class/shop.Cart/3/objects/a%3Ab", { kind: "object", verb: "put", object: "a:b" }],
    ["DELETE", "/api/class/shop.Cart/3/objects/a", { kind: "object", verb: "delete" }],
    [
      "POST",
      "/api/class/shop.Cart/3/objects/a/invokes/add",
      { kind: "invoke-object", object: "a", fn: "add" },
    ],
    ["GET", "/api/class/shop.Cart/3/objects/a/entries", { kind: "entries" }],
    [
      "PUT",
      "/api/class/shop.Cart/3/objects/a/entries/Key%2F1",
      { kind: "entry", verb: "put", key: "Key/1" },
    ],
    ["POST", "/api/class/shop.Cart/3/objects/a/batch-set", { kind: "batch-set", object: "a" }],
    ["GET", "/api/class/c/objects/a", { kind: "object", scope: { cls: "c" } }],
    ["GET", "/api/class/c/objects/objects", { kind: "object", object: "objects" }],
    ["PUT", "/api/class/c/objects/a/invokes/f/async/i-1", { object: "a", fn: "f", id: "i-1" }],
    ["PUT", "/api/class/c/2/invokes/f/async/i", { kind: "invoke-class", fn: "f", id: "i" }],
    ["GET", "/api/class/c/2/results/f/async/i", { kind: "result", object: "", fn: "f", id: "i" }],
    ["GET", "/api/class/c/objects/a/results/f/async/i", { kind: "result", object: "a", id: "i" }],
    ["POST", "/api/class/c/objects/a/invokes/f", { kind: "invoke-object", scope: { cls: "c" } }],
    ["POST", "/api/class/c/invokes/f", { kind: "invoke-class", scope: { cls: "c" }, fn: "f" }],
    ["POST", "/api/class/c/invokes", { kind: "invoke-class", fn: "" }],
    ["POST", "/api/class/c/2/objects/a/invokes/", { kind: "invoke-object", object: "a", fn: "" }],
    [
      "GET",
      "/api/namespaces/prod/class/c/3/objects/a",
      { kind: "object", scope: { cls: "c", partition: 3, namespace: "prod" } },
    ],
    [
      "POST",
      "/api/namespaces/objects/class/class/invokes/f",
      { kind: "invoke-class", scope: { cls: "class", namespace: "objects" } },
    ],
    ["GET", "/api/class/c/calls", { kind: "calls", object: "" }],
    ["GET", "/api/class/c/2/objects/calls/calls", { kind: "calls", object: "calls" }],
    ["GET", "/api/class/c/calls/retry", { kind: "call", object: "", call: "retry" }],
    ["POST", "/api/class/c/calls/i/retry", { kind: "retry-call", call: "i" }],
    ["POST", "/api/class/c/objects/a/calls/i/cancel", { kind: "cancel-call", object: "a" }],
    ["GET", "/", { kind: "health" }],
    ["GET", "/healthz", { kind: "health" }],
    ["GET", "/readyz", { kind: "ready" }],
  ])("%s %s", (method, path, want) => {
    expect(matched(method, path)).toMatchObject(want);
  });

  it.each([
    ["/api/namespaces/Prod/class/c/objects", 400, "INVALID_NAMESPACE"],
    ["/api/namespaces//class/c/objects", 400, "INVALID_NAMESPACE"],
    ["/api/namespaces/prod/class", 404, "NOT_FOUND"],
    ["/api/namespaces/prod/classes/c/objects", 404, "NOT_FOUND"],
    ["/api/namespaces/prod", 404, "NOT_FOUND"],
  ])("%s is %d %s", (path, status, code) => {
    expect(fault("GET", path)).toEqual({ status, code });
  });

  it("keeps the template free of names, so that it can be a label", () => {
    expect(matched("GET", "/api/namespaces/prod/class/c/objects").template).toBe(
      "/api/namespaces/{ns}/class/{cls}/objects",
    );
    expect(matched("GET", "/api/class/c/3/objects/a/entries/k").template).toBe(
      "/api/class/{cls}/{pid}/objects/{oid}/entries/{key}",
    );
    expect(matched("POST", "/api/class/c/invokes/f").template).toBe(
      "/api/class/{cls}/invokes/{fn}",
    );
  });

  it.each([
    ["GET", "/api/class/c/1/objects/a/invokes", 405, "METHOD_NOT_ALLOWED", "POST"],
    ["GET", "/api/class/c/1/objects/a/invokes/f", 405, "METHOD_NOT_ALLOWED", "POST"],
    ["POST", "/api/class/c/1/invokes/f/async/i", 405, "METHOD_NOT_ALLOWED", "PUT"],
    ["PUT", "/api/class/c/1/results/f/async/i", 405, "METHOD_NOT_ALLOWED", "GET, HEAD"],
    ["POST", "/api/class/c/1/objects/a", 405, "METHOD_NOT_ALLOWED", "GET, HEAD, PUT, DELETE"],
    ["PATCH", "/api/class/c/1/objects", 405, "METHOD_NOT_ALLOWED", "GET, HEAD"],
    ["GET", "/api/class/c/calls/i/cancel", 405, "METHOD_NOT_ALLOWED", "POST"],
    ["POST", "/health", 405, "METHOD_NOT_ALLOWED", "GET, HEAD"],
  ])("%s %s is a wrong verb", (method, path, status, code, allow) => {
    expect(fault(method, path)).toEqual({ status, code, allow });
  });

  it.each([
    ["/api/class/c/1/objects/", 400, "INVALID_OBJECT_ID"],
    ["/api/class/c/65536/objects/a", 400, "PARSE_ID_ERROR"],
    ["/api/class/c/-1/objects/a", 400, "PARSE_ID_ERROR"],
    ["/api/class/c/1/objects/%zz", 400, "INVALID_URL"],
    ["/api/class/c/1", 404, "NOT_FOUND"],
    ["/api/class/c/1/other", 404, "NOT_FOUND"],
    ["/api/class/c/1/objects/a/results", 404, "NOT_FOUND"],
    ["/api/class/c/1/invokes//async/i", 404, "NOT_FOUND"],
    ["/api/class/c/1/objects/a/invokes/f/g", 404, "NOT_FOUND"],
    ["/api/class/c/1/invokes/f/async/", 404, "NOT_FOUND"],
    ["/api/class/c/1/results/f", 404, "NOT_FOUND"],
    ["/api/class/c/objects//calls", 400, "INVALID_OBJECT_ID"],
    ["/api/class/c/calls/", 404, "NOT_FOUND"],
    ["/api/class/c/calls/i/stop", 404, "NOT_FOUND"],
    ["/api/class/c/calls/i/retry/now", 404, "NOT_FOUND"],
    ["//", 404, "NOT_FOUND"],
  ])("GET %s is a fault", (path, status, code) => {
    expect(fault("GET", path)).toEqual({ status, code });
  });

  it("accepts ids of exactly 160 characters", () => {
    expect(matched("GET", `/api/class/c/1/objects/${"a".repeat(160)}`).kind).toBe("object");
  });
});
