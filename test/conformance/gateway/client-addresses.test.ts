// Tests that the real gateway distinguishes anonymous callers by address, on each protocol. The
// clients connect from different loopback addresses.
import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { connect as connectHttp2, type IncomingHttpHeaders } from "node:http2";
import { connect } from "node:net";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { waitUntil } from "#test/support/wait.ts";
import { WireWriter } from "#workloads/core/net/protobuf/index.ts";
import { frameMessage } from "#workloads/platform/grpc/index.ts";

import { startMember, type ScriptedMember } from "./support/member.ts";
import { makeFolder, startGatewayProgram, type GatewayProgram } from "./support/process.ts";
import { RawSocket } from "./support/raw-socket.ts";
import { explicitClass, writeRoutes } from "./support/routes.ts";

/** Sends one request from a local address; resolves with whether the rate limit refused it. */
type Send = (from: string, headers?: Readonly<Record<string, string>>) => Promise<boolean>;

const PROXY = "127.0.9.1";
const PATH = "/api/class/shop.Cart/0/objects/a";

let folder: Awaited<ReturnType<typeof makeFolder>>;
let member: ScriptedMember;
let gateway: GatewayProgram;

beforeAll(async () => {
  [folder, member] = await Promise.all([makeFolder(), startMember({ service: "Link" })]);
  const routes = join(folder.path, "routes.json");
  await writeRoutes(routes, [
    explicitClass("shop.Cart", member.address, {
      namespace: "shop",
      protection: { read: "true", call: "true", auditAll: true },
      rateLimit: { perSecond: 1, burst: 1 },
    }),
  ]);
  const trusted = ["--trusted-proxies", "127.0.9.0/24, fd00::/8"];
  gateway = await startGatewayProgram(["--insecure", "--sockets", "--routes", routes, ...trusted]);
}, 120_000);

afterAll(async () => {
  await gateway.stop();
  await Promise.all([member.close(), folder.remove()]);
}, 30_000);

function overHttp1(path: string): Send {
  return async (localAddress, headers = {}) => {
    const request = get(gateway.url + path, { localAddress, headers, agent: false });
    const [response] = (await once(request, "response")) as [IncomingMessage];
    response.resume();
    return response.statusCode === 429;
  };
}

function overHttp2(fields: Readonly<Record<string, string>>, body?: Uint8Array): Send {
  return async (localAddress, headers = {}) => {
    const createConnection = () => connect({ host: "127.0.0.1", port: gateway.port, localAddress });
    const session = connectHttp2(gateway.url, { createConnection });
    const stream = session.request({ ...fields, ...headers });
    stream.end(body);
    const [response] = (await once(stream, "response")) as [IncomingHttpHeaders];
    session.destroy();
    return Number(response[":status"]) === 429 || response["oaas-reason"] === "RATE_LIMITED";
  };
}

const overSocket: Send = async (localAddress, headers = {}) => {
  const socket = await RawSocket.connect(gateway.url, { localAddress, headers });
  const answer = await socket.ask(`${PATH}/watches/total`);
  socket.ws.close();
  return answer === "429 RATE_LIMITED";
};

function audited(message: string, address: string): Promise<unknown> {
  const isWanted = (line: string): boolean =>
    line.includes(`"${message}"`) && line.includes(`"address":"${address}"`);
  return waitUntil(() => gateway.lines.some(isWanted), { what: message, deadlineMs: 10_000 });
}

const GRPC = {
  ":method": "POST",
  ":path": "/oprc.DataService/Get",
  "content-type": "application/grpc",
};
const GET = frameMessage(new WireWriter().text(1, "shop.Cart").text(4, "a").finish());

describe.each<[string, number, Send]>([
  ["HTTP/1.1", 1, overHttp1(PATH)],
  ["HTTP/2", 2, overHttp2({ ":path": PATH })],
  ["gRPC", 3, overHttp2(GRPC, GET)],
  ["the OpenAPI document", 4, overHttp1("/api/namespaces/shop/packages/shop/openapi.json")],
  ["a WebSocket", 5, overSocket],
])("%s", (_name, net, send) => {
  /** Calls until the limit refuses. `attempt` gets a number that differs on each call. */
  async function exhaust(attempt: (count: number) => Promise<boolean>): Promise<void> {
    let count = 0;
    await waitUntil(() => attempt((count += 1)), { what: "a refusal", deadlineMs: 10_000 });
  }

  it("limits and logs each peer, whatever it sends as X-Forwarded-For", async () => {
    const [busy, other] = [`127.0.${net}.1`, `127.0.${net}.2`];
    await exhaust((count) => send(busy, { "x-forwarded-for": `192.0.2.${count}` }));
    expect(await send(other)).toBe(false);
    await audited("audit: call refused", busy);
    await audited("audit: call allowed", other);
  }, 60_000);

  it("limits each IPv6 network behind a trusted proxy, and logs the whole address", async () => {
    const from = (client: string) => send(PROXY, { "x-forwarded-for": `192.0.2.1, ${client}` });
    await exhaust((count) => from(`2001:db8:${net}:1::${count}`));
    expect(await from(`2001:db8:${net}:2::1`)).toBe(false);
    await audited("audit: call allowed", `2001:db8:${net}:2::1`);
  }, 60_000);
});
