// Calls that wait for a function's first pod, and the reports from which the operator learns of
// them.
import { createServer } from "node:http";

import { create, toBinary } from "@bufbuild/protobuf";
import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";
import { Registry } from "prom-client";

import { InvocationRequestSchema } from "#api/gen/oprc-invoke_pb.ts";
import { LOST_MS, UseWatch } from "#operators/oaas/zero/use-watch.ts";
import { freePort } from "#test/support/free-ports.ts";
import { waitUntil } from "#test/support/wait.ts";
import { FunctionPool, type FunctionCall } from "#workloads/platform/functions/index.ts";
import { LINE_MAX } from "#workloads/platform/functions/line.ts";
import { WAITING_BYTES_MAX } from "#workloads/platform/functions/waiting-room.ts";
import { GrpcFailure } from "#workloads/platform/grpc/index.ts";
import { startHealthServer } from "#workloads/platform/http/index.ts";
import { silentLogger as log } from "#workloads/platform/log/index.ts";
import { serveFunctions } from "#workloads/sdk/index.ts";

const host = "127.0.0.1";
const request = toBinary(
  InvocationRequestSchema,
  create(InvocationRequestSchema, { clsId: "c", fnId: "count" }),
);

let pool: FunctionPool;
let port: number;
let runs: number;
let endings: (() => unknown)[];

beforeEach(async () => {
  pool = new FunctionPool();
  port = await freePort();
  runs = 0;
  endings = [];
});

afterEach(async () => {
  pool.close();
  for (const end of endings) await end();
});

function callOf(more: Partial<FunctionCall> = {}): FunctionCall {
  const url = `http://${host}:${port}`;
  const route = { timeoutMs: 20_000, wakeTimeoutMs: 20_000 };
  return { url, method: "invokeFn", request, timeoutMs: 20_000, route, ...more };
}

function call(more: Partial<FunctionCall> = {}): Promise<string> {
  return new Promise((resolve) => {
    pool.call(callOf(more), (result, maybeSent) => {
      resolve(result instanceof GrpcFailure ? `${result.code}, sent: ${maybeSent}` : "done");
    });
  });
}

async function startGrpc(): Promise<void> {
  const count = (): Promise<object> => {
    runs += 1;
    return Promise.resolve({});
  };
  const server = await serveFunctions({ count }, { host, port, log });
  endings.push(() => server.close(0));
}

async function startHttp(drops = false): Promise<void> {
  const server = createServer((_request, response) => {
    runs += 1;
    if (drops) response.destroy();
    else response.setHeader("connection", "close").end();
  });
  await new Promise<void>((resolve) => server.listen(port, host, resolve));
  endings.push(() => new Promise((resolve) => server.close(resolve)));
}

const UNSENT = "FUNCTION_UNAVAILABLE, sent: false";

describe("calls of a function without pods", () => {
  it.each([
    ["", startGrpc],
    ["Http", startHttp],
  ])("wait within their timeout and run once: %j", async (protocol, start) => {
    const calls = Array.from({ length: 50 }, () => call({ protocol, concurrencyMax: 4 }));
    pool.call(callOf({ protocol }), () => undefined)();
    expect(await call({ protocol, timeoutMs: 300 })).toBe(UNSENT);
    await start();
    expect([new Set(await Promise.all(calls)), runs]).toEqual([new Set(["done"]), 50]);
  });

  it("wait when the pod goes right after an answer", async () => {
    await startHttp();
    expect(await call({ protocol: "Http" })).toBe("done");
    await endings.pop()?.();
    const waiting = call({ protocol: "Http" });
    expect(await call({ protocol: "Http", timeoutMs: 300 })).toBe(UNSENT);
    await startHttp();
    expect(await waiting).toBe("done");
  });

  it("do not run for the time that is meant for waiting", async () => {
    const count = (): Promise<object> => new Promise(() => undefined);
    const server = await serveFunctions({ count }, { host, port, log });
    endings.push(() => server.close(0));
    const route = { timeoutMs: 100, wakeTimeoutMs: 3_600_000 };
    expect(await call({ route, timeoutMs: 3_600_100 })).toMatch(/^DEADLINE_EXCEEDED/);
  });

  it("are not repeated once they have left", async () => {
    await startHttp(true);
    expect([await call({ protocol: "Http" }), runs]).toEqual([
      "FUNCTION_UNAVAILABLE, sent: true",
      1,
    ]);
  });

  it("are bounded in number, and fail when the pool closes", async () => {
    const calls = Array.from({ length: LINE_MAX }, () => call());
    expect(await call()).toBe("OVERLOADED, sent: false");
    pool.close();
    expect(new Set(await Promise.all(calls))).toEqual(new Set([UNSENT]));
  });

  it("are bounded in bytes, which come back", async () => {
    const large = call({ request: new Uint8Array(WAITING_BYTES_MAX), timeoutMs: 50 });
    expect(await call()).toBe("OVERLOADED, sent: false");
    await large;
    expect(await call({ timeoutMs: 50 })).toBe(UNSENT);
  });
});

describe("reports", () => {
  const SERVICE_URL = "http://f.ns.svc:80";

  it("count a call in flight as use, and name Services only", async () => {
    for (const url of [SERVICE_URL, SERVICE_URL, "https://example.com/key"]) pool.use.begin(url);
    pool.use.end(SERVICE_URL);
    pool.use.sweep(Number.POSITIVE_INFINITY);
    expect((await pool.use.report(undefined)).idleMs).toEqual({ "ns/f": 0 });
    pool.use.end(SERVICE_URL);
    expect((await pool.use.report(undefined)).idleMs["ns/f"]).toBeGreaterThan(0);
  });

  it("tell the operator of a wait; a silent pod is unknown, then lost", async () => {
    const listen = { host, port };
    const registry = new Registry();
    const health = await startHealthServer({ listen, registry, log, functionUse: pool.use });
    let nowMs = 1_000_000;
    let news = 0;
    const onWait = (): void => void (news += 1);
    const watch = new UseWatch({ address: `${host}:${port}`, nowMs: () => nowMs, onWait, log });
    endings.push(
      () => watch.close(),
      () => health.close(),
    );
    const caller = () => watch.callerOf("ns/f", 0);
    await waitUntil(() => news === 1, { what: "the first report", deadlineMs: 10_000 });
    expect(caller()).toMatchObject({ kind: "reported", usedAtMs: undefined });
    pool.use.beginWait(SERVICE_URL);
    await waitUntil(() => news === 2, { what: "the wait", deadlineMs: 10_000 });
    expect(caller()).toMatchObject({ kind: "reported", usedAtMs: nowMs });
    await health.close();
    await waitUntil(() => caller().kind === "unknown", { what: "silence", deadlineMs: 10_000 });
    nowMs += LOST_MS;
    expect([caller().kind, watch.callerOf("ns/f", undefined).kind]).toEqual(["lost", "unknown"]);
  });
});
