// An acknowledgement travels from the ConfigMap oaas-peers to the status of an Environment.
import { expect, it } from "@jest/globals";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { CLASS_RUNTIME, ENVIRONMENT, HUB_KEY, SITE_CONFIG_MAPS } from "#api/oaas/v1alpha1/index.ts";
import {
  authorityIdsOf,
  createAuthority,
  defaultAuthorityPolicy as policy,
} from "#controllers/runtime/certificates/authority.ts";
import { CertificateKeeper } from "#controllers/certificates/keeper.ts";
import { encodeAuthority } from "#controllers/runtime/certificates/secret-data.ts";
import { ENVIRONMENTS } from "#controllers/environment/observe.ts";
import { environmentController } from "#controllers/environment/reconcile.ts";
import { KINDS } from "#controllers/runtime/index.ts";
import { Manager } from "#controllers/runtime/lifecycle/operator-process.ts";
import { FakeApiServer } from "#controllers/runtime/testing/fake-api-server.ts";
import { FakeClock } from "#controllers/runtime/testing/fake-clock.ts";
import { memoryLogger } from "#controllers/runtime/testing/memory-logger.ts";

import { DOCUMENT_KEY, encodeDocument } from "../sites/documents.ts";
import { OwnSite } from "../sites/own-site.ts";
import { rotationPort } from "./rotation.ts";

const namespace = "oaas-system";
const clock = new FakeClock();
const server = new FakeApiServer({ clock, kinds: [ENVIRONMENT, CLASS_RUNTIME] });
const current = await createAuthority(policy, clock.nowMs());
const next = await createAuthority(policy, clock.nowMs());

function write(name: string, data: Record<string, string>): void {
  const object = { apiVersion: "v1", kind: "ConfigMap", metadata: { namespace, name }, data };
  server.userApply(KINDS.ConfigMap, object);
}

/** The condition after an offer of `hub` in which the cluster h acknowledges this CA. */
async function conditionAfter(hub: string, pem: string): Promise<string | undefined> {
  const [authority = ""] = authorityIdsOf(pem);
  const caBundle = current.certificatePem;
  const clusters = [
    { cluster: "h", namespace, caBundle, relay: "", isRevoked: false, environments: ["cloud"] },
  ];
  const acknowledgements = [{ cluster: "e", authority, by: ["h"] }];
  const offer = { hub, clusters, lostEnvironments: [], acknowledgements };
  write(SITE_CONFIG_MAPS.peers, { [DOCUMENT_KEY]: encodeDocument(offer) });
  await clock.advance(3_000);
  const status = server.read(ENVIRONMENTS, { namespace: "", name: "edge" })?.status;
  return status?.conditions?.find(({ type }) => type === "AuthorityAcknowledged")?.status;
}

it("counts an acknowledgement only for the new CA, and only from the own hub", async () => {
  const log = memoryLogger();
  const manager = new Manager({
    name: "oaas-operator",
    identity: "pod-0",
    cluster: server,
    logger: log,
    clock,
    timers: clock,
    rng: seededRng(1),
  });
  const site = new OwnSite({ manager, namespace, clusterUid: "e", caBundle: () => undefined, log });
  const data = encodeAuthority({ current, next });
  const keeper = new CertificateKeeper({
    namespace,
    clusterUid: "e",
    policy,
    store: {
      get: (name) => ({ namespace, name, labels: {}, annotations: {}, data }),
      write: () => Promise.reject(new Error("nothing is due")),
    },
    authority: "oaas-ca",
    leaves: [],
    managedBy: "test",
    clock,
    log,
    onTrustChanged: () => undefined,
    peers: () => site.peers,
    awaitedPeers: (authority) => site.awaitedPeers(authority),
  });
  site.onChange(() => keeper.changed());
  const port = rotationPort(manager, keeper);
  manager.add(environmentController({ operatorVersion: "1" }, undefined, port));
  const edge = {
    apiVersion: "oaas.io/v1alpha1",
    kind: "Environment",
    metadata: { name: "edge" },
    spec: {},
  };
  server.userApply(ENVIRONMENT, edge);
  write(SITE_CONFIG_MAPS.hub, { [HUB_KEY]: "h" });
  const stopping = new AbortController();
  const running = Promise.all([manager.run(stopping.signal), site.whenSynced()]);
  const resign = keeper.lead();
  const seen = [
    await conditionAfter("h", current.certificatePem),
    await conditionAfter("former hub", next.certificatePem),
    await conditionAfter("h", next.certificatePem),
  ];
  resign();
  stopping.abort();
  await Promise.all([running, clock.advance(60_000)]);
  expect(seen).toEqual(["False", "False", "True"]);
});
