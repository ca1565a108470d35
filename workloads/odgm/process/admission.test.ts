import { create } from "@bufbuild/protobuf";
import { expect, it, jest } from "@jest/globals";

import { CollectionSpecSchema, type CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import type { Peer } from "#api/workload/oaas/programs/peers.ts";

import { adminAdmission, linkAdmission, readmitOnNewGenerations } from "./admission.ts";

function peer(cluster: string, more: Partial<Peer> = {}): Peer {
  const plain = { namespace: "system", caBundle: "", relay: "", isHub: false, isRevoked: false };
  return { cluster, ...plain, ...more };
}

function withSites(...clusters: readonly string[]): CollectionSpec {
  return create(CollectionSpecSchema, { sites: clusters.map((cluster) => ({ cluster })) });
}

const PEERS = [
  peer("hub", { isHub: true }),
  peer("edge"),
  peer("lost", { isRevoked: true }),
  peer("other"),
];
const OWN = "spiffe://own/ns/shop/odgm/cart";
const TLS = {
  folder: { peers: () => PEERS },
  adminIdentity: "spiffe://own/ns/system/operator",
  linkIdentities: [OWN, "spiffe://own/ns/system/gateway"],
};
const READING = ["GetStatus", "WatchStatus", "GetServed"];
const METHODS = [...READING, "Propose", "Apply", "Adopt", "Format", "Resign"];

it.each([
  ["own/ns/system/operator", METHODS],
  ["hub/ns/system/operator", [...READING, "Propose", "Apply", "Adopt"]],
  ["edge/ns/system/operator", READING],
  ["other/ns/system/operator", []],
  ["lost/ns/system/operator", []],
  ["hub/ns/system/gateway", []],
])("the admin port lets %s call %j", (name, want) => {
  const admits = adminAdmission(TLS, {
    appliedSpec: withSites("own", "edge", "lost"),
    committed: undefined,
  });
  const allowed = METHODS.filter((one) => admits(`spiffe://${name}`, `/oaas.OdgmAdmin/${one}`));
  expect(allowed).toEqual(want);
});

it.each([
  ["own/ns/system/gateway", true],
  ["own/ns/shop/odgm/cart-b", true],
  ["own/ns/shop/odgm/mail", false],
  ["edge/ns/shop/odgm/cart", true],
  ["edge/ns/system/gateway", true],
  ["edge/ns/shop/odgm/mail", false],
  ["lost/ns/shop/odgm/cart", false],
  ["other/ns/system/gateway", false],
])("the link admits %s: %s", (name, want) => {
  const places = [
    ["own", "cart"],
    ["own", "cart-b"],
    ["edge", "cart"],
    ["lost", "cart"],
  ] as const;
  const sites = places.map(([cluster, one]) => ({ cluster, namespace: "shop", name: one }));
  const admits = linkAdmission(TLS, { appliedSpec: create(CollectionSpecSchema, { sites }) });
  expect(admits(`spiffe://${name}`, "/oaas.Link/Exchange")).toBe(want);
});

it.each([
  ["no generation exists", undefined, undefined, true],
  ["the generation has no sites yet", withSites(), withSites(), true],
  ["its site is committed but not served yet", withSites("own"), withSites("own", "edge"), true],
  ["the first generation omits it", undefined, withSites("own"), false],
  ["its site has left", withSites("own"), withSites("own"), false],
])("a peer's operator asks for the status while %s", (_when, served, committed, want) => {
  const admits = adminAdmission(TLS, { appliedSpec: served, committed });
  expect(admits("spiffe://edge/ns/system/operator", "/oaas.OdgmAdmin/WatchStatus")).toBe(want);
});

it.each(["appliedSpec", "committed"] as const)(
  "a new generation in %s reviews open calls",
  (which) => {
    const watch = jest.fn((_changed: () => void) => () => undefined);
    const member = { appliedSpec: withSites(), committed: withSites(), watch };
    const readmit = jest.fn();
    readmitOnNewGenerations({ readmit }, member);
    member[which] = withSites("own");
    for (let change = 0; change < 2; change += 1) watch.mock.calls[0]?.[0]();
    expect(readmit).toHaveBeenCalledTimes(1);
  },
);
