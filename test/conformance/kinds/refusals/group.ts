// Invalid groups, which the API server must refuse.
import type { Refusal } from "./row.ts";

const site = { environment: "north", collection: "cart" };
const group = { collection: "shop.Cart", sites: [site] };

function withSite(change: object): object {
  return { ...group, sites: [{ ...site, ...change }] };
}

/** Invalid OdgmGroup documents. */
export const odgmGroupRefusals: readonly Refusal[] = [
  { name: "no collection", spec: { sites: [site] }, field: "spec.collection" },
  { name: "no sites", spec: { collection: "shop.Cart" }, field: "spec.sites" },
  { name: "an empty list of sites", spec: { ...group, sites: [] }, field: "spec.sites" },
  { name: "a site twice", spec: { ...group, sites: [site, site] }, field: "spec.sites[1]" },
  {
    name: "a site without a collection",
    spec: withSite({ collection: undefined }),
    field: "spec.sites[0].collection",
  },
  { name: "an unknown state", spec: withSite({ state: "Gone" }), field: "spec.sites[0].state" },
  { name: "the id 0", spec: withSite({ id: 0 }), field: "spec.sites[0].id" },
  { name: "a negative limit", spec: withSite({ maxShards: -1 }), field: "spec.sites[0].maxShards" },
  { name: "no replicas", spec: { ...group, replicas: 0 }, field: "spec.replicas" },
  { name: "an unknown type", spec: { ...group, shardType: "Paxos" }, field: "spec.shardType" },
];
