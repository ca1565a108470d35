// Tests the operator's requests to a Prometheus behind TLS and a login, and the status when the
// Secret is wrong.

import { once } from "node:events";
import { createServer, type Server } from "node:https";
import type { AddressInfo } from "node:net";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import type { Measured } from "#controllers/class-runtime/plan/goals/figures.ts";
import type { Reader } from "#controllers/runtime/index.ts";
import { memoryLogger } from "#controllers/runtime/testing/index.ts";
import { Measurements } from "#operators/oaas/goals/measurements.ts";
import { loopbackCertificate } from "#test/support/loopback-certificate.ts";

let server: Server;
let ca: string;
/** Authorization and tenant of the requests, and whether their query names the cluster. */
const received = new Set<string>();

beforeAll(async () => {
  const { cert, key } = await loopbackCertificate();
  ca = cert;
  server = createServer({ key, cert: ca }, ({ headers, url = "" }, response) => {
    const hasCluster = decodeURIComponent(url).includes('cluster="prod"');
    received.add([headers.authorization, headers["x-scope-orgid"], hasCluster].join());
    response.end('{"status":"success","data":{"resultType":"vector","result":[]}}');
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
});

afterAll(() => void server.close());

async function measure(secret: Readonly<Record<string, string>> | undefined): Promise<Measured> {
  const environment = {
    prometheusUrl: `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
    prometheusAccess: {
      secretName: "login",
      tenant: "shop",
      clusterLabel: { name: "cluster", value: "prod" },
    },
  };
  const runtime = { metadata: { namespace: "shop", name: "cart" }, spec: {} };
  const reader = { list: () => [runtime], get: () => ({ spec: environment }) };
  const data = Object.entries(secret ?? {}).map(([key, value]) => [key, btoa(value)] as const);
  const measurements = new Measurements({
    reader: reader as unknown as Reader,
    prometheusUrl: undefined,
    findMetricsApi: () => Promise.resolve(true),
    readSecret: () => Promise.resolve(secret && Object.fromEntries(data)),
    nowMs: () => 0,
    log: memoryLogger(),
  });
  received.clear();
  const woken = Promise.withResolvers<unknown>();
  const stop = measurements.start(woken.resolve);
  await woken.promise;
  stop();
  return measurements.measured({ namespace: "shop", class: "shop.Cart", environment });
}

it.each([
  [{ token: "abc\r\n" }, "Bearer abc"],
  [{ username: "anna", password: "p:w" }, `Basic ${btoa("anna:p:w")}`],
  [{}, ""],
])("every query carries %j, the tenant and the cluster", async (secret, authorization) => {
  const { problem, figures } = await measure({ ...secret, "ca.crt": ca });
  expect([problem, figures?.atMs]).toEqual([undefined, 0]);
  expect([...received]).toEqual([`${authorization},shop,true`]);
});

it.each([
  [undefined, "Secret login of spec.prometheusAccess.secretName is not in the operator's"],
  [{ apiKey: "abc" }, "needs token, or username and password, or ca.crt"],
  [{ username: "anna" }, "needs both username and password"],
  [{ token: "a\nb" }, "has a token with spaces"],
  [{ token: "abc", "ca.crt": "abc" }, "not a PEM certificate"],
  [{ token: "abc" }, "self-signed certificate"],
])("nothing is sent with %j", async (secret, problem) => {
  expect((await measure(secret)).problem).toContain(problem);
  expect(received.size).toBe(0);
});
