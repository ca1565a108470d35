import { expect, it } from "@jest/globals";
import type { ServiceSpec } from "kubernetes-types/core/v1.js";

import { LABELS } from "#api/meta/index.ts";

import { judgeFunctionUrl } from "./function-urls.ts";

const ranges = ["10.1.0.0/16", "10.2.3.4", "fd00::1"];
const OWN = "http://f.shop.svc:80";

function judge(url: string, edit: ServiceSpec = {}, cls = "shop.Cart") {
  const metadata = { name: "f", labels: { [LABELS.class]: "shop.Cart" } };
  const spec = { clusterIP: "10.96.0.7", selector: { app: "f" }, ports: [{ port: 80 }], ...edit };
  return judgeFunctionUrl(url, {
    namespace: "shop",
    cls,
    hosts: ["api.example.com", "*.hooks.example.com", ...ranges],
    serviceOf: (name) => (name === "f" ? { metadata, spec } : undefined),
    hasHandMadeEndpoints: () => false,
  });
}

it.each([
  "https://api.example.com/v1",
  "grpc://API.example.com.:9000",
  "http://a.b.hooks.example.com",
  "http://10.2.3.4:8080/",
  "http://[fd00::1]:8080/",
])("allows the listed host of %s", (url) => {
  expect(judge(url)).toEqual({ ranges });
});

it.each([
  "http://example.com/api.example.com",
  "http://api.example.com.other.test",
  "http://myhooks.example.com",
  "http://other.test\\.hooks.example.com",
  "http://api.example.com@other.test",
  "http://api.example.com:80:81",
  "http://10.1.0.1",
  "http://f.bank.svc:80",
  "http://f.shop.svc.other.test:80",
  "http://unmanaged.shop.svc:80",
])("refuses %s", (url) => {
  expect(judge(url)).toEqual({ refusal: expect.stringContaining("the gateway") });
});

it("allows only the cluster IP of a Service, and only for its own class", () => {
  expect(judge(OWN)).toEqual({ address: "10.96.0.7" });
  expect(judge(OWN, {}, "shop.Other").refusal).toMatch(/--function-hosts/);
});

it.each<[string, ServiceSpec, RegExp]>([
  [OWN, { type: "ExternalName", externalName: "other.test", clusterIP: "" }, /cluster IP/],
  [OWN, { clusterIP: "None" }, /cluster IP/],
  [OWN, { selector: {} }, /selector/],
  ["http://f.shop.svc:10250", {}, /ports/],
  ["https://f.shop.svc", {}, /ports/],
])("refuses %s for a Service with %j", (url, edit, want) => {
  expect(judge(url, edit)).toEqual({ refusal: expect.stringMatching(want) });
});
