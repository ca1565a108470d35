// Which members serve a partition in one Zenoh network, if the class has several sites. Routers of
// different sites are not connected, so each network needs a member that takes a publication and
// forwards it over the link. Pure.
import type { CollectionMember, CollectionSite, CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { siteNumberOf, siteOf } from "#api/workload/oaas/programs/odgm-sites.ts";

import { replicasOf } from "../../meta/replicas.ts";

/**
 * The members that serve each partition in the network of the member with this ordinal: its
 * replicas there, or else every member there. All members of the network get the same order.
 */
export function takersOf(
  spec: CollectionSpec,
  ordinal: number,
): ReadonlyMap<number, readonly CollectionMember[]> {
  const network = networkOf(spec, ordinal);
  const isThere = (member: CollectionMember): boolean => network.has(siteNumberOf(member.ordinal));
  const everyone = spec.members.filter(isThere);
  const takers = spec.partitions.map(({ partition }) => {
    const replicas = replicasOf(spec, partition).filter(isThere);
    return [partition, replicas.length > 0 ? replicas : everyone] as const;
  });
  return new Map(takers);
}

/**
 * Numbers of the sites in the member's network. Only sites of one cluster can share a router,
 * because the same name means another router in each cluster.
 */
function networkOf(spec: CollectionSpec, ordinal: number): ReadonlySet<number> {
  const own = siteOf(spec, ordinal);
  const joined = new Set<CollectionSite>(own === undefined ? [] : [own]);
  // The loop also visits the sites that it adds.
  for (const { cluster, zenohRouters } of joined) {
    for (const other of spec.sites) {
      const shares = other.zenohRouters.some((router) => zenohRouters.includes(router));
      if (shares && other.cluster === cluster) joined.add(other);
    }
  }
  return new Set([...joined].map(({ number }) => number));
}
