// The sites of a class from the viewpoint of one gateway: its own site, the distance of each
// member, and the identity that each member's certificate must have. Pure.
import { create } from "@bufbuild/protobuf";

import type { ClsRouting, FunctionRoute } from "#api/gen/oprc-route_pb.ts";
import { FunctionRouteSchema } from "#api/gen/oprc-route_pb.ts";
import { clusterOfIdentity } from "#api/workload/oaas/programs/peers.ts";

/** A member of a class with several sites. */
export interface SiteMember {
  /** The URI SAN in the member's certificate. */
  readonly identity: string;
  /** 0: in the gateway's own site; 1: in its cluster; 2: in another cluster. */
  readonly distance: 0 | 1 | 2;
}

/** The parts of a class's entry that depend on the gateway's site. */
export interface OwnSite {
  readonly functions: readonly FunctionRoute[];
  readonly linkAddress: string;
  readonly linkIdentity: string;
  /** The members, indexed by link address. Empty for a class with one environment. */
  readonly members: ReadonlyMap<string, SiteMember>;
}

/** The site of this environment if it serves in this cluster, otherwise the class's default. */
export function ownSiteOf(entry: ClsRouting, environment: string | undefined): OwnSite {
  const chosen = entry.sites.find((site) => site.servesHere && site.environment === environment);
  const { linkAddress, linkIdentity } = chosen ?? entry;
  const cluster = clusterOfIdentity(linkIdentity);
  const members = entry.sites.flatMap(({ linkIdentity: identity, members: addresses }) => {
    const other = clusterOfIdentity(identity) === cluster ? 1 : 2;
    const member: SiteMember = { identity, distance: identity === linkIdentity ? 0 : other };
    return addresses.map((address) => [address, member] as const);
  });
  const functions = entry.functions.map((fn) => {
    const own = chosen?.functions.find(({ name, disabled }) => name === fn.name && !disabled);
    return own === undefined ? fn : runBy(own, fn);
  });
  return { functions, linkAddress, linkIdentity, members: new Map(members) };
}

/** Takes the endpoint and limits of a function from our site. Its access rules do not change. */
function runBy(own: FunctionRoute, fn: FunctionRoute): FunctionRoute {
  const { url, protocol, stateless, timeoutMs, wakeTimeoutMs, maxConcurrency } = own;
  const way = { url, protocol, stateless, timeoutMs, wakeTimeoutMs, maxConcurrency };
  const trust = { external: fn.external || own.external, confinement: own.confinement };
  return create(FunctionRouteSchema, { ...fn, ...way, ...trust });
}

/** The replicas, the nearest first. Those at the same distance keep their order. */
export function nearestFirst<Replica extends { readonly address: string }>(
  replicas: readonly Replica[],
  { members }: OwnSite,
): readonly Replica[] {
  const distance = ({ address }: Replica): number => members.get(address)?.distance ?? 0;
  return replicas.toSorted((one, two) => distance(one) - distance(two));
}
