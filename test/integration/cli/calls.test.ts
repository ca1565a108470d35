// Tests that `oaas invoke` sends one key for all attempts of a call, and never retries a call that
// would take effect twice.
import { execFile } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import { afterEach, expect, it } from "@jest/globals";

import { SYSTEM_ENTRY } from "#api/workload/oaas/classes/code.ts";
import { GatewayClient } from "#cli/calls/gateway.ts";
import { deleteObject, getObject, setFields } from "#cli/calls/objects.ts";
import { printWatch } from "#cli/calls/watch.ts";
import { makeServerCertificate } from "#test/conformance/compat/server-certificate.ts";

const OAAS = join(import.meta.dirname, "../../../bin/oaas.mjs");
const ANNA = { cls: "shop.Cart", id: "anna" };
const EXPIRED = '{"error":{"code":"UNAUTHENTICATED","message":"expired"}}';
const fault = (code: string): string => JSON.stringify({ error: { code, message: code } });
/** In place of a status: the connection is lost. */
const LOST = 0;

let close = (): void => undefined;
afterEach(() => close());

/** A gateway that gives these answers, one after the other, and notes the requests that it gets. */
async function gateway(...answers: readonly (readonly [status: number, text: string])[]) {
  const keys: unknown[] = [];
  const requests: string[] = [];
  const server = createServer(({ method, url, headers }, response) => {
    const [status, text] = answers[keys.length] ?? [500, "too many requests"];
    keys.push(headers["idempotency-key"]);
    requests.push(`${method} ${url} ${headers.authorization ?? ""}`.trim());
    if (text.startsWith("event:")) response.setHeader("content-type", "text/event-stream");
    if (status === LOST) response.destroy();
    else response.writeHead(status, { "retry-after": "7", location: "/api/result" }).end(text);
  }).listen(0, "127.0.0.1");
  server.on("upgrade", (_request, socket) => socket.destroy());
  await once(server, "listening");
  close = () => void server.close();
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { keys, requests, url, client: new GatewayClient(url, undefined) };
}

it("follows a 202 to the result, through a failover and an expired token", async () => {
  const { requests, url } = await gateway(
    [202, "{}"],
    [202, "{}"],
    [503, ""],
    [401, EXPIRED],
    [200, "3"],
  );
  const requestToken = (): Promise<string> => Promise.resolve("new");
  const client = new GatewayClient(url, undefined, {
    token: "old",
    isRequested: true,
    requestToken,
  });
  const told: string[] = [];
  expect(await client.invoke(ANNA, "pay", "{}", "order-7", (key) => told.push(key))).toBe("3");
  expect(told).toEqual(["order-7"]);
  expect(requests.slice(1)).toEqual(
    ["old", "old", "old", "new"].map((token) => `GET /api/result Bearer ${token}`),
  );
}, 60_000);

it.each([
  [500, "broken", "logs shop.Cart"],
  [404, '{"error":{"code":"NO_OBJECT","message":"none"}}', "object list shop.Cart"],
])("the advice on status %d names the class", async (status, text, want) => {
  const { client } = await gateway([status, text]);
  await expect(client.invoke(ANNA, "pay", "{}")).rejects.toMatchObject({
    advice: expect.stringContaining(want),
  });
});

it("a durable call that ends with an error is an error", async () => {
  const { client } = await gateway([202, "{}"], [422, "declined"]);
  await expect(client.invoke(ANNA, "pay", "{}")).rejects.toThrow("declined");
});

it("a violation of `input` is shown as its message", async () => {
  const { client } = await gateway([400, '{"error":"argument.cents: too small","issues":[]}']);
  await expect(client.invoke(ANNA, "pay", "{}")).rejects.toThrow(/^argument\.cents: too small$/);
});

it("a watch prints each result across connections, and ends with a refusal", async () => {
  const result = (value: string): string => `event: result\ndata: {"value":${value}}\n\n`;
  const refusal = 'event: error\ndata: {"status":403,"code":"ACCESS_DENIED","message":"no"}\n\n';
  const { requests, url } = await gateway(
    [401, EXPIRED],
    [200, result("[1]")],
    [200, result('"b"') + refusal],
  );
  let tokens = 0;
  const requestToken = (): Promise<string> => Promise.resolve(`t${(tokens += 1)}`);
  const lines: string[] = [];
  const request = { name: ANNA, method: "list", argument: undefined };
  const client = new GatewayClient(url, "prod", { requestToken });
  await expect(printWatch(client, request, (line) => lines.push(line))).rejects.toMatchObject({
    message: "no",
    advice: expect.stringContaining("change the class's rules"),
  });
  expect(lines).toEqual(["[1]", '"b"']);
  const path = "POST /api/namespaces/prod/class/shop.Cart/objects/anna/watches/list";
  expect(requests).toEqual([path, `${path} Bearer t1`, `${path} Bearer t2`]);
}, 60_000);

it("a call comes again under its key while the class is not there", async () => {
  const { keys, client } = await gateway([503, ""], [502, ""], [200, "3"]);
  expect(await client.invoke(ANNA, "add", "{}")).toBe("3");
  expect(keys).toHaveLength(3);
  expect(new Set(keys).size).toBe(1);
  expect(keys[0]).toMatch(/^[0-9a-f-]{36}$/);
});

it("for a class that is not served, the advice is to check its package", async () => {
  const { client } = await gateway([404, '{"error":{"code":"NO_CLASS","message":"not served"}}']);
  await expect(client.invoke(ANNA, "add", "{}")).rejects.toMatchObject({
    advice: expect.stringContaining("kubectl get opackages"),
  });
});

it("a call that has timed out is not sent again", async () => {
  const { keys, client } = await gateway([504, "too late"], [200, "3"]);
  await expect(client.invoke(ANNA, "add", "{}")).rejects.toThrow("too late");
  expect(keys).toHaveLength(1);
});

it.each([LOST, 504])("an unknown outcome (%i) is reported with the call's key", async (status) => {
  const { keys, client } = await gateway(...Array.from({ length: 4 }, () => [status, ""] as const));
  const problem = await client.invoke(ANNA, "pay", "{}").catch((cause: unknown) => cause);
  expect(problem).toMatchObject({ advice: expect.stringContaining(`--key ${String(keys[0])}`) });
});

it.each([
  [502, "CALL_CRASHED", /logs shop.Cart$/],
  [502, "CALL_INTERRUPTED", /has written/],
  [501, "UNIMPLEMENTED", /logs shop.Cart$/],
  [422, "APP_ERROR", /nested calls and steps are not undone$/],
])("a call that ends with %i %s is sent once", async (status, code, advice) => {
  const { client } = await gateway([status, fault(code)], [200, "3"]);
  await expect(client.invoke(ANNA, "pay", "{}")).rejects.toMatchObject({
    advice: expect.stringMatching(advice),
  });
});

it("direct writes are repeated only under their keys", async () => {
  const { keys, client } = await gateway([LOST, ""], [200, ""], [LOST, ""], [200, ""]);
  await setFields(client, ANNA, { count: 1 });
  await expect(deleteObject(client, ANNA)).rejects.toThrow("no answer");
  expect(keys).toEqual([expect.any(String), keys[0], undefined]);
});

it("a class that remembers no calls gets one without a key, once", async () => {
  const { keys, client } = await gateway([501, fault("UNSUPPORTED")], [503, "busy"], [200, "3"]);
  await expect(client.invoke(ANNA, "add", "{}")).rejects.toThrow("busy");
  expect(keys).toEqual([expect.any(String), undefined]);
});

it("a call under a key of its user is never sent without it", async () => {
  const { keys, client } = await gateway([501, fault("UNSUPPORTED")]);
  await expect(client.invoke(ANNA, "add", "{}", "order-7")).rejects.toThrow("UNSUPPORTED");
  expect(keys).toEqual(["order-7"]);
});

it("an error of the method is its message, and is not tried again", async () => {
  const { keys, client } = await gateway([422, "only 3 are there"]);
  await expect(client.invoke(ANNA, "add", "{}")).rejects.toThrow("only 3 are there");
  expect(keys).toHaveLength(1);
});

it("the system entry of an object is not shown as a field", async () => {
  const entries = { count: { data: btoa("3") }, [SYSTEM_ENTRY]: { data: btoa("{}") } };
  const { client } = await gateway([200, JSON.stringify({ entries })]);
  expect(await getObject(client, ANNA)).toEqual({ count: 3 });
});

it("an object with too many rows is shown without them", async () => {
  const refusal = '{"error":{"code":"TOO_MANY_ROWS","message":"too many"}}';
  const fields = JSON.stringify({ entries: { count: { data: btoa("3") } } });
  const { client, requests } = await gateway([409, refusal], [200, fields]);
  const warnings: string[] = [];
  expect(await getObject(client, ANNA, (line) => warnings.push(line))).toEqual({ count: 3 });
  expect(requests[1]).toMatch(/anna\?rows=false$/);
  expect(warnings).toEqual([expect.stringContaining("left out")]);
});

it.each([
  [401, "UNAUTHENTICATED", "--token-file"],
  [403, "ACCESS_DENIED", "change the class's rules"],
  [429, "RATE_LIMITED", "try again in 7 s"],
])("status %i is shown with its message and advice", async (status, code, advice) => {
  const { client } = await gateway([status, JSON.stringify({ error: { code, message: "why" } })]);
  await expect(client.invoke(ANNA, "add", "{}")).rejects.toMatchObject({
    message: "why",
    advice: expect.stringContaining(advice),
  });
});

it("the token of a file goes over TLS, and only to a trusted gateway", async () => {
  const { key, certificate } = await makeServerCertificate();
  const server = createTlsServer({ key, cert: certificate }, (request, response) => {
    response.end(request.headers.authorization);
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  close = () => void server.close();
  const cwd = await mkdtemp(join(tmpdir(), "oaas-tls-"));
  await writeFile(join(cwd, "ca.crt"), certificate);
  await writeFile(join(cwd, "token"), "of-file\n");
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const args = [OAAS, "invoke", "shop.Cart/anna", "add", "--gateway", url, "--token-file", "token"];
  const invoke = (env: NodeJS.ProcessEnv) =>
    promisify(execFile)(process.execPath, args, { cwd, env: { ...env, OAAS_TOKEN: "of-shell" } });
  await expect(invoke({})).rejects.toThrow("NODE_EXTRA_CA_CERTS=FILE");
  expect((await invoke({ NODE_EXTRA_CA_CERTS: "ca.crt" })).stdout).toBe("Bearer of-file\n");
  await rm(cwd, { recursive: true });
}, 120_000);
