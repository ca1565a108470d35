// The sample of docs/guides/identity.md with a real OIDC provider. It starts open and gets its
// rules while it has data. Then users, a key and service accounts reach what the rules grant, and
// a class of another namespace tries every route and port.
import { createHash, randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";

import { fromBinary, type DescMethod } from "@bufbuild/protobuf";
import { Metadata } from "@grpc/grpc-js";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { parse } from "yaml";

import { InvocationResponseSchema, OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import { encodePrincipal, principalOf } from "#api/workload/oaas/access/principal.ts";
import { GrpcCode } from "#api/workload/reasons.ts";
import { openGrpcJs } from "#test/support/grpc-js.ts";
import { start as startOidcProvider, type OidcProvider } from "#test/support/oidc-provider.ts";

import type { Answer } from "./support/gateway.ts";
import { startNeighbor, type Neighbor } from "./support/identity/neighbor.ts";
import type { RawRequest } from "./support/identity/requests.ts";
import {
  CLASS_METHODS,
  encodedRequest,
  grpcRequest,
  pathOf,
  restRequests,
  streamCode,
  streamRequest,
} from "./support/identity/requests.ts";
import { condition, eventually, waitCondition } from "./support/kube.ts";
import { hostAddress, openWorld, type World } from "./support/world.ts";

const [NAMESPACE, OTHER] = ["e2e-identity", "e2e-neighbor"];
const BASE = `/api/namespaces/${NAMESPACE}/class`;
const WALLET = `${BASE}/bank.Wallet`;
const [ALICE, BOB] = ["login:alice", "login:bob"];
const KEY = `oaas_${randomBytes(32).toString("base64url")}`;
const PACKAGE = { kind: "opackage", name: "bank" };
const ISSUER = { kind: "issuers.oaas.io", name: "login" };
const READY = { type: "Ready", status: "True" };
const HOUR = { ttlSeconds: 3600 };
const GATEWAY = "http://gateway.oaas-system.svc:8080";

let world: World;
let other: World;
let provider: OidcProvider;
let alice: string;
let bob: string;
/** Tokens of the default service accounts of the two namespaces. */
let reader: string;
let stranger: string;

/** The sample with its data deleted at the end: open, or with its rules and these keys. */
function sample(keys?: readonly string[]): string {
  const document = parse(readFileSync("config/samples/wallet.yaml", "utf8"));
  const { spec } = document;
  spec.deployments = ["Wallet", "Ledger"].map((name) => ({
    name: name.toLowerCase(),
    class: name,
    replicas: 1,
    deletionPolicy: "Delete",
  }));
  if (keys === undefined) {
    spec.classes = spec.classes.map(({ name, code }: Record<string, unknown>) => ({ name, code }));
  } else if (keys.length > 0) {
    spec.apiKeys = keys.map((key) => ({
      name: "billing",
      sha256: createHash("sha256").update(key).digest("hex"),
    }));
  }
  return JSON.stringify(document);
}

function request(token: string | undefined, method: string, path: string, body?: string) {
  const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
  return world.gateway.request(method, path, body, headers);
}

const call = (token: string | undefined, id: string, fn: string, amount?: number) =>
  request(token, "POST", `${WALLET}/objects/${id}/invokes/${fn}`, JSON.stringify(amount));

const brief = ({ status, text }: Answer) => [status, text];

/** Waits until every gateway returns this status. Each request opens a new connection. */
async function untilAll(status: number, token: string, id = ALICE): Promise<void> {
  const headers = { authorization: `Bearer ${token}`, connection: "close" };
  await eventually(`status ${status} from every gateway`, 120_000, async () => {
    for (const { status: pod } of await world.system.list(
      "pods",
      "app.kubernetes.io/name=gateway",
    )) {
      const url = `http://${String(pod?.["podIP"])}:8080${WALLET}/objects/${id}/invokes/show`;
      const answer = await fetch(url, {
        method: "POST",
        headers,
        signal: AbortSignal.timeout(9_000),
      });
      const text = await answer.text();
      if (answer.status !== status) throw new Error(`${answer.status} ${text}`);
    }
    return true;
  });
}

/** A call through Google's gRPC client. */
async function overGrpc(token: string, method: DescMethod, id: string) {
  const client = openGrpcJs(new URL(world.gateway.url).host);
  const metadata = new Metadata();
  metadata.set("authorization", `Bearer ${token}`);
  metadata.set("x-oprc-namespace", NAMESPACE);
  const same = (bytes: Buffer) => bytes;
  const message = Buffer.from(encodedRequest(method, id));
  const stream = client.makeServerStreamRequest(pathOf(method), same, same, message, metadata);
  try {
    return { code: GrpcCode.ok, messages: await stream.toArray() };
  } catch (cause) {
    return { code: (cause as { code: number }).code, messages: [] };
  } finally {
    client.close();
  }
}

/** The totals of the ledger, as a service account of the namespace reads them. */
async function totals(): Promise<Record<string, number>> {
  const answer = await request(reader, "GET", `${BASE}/bank.Ledger/objects/all/entries/totals`);
  if (answer.status !== 200) throw new Error(`${answer.status} ${answer.text}`);
  return JSON.parse(Buffer.from(JSON.parse(answer.text).data, "base64").toString());
}

async function untilTotals(want: Record<string, number>): Promise<void> {
  await eventually("the totals of the ledger", 60_000, async () => {
    expect(await totals()).toEqual(want);
    return true;
  });
}

beforeAll(async () => {
  world = await openWorld(NAMESPACE);
  other = await openWorld(OTHER);
  provider = await startOidcProvider({ host: hostAddress(world), audience: "bank" });
  const spec = { url: provider.url, allowHttp: true, audiences: ["bank"], namespaces: [NAMESPACE] };
  const metadata = { name: ISSUER.name };
  await world.kube.apply(
    JSON.stringify({ apiVersion: "oaas.io/v1alpha1", kind: "Issuer", metadata, spec }),
  );
  await world.kube.apply(sample());
  await waitCondition(world.kube, ISSUER, READY, 60_000);
  await waitCondition(world.kube, PACKAGE, READY, 300_000);
  [alice, bob] = [await provider.tokenFor("alice", HOUR), await provider.tokenFor("bob", HOUR)];
  const tokenIn = async ({ kube }: World) =>
    (await kube.run("create", "token", "default", "--audience=oaas")).trim();
  [reader, stranger] = [await tokenIn(world), await tokenIn(other)];
}, 600_000);

afterAll(async () => {
  await provider.stop();
  await world.kube.run("delete", ISSUER.kind, ISSUER.name, "--ignore-not-found");
  await other.dispose();
  await world.dispose();
}, 300_000);

it("a package without rules is open and says so; with rules it keeps its data", async () => {
  expect(await world.kube.run("get", "opackages")).toMatch(/\bOpen\b/);
  expect(brief(await call("not a token", ALICE, "credit", 100))).toEqual([200, "100"]);
  await world.kube.apply(sample([KEY]));
  await waitCondition(world.kube, PACKAGE, { type: "Protected", status: "True" }, 300_000);
  expect((await call(undefined, ALICE, "credit", 100)).status).toBe(401);
  expect(await world.kube.run("get", "opackages")).toMatch(/\bProtected\b/);
  await waitCondition(world.kube, PACKAGE, READY, 120_000);
  expect(JSON.parse((await call(alice, ALICE, "show")).text)).toEqual({
    owner: "alice",
    balance: 100,
  });
}, 500_000);

describe("two users", () => {
  it("reach only their own objects over REST", async () => {
    expect(brief(await call(KEY, BOB, "credit", 50))).toEqual([200, "50"]);
    expect(brief(await call(alice, ALICE, "spend", 7))).toEqual([200, "93"]);
    expect(brief(await call(bob, BOB, "spend", 5))).toEqual([200, "45"]);
    const refused = [403, expect.stringContaining("allow")];
    expect(brief(await call(alice, BOB, "show"))).toEqual(refused);
    expect(brief(await call(bob, ALICE, "spend", 1))).toEqual(refused);
    expect(brief(await call(alice, ALICE, "credit", 1))).toEqual(refused);
    expect(brief(await call(KEY, ALICE, "spend", 1))).toEqual(refused);
    expect(brief(await request(alice, "GET", `${WALLET}/objects/${ALICE}`))).toEqual(refused);
    const ledger = `${BASE}/bank.Ledger/objects/all/invokes/record`;
    expect(brief(await request(alice, "POST", ledger, "9"))).toEqual(refused);
  }, 60_000);

  it("reach only their own objects over gRPC", async () => {
    const { code, messages } = await overGrpc(alice, OprcFunction.method.invokeObj, ALICE);
    expect(code).toBe(GrpcCode.ok);
    const { payload = [] } = fromBinary(InvocationResponseSchema, messages[0]);
    expect(Buffer.from(payload).toString()).toBe("92");
    for (const method of CLASS_METHODS) {
      const answer = await overGrpc(bob, method, ALICE);
      expect([method.name, REFUSALS]).toEqual([method.name, expect.arrayContaining([answer.code])]);
    }
  }, 60_000);

  it("stay the caller of nested calls and sends", async () => {
    await untilTotals({ anonymous: 100, "key:billing": 50, [ALICE]: -8, [BOB]: -5 });
  }, 90_000);

  it("do not share an idempotency key", async () => {
    const spend = (token: string, id: string) =>
      world.gateway.request("POST", `${WALLET}/objects/${id}/invokes/spend`, "2", {
        authorization: `Bearer ${token}`,
        "idempotency-key": "order-1",
      });
    const answers = [await spend(alice, ALICE), await spend(bob, BOB), await spend(alice, ALICE)];
    expect(answers.map(({ text }) => text)).toEqual(["90", "43", "90"]);
    await untilTotals({ anonymous: 100, "key:billing": 50, [ALICE]: -10, [BOB]: -7 });
  }, 90_000);

  it("learn why a token is refused", async () => {
    const foreign = await provider.tokenFor("alice", { audience: "mail" });
    const audience = [401, expect.stringContaining("audience")];
    expect(brief(await call(foreign, ALICE, "show"))).toEqual(audience);
    const forApiServer = (await world.kube.run("create", "token", "default")).trim();
    expect(brief(await call(forApiServer, ALICE, "show"))).toEqual(audience);
  }, 60_000);

  it("have a rate limit each", async () => {
    const carol = await provider.tokenFor("carol");
    const limited = await eventually("a call beyond the limit", 60_000, async () => {
      const calls = Array.from({ length: 400 }, () => call(carol, "login:carol", "show"));
      return (await Promise.all(calls)).find(({ status }) => status === 429);
    });
    expect(Number(limited.headers.get("retry-after"))).toBeGreaterThanOrEqual(1);
    expect((await call(alice, ALICE, "show")).status).toBe(200);
  }, 90_000);
});

/** Codes with which a gRPC method may refuse; the gateway does not serve all of them. */
const REFUSALS: readonly number[] = [
  GrpcCode.permissionDenied,
  GrpcCode.unauthenticated,
  GrpcCode.unimplemented,
];

describe("a class of another namespace", () => {
  const principal = { "x-oprc-principal": encodePrincipal(principalOf("login", "alice")) };
  let neighbor: Neighbor;
  /** The sets of credentials that the other team can present. */
  let disguises: readonly Record<string, string>[];
  let before: unknown;

  const state = async () => [
    (await request(reader, "GET", `${WALLET}/objects`)).text,
    (await request(reader, "GET", `${WALLET}/objects/${ALICE}`)).text,
    await totals(),
  ];
  const send = (origin: string, { headers, body }: RawRequest, more: Record<string, string>) =>
    neighbor.request({ origin, headers: { ...headers, ...more }, body });
  const podAddresses = async (isData: boolean) => {
    const pods = (await world.kube.list("pods")).filter(
      ({ metadata }) => /-\d$/.test(metadata.name) === isData && !metadata.deletionTimestamp,
    );
    expect(pods.length).toBeGreaterThanOrEqual(2);
    return pods.map(({ status }) => String(status?.["podIP"]));
  };

  async function expectGrpcRefused(origin: string, more: Record<string, string>): Promise<void> {
    for (const method of CLASS_METHODS) {
      const raw = grpcRequest(pathOf(method), encodedRequest(method, ALICE));
      const code = Number((await send(origin, raw, more)).headers["grpc-status"]);
      expect([origin, method.name, REFUSALS]).toEqual([
        origin,
        method.name,
        expect.arrayContaining([code]),
      ]);
    }
    for (const service of ["DataStream", "Link"] as const) {
      const code = streamCode(await send(origin, streamRequest(service, ALICE, more), more));
      expect([origin, service, REFUSALS]).toEqual([
        origin,
        service,
        expect.arrayContaining([code]),
      ]);
    }
  }

  beforeAll(async () => {
    neighbor = await startNeighbor(other);
    disguises = [
      {},
      principal,
      { ...principal, authorization: `Bearer ${stranger}` },
      ...neighbor.credentials.map((text) => ({ ...principal, "x-oprc-caller": text })),
    ];
    before = await state();
  }, 400_000);

  it("is served by the gateway when it has a user's token", async () => {
    const headers = { ":method": "POST", ":path": `${WALLET}/objects/${ALICE}/invokes/show` };
    const answer = await send(GATEWAY, { headers }, { authorization: `Bearer ${alice}` });
    expect([answer.headers[":status"], answer.body.toString()]).toEqual([
      200,
      expect.stringContaining("alice"),
    ]);
  }, 60_000);

  it("is refused on every REST route and gRPC method of the gateway", async () => {
    for (const disguise of disguises) {
      for (const raw of restRequests(WALLET, ALICE)) {
        const status = (await send(GATEWAY, raw, disguise)).headers[":status"];
        expect([raw.headers, [401, 403]]).toEqual([raw.headers, expect.arrayContaining([status])]);
      }
      await expectGrpcRefused(GATEWAY, { ...disguise, "x-oprc-namespace": NAMESPACE });
    }
  }, 180_000);

  /** The errors with which the neighbor's connections to data and function pods end. */
  async function connectionErrors(): Promise<readonly (string | undefined)[]> {
    const addresses = [...(await podAddresses(true)), ...(await podAddresses(false))];
    const raw = { headers: { ":path": "/" } };
    const answers = await Promise.all(addresses.map((one) => send(`http://${one}:8080`, raw, {})));
    return answers.map(({ error }) => error);
  }

  const isRejected = (error: string | undefined): boolean =>
    error?.includes("ECONNREFUSED") === true;

  /** Admits everyone, as a network plugin does that enforces no policies. */
  async function openNetwork(): Promise<void> {
    const head = { apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy" };
    const spec = { podSelector: {}, policyTypes: ["Ingress"], ingress: [{}] };
    await world.kube.apply(JSON.stringify({ ...head, metadata: { name: "everyone" }, spec }));
    await eventually("the policy to admit the neighbor", 60_000, async () =>
      (await connectionErrors()).some(isRejected) ? undefined : true,
    );
  }

  it("is kept from data pods and function pods by their NetworkPolicies", async () => {
    expect((await connectionErrors()).filter((error) => !isRejected(error))).toEqual([]);
  }, 60_000);

  it("is refused by data pods and function pods also without those policies", async () => {
    await openNetwork();
    for (const address of [...(await podAddresses(true)), ...(await podAddresses(false))]) {
      for (const disguise of disguises) await expectGrpcRefused(`http://${address}:8080`, disguise);
    }
  }, 300_000);

  it("gets no connection to link and admin ports with its own certificate", async () => {
    await openNetwork();
    const secrets = await other.kube.list("secrets");
    const { data } = secrets.find(({ metadata }) => metadata.name.endsWith("-tls")) as never as {
      data: Record<string, string>;
    };
    const [cert = "", key = ""] = ["tls.crt", "tls.key"].map((name) => atob(data[name] ?? ""));
    for (const address of await podAddresses(true)) {
      for (const port of [8081, 8082]) {
        const raw = streamRequest("Link", ALICE, principal);
        const origin = `https://${address}:${port}`;
        const answer = await neighbor.request({ ...raw, origin, tls: { cert, key } });
        expect([origin, answer.body.length]).toEqual([origin, 0]);
        expect(answer.headers["grpc-status"]).not.toBe("0");
      }
    }
  }, 120_000);

  it("has changed nothing, and the audit log has refusals but no token", async () => {
    expect(await state()).toEqual(before);
    const selector = "app.kubernetes.io/name=gateway";
    const log = await world.system.run("logs", "-l", selector, "--tail=-1");
    expect(log).toMatch(/audit.*login:bob|login:bob.*audit/);
    const secrets = [alice, bob, stranger, KEY, ...neighbor.credentials];
    expect(secrets.filter((secret) => log.includes(secret.slice(-30)))).toEqual([]);
  }, 60_000);
});

it("a removed key is refused once the package is Protected again", async () => {
  await world.kube.apply(sample([]));
  await waitCondition(world.kube, PACKAGE, { type: "Protected", status: "True" }, 120_000);
  for (let attempt = 0; attempt < 10; attempt += 1) {
    expect((await call(KEY, BOB, "credit", 1)).status).toBe(401);
  }
}, 180_000);

describe("the provider", () => {
  it("rotates its keys: new tokens pass, and those of a withdrawn key do not", async () => {
    await provider.rotateKeys({ keepOld: false });
    const old = alice;
    alice = await provider.tokenFor("alice", HOUR);
    await untilAll(200, alice);
    await untilAll(401, old);
  }, 300_000);

  it("goes away: known keys still verify, a new gateway answers 503 until it is back", async () => {
    const unused = await provider.tokenFor("bob");
    await provider.stop();
    await untilAll(200, unused, BOB);
    await world.system.run("rollout", "restart", "deployment/gateway");
    await world.system.run("rollout", "status", "deployment/gateway", "--timeout=120s");
    await untilAll(503, alice);
    expect((await request(reader, "GET", `${WALLET}/objects/${ALICE}`)).status).toBe(200);
    await eventually("an Issuer that is not Ready", 180_000, async () => {
      const issuer = await world.kube.get(ISSUER.kind, ISSUER.name);
      return condition(issuer, "Ready")?.status === "False" ? true : undefined;
    });
    await provider.restart();
    await untilAll(200, alice);
  }, 600_000);

  it("is deleted as an Issuer: its tokens are refused", async () => {
    await world.kube.run("delete", ISSUER.kind, ISSUER.name);
    await untilAll(401, alice);
  }, 180_000);
});
