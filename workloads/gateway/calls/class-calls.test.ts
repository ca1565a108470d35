import { expect, it } from "@jest/globals";

import { assert } from "#api/base/index.ts";
import { readCallHeaders, renderSeal, sealOf } from "#workloads/core/grid/call-metadata/index.ts";
import { decodeInvokeRequest } from "#workloads/core/grid/store/index.ts";
import { withFunction } from "#workloads/core/net/rest/index.ts";

import { passedHeaders, passedRequest } from "./class-calls.ts";

const GIVEN = {
  tracestate: "oaas-parent=t:l:a:0:0:n:p.C,vendor=1",
  "x-oprc-owner": "send/n/p.C/0/o/id/1",
  "x-oprc-origin": "send",
  "x-oprc-seal": renderSeal({ reason: "CALL_CYCLE", message: '"ü" waits \ud800' }),
};

function passed(given: Readonly<Record<string, string>>, isClass: boolean) {
  const read = readCallHeaders((name) => given[name]);
  assert(read.kind === "ok", "the headers are valid");
  return passedHeaders(read, isClass) ?? {};
}

it("a call from a class keeps its parent, owner, origin and seal headers", () => {
  expect(passed(GIVEN, true)).toEqual(GIVEN);
  expect(sealOf(GIVEN)).toEqual({ reason: "CALL_CYCLE", message: '"ü" waits \ufffd' });
});

it("a call from a client loses the headers that are reserved for classes", () => {
  expect(passed(GIVEN, false)).toEqual({ tracestate: "vendor=1" });
});

it.each(["x-oprc-owner", "x-oprc-origin", "x-oprc-seal"])("a malformed %s is dropped", (name) => {
  expect(passed({ ...GIVEN, [name]: "CALL_CYCLE %" }, true)).not.toHaveProperty(name);
});

it.each([
  [false, "pay"],
  [true, "seal of pay"],
])("a member that ignores a seal (%s) looks for %j", (isSeal, name) => {
  const request = withFunction(new Uint8Array(0), "pay");
  expect(decodeInvokeRequest(passedRequest({ request, fn: "pay", isSeal }))?.fn).toBe(name);
});
