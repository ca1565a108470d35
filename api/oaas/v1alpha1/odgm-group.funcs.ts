// The identity of the kind OdgmGroup, the defaults of its fields, and its orders to each site.

import { OAAS_GROUP, type KindId } from "../../meta/index.ts";

import type { GroupMember, ReplicationGroup, ShardType } from "./collection-spec.ts";
import type { OdgmGroupSpec, OdgmGroupStatus } from "./odgm-group.ts";

/**
 * Group, version and names of the kind OdgmGroup. The operator also runs in a cluster without its
 * CRD.
 */
export const ODGM_GROUP = {
  group: OAAS_GROUP,
  version: "v1alpha1",
  kind: "OdgmGroup",
  plural: "odgmgroups",
  namespaced: true,
  optional: true,
} as const satisfies KindId;

const RAFT_REPLICAS_MAX = 9;

/** The layout of a group with its defaults filled in. */
export interface EffectiveOdgmGroup {
  readonly partitions: number;
  readonly replicas: number;
  readonly shardType: ShardType;
}

/** `spec` with its defaults. */
export function effectiveOdgmGroup(spec: OdgmGroupSpec): EffectiveOdgmGroup {
  const shardType = spec.shardType ?? "Basic";
  const active = Math.max(
    1,
    spec.sites.filter(({ state = "Active" }) => state === "Active").length,
  );
  const byType = { Basic: 1, Mst: active, Raft: Math.min(active, RAFT_REPLICAS_MAX) };
  const replicas = spec.replicas ?? byType[shardType];
  return { partitions: spec.partitions ?? 1, replicas, shardType };
}

/** The fields of `collection` in a site's ClassRuntime that its group decides. */
export interface SiteOrders {
  readonly group: ReplicationGroup;
  readonly nodes: number;
}

/**
 * The group's orders for the site in `environment`. Undefined while the site has no number; its
 * ClassRuntime must then be neither created nor changed.
 */
export function siteOrdersOf(
  spec: OdgmGroupSpec,
  status: OdgmGroupStatus | undefined,
  environment: string,
): SiteOrders | undefined {
  const rows = status?.sites ?? [];
  const own = rows.find((row) => row.environment === environment);
  if (own?.number === undefined || own.nodes === undefined) return undefined;
  const members = rows.flatMap(({ environment: name, number, cluster }): GroupMember[] => {
    const collection = spec.sites.find((site) => site.environment === name)?.collection;
    if (number === undefined || cluster === undefined || collection === undefined) return [];
    return [{ id: number + 1, environment: name, cluster, collection }];
  });
  const { revision } = spec;
  const group = {
    site: own.number,
    members: members.sort((a, b) => a.id - b.id),
    ...(revision === undefined ? {} : { revision }),
  };
  return { group, nodes: own.nodes };
}

/** The site number of a member of a group. */
export function siteNumberOf(member: GroupMember): number {
  return member.id - 1;
}
