// Calls of a function through a real Traefik, three times in a row: Knative's activator and sidecar
// forward with the same reverse proxy of Go. The function is a process with the SDK.
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";

import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";

import {
  InvocationResponseSchema,
  ObjectInvocationRequestSchema,
} from "#api/gen/oprc-invoke_pb.ts";
import { startDaemon } from "#test/support/daemon.ts";
import { freePorts } from "#test/support/free-ports.ts";
import { ensureTraefik, TRAEFIK_OFFLINE } from "#test/support/traefik.ts";
import { waitUntil } from "#test/support/wait.ts";
import { FunctionPool, type FunctionCall } from "#workloads/platform/functions/index.ts";
import { GrpcFailure } from "#workloads/platform/grpc/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";
import { ObjectClient } from "#workloads/sdk/object-client.ts";
import { serveFunctions } from "#workloads/sdk/serve.ts";

jest.setTimeout(120_000);

const host = "127.0.0.1";
const SAMPLES = join(import.meta.dirname, "..", "..", "..", "workloads", "sdk", "samples");
const pool = new FunctionPool();
let folder: string;
let url: string;
let functionPort: number;
let dataPort: number;
let stopTraefik: (() => Promise<void>) | undefined;

beforeAll(async () => {
  const traefik = await ensureTraefik();
  folder = await mkdtemp(join(tmpdir(), "proxies-"));
  const [data = 0, last = 0, ...hops] = await freePorts(5);
  const [port = 0] = hops;
  [dataPort, functionPort, url] = [data, last, `http://${host}:${port}`];
  const perHop = (of: (name: string, next: number) => object): object =>
    Object.fromEntries(hops.map((_, i) => [`hop${i}`, of(`hop${i}`, hops[i + 1] ?? last)]));
  const http = {
    routers: perHop((name) => ({ entryPoints: [name], rule: `Host("${host}")`, service: name })),
    services: perHop((_, to) => ({ loadBalancer: { servers: [{ url: `h2c://${host}:${to}` }] } })),
  };
  const routes = join(folder, "routes.yaml");
  await writeFile(routes, JSON.stringify({ http }));
  const listeners = hops.map((hop, i) => `--entrypoints.hop${i}.address=${host}:${hop}`);
  stopTraefik = await startDaemon({
    argv: [traefik, ...TRAEFIK_OFFLINE, ...listeners, `--providers.file.filename=${routes}`],
    logPath: join(folder, "traefik.log"),
    host,
    port,
  });
  const hasRoutes = async () => (await fetch(url)).status === 502 || undefined;
  await waitUntil(hasRoutes, { what: "the routes of Traefik", deadlineMs: 60_000 });
}, 600_000);

afterAll(async () => {
  pool.close();
  await stopTraefik?.();
  await rm(folder, { recursive: true, force: true });
});

/** Runs `act` while the sample function of this name listens behind the proxies. */
async function withSample(name: string, act: () => Promise<void>): Promise<void> {
  const stop = await startDaemon({
    argv: [process.execPath, join(SAMPLES, name, "main.ts")],
    env: { HTTP_HOST: host, HTTP_PORT: String(functionPort), ODGM_SERVICE: `${host}:${dataPort}` },
    logPath: join(folder, `${name}.log`),
    host,
    port: functionPort,
  });
  await act().finally(stop);
}

/** Returns the payload of the answer, or the reason of the failure. */
async function call(text: string, more: Partial<FunctionCall> = {}): Promise<string> {
  const schema = ObjectInvocationRequestSchema;
  const fields = { clsId: "shop.Cart", fnId: "get", objectId: "one", payload: Buffer.from(text) };
  const request = toBinary(schema, create(schema, fields));
  const result = await new Promise<Uint8Array | GrpcFailure>((resolve) => {
    pool.call({ url, method: "invokeObj", request, timeoutMs: 60_000, ...more }, resolve);
  });
  if (result instanceof GrpcFailure) return result.code;
  return Buffer.from(fromBinary(InvocationResponseSchema, result).payload ?? []).toString();
}

it("a function that the last proxy cannot reach is unavailable", async () => {
  expect(await call("")).toBe("FUNCTION_UNAVAILABLE");
});

it("twenty calls at once, a large one, and a status without a message pass", async () => {
  await withSample("echo", async () => {
    const texts = Array.from({ length: 20 }, (_, i) => `call ${i}`);
    expect(await Promise.all(texts.map((text) => call(text)))).toEqual(texts);
    expect((await call("x".repeat(4_000_000))).length).toBe(4_000_000);
    expect(await call("", { method: "describe" })).toBe("UNIMPLEMENTED");
  });
});

it("a new function waits until its data service admits it", async () => {
  await withSample("counter", async () => {
    const answer = call("");
    expect(await Promise.race([answer, delay(2_000, "waiting")])).toBe("waiting");
    // This server refuses the method by its name, which shows that the request has arrived.
    const data = await serveFunctions({}, { host, port: dataPort, log: silentLogger });
    expect(await answer.finally(() => data.close(0))).toContain("GetValue");
  });
});

it.each([
  { limit: "its own limit", firstConnectionMs: 300, timeoutMs: 600_000 },
  { limit: "the timeout of the request", firstConnectionMs: 600_000, timeoutMs: 300 },
])("the wait for the data service ends at $limit", async ({ firstConnectionMs, timeoutMs }) => {
  const objects = new ObjectClient({
    address: `${host}:${dataPort}`,
    firstConnectionMs,
    timeoutMs,
  });
  const read = objects.get({ class: "shop.Cart", partition: 0, object: "one" });
  await expect(read.finally(() => objects.close())).rejects.toThrow(/ECONNREFUSED|in time/);
});
