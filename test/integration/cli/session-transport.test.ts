// The console's connection to an API server on loopback, as a user's kubeconfig describes it.
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, expect, it } from "@jest/globals";

import { ClusterSession } from "#cli/cluster/session.ts";
import { sessionTransport } from "#cli/cluster/session-transport.ts";
import { Problem } from "#cli/problem.ts";
import type { Transport } from "#controllers/runtime/client/transport.ts";
import { ConnectProxy } from "#test/support/connect-proxy.ts";
import { loopbackCertificate } from "#test/support/loopback-certificate.ts";

const folder = await mkdtemp(join(tmpdir(), "oaas-session-"));
const proxy = await ConnectProxy.start();
const { cert, key } = await loopbackCertificate();
const api = createServer({ cert, key }, ({ url, headers }, response) => {
  if (url === "/silent") return;
  const object = [headers.authorization, headers["impersonate-user"]];
  response.end(`${JSON.stringify({ type: "ADDED", object })}\n`);
});
await once(api.listen(0, "127.0.0.1"), "listening");
const address = `127.0.0.1:${(api.address() as AddressInfo).port}`;

afterAll(async () => {
  api.close().closeAllConnections();
  proxy.close();
  await rm(folder, { recursive: true });
});

async function transportOf(user: object): Promise<Transport> {
  const cluster = {
    server: `https://${address}`,
    "certificate-authority-data": btoa(cert),
    "proxy-url": proxy.url,
  };
  const kubeconfig = {
    contexts: [{ name: "c", context: { cluster: "c", user: "u" } }],
    clusters: [{ name: "c", cluster }],
    users: [{ name: "u", user }],
  };
  process.env["KUBECONFIG"] = join(folder, "config");
  await writeFile(join(folder, "config"), JSON.stringify(kubeconfig));
  return sessionTransport(new ClusterSession("c"));
}

it("reads and watches with the CA, proxy, token and impersonation of the kubeconfig", async () => {
  const transport = await transportOf({ token: "secret", as: "anna" });
  const line = { object: ["Bearer secret", "anna"] };
  const request = { method: "GET", path: "/api" } as const;
  expect((await transport.request(request)).body).toMatchObject(line);
  expect(await Array.fromAsync((await transport.watch(request)).events)).toMatchObject([line]);
  expect(proxy.targets).toEqual([address, address]);
});

it("says that the API server does not answer in time", async () => {
  const transport = await transportOf({ token: "secret" });
  await expect(
    transport.request({ method: "GET", path: "/silent", timeoutMs: 100 }),
  ).rejects.toThrow("the API server cannot be read: no answer in time");
});

it("throws a failed login as a Problem, and does not repeat the login at once", async () => {
  const exec = { apiVersion: "client.authentication.k8s.io/v1", command: "false" };
  const transport = await transportOf({ exec });
  const failure = (): Promise<unknown> =>
    transport.request({ method: "GET", path: "/api" }).catch((cause: unknown) => cause);
  const first = await failure();
  expect(first).toBeInstanceOf(Problem);
  expect(await failure()).toBe(first);
});
