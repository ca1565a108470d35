// Tests the function metrics that Prometheus reads from a real gateway. Each call must be counted
// once, under the outcome that its caller saw.
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { askGatewayRuns } from "#operators/oaas/gateway-runs.ts";
import { waitUntil } from "#test/support/wait.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";
import { FunctionError, serveFunctions, type FunctionServer } from "#workloads/sdk/index.ts";

import { makeFolder, startGatewayProgram, type GatewayProgram } from "./support/process.ts";
import { explicitClass, writeRoutes } from "./support/routes.ts";

let folder: Awaited<ReturnType<typeof makeFolder>>;
let functions: FunctionServer;
let gateway: GatewayProgram;
let routesFile: string;
const held: (() => void)[] = [];

beforeAll(async () => {
  folder = await makeFolder();
  const handlers = {
    work: ({ payload }: { readonly payload: Uint8Array }) => {
      const code = Buffer.from(payload).toString();
      if (code === "APP_ERROR" || code === "SYSTEM_ERROR")
        throw new FunctionError(code, "asked for");
      return {};
    },
    slow: () => new Promise<object>((resolve) => held.push(() => resolve({}))),
  };
  functions = await serveFunctions(handlers, { host: "127.0.0.1", port: 0, log: silentLogger });
  const at = { stateless: true, url: `http://127.0.0.1:${functions.port}` };
  routesFile = join(folder.path, "routes.json");
  await writeRoutes(routesFile, [
    explicitClass("shop.Cart", "127.0.0.1:9", {
      namespace: "team-a",
      functions: [
        { name: "work", ...at, latencyGoalMs: 60_000 },
        { name: "slow", ...at, latencyGoalMs: 1 },
        { name: "away", stateless: true, url: "http://127.0.0.1:9" },
      ],
    }),
  ]);
  gateway = await startGatewayProgram(["--insecure", "--routes", routesFile]);
}, 30_000);

afterAll(async () => {
  await gateway.stop();
  await functions.close(0);
  await folder.remove();
}, 30_000);

/** Returns a function's metrics: ok, function_error, system_error, in flight, and over its goal. */
async function figures(fn: string): Promise<readonly (number | undefined)[]> {
  const text = await (await fetch(`${gateway.healthUrl}/metrics`)).text();
  const labels = `namespace="team-a",class="shop.Cart",function="${fn}"`;
  const value = (name: string, more = ""): number | undefined => {
    const start = `oaas_function_${name}{${labels}${more}} `;
    const line = text.split("\n").find((one) => one.startsWith(start));
    return line === undefined ? undefined : Number(line.slice(start.length));
  };
  return [
    ...["ok", "function_error", "system_error"].map((outcome) =>
      value("calls_total", `,outcome="${outcome}"`),
    ),
    value("in_flight"),
    value("over_goal_total"),
  ];
}

const call = async (fn: string, body = ""): Promise<number> =>
  (await fetch(`${gateway.url}/api/class/shop.Cart/0/invokes/${fn}`, { method: "POST", body }))
    .status;

it("counts each call once, by how it ended", async () => {
  expect(await figures("work")).toEqual([0, 0, 0, 0, 0]);
  expect(await figures("away")).toEqual([0, 0, 0, 0, undefined]);
  expect(await call("work")).toBe(200);
  expect(await call("work", "APP_ERROR")).toBe(422);
  expect(await call("work", "SYSTEM_ERROR")).toBe(502);
  expect(await call("away")).toBe(502);
  expect(await figures("work")).toEqual([1, 1, 1, 0, 0]);
  expect(await figures("away")).toEqual([0, 0, 1, 0, undefined]);
  const work = { namespace: "team-a", cls: "shop.Cart", fn: "work", revision: "" };
  const report = await askGatewayRuns(new URL(gateway.healthUrl).host);
  expect(report?.versions).toEqual([{ ...work, runs: 3, failed: 1, crashCause: "" }]);
  const read = await fetch(`${gateway.url}/api/class/shop.Cart/0/objects/a`);
  expect(read.status).toBeGreaterThanOrEqual(500);
  expect(await figures("")).toEqual([0, 0, 1, 0, undefined]);
});

it("shows calls that run, and counts those over the goal", async () => {
  const running = call("slow");
  const isRunning = async (): Promise<boolean> => (await figures("slow"))[3] === 1;
  await waitUntil(isRunning, { what: "the call", deadlineMs: 10_000 });
  const seenAtMs = performance.now();
  const isLate = (): boolean => performance.now() > seenAtMs + 2;
  await waitUntil(isLate, { what: "more time than the goal", deadlineMs: 1_000 });
  for (const end of held) end();
  expect(await running).toBe(200);
  expect(await figures("slow")).toEqual([1, 0, 0, 0, 1]);
});

it("forgets a class that has gone", async () => {
  await writeRoutes(routesFile, []);
  const isGone = async (): Promise<boolean> =>
    (await figures("work")).every((value) => value === undefined);
  await waitUntil(isGone, { what: "the new table", deadlineMs: 15_000 });
}, 20_000);
