// The recipes of docs/guides/identity.md on the real gateway. The guide's Issuers become
// routes as in the operator. Each URL is moved below one mock provider on loopback, which is
// reached through mock proxies.
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { createServer, type Server } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";

import { create, toJsonString } from "@bufbuild/protobuf";
import { afterAll, beforeAll, describe, expect, it, jest } from "@jest/globals";
import { SignJWT } from "jose";
import { parse } from "yaml";

import { ClsRoutingTableSchema } from "#api/gen/oprc-route_pb.ts";
import type { Issuer, IssuerSpec } from "#api/oaas/v1alpha1/index.ts";
import { discoveryUrlOf } from "#api/workload/oaas/access/issuer-provider.ts";
import { PRINCIPAL_HEADER } from "#api/workload/oaas/access/principal.ts";
import { ISSUER_SERVED } from "#controllers/issuer/fields.ts";
import { keysUrlOf } from "#controllers/issuer/plan.ts";
import { readBlocks, sectionOf } from "#hack/operator/guide.ts";
import { fetchDocument } from "#operators/oaas/issuers/documents.ts";
import { issuerRoutes } from "#operators/oaas/issuers/routes.ts";
import { ConnectProxy } from "#test/support/connect-proxy.ts";
import { loopbackCertificate } from "#test/support/loopback-certificate.ts";
import { WireWriter } from "#workloads/core/net/protobuf/index.ts";
import { TOKEN_BYTES_MAX } from "#workloads/gateway/identity/jwt.ts";
import { frameMessage } from "#workloads/platform/grpc/index.ts";

import { http2Request } from "./support/http2.ts";
import { startMember, type ScriptedMember } from "./support/member.ts";
import { makeFolder, startGatewayProgram, type GatewayProgram } from "./support/process.ts";
import { PROVIDER_SHAPES, type ProviderShape } from "./support/provider-tokens.ts";
import { explicitClass } from "./support/routes.ts";

jest.setTimeout(120_000);

const GUIDE = join(import.meta.dirname, "../../../docs/guides/identity.md");
const BLOCKS = readBlocks(sectionOf(readFileSync(GUIDE, "utf8"), "Identity providers")).map(
  ({ text }) => parse(text) as object,
);
/** In the guide, the rule follows its Issuer. */
const RECIPES = BLOCKS.flatMap((block, at) => {
  if (!("kind" in block)) return [];
  const issuer = block as Issuer;
  const { allow } = BLOCKS[at + 1] as { allow: { call: string } };
  return [{ name: issuer.metadata.name ?? "", issuer, allow }];
});
/** These Issuers use the proxy with a password, and the others the one without. */
const FROM_ENVIRONMENT = ["entra", "auth0"];
const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });

let folder: Awaited<ReturnType<typeof makeFolder>>;
let provider: Server;
let openProxy: ConnectProxy;
let loginProxy: ConnectProxy;
let member: ScriptedMember;
let gateway: GatewayProgram;
let issuers: readonly Issuer[];
let environment: Readonly<Record<string, string>>;

function local(url: string): string {
  return url.replace("https://", `https://127.0.0.1:${(provider.address() as AddressInfo).port}/`);
}

function documentAt(url: string): object | undefined {
  for (const { discoveryUrl, keysUrl, claims } of Object.values(PROVIDER_SHAPES)) {
    if (url === discoveryUrl) return { issuer: local(claims.iss), jwks_uri: local(keysUrl) };
    if (url === keysUrl) return { keys: [{ ...publicKey.export({ format: "jwk" }), kid: "one" }] };
  }
  return undefined;
}

function localIssuer(issuer: Issuer, caBundle: string): Issuer {
  const { metadata, spec } = issuer;
  const field = FROM_ENVIRONMENT.includes(metadata.name ?? "")
    ? "proxyFromEnvironment"
    : "proxyUrl";
  const proxy: Partial<IssuerSpec> | undefined = BLOCKS.find((block) => field in block);
  const moved = {
    url: local(spec.url),
    ...(spec.discoveryUrl === undefined ? {} : { discoveryUrl: local(spec.discoveryUrl) }),
    ...(proxy?.proxyUrl === undefined ? {} : { proxyUrl: openProxy.url }),
  };
  return { ...issuer, spec: { ...spec, ...proxy, ...moved, caBundle } };
}

beforeAll(async () => {
  const certificate = await loopbackCertificate();
  provider = createServer(certificate, ({ url = "" }, response) => {
    const document = documentAt(`https:/${url}`);
    response.writeHead(document === undefined ? 404 : 200).end(JSON.stringify(document));
  });
  await once(provider.listen(0, "127.0.0.1"), "listening");
  [folder, member] = await Promise.all([makeFolder(), startMember({ service: "Link" })]);
  openProxy = await ConnectProxy.start();
  loginProxy = await ConnectProxy.start({ login: "ops:sesame" });
  environment = { HTTPS_PROXY: `http://ops:sesame@${loginProxy.address}` };
  issuers = RECIPES.map(({ issuer }) => localIssuer(issuer, certificate.cert));
  const functions = [{ name: "show" }];
  const table = create(ClsRoutingTableSchema, {
    issuers: [...issuerRoutes(issuers, undefined)],
    clss: RECIPES.map(({ name, allow }) =>
      explicitClass(`${name}.Wallet`, member.address, {
        namespace: "default",
        partitions: 1,
        protection: allow,
        functions,
      }),
    ),
  });
  const routes = join(folder.path, "routes.json");
  await writeFile(routes, toJsonString(ClsRoutingTableSchema, table));
  gateway = await startGatewayProgram(["--insecure", "--routes", routes], environment);
});

afterAll(async () => {
  await gateway.stop();
  for (const server of [provider, openProxy, loginProxy]) server.close();
  await Promise.all([member.close(), folder.remove()]);
});

function shapeOf(name: string): ProviderShape {
  const shape = PROVIDER_SHAPES[name];
  if (shape === undefined) throw new Error(`no token shape for the recipe ${name}`);
  return shape;
}

function tokenOf(name: string, changes: object = {}): Promise<string> {
  const { claims, header } = shapeOf(name);
  return new SignJWT({ ...claims, iss: local(claims.iss), ...changes })
    .setProtectedHeader({ ...header, alg: "RS256", kid: "one" })
    .setIssuedAt()
    .setExpirationTime("1h")
    .sign(privateKey);
}

/** Calls the class of a recipe over HTTP/1.1, HTTP/2 and gRPC; the reason of each refusal or "". */
async function call(name: string, token: string): Promise<readonly string[]> {
  const path = `/api/class/${name}.Wallet/0/objects/a/invokes/show`;
  // Browsers and proxies add headers of their own.
  const headers = { authorization: `Bearer ${token}`, cookie: "c".repeat(4096) };
  const request = { method: "POST", headers };
  const first = await fetch(gateway.url + path, request);
  const second = await http2Request(gateway.url, path, request);
  const third = await http2Request(gateway.url, "/oprc.OprcFunction/InvokeObj", {
    method: "POST",
    headers: { ...headers, "content-type": "application/grpc" },
    body: frameMessage(
      new WireWriter().text(3, `${name}.Wallet`).text(4, "show").text(7, "a").finish(),
    ),
  });
  const reasonOf = (status: number, body: string): string =>
    status === 200 ? "" : (JSON.parse(body) as { error: { code: string } }).error.code;
  return [
    reasonOf(first.status, await first.text()),
    reasonOf(second.status, second.body.toString()),
    String(third.headers["oaas-reason"] ?? ""),
  ];
}

const thrice = <T>(value: T): T[] => [value, value, value];

it("the guide has a recipe for each provider, with known fields only", () => {
  expect(RECIPES.map(({ name }) => name)).toEqual(Object.keys(PROVIDER_SHAPES));
  const fields = issuers.flatMap(({ spec }) => Object.keys(spec));
  expect(ISSUER_SERVED).toEqual(expect.arrayContaining(fields));
});

describe.each(RECIPES)("$name", ({ name, issuer }) => {
  const { claims, unprivileged, foreign } = shapeOf(name);

  it("admits a user, and forwards the claims that the Issuer lists", async () => {
    const before = member.calls.length;
    expect(await call(name, await tokenOf(name))).toEqual(thrice(""));
    const times = { iat: expect.any(Number), exp: expect.any(Number) };
    const forwarded = Object.entries({ ...claims, ...times, iss: local(claims.iss) }).filter(
      ([claim]) => issuer.spec.forwardClaims?.includes(claim) ?? true,
    );
    const principals = member.calls
      .slice(before)
      .map(({ headers }): unknown => JSON.parse(headers[PRINCIPAL_HEADER] ?? ""));
    const caller = { id: `${name}:${claims.sub}`, claims: Object.fromEntries(forwarded) };
    expect(principals).toEqual(thrice(expect.objectContaining(caller)));
  });

  it("refuses a user without the privilege, and a token for another application", async () => {
    expect(await call(name, await tokenOf(name, unprivileged))).toEqual(thrice("ACCESS_DENIED"));
    expect(await call(name, await tokenOf(name, foreign))).toEqual(thrice("UNAUTHENTICATED"));
  });
});

it("accepts the largest token on each protocol, and refuses a larger one as a token", async () => {
  const spareBytes = ((TOKEN_BYTES_MAX - (await tokenOf("entra", { pad: "" })).length) * 3) / 4;
  const padded = (bytes: number) => tokenOf("entra", { pad: "p".repeat(bytes) });
  expect(await call("entra", await padded(spareBytes - 3))).toEqual(thrice(""));
  expect(await call("entra", await padded(spareBytes + 3))).toEqual(thrice("UNAUTHENTICATED"));
});

it("the gateway has fetched both documents of each provider through its proxy", async () => {
  for (const { name } of RECIPES) await call(name, await tokenOf(name));
  const withLogin = FROM_ENVIRONMENT.length;
  expect(loginProxy.targets.length).toBeGreaterThanOrEqual(2 * withLogin);
  expect(openProxy.targets.length).toBeGreaterThanOrEqual(2 * (RECIPES.length - withLogin));
  expect(gateway.lines.join("\n")).not.toContain("sesame");
});

it("the operator's check finds the keys of each provider", async () => {
  const { signal } = new AbortController();
  for (const { metadata, spec } of issuers) {
    const found = await fetchDocument(discoveryUrlOf(spec), spec, signal, environment);
    const url = local(shapeOf(metadata.name ?? "").keysUrl);
    expect(keysUrlOf(spec, found)).toEqual({ kind: "found", url });
  }
});

it("a gateway that knows no audienceClaim finds no audience to compare with aud", () => {
  const routes = issuerRoutes(issuers, undefined).filter((route) => route.audienceClaim);
  expect(routes.map(({ audiences }) => audiences)).toEqual([[], [], []]);
});
