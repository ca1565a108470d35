// A real gateway reports the digest that the operator computes from the spec of a class.
import { join } from "node:path";

import { expect, it } from "@jest/globals";
import { Registry } from "prom-client";

import { accessOf, routeDigest, rulesDigest } from "#api/workload/oaas/access/class-access.ts";
import { askGateway } from "#operators/oaas/gateway-rules.ts";
import { askGatewayRuns } from "#operators/oaas/gateway-runs.ts";
import { startHealthServer } from "#workloads/platform/http/index.ts";
import { silentLogger as log } from "#workloads/platform/log/index.ts";

import { makeFolder, startGatewayProgram } from "./support/process.ts";
import { explicitClass, writeRoutes } from "./support/routes.ts";

const listen = { host: "127.0.0.1", port: 0 };

it("reports the rules of each protected class, under a short or a long address", async () => {
  const access = accessOf({
    allow: { call: "true" },
    functions: [{ name: "refund", allow: "false" }],
    callers: { apiKeys: [{ name: "a", sha256: "0".repeat(64) }], rateLimit: { perSecond: 1 } },
  });
  const route = { ...access, functions: [...access.functions] };
  const folder = await makeFolder();
  const file = join(folder.path, "routes.json");
  await writeRoutes(file, [
    explicitClass("p.A", "127.0.0.1:9", { ...route, namespace: "one" }),
    explicitClass("two/p.A", "127.0.0.1:9", { ...route, namespace: "two" }),
    explicitClass("q.Open", "127.0.0.1:9"),
    explicitClass("q.Off", "127.0.0.1:9", { disabled: true }),
  ]);
  const gateway = await startGatewayProgram(["--insecure", "--routes", file]);
  try {
    const want = ["one", "two"].map((namespace) => rulesDigest(namespace, "p.A", access));
    expect(await askGateway(new URL(gateway.healthUrl).host)).toEqual({
      digests: want,
      routes: [routeDigest("one", "p.A"), routeDigest("two", "p.A"), routeDigest("", "q.Open")],
    });
  } finally {
    await gateway.stop();
    await folder.remove();
  }
});

it("has no rules or runs without their pages, and gives no report before it has a table", async () => {
  const old = await startHealthServer({ listen, registry: new Registry(), log });
  const empty = await startHealthServer({
    listen,
    registry: new Registry(),
    log,
    rules: () => undefined,
  });
  try {
    expect(await askGateway(`127.0.0.1:${old.port}`)).toEqual({ digests: [] });
    expect(await askGatewayRuns(`127.0.0.1:${old.port}`)).toBeUndefined();
    await expect(askGateway(`127.0.0.1:${empty.port}`)).rejects.toThrow("503");
  } finally {
    await Promise.all([old.close(), empty.close()]);
  }
});
