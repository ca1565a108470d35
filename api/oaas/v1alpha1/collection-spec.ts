// Shape of a collection of objects: how many partitions and replicas, of which type, where. One
// type, inline in OdgmCollection and as `collection` in ClassRuntime.

import type {
  DnsLabel,
  Int32,
  Int64,
  LabelValue,
  NamedValue,
  ResourceRequirements,
} from "../../meta/index.ts";

import type { Partitioning, Storage } from "./class-spec.ts";
import type { Toleration } from "./pod-parts.ts";

/** Shape of a collection. */
export interface CollectionShape {
  /**
   * Partitions. Default 1.
   *
   * @minimum 1
   * @maximum 4096
   */
  readonly partitions?: Int32;
  /**
   * Replicas of each partition. Default 1.
   *
   * @minimum 1
   * @maximum 9
   */
  readonly replicas?: Int32;
  /**
   * Data pods. Default: as many as replicas.
   *
   * @minimum 0
   * @maximum 256
   */
  readonly nodes?: Int32;
  /**
   * Name of an OdgmCollection with `gridOf` whose data pods hold this collection. That object
   * decides storage, placement, resources and the number of pods; `nodes: 0` here stops serving
   * this collection only. Cannot be changed. Default: data pods of its own.
   */
  readonly grid?: DnsLabel;
  /**
   * Replication protocol. Basic: one replica. Mst: merging replicas. Raft: a replicated log. Can
   * only change from Basic to Raft, which converts the data. Default Basic.
   */
  readonly shardType?: ShardType;
  /** How objects are assigned to partitions. Cannot be changed. Default Hashed. */
  readonly partitioning?: Partitioning;
  /**
   * Further options of the data pods, such as those of upstream's collections. The condition
   * SpecWarning lists those that are unknown or have no effect.
   *
   * @maxItems 64
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly options?: readonly NamedValue[];
  /** Where the data is kept. */
  readonly storage?: Storage;
  /**
   * CPU and memory of each data pod, in place of the whole default: requests of 50m and 128Mi, and
   * a memory limit of 512Mi. With storage.provider Memory, storage.size is added to the memory.
   */
  readonly resources?: ResourceRequirements;
  /** Nodes on which the data pods may run. */
  readonly placement?: Placement;
  /**
   * Members of each partition: one entry per partition, in their order. Default: the operator
   * decides. Not supported yet: it chooses among the members of a group in several environments;
   * within one, the operator places replicas and moves them when pods come and go.
   *
   * @maxItems 4096
   * @x-kubernetes-list-type atomic
   */
  readonly assignments?: readonly ShardAssignment[];
  /**
   * Makes this collection one site of an OdgmGroup, which then places its replicas. The OPackage
   * sets it. Default: this environment alone.
   */
  readonly group?: ReplicationGroup;
}

/** Replication protocol. */
export type ShardType = "Basic" | "Mst" | "Raft";

/** Nodes on which data pods may run. */
export interface Placement {
  /**
   * Labels that a node must have.
   *
   * @maxProperties 16
   */
  readonly nodeSelector?: { readonly [label: string]: LabelValue };
  /**
   * Taints of nodes on which they may run.
   *
   * @maxItems 16
   * @x-kubernetes-list-type atomic
   */
  readonly tolerations?: readonly Toleration[];
  /**
   * Node label of the failure domains over which data pods and replicas are spread, such as
   * topology.kubernetes.io/zone. They also spread over nodes. Default kubernetes.io/hostname.
   *
   * @minLength 1
   * @maxLength 317
   */
  readonly spreadBy?: string;
  /**
   * Hard: a data pod waits for room in a usable domain with the fewest of them, unless its volume
   * is elsewhere. Soft: it only prefers such a domain. With too few domains, pods share one in both
   * cases. Default by the template, and Soft without one.
   */
  readonly spread?: "Hard" | "Soft";
}

/** A failure after which every partition still takes writes: of any one pod, node or zone. */
export type SurvivedFailure = "None" | "Pod" | "Node" | "Zone";

/** Members of one partition. */
export interface ShardAssignment {
  /** Member that leads; one of owners. */
  readonly primary?: Int64;
  /**
   * Members that hold a replica.
   *
   * @minItems 1
   * @maxItems 9
   * @x-kubernetes-list-type atomic
   */
  readonly owners: readonly Int64[];
  /**
   * Shard ids of the replicas, in the order of owners. Not supported yet: the operator numbers
   * the shards of all sites itself.
   *
   * @maxItems 9
   * @x-kubernetes-list-type atomic
   */
  readonly shardIds?: readonly Int64[];
}

/** Members of a group that spans environments. */
export interface ReplicationGroup {
  /** Number of this site. Its data pods have the ordinals from 256 times this number. Default 0. */
  readonly site?: SiteNumber;
  /**
   * The `revision` of the OdgmGroup that this spec was written for.
   *
   * @maxLength 64
   */
  readonly revision?: string;
  /**
   * The members.
   *
   * @minItems 1
   * @maxItems 32
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["id"]
   */
  readonly members: readonly GroupMember[];
}

/** One environment of a group. */
export interface GroupMember {
  /**
   * Its site number plus 1, never reused.
   *
   * @minimum 1
   */
  readonly id: Int32;
  /** Its environment. */
  readonly environment: DnsLabel;
  /** UID of its cluster. Default: this cluster. */
  readonly cluster?: ClusterUid;
  /** Name of its OdgmCollection. Default: the name of this one. */
  readonly collection?: DnsLabel;
  /**
   * How the others reach it. Not supported yet: other clusters use the peerAddress of its
   * Environment.
   *
   * @pattern ^[^\s/]+:[0-9]{1,5}$
   * @maxLength 260
   */
  readonly address?: string;
}

/**
 * Number of a site in its group, never reused.
 *
 * @asType integer
 * @format int32
 * @minimum 0
 * @maximum 3000
 */
export type SiteNumber = number;

/**
 * UID of a cluster: that of its namespace kube-system.
 *
 * @minLength 1
 * @maxLength 64
 */
export type ClusterUid = string;
