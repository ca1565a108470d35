import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { CollectionSpecSchema } from "#api/gen/oaas-admin_pb.ts";
import type { Peer } from "#api/workload/peers.ts";

import { adminAdmission, linkAdmission } from "./admission.ts";

function peer(cluster: string, more: Partial<Peer> = {}): Peer {
  const plain = { namespace: "system", caBundle: "", relay: "", isHub: false, isRevoked: false };
  return { cluster, ...plain, ...more };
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
  ["lost/ns/system/operator", []],
  ["hub/ns/system/gateway", []],
])("the admin port lets %s call %j", (name, want) => {
  const admits = adminAdmission(TLS);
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
  const admits = linkAdmission(TLS, { served: create(CollectionSpecSchema, { sites }) });
  expect(admits(`spiffe://${name}`, "/oaas.Link/Exchange")).toBe(want);
});
