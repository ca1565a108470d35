// The rotation of a CA among three clusters. Keepers, offers and their encoding are the real ones;
// the hub's probes and the Secrets are models.
import { afterEach, describe, expect, it } from "@jest/globals";
import { Registry } from "prom-client";

import { GIVE_UP_ANNOTATION, type Environment } from "#api/oaas/v1alpha1/index.ts";
import {
  authorityIdsOf,
  defaultAuthorityPolicy,
} from "#controllers/runtime/certificates/authority.ts";
import { CertificateKeeper, type SecretView } from "#controllers/certificates/keeper.ts";
import { rotationConditions } from "#controllers/environment/status/rotation.ts";
import { memoryLogger } from "#controllers/runtime/testing/memory-logger.ts";
import { exposeRotation } from "#operators/oaas/certificates/rotation.ts";
import { awaitedPeers } from "#operators/oaas/sites/acknowledgements.ts";
import type { KnownCluster, PeersOffer, SiteReport } from "#operators/oaas/sites/documents.ts";
import { encodeDocument, parsePeersOffer } from "#operators/oaas/sites/documents.ts";
import { acceptOffer, computeOffer, peersOf } from "#operators/oaas/sites/ledger.ts";

const SECOND = 1_000;
const MINUTE = 60 * SECOND;
const DAY = 24 * 60 * MINUTE;
const YEAR = 365 * DAY;
const namespace = "oaas-system";
const stops: (() => void)[] = [];

class Cluster {
  readonly name: string;
  keeper: CertificateKeeper;
  known: readonly KnownCluster[] = [];
  offer: PeersOffer | undefined;
  /** The report that the hub has last read. */
  probed: SiteReport | undefined;
  isReached = true;
  isGivenUp = false;
  wallMs = Date.now();
  monotonicMs = 0;
  #secret: SecretView | undefined;
  #stop: (() => void) | undefined;
  readonly #lifetimeMs: number;

  constructor(name: string, lifetimeMs: number) {
    this.name = name;
    this.#lifetimeMs = lifetimeMs;
    this.keeper = this.restart();
  }

  restart(): CertificateKeeper {
    const cluster = this.name;
    this.#stop?.();
    this.keeper = new CertificateKeeper({
      namespace,
      clusterUid: cluster,
      policy: { ...defaultAuthorityPolicy, authorityLifetimeMs: this.#lifetimeMs },
      store: {
        get: () => this.#secret,
        write: (secret) => {
          this.#secret = secret;
          this.keeper.changed();
          return Promise.resolve();
        },
      },
      authority: "oaas-ca",
      leaves: [],
      managedBy: "test",
      clock: { nowMs: () => this.wallMs, monotonicMs: () => this.monotonicMs },
      log: memoryLogger(),
      onTrustChanged: () => undefined,
      peers: () => peersOf(this.known, "hub"),
      awaitedPeers: (authority) =>
        awaitedPeers({ cluster, authority }, this.known, this.offer?.acknowledgements),
    });
    this.#stop = this.keeper.lead();
    stops.push(this.#stop);
    return this.keeper;
  }

  async work(): Promise<void> {
    this.keeper.changed();
    for (let before: unknown = null; before !== this.#secret;) {
      before = this.#secret;
      await this.keeper.settled();
    }
  }

  /** Which CA its Secret holds besides the signing one. */
  get phase(): string {
    return ["next", "previous"].filter((key) => `${key}.crt` in (this.#secret?.data ?? {})).join();
  }

  get report(): SiteReport {
    const { name: cluster, known: peers } = this;
    const caBundle = this.keeper.bundle ?? "";
    const operatorVersion = "1";
    return { cluster, namespace, caBundle, operatorVersion, hub: "hub", environments: [], peers };
  }

  get environment(): Environment {
    const { name } = this;
    const annotations = this.isGivenUp ? { [GIVE_UP_ANNOTATION]: name } : {};
    const metadata = { name, uid: name, annotations };
    const spec = name === "hub" ? {} : { kubeconfigSecretRef: { name } };
    return { apiVersion: "oaas.io/v1alpha1", kind: "Environment", metadata, spec };
  }

  trusts(other: Cluster): boolean {
    const [signer = ""] = authorityIdsOf(other.report.caBundle);
    const held = this.known.find(({ cluster }) => cluster === other.name);
    return authorityIdsOf(held?.caBundle ?? "").includes(signer);
  }
}

/** Three clusters. The CAs of `hub` and `a` have this lifetime; that of `b` outlasts them. */
async function joinedClusters(lifetimeMs = YEAR) {
  const [hub, a] = [new Cluster("hub", lifetimeMs), new Cluster("a", lifetimeMs)];
  const b = new Cluster("b", 10 * YEAR);
  const all = [hub, a, b];
  const release = { isHubOld: false };
  const probe = (): void => {
    const reached = all.filter((one) => hub.isReached && one.isReached);
    for (const one of reached) one.probed = one.report;
    const offer = computeOffer({
      own: hub.report,
      environments: all.map(({ environment }) => environment),
      joined: [a, b].map((one) => ({
        environment: one.environment,
        uid: one.name,
        report: one.probed,
      })),
      known: hub.known,
    });
    const { acknowledgements: _, ...old } = offer;
    const read = parsePeersOffer(encodeDocument(release.isHubOld ? old : offer));
    for (const one of reached)
      [one.offer, one.known] = [read, acceptOffer(one.name, one.known, read)];
  };
  const pass = async (ms: number): Promise<void> => {
    for (const one of all) {
      one.wallMs += ms;
      one.monotonicMs += ms;
      await one.work();
    }
    // One probe spreads a CA, and the next one its acknowledgements.
    probe();
    probe();
    for (const one of all) await one.work();
  };
  await pass(0);
  return { hub, a, b, release, pass };
}

afterEach(() => stops.splice(0).forEach((stop) => stop()));

describe("a new CA of a cluster with peers", () => {
  it("waits for a peer that the hub cannot reach, and says so", async () => {
    const { hub, a, b, pass } = await joinedClusters();
    const registry = new Registry();
    exposeRotation(registry, a.keeper);
    b.isReached = false;
    await pass(244 * DAY);
    await pass(100 * DAY);
    expect([b.trusts(a), b.trusts(hub)]).toEqual([true, true]);
    expect(rotationConditions(a.keeper.rotation)).toMatchObject([
      { status: "False", message: expect.stringMatching(/by: b$/) },
    ]);
    expect((await registry.metrics()).match(/peer="\w+"/g)).toEqual(['peer="b"']);

    b.isReached = true;
    await pass(0);
    await pass(14 * MINUTE);
    expect(rotationConditions(a.keeper.rotation)).toMatchObject([{ status: "True" }]);
    expect(await registry.metrics()).not.toContain("peer=");
    b.isReached = false;
    await pass(MINUTE);
    expect([a.phase, hub.phase]).toEqual(["previous", "previous"]);
    expect([b.trusts(a), b.trusts(hub)]).toEqual([true, true]);
    expect(rotationConditions(a.keeper.rotation)).toEqual([]);
  });

  it.each(["away", "old"])("signs on day 358 if the hub is %s", async (how) => {
    const { hub, a, b, release, pass } = await joinedClusters();
    hub.isReached = how !== "away";
    release.isHubOld = how === "old";
    await pass(244 * DAY);
    await pass(113 * DAY);
    expect(a.keeper.rotation?.awaited).toEqual(["b", "hub"]);
    await pass(DAY);
    expect([a.phase, b.trusts(a)]).toEqual(["previous", how === "old"]);
    hub.isReached = true;
    await pass(7 * DAY);
    expect([a.phase, b.trusts(a)]).toEqual(["", true]);
  });

  it("stops waiting for a peer that is given up", async () => {
    const { a, b, pass } = await joinedClusters();
    b.isReached = false;
    await pass(244 * DAY);
    b.isGivenUp = true;
    await pass(50 * DAY);
    expect(a.phase).toBe("next");
    await pass(15 * MINUTE);
    expect(a.phase).toBe("previous");
  });

  it("gives pods their time despite a restart, a step of the clock and a lost hub", async () => {
    const { hub, a, pass } = await joinedClusters();
    await pass(244 * DAY);
    hub.isReached = false;
    await a.restart().settled();
    a.wallMs += 10 * DAY;
    await pass(14 * MINUTE);
    expect(a.phase).toBe("next");
    await pass(MINUTE);
    expect(a.phase).toBe("previous");
  });

  it("is replaced, and acknowledged anew, if it was made by a clock that was ahead", async () => {
    const { a, b, pass } = await joinedClusters();
    a.wallMs += 300 * DAY;
    await pass(0);
    expect(a.keeper.rotation?.awaited).toEqual([]);
    a.wallMs -= 300 * DAY;
    b.isReached = false;
    await pass(DAY);
    expect(a.keeper.rotation?.awaited).toEqual(["b"]);
  });

  it("rotates within the shortest lifetime", async () => {
    const { a, pass } = await joinedClusters(6 * MINUTE);
    const phases: string[] = [];
    for (const seconds of [226, 2, 43, 1, 86, 2]) {
      await pass(seconds * SECOND);
      phases.push(a.phase);
    }
    expect(phases).toEqual(["", "next", "next", "previous", "previous", ""]);
  });
});
