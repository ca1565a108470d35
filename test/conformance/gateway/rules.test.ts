// Protected classes behind the real gateway, with tokens of a real OIDC provider. shop.Cart runs on
// a real member; the other classes have a scripted one, which shows what arrives on the link.
import { hash } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";

import { create, fromBinary, toBinary, toJsonString } from "@bufbuild/protobuf";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "@jest/globals";

import { DataService, StatsResponseSchema } from "#api/gen/oprc-data_pb.ts";
import {
  InvocationResponseSchema,
  ObjectInvocationRequestSchema,
  OprcFunction,
  ResponseStatus,
} from "#api/gen/oprc-invoke_pb.ts";
import { ClsRoutingTableSchema } from "#api/gen/oprc-route_pb.ts";
import { ORIGIN_HEADER } from "#api/workload/oaas/calls/owners.ts";
import {
  encodePrincipal,
  OBJECT_TRIGGER,
  principalOf,
} from "#api/workload/oaas/access/principal.ts";
import { CLIENT_HEADER } from "#api/workload/oaas/programs/function.ts";
import { GrpcCode } from "#api/workload/reasons.ts";
import { start as startProvider, type OidcProvider } from "#test/support/oidc-provider.ts";
import { waitUntil } from "#test/support/wait.ts";
import { WireWriter } from "#workloads/core/net/protobuf/index.ts";
import { systemClock } from "#workloads/platform/clock/index.ts";
import type { GrpcClient } from "#workloads/platform/grpc/index.ts";
import { createGrpcClient, frameMessage, GrpcFailure } from "#workloads/platform/grpc/index.ts";
import { CallerCredentials } from "#workloads/platform/tls/index.ts";

import { EventTarget } from "../odgm/support/event-target.ts";
import { COLLECTION, GATEWAY, Grid, MEMBER } from "../odgm/support/members.ts";
import { clearAll } from "../odgm/support/odgm-process.ts";
import { http2Request } from "./support/http2.ts";
import { startMember, type ScriptedMember } from "./support/member.ts";
import { makeFolder, startGatewayProgram, type GatewayProgram } from "./support/process.ts";
import { explicitClass, type ClassInit } from "./support/routes.ts";

type Fields = Readonly<Record<string, string>>;

const [CALLER, PRINCIPAL] = ["x-oprc-caller", "x-oprc-principal"];
const KEY = `oaas_${"k".repeat(43)}`;
const OWNER = "caller.subject == object.id";
const RULES = {
  call: OWNER,
  read: OWNER,
  write: `${OWNER} || caller.id == "key:billing"`,
  apiKeys: [{ name: "billing", sha256: hash("sha256", KEY) }],
};
const FORGED = encodePrincipal(principalOf("login", "alice"));
const billing = { authorization: `Bearer ${KEY}` };
const timeoutMs = 10_000;
const fn = new EventTarget();

let folder: Awaited<ReturnType<typeof makeFolder>>;
let grid: Grid;
let provider: OidcProvider;
let member: ScriptedMember;
let gateway: GatewayProgram;
let data: GrpcClient<typeof DataService>;
let credentials: CallerCredentials;
let alice: Fields;
let bob: Fields;

function classes(realLink: string): readonly ClassInit[] {
  const open = { namespace: "shop", linkIdentity: MEMBER, partitions: 1 };
  const { url } = fn;
  const functions = [
    { name: "add", url },
    { name: "any", url, allow: 'caller.id != ""' },
    { name: "refund", url, allow: 'caller.id == "key:billing"', defaultRoute: true },
    { name: "public", url, allow: "true", stateless: true },
    { name: "far", url, allow: "true", stateless: true, external: true },
    { name: "pay", url, allow: "true", durable: true },
  ];
  const closed = { ...open, disabled: true, protection: RULES, functions };
  const rateLimit = { perSecond: 1, burst: 2 };
  return [
    explicitClass(COLLECTION, realLink, closed),
    explicitClass("shop.Note", member.address, closed),
    explicitClass("secret/shop.Hidden", member.address, { ...closed, namespace: "secret" }),
    explicitClass("slow.Closed", member.address, { ...closed, rateLimit }),
    explicitClass("busy.Open", member.address, { ...open, rateLimit }),
    explicitClass("lib.Open", member.address, { ...open, functions }),
  ];
}

beforeAll(async () => {
  folder = await makeFolder();
  [grid, provider] = await Promise.all([Grid.make(), startProvider({ audience: "shop" })]);
  await Promise.all([grid.start(0), fn.start()]);
  await grid.format();
  const pay = { name: "pay", url: fn.url, durable: true, concurrency: "Exclusive" };
  const functions = [...["add", "any"].map((name) => ({ name, url: fn.url })), pay];
  const spec = grid.spec(1, { resolvedClassJson: JSON.stringify({ allow: {} }), functions });
  await grid.rollOut(0n, spec);
  const tls = { folder: await grid.tls(MEMBER), admit: [GATEWAY] };
  member = await startMember({ service: "Link", tls });
  const table = create(ClsRoutingTableSchema, {
    clss: [...classes(spec.members[0]?.linkAddress ?? "")],
    issuers: [{ name: "login", url: provider.url, audiences: ["shop"], namespaces: ["*"] }],
  });
  const routesFile = join(folder.path, "routes.json");
  await writeFile(routesFile, toJsonString(ClsRoutingTableSchema, table));
  gateway = await startGatewayProgram(["--tls-dir", grid.tlsDir(GATEWAY), "--routes", routesFile]);
  data = createGrpcClient(DataService, { address: gateway.address });
  credentials = new CallerCredentials(await grid.tls(GATEWAY), systemClock);
  alice = { authorization: `Bearer ${await provider.tokenFor("alice")}` };
  bob = { authorization: `Bearer ${await provider.tokenFor("bob")}` };
}, 120_000);

afterAll(async () => {
  data.close();
  expect(await gateway.stop()).toBe(0);
  grid.close();
  fn.stop();
  await Promise.all([member.close(), provider.stop(), clearAll()]);
  await folder.remove();
}, 30_000);

beforeEach(() => {
  (member.calls as unknown[]).length = 0;
  fn.told.length = 0;
  member.script = (_call, respond) => respond.ok([new Uint8Array(0)]);
});

/** `request` is a method and a path below /api/class/. */
function rest(request: string, headers: Fields = {}): Promise<Response> {
  const [method = "", path = ""] = request.split(" ");
  const json = method === "PUT" ? '{"entries":{}}' : "{}";
  const body = method === "PUT" || method === "POST" ? json : null;
  const type = path.includes("/entries/") ? "text/plain" : "application/json";
  const init = { method, body, headers: { "content-type": type, ...headers } };
  return fetch(`${gateway.url}/api/class/${path}`, init);
}

async function statusOf(request: string, headers: Fields = {}): Promise<number> {
  return (await rest(request, headers)).status;
}

async function messageOf(response: Response): Promise<string> {
  return ((await response.json()) as { error: { message: string } }).error.message;
}

function from(cls: string): Fields {
  return { [CALLER]: credentials.issue(cls) };
}

function logged(text: string): Promise<unknown> {
  return waitUntil(() => gateway.lines.some((line) => line.includes(text)), {
    what: `a log line with ${text}`,
    deadlineMs: timeoutMs,
  });
}

describe("rules", () => {
  it.each([
    ["GET", "", "read"],
    ["PUT", "", "write"],
    ["DELETE", "", "write"],
    ["GET", "/entries", "read"],
    ["GET", "/entries/k", "read"],
    ["PUT", "/entries/k", "write"],
    ["DELETE", "/entries/k", "write"],
    ["POST", "/batch-set", "write"],
    ["POST", "/invokes/add", "call"],
    ["PUT", "/invokes/add/async/1", "call"],
    ["GET", "/results/add/async/1", "call"],
  ])("%s objects/{oid}%s needs allow.%s", async (method, suffix, rule) => {
    const request = `${method} shop.Note/0/objects/alice${suffix}`;
    const anonymous = await rest(request, { [PRINCIPAL]: FORGED });
    expect(anonymous.status).toBe(401);
    expect(anonymous.headers.get("www-authenticate")).toBe('Bearer realm="oaas"');
    const other = await rest(request, bob);
    expect([other.status, await messageOf(other)]).toEqual([
      403,
      `allow.${rule} of class "shop.Note" refuses caller "login:bob": it is false`,
    ]);
    expect(member.calls).toEqual([]);
    expect((await rest(request, alice)).headers.get("cache-control")).toBe("no-store");
    expect(member.calls.map(({ headers }) => Object.keys(headers))).toEqual([[PRINCIPAL]]);
  });

  it("a user reaches only their own object on a real member, also over gRPC", async () => {
    expect(await statusOf("PUT shop.Cart/0/objects/alice/entries/k", alice)).toBe(200);
    const get = (headers: Fields) =>
      data.get({ clsId: COLLECTION, objectId: "ALICE" }, { timeoutMs, headers });
    expect((await get(alice)).obj?.entries).toHaveProperty("k");
    await expect(get(bob)).rejects.toMatchObject({ status: GrpcCode.permissionDenied });
    await expect(get({})).rejects.toMatchObject({ status: GrpcCode.unauthenticated });
    expect(await statusOf("GET shop.Cart/0/objects?prefix=alice", alice)).toBe(403);
  });

  it.each(["1.1", "2"])("HTTP/%s keeps a body while its token is checked", async (version) => {
    const token = await provider.tokenFor("alice", { claims: { version } });
    const headers = { authorization: `Bearer ${token}`, "content-type": "text/plain" };
    const path = `/api/class/shop.Cart/0/objects/alice/entries/http${version}`;
    const init = { method: "PUT", headers, body: "x".repeat(100_000) };
    const { status } = await (version === "2"
      ? http2Request(gateway.url, path, init)
      : fetch(`${gateway.url}${path}`, init));
    const stored = await (await fetch(`${gateway.url}${path}`, { headers })).text();
    expect([status, stored.length]).toEqual([200, init.body.length]);
  });

  it("Merge returns no state to a caller who may only write", async () => {
    const object = { entries: { merged: { data: Uint8Array.of(1) } } };
    const merge = (headers: Fields) =>
      data.merge({ clsId: COLLECTION, objectId: "bob", object }, { timeoutMs, headers });
    expect((await merge(billing)).obj).toBeUndefined();
    expect(await statusOf("GET shop.Cart/0/objects/bob/entries/merged", bob)).toBe(200);
    expect((await merge(bob)).obj?.entries).toHaveProperty("merged");
  });

  it("the default function has its own rule", async () => {
    const refused = await rest("POST shop.Note/0/objects/alice/invokes", alice);
    expect(await messageOf(refused)).toContain('allow of function "refund"');
    expect(await statusOf("POST shop.Note/0/objects/alice/invokes", billing)).toBe(200);
  });

  it.each<[string, () => Fields]>([
    ["an unknown API key", () => ({ authorization: `Bearer ${KEY}x` })],
    ["a malformed token", () => ({ authorization: "Bearer a.b.c" })],
    ["another scheme", () => ({ authorization: "Basic YTpi" })],
    ["a malformed class credential", () => ({ [CALLER]: "a.b.c" })],
    ["a credential without a namespace", () => from("shop.Cart")],
  ])("%s is refused even by the rule true, and ignored by an open class", async (_name, given) => {
    expect(await statusOf("POST shop.Note/invokes/public", given())).toBe(401);
    expect(fn.told).toEqual([]);
    expect(await statusOf("POST lib.Open/invokes/public", given())).toBe(200);
    expect(fn.told[0]?.headers).not.toHaveProperty(PRINCIPAL);
  });

  it("a request that names two objects reaches no member", async () => {
    const send = (method: string, message: Uint8Array) =>
      http2Request(gateway.url, `/oprc.DataService/${method}`, {
        method: "POST",
        headers: { "content-type": "application/grpc", ...alice },
        body: frameMessage(message),
      });
    // The tag of "alice" is field 4 in its low 32 bits only.
    const overlong = new WireWriter().text(1, "shop.Note").text(4, "bob");
    const response = await send("Get", overlong.text(2 ** 29 + 4, "alice").finish());
    expect(response.headers["oaas-reason"]).toBe("MALFORMED_REQUEST");
    expect(member.calls).toEqual([]);
  });
});

describe("the principal", () => {
  it("reaches a stateless function, with a credential unless the function is external", async () => {
    for (const name of ["public", "far"]) await rest(`POST shop.Note/invokes/${name}`, alice);
    const [near, far] = fn.told.map(({ headers }) => headers);
    expect(JSON.parse(near?.[PRINCIPAL] ?? "")).toMatchObject({ id: "login:alice" });
    expect(credentials.read(near?.[CALLER] ?? "")?.cls).toBe("shop/shop.Note");
    expect(far?.[PRINCIPAL]).toBe(near?.[PRINCIPAL]);
    expect(far).not.toHaveProperty(CALLER);
  });

  it("is kept by an inside call, which skips the rules", async () => {
    const inside = from("shop/shop.Cart");
    for (const more of [{ [PRINCIPAL]: FORGED }, {}, { [PRINCIPAL]: "{" }]) {
      expect(await statusOf("DELETE shop.Note/0/objects/x", { ...inside, ...more })).toBe(204);
    }
    const ids = member.calls.map(({ headers }) => JSON.parse(headers[PRINCIPAL] ?? "") as unknown);
    const own = { id: "class:shop/shop.Cart" };
    expect(ids).toMatchObject([{ id: "login:alice" }, own, own]);
    expect(credentials.read(member.calls[0]?.headers[CALLER] ?? "")?.cls).toBe("shop/shop.Cart");
  });

  it.each(["shop/lib.Open", "other/shop.Cart"])("of a call from %s is that class", async (cls) => {
    const headers = { ...from(cls), [PRINCIPAL]: FORGED };
    expect(await statusOf("POST shop.Note/0/objects/alice/invokes/add", headers)).toBe(
      cls.startsWith("other/") ? 404 : 403,
    );
    const named = { ...headers, "x-oprc-namespace": "shop" };
    expect(await statusOf("POST shop.Note/0/objects/alice/invokes/add", named)).toBe(403);
    expect(await statusOf("POST shop.Note/0/objects/alice/invokes/any", named)).toBe(200);
    expect(member.calls.map((call) => call.headers)).toEqual([
      { [PRINCIPAL]: expect.stringContaining(`"id":"class:${cls}"`) },
    ]);
  });

  it("and the credential of a protected class never reach an open one", async () => {
    const headers = { ...from("shop/shop.Cart"), [PRINCIPAL]: FORGED };
    expect(await statusOf("DELETE lib.Open/0/objects/x", headers)).toBe(204);
    expect(member.calls.map((call) => call.headers)).toEqual([{}]);
  });
});

describe("the trigger of an object in another package", () => {
  const event = { [PRINCIPAL]: OBJECT_TRIGGER, tracestate: "oaas=d3,oaas-turns=abc" };
  const sentBy = async (cls: string): Promise<Fields> => {
    const members = new CallerCredentials(await grid.tls(MEMBER), systemClock);
    return { ...event, [CALLER]: members.issue(cls) };
  };

  it("keeps its depth, but is anonymous and brings no locks", async () => {
    const headers = await sentBy("slow.Closed");
    expect(await statusOf("POST shop.Note/0/objects/x/invokes/any", headers)).toBe(401);
    await rest("POST shop.Note/0/objects/x/invokes/pay", headers);
    expect(member.calls.map((call) => call.headers)).toEqual([
      {
        [PRINCIPAL]: "null",
        [CLIENT_HEADER]: expect.stringMatching(/^\d+$/),
        tracestate: "oaas=d3",
      },
    ]);
  });

  it.each([
    ["a class with rules", "slow.Closed", [{ state: "dead" }]],
    ["an open class", "lib.Open", [{ state: "dead" }]],
    ["a client", undefined, []],
  ])("of %s (%s) leaves %j if a durable method refuses it", async (_name, cls, calls) => {
    const url = `${gateway.url}/api/class/shop.Cart/0/objects/${cls ?? "client"}`;
    const delivery = { [ORIGIN_HEADER]: "event", "idempotency-key": "event" };
    const headers = { ...(cls === undefined ? event : await sentBy(cls)), ...delivery };
    const body = JSON.stringify({ event_info: { source_cls_id: "slow.Closed" } });
    const { answer } = fn;
    fn.answer = () => ResponseStatus.INVALID_REQUEST;
    const refused = await fetch(`${url}/invokes/pay`, { method: "POST", headers, body });
    fn.answer = answer;
    expect([refused.status, fn.told.length]).toEqual([400, 1]);
    const listed = await fetch(`${url}/calls`, { headers: from("shop/shop.Cart") });
    expect(await listed.json()).toMatchObject({ calls });
  });
});

describe("an outside caller", () => {
  it("cannot send locks or reserved options", async () => {
    await rest("POST shop.Note/0/objects/alice/invokes/add", {
      ...alice,
      "x-oprc-exclusive": "1.1+@shop.Note/alice",
      tracestate: "oaas-turns=abc,vendor=1, oaas-chain=0-a,oaas=d9,oaas-turns=def",
      "x-oprc-opt-oaas-alarm": "1",
      "x-oprc-opt-colour": "red",
    });
    const [call] = member.calls;
    expect([call?.token, call?.headers["tracestate"]]).toEqual([undefined, "vendor=1"]);
    const { options } = fromBinary(ObjectInvocationRequestSchema, call?.request ?? Buffer.of());
    const { accept: _accept, "content-type": _type, ...others } = options;
    expect(others).toEqual({ colour: "red", tracestate: "vendor=1" });
  });

  it("shares no idempotency key or result with another caller", async () => {
    const at = "shop.Cart/0/objects/shared";
    const accepted = await rest(`PUT ${at}/invokes/any/async/job`, alice);
    expect(await accepted.json()).toMatchObject({ invocation_id: "job" });
    const poll = (headers: Fields) => rest(`GET ${at}/results/any/async/job`, headers);
    await waitUntil(async () => (await poll(alice)).status === 200, {
      what: "the result",
      deadlineMs: timeoutMs,
    });
    expect((await poll(alice)).headers.get("x-oprc-invocation-id")).toBe("job");
    const other = await poll(bob);
    expect([other.status, await messageOf(other)]).toEqual([404, expect.stringContaining('"job"')]);
    expect((await poll(from("shop/shop.Cart"))).status).toBe(404);

    const functions = createGrpcClient(OprcFunction, { address: gateway.address });
    const request = { clsId: COLLECTION, objectId: "shared", fnId: "any", payload: Buffer.of(1) };
    const options = { timeoutMs, headers: { ...bob, "idempotency-key": "job" } };
    const first = await functions.invokeObj(request, options);
    const again = await functions.invokeObj(request, options).finally(() => functions.close());
    expect([first.invocationId, again.invocationId]).toEqual(["job", "job"]);
    expect(fn.told).toHaveLength(2);
  });

  it("finds a result under the id that the gateway chose", async () => {
    const headers = { ...alice, prefer: "respond-async" };
    const accepted = await rest("POST shop.Cart/invokes/any", headers);
    const result = `${gateway.url}${accepted.headers.get("location")}`;
    await waitUntil(async () => (await fetch(result, { headers: alice })).status === 200, {
      what: "the result",
      deadlineMs: timeoutMs,
    });
    expect((await fetch(result, { headers: bob })).status).toBe(404);
  });

  it("gets application errors, while the text of system errors goes to the log", async () => {
    const answer = async (status: ResponseStatus, text: string, headers: Fields) => {
      const response = create(InvocationResponseSchema, { status, payload: Buffer.from(text) });
      member.script = (_call, to) => to.ok([toBinary(InvocationResponseSchema, response)]);
      return (await rest("POST shop.Note/0/objects/alice/invokes/add", headers)).text();
    };
    expect(await answer(ResponseStatus.APP_ERROR, "sold out", alice)).toBe("sold out");
    expect(await answer(ResponseStatus.SYSTEM_ERROR, "stack-1", alice)).toBe(
      "the call has failed; the gateway's log has the details",
    );
    expect(await answer(ResponseStatus.SYSTEM_ERROR, "s", from("shop/shop.Cart"))).toBe("s");
    member.script = (_call, to) => to.fail(new GrpcFailure(13, "INTERNAL", "stack-2"));
    const failed = await rest("GET shop.Note/0/objects/alice", alice);
    expect([failed.status, await failed.text()]).toEqual([
      502,
      expect.not.stringContaining("stack"),
    ]);
    await Promise.all([logged("stack-1"), logged("stack-2")]);
  });

  it("learns of no protected class from Stats or a missing class", async () => {
    const shards = ["lib.Open", "shop.Note"].map((collection) => ({ collection }));
    const stats = toBinary(StatsResponseSchema, create(StatsResponseSchema, { shards }));
    member.script = (_call, respond) => respond.ok([stats]);
    expect((await data.stats({}, { timeoutMs })).shards).toMatchObject([
      { collection: "lib.Open" },
    ]);
    const missing = await rest("GET shop.Hidden/0/objects/a");
    expect(await messageOf(missing)).toBe('class "shop.Hidden" is not served here');
  });
});

describe("rate limits", () => {
  /** Sends twenty calls at once, so that refilling the rate limit cannot admit them all. */
  function burst(request: string, headers: Fields): Promise<readonly Response[]> {
    return Promise.all(Array.from({ length: 20 }, () => rest(request, headers)));
  }
  const statuses = (responses: readonly Response[]) => new Set(responses.map((one) => one.status));

  it("count per caller, and only admitted outside calls", async () => {
    const request = "POST slow.Closed/0/objects/alice/invokes/any";
    const limited = await burst(request, alice);
    expect(statuses(limited)).toEqual(new Set([200, 429]));
    expect(limited.find(({ status }) => status === 429)?.headers.get("retry-after")).toBe("1");
    expect(await statusOf(request, bob)).toBe(200);
    expect(statuses(await burst(request, from("shop/slow.Closed")))).toEqual(new Set([200]));
    expect(statuses(await burst(request, {}))).toEqual(new Set([401]));
    expect(await statusOf("POST slow.Closed/invokes/public")).toBe(200);
  });

  it("apply to an open package", async () => {
    expect(statuses(await burst("DELETE busy.Open/0/objects/a", {}))).toEqual(new Set([204, 429]));
  });
});

it("the log and the metrics record writes and refusals, and no credential", async () => {
  await rest("DELETE shop.Note/0/objects/audited", billing);
  await rest("GET shop.Note/0/objects/audited", billing);
  await logged('"object":"audited","function":"","caller":"key:billing"');
  await logged("audit: call refused");
  const metrics = await (await fetch(`${gateway.healthUrl}/metrics`)).text();
  expect(metrics).toContain(
    'oaas_gateway_refusals_total{namespace="shop",class="shop.Note",reason="ACCESS_DENIED"}',
  );
  const written = gateway.lines.join("\n") + metrics;
  for (const secret of [KEY, alice["authorization"], bob["authorization"]]) {
    expect(written).not.toContain(secret?.slice(-30));
  }
});
