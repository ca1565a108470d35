// What `oaas invoke` sends: one key for all attempts of a call, and no second attempt of what would
// happen twice.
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

import { SYSTEM_ENTRY } from "#api/workload/code.ts";
import { GatewayClient } from "#cli/calls/gateway.ts";
import { getObject } from "#cli/calls/objects.ts";
import { makeServerCertificate } from "#test/conformance/compat/server-certificate.ts";

const OAAS = join(import.meta.dirname, "../../../bin/oaas.mjs");
const ANNA = { cls: "shop.Cart", id: "anna" };

let close = (): void => undefined;
afterEach(() => close());

/** A gateway that gives these answers, one after the other, and notes the keys that it gets. */
async function gateway(...answers: readonly (readonly [status: number, text: string])[]) {
  const keys: unknown[] = [];
  const server = createServer((request, response) => {
    const [status, text] = answers[keys.length] ?? [500, "too many requests"];
    keys.push(request.headers["idempotency-key"]);
    response.writeHead(status, { "retry-after": "7" }).end(text);
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  close = () => void server.close();
  const { port } = server.address() as AddressInfo;
  return { keys, client: new GatewayClient(`http://127.0.0.1:${port}`, undefined) };
}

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

it("a class that remembers no calls gets one without a key, once", async () => {
  const { keys, client } = await gateway([501, ""], [503, "busy"], [200, "3"]);
  await expect(client.invoke(ANNA, "add", "{}")).rejects.toThrow("busy");
  expect(keys).toEqual([expect.any(String), undefined]);
});

it("a call under a key of its user is never sent without it", async () => {
  const { keys, client } = await gateway([501, "no memory"]);
  await expect(client.invoke(ANNA, "add", "{}", "order-7")).rejects.toThrow("no memory");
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

it.each([
  [401, "UNAUTHENTICATED", "--token-file"],
  [403, "ACCESS_DENIED", "change its rules"],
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
