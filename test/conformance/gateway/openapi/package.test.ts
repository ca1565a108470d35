// The document of a package on a gateway with certificates: who sees which function, and how the
// schemas follow the code. The class's pod is the SDK's server, which checks credentials.
import { hash } from "node:crypto";
import { join } from "node:path";

import { create, toBinary } from "@bufbuild/protobuf";
import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { ClassDescriptionSchema } from "#api/gen/oaas-runner_pb.ts";
import { AccessModifier } from "#api/gen/oprc-route_pb.ts";
import { waitUntil } from "#test/support/wait.ts";
import type { ApiDocument } from "#workloads/core/net/openapi/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";
import { serveFunctions, type FunctionServer } from "#workloads/sdk/serve.ts";

import { GATEWAY, Grid } from "../../odgm/support/members.ts";
import { clearAll, scratch } from "../../odgm/support/odgm-process.ts";
import { startGatewayProgram, type GatewayProgram } from "../support/process.ts";
import { explicitClass, writeRoutes } from "../support/routes.ts";

const routesFile = join(scratch(), "routes.json");
let grid: Grid;
let gateway: GatewayProgram;
let runner: FunctionServer;
let plain: FunctionServer;
let revision = "1";
let askedCount = 0;

function describeClass(): Uint8Array {
  askedCount += 1;
  const inputs = ["pay", "hiddenInternal", "hiddenPrivate"].map((method) => ({
    method,
    schemaJson: JSON.stringify({ title: `${method} ${revision}` }),
  }));
  return toBinary(ClassDescriptionSchema, create(ClassDescriptionSchema, { inputs }));
}

async function publish(): Promise<void> {
  const url = `http://127.0.0.1:${runner.port}`;
  const apiKeys = ["admin", "clerk", "guest"].map((name) => ({
    name,
    sha256: hash("sha256", `oaas_${name}`),
  }));
  const protection = {
    call: 'caller.subject == "clerk"',
    read: 'caller.subject == "admin"',
    apiKeys,
  };
  const common = { namespace: "shop", codeRevision: revision };
  const functions = [
    { name: "pay", url },
    { name: "mine", url, allow: "object.id == caller.subject" },
    { name: "rates", url, allow: "true" },
    { name: "hiddenInternal", url, allow: "true", access: AccessModifier.INTERNAL },
    { name: "hiddenPrivate", url, access: AccessModifier.PRIVATE },
  ];
  const old = [{ name: "go", url: `http://127.0.0.1:${plain.port}` }];
  await writeRoutes(routesFile, [
    explicitClass("bank.Account", "", { ...common, protection, functions }),
    explicitClass("closed.Safe", "", { ...common, protection, functions: old }),
    explicitClass("limited.Old", "", { ...common, rateLimit: { perSecond: 1 }, functions: old }),
    explicitClass("open.Old", "", { ...common, functions: old }),
    explicitClass("open.Refused", "", { ...common, functions }),
  ]);
}

function get(name: string, user?: string, namespace = "shop"): Promise<Response> {
  const headers = user === undefined ? {} : { authorization: `Bearer oaas_${user}` };
  return fetch(`${gateway.url}/api/namespaces/${namespace}/packages/${name}/openapi.json`, {
    headers,
  });
}

async function titleOfPay(): Promise<unknown> {
  const { components } = (await (await get("bank", "clerk")).json()) as ApiDocument;
  return components.schemas["Account.pay"]?.["title"];
}

beforeAll(async () => {
  grid = await Grid.make();
  const tlsDir = grid.tlsDir(GATEWAY);
  const caFile = join(tlsDir, "ca.crt");
  const trust = { class: "bank.Account", namespace: "shop", caFile, signers: [GATEWAY] };
  const listen = { host: "127.0.0.1", port: 0, log: silentLogger };
  const ofClass = { isIsolated: true, describe: describeClass };
  runner = await serveFunctions({}, { ...listen, trust, runner: ofClass });
  plain = await serveFunctions({}, listen);
  await publish();
  gateway = await startGatewayProgram(["--routes", routesFile, "--tls-dir", tlsDir]);
}, 120_000);

afterAll(async () => {
  await Promise.all([gateway.kill(), runner.close(0), plain.close(0)]);
  grid.close();
  await clearAll();
});

it("asks the class once for each revision of its code", async () => {
  expect(new Set(await Promise.all(Array.from({ length: 10 }, titleOfPay)))).toEqual(
    new Set(["pay 1"]),
  );
  revision = "2";
  await publish();
  await waitUntil(async () => (await titleOfPay()) === "pay 2", {
    what: "the new schema",
    deadlineMs: 30_000,
  });
  expect(askedCount).toBe(2);
});

it.each([
  [undefined, ["rates"]],
  ["guest", ["mine", "rates"]],
  ["clerk", ["mine", "pay", "rates"]],
  ["admin", ["mine", "pay", "rates"]],
])("shows %s the functions %j", async (user, want) => {
  const response = await get("bank", user);
  const text = await response.text();
  expect(text.match(/(?<="x-oaas-function":")\w+/g)).toEqual(want);
  expect(text.includes("Account.pay")).toBe(want.includes("pay"));
  expect(text).not.toContain("hidden");
  expect(response.headers.get("cache-control")).toBe("no-store");
});

it("refuses a reader who may use nothing, and an invalid key", async () => {
  expect((await get("closed")).status).toBe(401);
  expect((await get("closed", "guest")).status).toBe(403);
  expect((await get("bank", "unknown")).status).toBe(401);
  expect((await get("bank", "admin", "other")).status).toBe(404);
});

it("applies the rate limit of the package", async () => {
  const answers = await Promise.all(Array.from({ length: 30 }, () => get("limited")));
  expect(new Set(answers.map(({ status }) => status))).toEqual(new Set([200, 429]));
});

it("leaves inputs open if a pod lacks Describe, or refuses it without a credential", async () => {
  const { paths } = (await (await get("open")).json()) as ApiDocument;
  const problems = Object.values(paths).map(({ post }) => [
    post?.operationId,
    post?.["x-oaas-input-problem"],
  ]);
  const unanswered = expect.stringContaining("has not answered");
  expect(problems).toEqual([
    ["Old.go", undefined],
    ["Refused.mine", unanswered],
    ["Refused.pay", unanswered],
    ["Refused.rates", unanswered],
  ]);
});
