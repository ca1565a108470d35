// OdgmGroup: the data of one class in several sites. Made by the OPackage controller.

import type {
  DnsLabel,
  FieldProblem,
  Int32,
  Int64,
  KubeResource,
  StatusBase,
} from "../../meta/index.ts";

import type { ClusterUid, ShardAssignment, ShardType, SiteNumber } from "./collection-spec.ts";
import type { PartitionCounts } from "./odgm-collection.ts";

/**
 * Joins the OdgmCollections of one class in several environments, called sites, and decides which
 * of them hold each partition.
 *
 * @crd {
 *   group: "oaas.io",
 *   version: "v1alpha1",
 *   plural: "odgmgroups",
 *   singular: "odgmgroup",
 *   shortNames: ["ogrp"],
 *   categories: ["oaas"],
 *   scope: "Namespaced",
 * }
 * @printcolumns [
 *   {name: "Collection", type: "string", jsonPath: ".spec.collection"},
 *   {name: "Ready", condition: "Ready"},
 *   {name: "Reason", condition: "Ready", field: "reason"},
 *   {name: "Sites", type: "string", jsonPath: ".status.readySites"},
 *   {name: "Type", type: "string", jsonPath: ".status.shardType"},
 *   {name: "Copies", type: "string", jsonPath: ".status.copies"},
 *   {name: "Survives", condition: "SurvivesSiteLoss"},
 *   {name: "Message", condition: "Ready", field: "message", priority: 1},
 *   {name: "Age", type: "date", jsonPath: ".metadata.creationTimestamp"}
 * ]
 */
export interface OdgmGroup extends KubeResource<OdgmGroupSpec, OdgmGroupStatus> {
  readonly apiVersion: "oaas.io/v1alpha1";
  readonly kind: "OdgmGroup";
}

/**
 * The sites, and the layout of the data across them.
 *
 * @immutable [
 *   {field: "collection", mend: "delete this OdgmGroup and make one of the other name"},
 * ]
 */
export interface OdgmGroupSpec {
  /**
   * Wire name of the collection. Immutable.
   *
   * @pattern ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
   * @maxLength 192
   */
  readonly collection: string;
  /**
   * The sites. New Basic data lives in the first. A site that has joined must be drained or given
   * up before it is left out.
   *
   * @minItems 1
   * @maxItems 32
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["environment"]
   */
  readonly sites: readonly GroupSite[];
  /**
   * Partitions. Default 1.
   *
   * @minimum 1
   * @maximum 4096
   */
  readonly partitions?: Int32;
  /**
   * Replicas of each partition, over all sites. Default: 1 for Basic, otherwise one per site, and
   * at most 9 for Raft.
   *
   * @minimum 1
   * @maximum 32
   */
  readonly replicas?: Int32;
  /** Replication protocol. Can only change from Basic to Raft. Default Basic. */
  readonly shardType?: ShardType;
  /**
   * Sites of each partition by id: one entry per partition, in their order. A site that is named
   * twice holds two replicas. Default: the operator decides.
   *
   * @maxItems 4096
   * @x-kubernetes-list-type atomic
   */
  readonly assignments?: readonly ShardAssignment[];
  /**
   * The class is taken from a site whose OdgmCollection has this `group.revision`, so that
   * a site that has missed an edit cannot undo it. Default: from a site that has none.
   *
   * @maxLength 64
   */
  readonly revision?: string;
}

/** One site of a group. */
export interface GroupSite {
  /** Its environment. */
  readonly environment: DnsLabel;
  /** Name of its OdgmCollection, in the namespace that has the name of this one. */
  readonly collection: DnsLabel;
  /** UID of its cluster. Default: this cluster. */
  readonly cluster?: ClusterUid;
  /**
   * The number by which `assignments` name it. Default: they cannot name it.
   *
   * @minimum 1
   */
  readonly id?: Int32;
  /**
   * Most replicas that it holds, over all partitions. Default: no limit.
   *
   * @maximum 65535
   */
  readonly maxShards?: Int32;
  /** It holds a replica of every partition. Default false. */
  readonly allPartitions?: boolean;
  /**
   * Raft partitions without a `primary` are led from preferred sites. Default: if no site is
   * preferred, the first is.
   */
  readonly preferred?: boolean;
  /**
   * Draining: its replicas move to the other sites. Lost: its data is given up, and it returns only
   * with empty stores. Default Active.
   */
  readonly state?: "Active" | "Draining" | "Lost";
}

/** Observed state. Conditions: Ready, DataReady, FullyReplicated, SurvivesSiteLoss. */
export interface OdgmGroupStatus extends StatusBase {
  /** Replication protocol that the data has. During a conversion to Raft, it is still Basic. */
  readonly shardType?: ShardType;
  /**
   * Fields of the spec that block reconciliation. The owner reports them under its own paths.
   *
   * @maxItems 64
   * @x-kubernetes-list-type atomic
   */
  readonly problems?: readonly FieldProblem[];
  /**
   * One row per site of the spec.
   *
   * @maxItems 32
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["environment"]
   */
  readonly sites?: readonly GroupSiteStatus[];
  /**
   * Sites that are ready, as "ready/active".
   *
   * @maxLength 16
   */
  readonly readySites?: string;
  /**
   * Copies of the data, as "available/desired", of the partition that has the fewest.
   *
   * @maxLength 16
   */
  readonly copies?: string;
  /** Partitions by state. */
  readonly partitions?: PartitionCounts;
  /** Generation of the assignment that the meta group has committed. */
  readonly assignmentGeneration?: Int64;
  /**
   * Identity of the stores that served the first generation. Stores of another history never join.
   *
   * @maxLength 64
   */
  readonly founder?: string;
  /** The lowest site number that no generation has had. */
  readonly nextSite?: Int32;
}

/** State of one site. */
export interface GroupSiteStatus {
  /** Its environment. */
  readonly environment: DnsLabel;
  /** Its number. Unset until the group knows which numbers are taken, and once it has left. */
  readonly number?: SiteNumber;
  /** UID of its cluster. */
  readonly cluster?: ClusterUid;
  /** Planned data pods. */
  readonly nodes?: Int32;
  /**
   * Ordinals of its members in the generation.
   *
   * @maxItems 256
   * @x-kubernetes-list-type set
   */
  readonly members?: readonly Int32[];
  /**
   * Numbers of the sites that its OdgmCollection listed when it was last read. Its gateways route
   * only to these.
   *
   * @maxItems 256
   * @x-kubernetes-list-type set
   */
  readonly knownSites?: readonly Int32[];
  /**
   * Whether the other sites had confirmed its stores when it was last read. Unset until it is read,
   * which does not count as a confirmation.
   */
  readonly confirmed?: boolean;
  /**
   * Joining: it serves no generation yet, or the other sites have not confirmed its stores. Behind:
   * a replica lacks writes, a pod serves an older class with older rules, or its gateways lack a
   * route to a new site. Unreachable: none of its data pods answers. Refused: its stores cannot
   * join. Removed: the generation names nothing there, so its ClassRuntime may be deleted.
   */
  readonly state: GroupSiteState;
  /**
   * Cause of the state.
   *
   * @maxLength 512
   */
  readonly message?: string;
  /** Replicas that are assigned to it, over all partitions, also while they do not serve. */
  readonly replicas?: Int32;
  /** Raft partitions that it leads. */
  readonly leaders?: Int32;
  /** Voters of the meta group that it holds. */
  readonly voters?: Int32;
  /**
   * Raft: committed entries that its slowest replica lacks, rounded down to a power of ten. Unset
   * while all have caught up.
   */
  readonly lagEntries?: Int64;
  /** The cost of losing this site for good, as the data is placed now. */
  readonly ifLost?: SiteLoss;
}

/** State of a site. */
export type GroupSiteState =
  | "Joining"
  | "Ready"
  | "Behind"
  | "Unreachable"
  | "Refused"
  | "Draining"
  | "Removed";

/**
 * Cost of losing a site. Nothing: all acknowledged writes remain. RecentWrites: the Mst writes that
 * no other site has fetched yet. Data: it holds the only copy or the Raft majority of a partition,
 * which only a backup restores.
 */
export type SiteLoss = "Nothing" | "RecentWrites" | "Data";
