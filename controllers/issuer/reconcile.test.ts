import { afterEach, expect, it } from "@jest/globals";

import type { Issuer, IssuerSpec } from "#api/oaas/v1alpha1/index.ts";
import type { ProviderAddress } from "#api/workload/oaas/access/issuer-provider.ts";
import { Manager } from "#controllers/runtime/index.ts";
import {
  FakeApiServer,
  FakeClock,
  memoryLogger,
  seededRng,
} from "#controllers/runtime/testing/index.ts";

import { ISSUERS } from "./observe.ts";
import type { Fetched } from "./plan.ts";
import { issuerController } from "./reconcile.ts";

const URL = "https://id.example.com";
const DISCOVERY = `${URL}/.well-known/openid-configuration`;
const KEYS = "https://keys.example.com/jwks";
const CLUSTER = "https://kubernetes.default.svc";
const HOUR_MS = 3_600_000;
const HEALTHY: Readonly<Record<string, unknown>> = {
  [DISCOVERY]: { issuer: URL, jwks_uri: KEYS },
  [KEYS]: { keys: [{ kty: "RSA" }, { kty: "EC", use: "sig" }, { kty: "RSA", use: "enc" }] },
};

let end: () => Promise<void>;
afterEach(() => end());

/** Runs the controller on one Issuer; the test may change `documents` meanwhile. */
async function run(given: Readonly<Record<string, unknown>>, spec: Partial<IssuerSpec> = {}) {
  const documents = new Map(Object.entries(given));
  const clock = new FakeClock();
  const server = new FakeApiServer({ clock, kinds: [ISSUERS] });
  const requests: string[] = [];
  const fetch = (url: string, { caBundle }: ProviderAddress): Promise<Fetched> => {
    requests.push(`${url} ${caBundle ?? ""}`.trim());
    const document = documents.get(url);
    return Promise.resolve(
      document === undefined
        ? { kind: "failed", message: "ECONNREFUSED" }
        : { kind: "fetched", document },
    );
  };
  const manager = new Manager({
    name: "operator",
    identity: "pod-0",
    cluster: server,
    logger: memoryLogger(),
    clock,
    timers: clock,
    rng: seededRng(1),
    freezeObjects: true,
  }).add(issuerController({ fetch, clusterIssuerUrl: () => Promise.resolve(CLUSTER) }));
  const issuer: Issuer = {
    apiVersion: "oaas.io/v1alpha1",
    kind: "Issuer",
    metadata: { name: "login" },
    spec: { url: URL, audiences: ["shop"], namespaces: ["prod"], ...spec },
  };
  server.userApply(ISSUERS, issuer);
  const stop = new AbortController();
  const running = manager.run(stop.signal);
  end = async () => {
    stop.abort();
    await clock.advance(40_000);
    await running;
  };
  await clock.advance(5_000);
  const status = () => server.readAll(ISSUERS)[0]?.status;
  const condition = (type: string) => status()?.conditions?.find((one) => one.type === type);
  return { clock, server, documents, requests, status, condition };
}

it("is Ready with the number of signing keys, read with the CA bundle", async () => {
  const { status, condition, requests } = await run(HEALTHY, { caBundle: "PEM" });
  expect(status()?.keys).toBe(2);
  expect(condition("Ready")).toMatchObject({
    status: "True",
    message: "tokens for shop are accepted in prod",
  });
  expect(new Set(requests)).toEqual(new Set([`${DISCOVERY} PEM`, `${KEYS} PEM`]));
});

it("reads the document at discoveryUrl, and names the audience claim", async () => {
  const discoveryUrl = "https://id.internal/policy?p=signin";
  const documents = { [discoveryUrl]: HEALTHY[DISCOVERY], [KEYS]: HEALTHY[KEYS] };
  const { condition } = await run(documents, { discoveryUrl, audienceClaim: "azp" });
  expect(condition("Ready")).toMatchObject({
    status: "True",
    message: "tokens whose azp is shop are accepted in prod",
  });
});

it.each([
  [{ [DISCOVERY]: undefined }, "Unreachable", `cannot read ${DISCOVERY}: ECONNREFUSED`],
  [{ [KEYS]: undefined }, "Unreachable", `cannot read ${KEYS}: ECONNREFUSED`],
  [{ [DISCOVERY]: null }, "ConfigError", "lacks issuer or jwks_uri"],
  [{ [DISCOVERY]: { issuer: `${URL}/`, jwks_uri: KEYS } }, "ConfigError", `itself "${URL}/"`],
  [{ [DISCOVERY]: { issuer: URL, jwks_uri: "http://k" } }, "ConfigError", "does not use https"],
  [{ [KEYS]: { keys: [{ kty: "oct" }] } }, "ConfigError", "lists no public signing key"],
])("is not Ready with %j", async (change, reason, says) => {
  const { status, condition } = await run({ ...HEALTHY, ...change });
  expect(status()?.keys).toBeUndefined();
  const message = expect.stringContaining(says);
  expect(condition("Ready")).toMatchObject({ status: "False", reason, message });
});

it("refuses the URL of the cluster's own issuer without fetching it", async () => {
  const { condition, requests } = await run(HEALTHY, { url: `${CLUSTER}/` });
  expect(condition("Stalled")?.message).toContain("spec.url: this is the issuer of this cluster");
  expect(requests).toEqual([]);
});

it("follows the provider, and writes nothing while it stays the same", async () => {
  const { clock, server, documents, condition } = await run(HEALTHY);
  const expectRest = async (status: string): Promise<void> => {
    await clock.advance(HOUR_MS / 6);
    const { version } = server.storage;
    await clock.advance(HOUR_MS / 6);
    expect([condition("Ready")?.status, server.storage.version]).toEqual([status, version]);
  };
  await expectRest("True");
  documents.delete(KEYS);
  await expectRest("False");
  documents.set(KEYS, HEALTHY[KEYS]);
  await expectRest("True");
});
