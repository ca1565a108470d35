import { describe, expect, it } from "@jest/globals";

import type { Environment, EnvironmentSpec } from "#api/oaas/v1alpha1/index.ts";
import {
  CLUSTER_UID_ANNOTATION,
  GIVE_UP_ANNOTATION,
  RESTORE_TRUST_ANNOTATION,
} from "#api/oaas/v1alpha1/index.ts";

import type { KnownCluster, SiteReport } from "./documents.ts";
import type { Joined } from "./ledger.ts";
import { acceptOffer, claimProblem, computeOffer, peersOf, stillTrusting } from "./ledger.ts";

function identity(cluster: string) {
  return { cluster, namespace: "oaas-system", caBundle: `CA of ${cluster}` };
}

function known(cluster: string, isRevoked = false): KnownCluster {
  return { ...identity(cluster), relay: "", isRevoked, environments: [cluster.toLowerCase()] };
}

function environment(name: string, spec: EnvironmentSpec, givenUp?: string): Environment {
  const annotations = givenUp === undefined ? {} : { [GIVE_UP_ANNOTATION]: givenUp };
  const metadata = { name, uid: `uid-${name}`, annotations };
  return { apiVersion: "oaas.io/v1alpha1", kind: "Environment", metadata, spec };
}

function report(cluster: string, peers: readonly KnownCluster[] = []): SiteReport {
  return { ...identity(cluster), operatorVersion: "1", hub: "H", environments: [], peers };
}

/** Environment `name` of a cluster that has answered, unless `parts` say otherwise. */
function joined(name: string, parts: Partial<Joined> & { givenUp?: string } = {}): Joined {
  const spec = { kubeconfigSecretRef: { name }, peerAddress: `${name}:8444` };
  const uid = name.toUpperCase();
  return {
    environment: environment(name, spec, parts.givenUp),
    uid,
    report: report(uid),
    ...parts,
  };
}

function pinned(site: Joined, uid: string): Joined {
  const metadata = { ...site.environment.metadata, annotations: { [CLUSTER_UID_ANNOTATION]: uid } };
  return { ...site, environment: { ...site.environment, metadata } };
}

function offerOf(sites: readonly Joined[], before: readonly KnownCluster[] = []) {
  const environments = [environment("h", { peerAddress: "h:8444" })];
  return computeOffer({ own: identity("H"), environments, joined: sites, known: before });
}

function states(clusters: readonly KnownCluster[]): readonly string[] {
  return clusters.map(({ cluster, isRevoked }) => (isRevoked ? `${cluster} revoked` : cluster));
}

describe("a hub's offer", () => {
  it("gives each cluster the CA and relay of the others", () => {
    const peers = peersOf(acceptOffer("A", [], offerOf([joined("a"), joined("b")])), "H");
    expect(peers).toEqual([
      { ...identity("B"), relay: "b:8444", isHub: false, isRevoked: false },
      { ...identity("H"), relay: "h:8444", isHub: true, isRevoked: false },
    ]);
  });

  it("ends no trust in a cluster that is unreachable or has no Environment", () => {
    const offer = offerOf([joined("b", { report: undefined })]);
    expect(states(acceptOffer("A", [known("B"), known("C")], offer))).toEqual(["B", "C", "H"]);
  });

  it("keeps the relay and the name of a hub whose Environment is deleted", () => {
    const pruned = computeOffer({ own: identity("H"), environments: [], joined: [], known: [] });
    const after = acceptOffer("A", acceptOffer("A", [], offerOf([])), pruned);
    expect(after).toMatchObject([{ relay: "h:8444", environments: ["default", "h"] }]);
    expect(acceptOffer("A", after, pruned)).toEqual(after);
    const environments = [environment("moved", { peerAddress: "moved:8444" })];
    const moved = computeOffer({ own: identity("H"), environments, joined: [], known: [] });
    expect(acceptOffer("A", after, moved)).toEqual(moved.clusters);
  });

  it("revokes a cluster that is given up, also after its Environment is deleted", () => {
    const first = offerOf([joined("b", { givenUp: "uid-b" })], [known("B")]);
    const later = offerOf([joined("a")], acceptOffer("H", [known("B")], first));
    const accepted = acceptOffer("A", [known("B")], later);
    expect(states(accepted)).toEqual(["B revoked", "H"]);
    expect(accepted[0]).toMatchObject({ caBundle: "", relay: "" });
  });

  it.each([
    ["the annotation has another uid", [joined("b", { givenUp: "true" })]],
    [
      "another Environment still uses the cluster",
      [joined("b", { givenUp: "uid-b" }), joined("c", { uid: "B", report: report("B") })],
    ],
  ])("revokes nothing if %s", (_what, sites) => {
    expect(states(offerOf(sites).clusters)).toEqual(["B", "H"]);
  });

  it("revokes, by the name of its Environment, a cluster that a new hub never met", () => {
    const offer = offerOf([
      joined("old", { uid: undefined, report: undefined, givenUp: "uid-old" }),
    ]);
    expect(states(acceptOffer("A", [known("OLD")], offer))).toEqual(["H", "OLD revoked"]);
  });

  it("trusts a revoked cluster that answers again only if an annotation names it", () => {
    const back = joined("b");
    const annotated = (value: string): readonly string[] => {
      const metadata = { name: "b", annotations: { [RESTORE_TRUST_ANNOTATION]: value } };
      const site = { ...back, environment: { ...back.environment, metadata } };
      return states(offerOf([site], [known("B", true)]).clusters);
    };
    expect(states(offerOf([back], [known("B", true)]).clusters)).toEqual(["B revoked", "H"]);
    expect(annotated("true")).toEqual(["B revoked", "H"]);
    expect(annotated("B")).toEqual(["B", "H"]);
  });

  it("does not undo a revocation that a new hub has missed", () => {
    const offer = offerOf([joined("b", { report: undefined })], [known("B")]);
    expect(states(acceptOffer("A", [known("B", true)], offer))).toEqual(["B revoked", "H"]);
  });

  it("takes no CA from a later Environment that claims a joined cluster's UID", () => {
    const claim = joined("z", { uid: "B", report: { ...report("B"), caBundle: "another CA" } });
    expect(offerOf([claim, joined("b")]).clusters[0]).toMatchObject(identity("B"));
    expect(states(offerOf([claim, joined("b", { report: undefined })]).clusters)).toEqual(["H"]);
  });
});

it("a revocation waits for the sites that are silent, behind, or in the same cluster", () => {
  const lost = joined("x", { givenUp: "uid-x" });
  const sites = [
    lost,
    joined("applied", { report: report("APPLIED", [known("X", true)]) }),
    joined("behind", { report: report("BEHIND", [known("X")]) }),
    joined("lost", { givenUp: "uid-lost", report: undefined }),
    joined("same", { uid: "X" }),
    joined("silent", { report: undefined }),
  ];
  expect(stillTrusting(lost, sites)).toEqual(["behind", "same", "silent"]);
});

describe("the UID that a cluster reports", () => {
  const fresh = (name: string): Joined => joined(name, { uid: undefined, report: undefined });
  const judge = (site: Joined, claimed: string, others: readonly Joined[]) =>
    claimProblem(site, claimed, { cluster: "H", joined: [site, ...others], known: [known("K")] });

  it.each([
    ["the hub itself", pinned(fresh("a"), "H"), "H", []],
    ["the Environment has joined A", pinned(joined("a"), "B"), "B", []],
    ['oaas.io/cluster-uid is "A"', pinned(fresh("a"), "A"), "B", []],
    ["the UID of Environment b", fresh("a"), "B", [joined("b")]],
    ["the UID of Environment c", fresh("a"), "C", [pinned(fresh("c"), "C")]],
    ["the UID of Environment d", joined("a", { uid: "D" }), "D", [pinned(fresh("d"), "D")]],
    ["the UID of a known peer", fresh("a"), "K", []],
  ])("is refused with: %s", (want, site, claimed, others) => {
    expect(judge(site, claimed, others)).toContain(want);
  });

  it.each([
    ["no other Environment has it", fresh("a"), "A", [joined("b")]],
    ["it has joined that peer", joined("k"), "K", []],
    ["it is pinned to a shared cluster", pinned(fresh("a"), "K"), "K", [joined("k")]],
  ])("is accepted if %s", (_what, site, claimed, others) => {
    expect(judge(site, claimed, others)).toBeUndefined();
  });

  it("gets the CA and relay of a pinned Environment, not of an older one", () => {
    const claim = joined("a", { uid: "B", report: { ...report("B"), caBundle: "another CA" } });
    const [entry] = offerOf([claim, pinned(joined("b"), "B")]).clusters;
    expect(entry).toMatchObject({ ...identity("B"), relay: "b:8444" });
  });
});
