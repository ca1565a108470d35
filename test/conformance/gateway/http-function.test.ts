// Tests functions that speak plain HTTP, with a server from Python's standard library behind the
// real programs. Calls on objects go through odgm, and stateless calls come from the gateway.
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { clearAll, startStandalone } from "../odgm/support/odgm-process.ts";
import { makeFolder, startGatewayProgram, type GatewayProgram } from "./support/process.ts";
import { hashedClass, writeRoutes } from "./support/routes.ts";

const CLASS = "shop.Cart";

let python: ChildProcess;
let folder: Awaited<ReturnType<typeof makeFolder>>;
let routed: GatewayProgram;
let standalone: GatewayProgram;

beforeAll(async () => {
  const program = join(import.meta.dirname, "support", "http_function.py");
  python = spawn("python3", [program], { stdio: ["ignore", "pipe", "inherit"] });
  if (python.stdout === null) throw new Error("the output is piped");
  const [port] = (await once(createInterface(python.stdout), "line")) as [string];
  const url = `http://127.0.0.1:${port}`;
  const route = { url, protocol: "Http" };
  const nowhere = { url: "http://127.0.0.1:1", protocol: "Http" };
  const odgm = await startStandalone([
    { name: CLASS, partition_count: 1, invocations: { fn_routes: { add: route, gone: nowhere } } },
  ]);
  standalone = await startGatewayProgram(["--odgm", odgm.at("grpc")]);
  folder = await makeFolder();
  const routes = join(folder.path, "routes.json");
  const rate = { name: "rate", url: `${url}/v1/rate`, protocol: "Http", stateless: true };
  await writeRoutes(routes, [hashedClass(CLASS, ["", ""], { functions: [rate] })]);
  routed = await startGatewayProgram(["--routes", routes, "--insecure"]);
});

afterAll(async () => {
  python.kill("SIGKILL");
  await Promise.all([routed.stop(), standalone.stop()]);
  await clearAll();
  await folder.remove();
});

interface Told {
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly payload: string;
}

function call(path: string, body: string, headers: Record<string, string> = {}) {
  const gateway = path.includes("rate") ? routed : standalone;
  return fetch(`${gateway.url}/api/class/${CLASS}/${path}`, { method: "POST", body, headers });
}

describe("a function that speaks plain HTTP", () => {
  it("is posted the payload, and told what is called on which object", async () => {
    // Encode the header value in the way that curl sends it.
    const name = Buffer.from("Grüße").toString("latin1");
    const options = { "x-oprc-opt-unit": "50 %", "x-oprc-opt-name": name };
    const headers = { "content-type": "application/json", ...options };
    const response = await call("0/objects/c1/invokes/add", '{"n":1}', headers);
    expect([response.status, response.headers.get("content-type")]).toEqual([
      200,
      "application/json",
    ]);
    expect(response.headers.get("x-oprc-h-x-color")).toBe("red");
    const told = (await response.json()) as Told;
    expect(told).toMatchObject({ path: "/", payload: '{"n":1}' });
    expect(told.headers).toMatchObject({
      "content-type": "application/json",
      "x-oprc-class": CLASS,
      "x-oprc-function": "add",
      "x-oprc-object": "c1",
      "x-oprc-opt-unit": "50 %",
      "x-oprc-opt-name": "Grüße",
    });
  });

  it("is called by the gateway if it is stateless, at any path", async () => {
    const told = (await (await call("invokes/rate", "")).json()) as Told;
    expect(told.path).toBe("/v1/rate");
    expect(told.headers).not.toHaveProperty("x-oprc-object");
  });

  it.each([
    [201, 200, null],
    [404, 422, "APP_ERROR"],
    [500, 502, "SYSTEM_ERROR"],
  ])("answers %s, which is %s for the caller", async (status, want, code) => {
    for (const path of ["0/objects/c1/invokes/add", "invokes/rate"]) {
      const response = await call(path, JSON.stringify({ status }));
      expect([response.status, response.headers.get("x-oprc-status")]).toEqual([want, code]);
      expect(await response.json()).toMatchObject({ payload: JSON.stringify({ status }) });
    }
  });

  it("may compress its answer", async () => {
    const response = await call("0/objects/c1/invokes/add", '{"gzip":true}');
    expect(await response.json()).toMatchObject({ payload: '{"gzip":true}' });
  });

  it("has as much time as its caller", async () => {
    const [slow, late] = await Promise.all([
      call("0/objects/c1/invokes/add", '{"seconds":2.5}'),
      call("invokes/rate", '{"seconds":2.5}', { "x-oprc-timeout-ms": "300" }),
    ]);
    expect([slow.status, late.status]).toEqual([200, 504]);
  });

  it("is unavailable where no program listens", async () => {
    const response = await call("0/objects/c1/invokes/gone", "");
    expect(response.status).toBe(502);
    expect(await response.text()).toContain("cannot be reached");
  });
});
