// The gateway's token verifier against a real OIDC provider, faulty providers and forged tokens.
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { AddressInfo } from "node:net";

import { create } from "@bufbuild/protobuf";
import { afterEach, beforeAll, beforeEach, describe, expect, it } from "@jest/globals";
import { CompactSign } from "jose";

import type { LogFields } from "#api/base/index.ts";
import { AudienceClaimSchema, ClaimNamesSchema } from "#api/gen/oprc-route_pb.ts";
import { parsePrincipal } from "#api/workload/oaas/access/principal.ts";
import { FakeClock } from "#controllers/runtime/testing/fake-clock.ts";
import { ConnectProxy } from "#test/support/connect-proxy.ts";
import { loopbackCertificate } from "#test/support/loopback-certificate.ts";
import { start, type OidcProvider } from "#test/support/oidc-provider.ts";
import { waitUntil } from "#test/support/wait.ts";
import { RUNNING_MAX, WAITING_MAX } from "#workloads/gateway/identity/check-queue.ts";
import { DOCUMENT_BYTES_MAX } from "#workloads/gateway/identity/discovery.ts";
import {
  FETCH_TIMEOUT_MS,
  ON_DEMAND,
  REFRESH_MS,
} from "#workloads/gateway/identity/issuer-keys.ts";
import type { IssuerSpec } from "#workloads/gateway/identity/issuers.ts";
import type { TokenVerdict } from "#workloads/gateway/identity/tokens.ts";
import {
  AWAITING_KEYS_MAX,
  CACHE_MS_MAX,
  JwtVerifier,
} from "#workloads/gateway/identity/verifier.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { serverCertificate } from "./support/server-certificate.ts";

type Fields = Readonly<Record<string, unknown>>;

/** Never contacted: issuers with this URL have fixed keys. */
const FIXED_URL = "https://id.invalid/";
const pair = generateKeyPairSync("ec", { namedCurve: "P-256" });
const other = generateKeyPairSync("ec", { namedCurve: "P-256" });
const publicKey = { ...pair.publicKey.export({ format: "jwk" }), kid: "one" };
const KEYS = JSON.stringify({ keys: [publicKey] });

let time: FakeClock;
let startMs: number;
let verifier: JwtVerifier;
let warnings: LogFields[];
let cleanups: (() => unknown)[];

beforeEach(() => {
  time = new FakeClock();
  startMs = Date.now();
  warnings = [];
  cleanups = [];
  verifier = new JwtVerifier({
    clock: { nowMs: () => startMs + time.monotonicMs(), monotonicMs: () => time.monotonicMs() },
    scheduler: time,
    proxyVariables: {},
    log: { ...silentLogger, warn: (message, fields) => warnings.push({ message, ...fields }) },
  });
});

afterEach(async () => {
  verifier.close();
  for (const cleanup of cleanups) await cleanup();
});

function issuer(url: string, more: Partial<IssuerSpec> = {}): IssuerSpec {
  const serves = { audiences: ["shop"], namespaces: ["prod"] };
  const reach = { discoveryUrl: "", caBundle: "", proxyUrl: "", proxyFromEnvironment: false };
  return { name: "login", url, ...serves, ...reach, jwksJson: "", ...more };
}

function fixed(more: Partial<IssuerSpec> = {}): IssuerSpec {
  return issuer(FIXED_URL, { jwksJson: KEYS, ...more });
}

function inSeconds(seconds: number): number {
  return Math.floor(startMs / 1000) + seconds;
}

function sign(claims: Fields = {}, header: Fields = {}, key = pair.privateKey): Promise<string> {
  const all = { iss: FIXED_URL, sub: "alice", aud: "shop", exp: inSeconds(3600), ...claims };
  return new CompactSign(Buffer.from(JSON.stringify(all)))
    .setProtectedHeader({ alg: "ES256", kid: "one", ...header })
    .sign(key);
}

/** The token with other fields in its header, and so with a wrong signature. */
function withHeader(token: string, fields: Fields): string {
  const [header = "", ...rest] = token.split(".");
  const changed = {
    ...JSON.parse(Buffer.from(header, "base64url").toString()),
    ...fields,
  } as Fields;
  return [Buffer.from(JSON.stringify(changed)).toString("base64url"), ...rest].join(".");
}

function textOf(verdict: TokenVerdict): string {
  return verdict.kind === "verified"
    ? verdict.principal.id
    : `${verdict.reason}: ${verdict.message}`;
}

/** The caller's id, or the reason and message of the refusal. */
async function outcome(token: string | Promise<string>, namespace = "prod"): Promise<string> {
  return textOf(await verifier.verify(await token, namespace));
}

function fetched(count: number): Promise<unknown> {
  const done = (): boolean => {
    const { ok = 0, failed = 0 } = verifier.issuers[0]?.keys.fetches ?? {};
    return ok + failed >= count;
  };
  return waitUntil(done, { what: `fetch ${count}`, deadlineMs: 10_000, intervalMs: 5 });
}

describe("with a real provider", () => {
  let provider: OidcProvider;
  const alice = (): Promise<string> => provider.tokenFor("alice", { ttlSeconds: 3600 });

  beforeEach(async () => {
    provider = await start({ audience: "shop" });
    cleanups.push(() => provider.stop());
  });

  async function connect(): Promise<void> {
    verifier.setIssuers([issuer(provider.url)]);
    await fetched(1);
  }

  it("fetches keys before the first call, and answers a repeated token synchronously", async () => {
    await connect();
    const token = await provider.tokenFor("alice", { claims: { name: "Zoë" } });
    const verdict = await verifier.verify(token, "prod");
    if (verdict.kind !== "verified") throw new Error(verdict.message);
    const principal = { id: "login:alice", namespace: "", claims: { name: "Zoë" } };
    expect(verdict.principal).toMatchObject(principal);
    expect(parsePrincipal(verdict.header)).toMatchObject({ principal });
    expect(verifier.verify(token, "prod")).toBe(verdict);
    expect(provider.keyFetches).toBe(1);
    expect(await outcome(provider.tokenFor("bob", { audience: "x" }))).toMatch(/wrong audience/);
  });

  it("lets a call wait for the first fetch", async () => {
    const token = await alice();
    verifier.setIssuers([issuer(provider.url)]);
    expect(await outcome(token)).toBe("login:alice");
  });

  it("accepts a new key at once, and drops cached tokens of a withdrawn key", async () => {
    await connect();
    const first = await alice();
    expect(await outcome(first)).toBe("login:alice");
    await provider.rotateKeys({ keepOld: true });
    expect(await outcome(alice())).toBe("login:alice");
    expect(await outcome(first)).toBe("login:alice");
    await provider.rotateKeys({ keepOld: false });
    expect(await outcome(alice())).toBe("login:alice");
    expect(await outcome(first)).toMatch(/^UNAUTHENTICATED: .*no such key/);
  });

  it("notices a withdrawn key by the periodic fetch", async () => {
    await connect();
    await time.advance(REFRESH_MS - 1000);
    const token = await alice();
    expect(await outcome(token)).toBe("login:alice");
    await provider.rotateKeys({ keepOld: false });
    await time.advance(1000);
    await fetched(2);
    expect(await outcome(token)).toMatch(/no such key/);
  });

  it("keeps the keys while the provider is away, also when the Issuer is edited", async () => {
    await connect();
    const token = await alice();
    await provider.stop();
    await time.advance(REFRESH_MS);
    await fetched(2);
    verifier.setIssuers([issuer(provider.url, { namespaces: ["*"] })]);
    expect(await outcome(token)).toBe("login:alice");
    expect(await outcome(withHeader(token, { kid: "new" }))).toMatch(/^ISSUER_UNAVAILABLE/);
    expect(warnings).toMatchObject([{ url: provider.url, keysKept: 1 }]);
  });

  it("is unavailable without keys, and recovers without a call", async () => {
    const token = await alice();
    await provider.stop();
    await connect();
    expect(await outcome(token)).toMatch(/^ISSUER_UNAVAILABLE/);
    await provider.restart();
    await time.advance(2000);
    await fetched(3);
    expect(verifier.issuers[0]?.keys.isUpToDate).toBe(true);
    expect(await outcome(token)).toBe("login:alice");
  });

  it("limits the fetches that unknown key ids cause", async () => {
    await connect();
    const token = await alice();
    const flood = async (): Promise<void> => {
      for (let kid = 0; kid < 200; kid += 1) {
        expect(await outcome(withHeader(token, { kid: `${kid}` }))).toMatch(/no such key/);
      }
    };
    await flood();
    expect(provider.keyFetches).toBe(1 + ON_DEMAND.burst);
    await time.advance(ON_DEMAND.intervalMs);
    await flood();
    expect(provider.keyFetches).toBe(2 + ON_DEMAND.burst);
  });

  it("fetches once for issuers that share a URL, and stops when they are deleted", async () => {
    verifier.setIssuers([issuer(provider.url), issuer(provider.url, { name: "staff" })]);
    await fetched(1);
    expect([provider.keyFetches, time.waiting]).toEqual([1, 1]);
    verifier.setIssuers([]);
    expect(time.waiting).toBe(0);
  });
});

describe("a token", () => {
  beforeEach(() => verifier.setIssuers([fixed()]));

  it.each<[string, () => string | Promise<string>, RegExp]>([
    ["past its expiry", () => sign({ exp: inSeconds(-6) }), /expired/],
    ["before its start", () => sign({ nbf: inSeconds(60) }), /not yet valid/],
    ["for another audience", () => sign({ aud: ["a", "b"] }), /wrong audience/],
    ["whose issuer lacks the slash", () => sign({ iss: "https://id.invalid" }), /unknown issuer/],
    ["of another key", () => sign({}, {}, other.privateKey), /bad signature/],
    ["of another algorithm", async () => withHeader(await sign(), { alg: "RS256" }), /bad sign/],
    ["with alg none", async () => withHeader(await sign(), { alg: "none" }), /not signed with/],
    ["with HMAC", async () => withHeader(await sign(), { alg: "HS256" }), /not signed with/],
    ["without a signature", async () => (await sign()).replace(/[^.]+$/, ""), /bad signature/],
    ["with an extension", () => sign({}, { crit: ["b64"], b64: true }), /malformed.*"crit"/],
    ["without exp", () => sign({ exp: undefined }), /malformed.*"exp"/],
    ["with exp as text", () => sign({ exp: "9999999999" }), /malformed.*"exp"/],
    ["without aud", () => sign({ aud: undefined }), /"aud" must name.*spec.audienceClaim/],
    ["with an empty sub", () => sign({ sub: "" }), /malformed.*"sub"/],
    ["that is opaque", () => "2YotnFZFEjr1zCsicMWpAA", /malformed/],
    ["that is not JSON", () => "abcd.efgh.ijkl", /malformed/],
    [
      "with large claims",
      () => sign({ groups: "g".repeat(6200) }),
      /claims are too large.*spec.forwardClaims/,
    ],
    ["that is huge", () => sign({ groups: "g".repeat(20_000) }), /token is too large/],
  ])("%s is refused", async (_name, make, want) => {
    const token = await make();
    const text = await outcome(token);
    expect(text).toMatch(/^UNAUTHENTICATED/);
    expect(text).toMatch(want);
    for (const part of token.split(".").filter(Boolean)) expect(text).not.toContain(part);
    expect(verifier.cachedCount).toBe(0);
  });

  it("is accepted within the clock tolerance, and with several audiences", async () => {
    const claims = { exp: inSeconds(-2), nbf: inSeconds(10), aud: ["x", "shop"] };
    expect(await outcome(sign(claims))).toBe("login:alice");
  });

  it("is compared with the audience claim of each Issuer, and with no other claim", async () => {
    const audienceClaim = create(AudienceClaimSchema, { name: "azp", audiences: ["shop"] });
    verifier.setIssuers([fixed({ audiences: ["admin"] }), fixed({ name: "web", audienceClaim })]);
    expect(await outcome(sign({ aud: undefined, azp: "shop" }))).toBe("web:alice");
    expect(await outcome(sign({ aud: "shop", azp: "admin" }))).toMatch(
      /its "aud" must name "admin", or its "azp" must name "shop"$/,
    );
  });

  it.each([
    [["email", "absent", "constructor"], { email: "a@example.com" }],
    [[], {}],
  ])("keeps all claims for the rules, and forwards %j", async (names, want) => {
    verifier.setIssuers([fixed({ forwardClaims: create(ClaimNamesSchema, { names }) })]);
    const claims = { email: "a@example.com", groups: "g".repeat(9000) };
    const verdict = await verifier.verify(await sign(claims), "prod");
    if (verdict.kind !== "verified") throw new Error(verdict.message);
    expect(verdict.principal.claims).toMatchObject(claims);
    expect((JSON.parse(verdict.header) as Fields)["claims"]).toEqual(want);
  });

  it("without kid is tried against each key", async () => {
    const keys = [other.publicKey.export({ format: "jwk" }), publicKey];
    verifier.setIssuers([fixed({ jwksJson: JSON.stringify({ keys }) })]);
    const token = await sign({}, { kid: undefined });
    expect(await outcome(token)).toBe("login:alice");
    expect(await outcome(withHeader(token, { typ: "x" }))).toMatch(/bad signature/);
  });

  it("does not reveal that its issuer serves another namespace", async () => {
    const unknown = await outcome(sign({ iss: "https://other.invalid" }), "dev");
    const token = await sign();
    expect(await outcome(token)).toBe("login:alice");
    expect(await outcome(token, "dev")).toBe(unknown);
    expect(await outcome(sign({ aud: "x", exp: 1 }), "dev")).toBe(unknown);
  });

  it("belongs to the Issuer that has its audience and the namespace", async () => {
    verifier.setIssuers([
      fixed({ name: "staff", audiences: ["admin"] }),
      fixed({ name: "testers", namespaces: ["*"] }),
      fixed(),
    ]);
    const token = await sign();
    expect(await outcome(token)).toBe("login:alice");
    expect(await outcome(token, "dev")).toBe("testers:alice");
    expect(await outcome(sign({ aud: "admin" }))).toBe("staff:alice");
  });

  it("has a namespace only if the issuer is kubernetes", async () => {
    const token = await sign({ sub: "system:serviceaccount:team:job", namespace: "prod" });
    expect(await verifier.verify(token, "prod")).toMatchObject({ principal: { namespace: "" } });
    verifier.setIssuers([fixed({ name: "kubernetes" }), fixed({ name: "eks" })]);
    expect(await verifier.verify(token, "prod")).toMatchObject({
      principal: { id: "kubernetes:system:serviceaccount:team:job", namespace: "team" },
    });
    expect(await outcome(sign())).toMatch(/not a service account/);
  });

  it.each(["key", "class", "key:a", ""])("of an issuer named %j is refused", async (name) => {
    verifier.setIssuers([fixed({ name })]);
    expect(await outcome(sign())).toMatch(/unknown issuer/);
  });

  it("gets 503 if the fixed keys are unreadable, and nothing is fetched", async () => {
    verifier.setIssuers([fixed({ jwksJson: "{}" })]);
    expect(await outcome(sign())).toMatch(/^ISSUER_UNAVAILABLE/);
    expect([warnings.length, time.waiting]).toEqual([1, 0]);
  });

  it("that names an unusable key is refused, with one log line", async () => {
    const keys = [{ ...publicKey, x: "AAAA" }];
    verifier.setIssuers([fixed({ jwksJson: JSON.stringify({ keys }) })]);
    expect(await outcome(sign())).toMatch(/cannot be verified/);
    expect(await outcome(sign())).toMatch(/cannot be verified/);
    expect(warnings).toHaveLength(1);
  });
});

describe("the cache", () => {
  beforeEach(() => verifier.setIssuers([fixed()]));

  it("holds a token until it expires, and for five minutes at most", async () => {
    const [short, long] = [await sign({ exp: inSeconds(60) }), await sign()];
    await Promise.all([outcome(short), outcome(long)]);
    await time.advance(CACHE_MS_MAX - 1);
    verifier.setIssuers([fixed()]);
    expect(await outcome(short)).toMatch(/expired/);
    expect([await outcome(long), verifier.checks.valid]).toEqual(["login:alice", 2]);
    await time.advance(1);
    expect([await outcome(long), verifier.checks.valid]).toEqual(["login:alice", 3]);
  });

  it("follows a changed or deleted Issuer, also during a check", async () => {
    const token = await sign();
    expect(await outcome(token)).toBe("login:alice");
    const elsewhere = fixed({ name: "other", audiences: ["z"], namespaces: ["other"] });
    verifier.setIssuers([fixed({ audiences: ["x", "y"] }), elsewhere]);
    expect(await outcome(token)).toMatch(/wrong audience: its "aud" must name "x" or "y"$/);
    verifier.setIssuers([fixed()]);
    const running = verifier.verify(token, "prod");
    verifier.setIssuers([]);
    expect(textOf(await running)).toMatch(/unknown issuer/);
  });

  it("shares one check between concurrent requests", async () => {
    const token = await sign();
    const all = await Promise.all(Array.from({ length: 50 }, () => outcome(token)));
    expect([new Set(all), verifier.checks.valid]).toEqual([new Set(["login:alice"]), 1]);
  });

  it("serves known callers during a flood of forged tokens, and keeps none of those", async () => {
    const lapsed = await sign({ sub: "bob" });
    await outcome(lapsed);
    await time.advance(CACHE_MS_MAX);
    const cached = await sign();
    await outcome(cached);
    const admitted = RUNNING_MAX + WAITING_MAX;
    const flood = Array.from({ length: admitted + 500 }, (_, nonce) =>
      Promise.resolve(verifier.verify(withHeader(cached, { nonce }), "prod")),
    );
    expect(verifier.verify(cached, "prod")).toMatchObject({ kind: "verified" });
    expect(await outcome(lapsed)).toBe("login:bob");
    expect(verifier.checks.invalid).toBeLessThan(admitted);
    await Promise.all(flood);
    expect(verifier.checks).toEqual({ valid: 3, invalid: admitted, overloaded: 500 });
    expect(verifier.cachedCount).toBe(2);
    expect(await outcome(sign({ sub: "carol" }))).toBe("login:carol");
  }, 60_000);
});

describe("discovery", () => {
  let certificate: Awaited<ReturnType<typeof serverCertificate>>;

  beforeAll(async () => {
    certificate = await serverCertificate();
  });

  async function serve(scheme: "http" | "https", handle: RequestListener): Promise<string> {
    const server = scheme === "http" ? createServer(handle) : createTlsServer(certificate, handle);
    await once(server.listen(0, "127.0.0.1"), "listening");
    cleanups.push(() => server.close().closeAllConnections());
    return `${scheme}://127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  /** A provider whose issuer has a path and a trailing slash. */
  async function tenant(scheme: "http" | "https", more: Fields = {}, keys = KEYS): Promise<string> {
    const base: string = await serve(scheme, (request, response) => {
      const document = { issuer: `${base}/tenant/`, jwks_uri: `${base}/keys`, ...more };
      const isDiscovery = request.url === "/tenant/.well-known/openid-configuration";
      response.end(isDiscovery ? JSON.stringify(document) : keys);
    });
    return `${base}/tenant/`;
  }

  it("trusts ca_bundle, and accepts keys on another server", async () => {
    const keys = await serve("https", (_request, response) => response.end(KEYS));
    const url = await tenant("https", { jwks_uri: keys }, "");
    verifier.setIssuers([issuer(url, { caBundle: certificate.cert })]);
    expect(await outcome(sign({ iss: url }))).toBe("login:alice");
    verifier.setIssuers([issuer(url)]);
    expect(await outcome(sign({ iss: url }))).toMatch(/^ISSUER_UNAVAILABLE/);
    expect(warnings[0]?.["error"]).toMatch(/self-signed/);
  });

  it.each<[string, () => Promise<string>, RegExp]>([
    ["another issuer", () => tenant("http", { issuer: FIXED_URL }), /names the issuer/],
    ["no jwks_uri", () => tenant("http", { jwks_uri: undefined }), /no jwks_uri/],
    [
      "plaintext keys of an https issuer",
      async () => tenant("https", { jwks_uri: await tenant("http") }),
      /must use https/,
    ],
    ["a web page", () => serve("http", (_, response) => response.end("<html>")), /not JSON/],
    ["keys that are no set", () => tenant("http", {}, "[]"), /not a JSON Web Key Set/],
    ["too many bytes", () => tenant("http", {}, KEYS.padEnd(DOCUMENT_BYTES_MAX + 1)), /exceeds/],
    [
      "a redirect",
      () => serve("http", (_, response) => response.writeHead(302, { location: "/a" }).end()),
      /redirects are not followed/,
    ],
  ])("refuses %s", async (_name, make, want) => {
    const url = await make();
    verifier.setIssuers([issuer(url, { caBundle: certificate.cert })]);
    expect(await outcome(sign({ iss: url }))).toMatch(/^ISSUER_UNAVAILABLE/);
    expect(warnings[0]?.["error"]).toMatch(want);
  });

  it("fetches anew when the discovery address or the proxy of an Issuer is edited", async () => {
    const url = await serve("https", (_, response) => response.writeHead(404).end());
    const document = `${await tenant("https", { issuer: url })}.well-known/openid-configuration`;
    const base = { caBundle: certificate.cert, discoveryUrl: document };
    const proxy = await ConnectProxy.start();
    cleanups.push(() => proxy.close());
    verifier.setIssuers([issuer(url, { caBundle: certificate.cert })]);
    expect(await outcome(sign({ iss: url }))).toMatch(/^ISSUER_UNAVAILABLE/);
    verifier.setIssuers([issuer(url, base)]);
    expect([await outcome(sign({ iss: url })), proxy.targets]).toEqual(["login:alice", []]);
    verifier.setIssuers([issuer(url, { ...base, proxyUrl: proxy.url })]);
    expect([await outcome(sign({ iss: url })), proxy.targets.length]).toEqual(["login:alice", 2]);
  });

  it.each(["silent", "silent-tunnel"] as const)("times out on a %s proxy", async (mode) => {
    const proxy = await ConnectProxy.start({ mode });
    cleanups.push(() => proxy.close());
    verifier.setIssuers([issuer(await tenant("https"), { proxyUrl: proxy.url })]);
    await waitUntil(() => proxy.isStalling, { what: "the request", deadlineMs: 10_000 });
    await time.advance(FETCH_TIMEOUT_MS);
    await fetched(1);
    expect(warnings[0]?.["error"]).toMatch(/no complete response/);
    await waitUntil(() => proxy.openCount === 0, { what: "the close", deadlineMs: 10_000 });
  });

  it("reports a proxy that wants a password, and closes the connection to it", async () => {
    const proxy = await ConnectProxy.start({ login: "ops:sesame" });
    cleanups.push(() => proxy.close());
    verifier.setIssuers([issuer(await tenant("https"), { proxyUrl: proxy.url })]);
    await fetched(1);
    expect(warnings[0]?.["error"]).toMatch(/status 407.*spec.proxyFromEnvironment/);
    await waitUntil(() => proxy.openCount === 0, { what: "the close", deadlineMs: 10_000 });
  });

  it("sends the provider's host name through the tunnel, and checks it", async () => {
    const names: string[] = [];
    const forAddress = await loopbackCertificate();
    const server = createTlsServer({
      ...forAddress,
      SNICallback: (name, done) => {
        names.push(name);
        done(null);
      },
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const proxy = await ConnectProxy.start();
    cleanups.push(
      () => server.close(),
      () => proxy.close(),
    );
    const url = `https://localhost:${(server.address() as AddressInfo).port}`;
    verifier.setIssuers([issuer(url, { caBundle: forAddress.cert, proxyUrl: proxy.url })]);
    await fetched(1);
    expect(names).toEqual(["localhost"]);
    expect(warnings[0]?.["error"]).toMatch(/does not match certificate/);
  });

  it("does not log the password in a proxy URL that Node refuses", async () => {
    verifier.setIssuers([issuer(await tenant("https"), { proxyUrl: "http://u:sesame@[::1:1" })]);
    await fetched(1);
    expect(warnings[0]?.["error"]).toMatch(/the URL of the proxy is invalid/);
    expect(JSON.stringify(warnings)).not.toContain("sesame");
  });

  it("times out on a stalled body; its bounded waiters do not delay other issuers", async () => {
    let isAsked = false;
    const url = await serve("http", (_, response) => response.write("{", () => (isAsked = true)));
    verifier.setIssuers([issuer(url, { name: "slow" }), fixed()]);
    const token = await sign({ iss: url });
    const waiting = Array.from({ length: AWAITING_KEYS_MAX }, (_, nonce) =>
      outcome(withHeader(token, { nonce })),
    );
    expect(await outcome(token)).toMatch(/^OVERLOADED/);
    expect(await outcome(sign())).toBe("login:alice");
    await waitUntil(() => isAsked, { what: "the request", deadlineMs: 10_000 });
    await time.advance(FETCH_TIMEOUT_MS);
    for (const text of await Promise.all(waiting)) expect(text).toMatch(/^ISSUER_UNAVAILABLE/);
    expect(warnings[0]?.["error"]).toMatch(/no complete response/);
  });
});
