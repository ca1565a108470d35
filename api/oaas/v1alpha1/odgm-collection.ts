// OdgmCollection: one collection of objects and the data pods that hold it.

import type {
  DnsLabel,
  FieldProblem,
  Int32,
  Int64,
  KubeResource,
  StatusBase,
} from "../../meta/index.ts";

import type { BindingName, ObjectIds, ResolvedClass } from "./class-spec.ts";
import type { CollectionShape, ShardType, SiteNumber, SurvivedFailure } from "./collection-spec.ts";
import type { HostPort } from "./environment.ts";
import type { BuiltinFunction, Macro, VariableName } from "./function-spec.ts";
import type { RouteOptions } from "./method.ts";
import type { FunctionProtocol } from "./pod-parts.ts";
import type { PodSettings } from "./pod-settings.ts";
import type { DeletionPolicy, Telemetry } from "./requirements.ts";

/**
 * A collection of objects: partitions, their replicas, and the pods that hold them.
 *
 * @crd {
 *   group: "oaas.io",
 *   version: "v1alpha1",
 *   plural: "odgmcollections",
 *   singular: "odgmcollection",
 *   shortNames: ["odgm"],
 *   categories: ["oaas"],
 *   scope: "Namespaced",
 * }
 * @printcolumns [
 *   {name: "Collection", type: "string", jsonPath: ".spec.collection"},
 *   {name: "Ready", condition: "Ready"},
 *   {name: "Reason", condition: "Ready", field: "reason"},
 *   {name: "Nodes", type: "integer", jsonPath: ".status.nodeCount"},
 *   {name: "Partitions", type: "integer", jsonPath: ".status.partitions.total"},
 *   {name: "Serving", type: "integer", jsonPath: ".status.partitions.serving"},
 *   {name: "Copies", type: "string", jsonPath: ".status.copies"},
 *   {name: "Balanced", type: "boolean", jsonPath: ".status.leadersBalanced", priority: 1},
 *   {name: "Moving", condition: "Rebalancing", priority: 1},
 *   {name: "Lag", type: "integer", jsonPath: ".status.lagEntries", priority: 1},
 *   {name: "Grid", type: "string", jsonPath: ".spec.grid", priority: 1},
 *   {name: "Type", type: "string", jsonPath: ".status.shardType", priority: 1},
 *   {name: "Ids", type: "string", jsonPath: ".status.objectIds", priority: 1},
 *   {name: "Objects", type: "integer", jsonPath: ".status.objects", priority: 1},
 *   {name: "Bytes", type: "integer", jsonPath: ".status.bytes", priority: 1},
 *   {name: "Survives", type: "string", jsonPath: ".status.survives"},
 *   {name: "Message", condition: "Ready", field: "message", priority: 1},
 *   {name: "Age", type: "date", jsonPath: ".metadata.creationTimestamp"}
 * ]
 * @scale {
 *   specReplicasPath: ".spec.nodes",
 *   statusReplicasPath: ".status.nodeCount",
 *   labelSelectorPath: ".status.selector",
 * }
 * @selectable [".spec.collection"]
 */
export interface OdgmCollection extends KubeResource<OdgmCollectionSpec, OdgmCollectionStatus> {
  readonly apiVersion: "oaas.io/v1alpha1";
  readonly kind: "OdgmCollection";
}

/**
 * Name and shape of the collection, and the functions that its objects have.
 *
 * @immutable [
 *   {field: "collection", mend: "create another OdgmCollection for that name, which starts empty"},
 *   {
 *     field: "partitioning",
 *     default: "Hashed",
 *     mend: "ids would be looked for in other partitions; copy the objects into a new collection",
 *   },
 *   {
 *     field: "shardType",
 *     default: "Basic",
 *     except: {from: "Basic", to: "Raft"},
 *     mend: "keep it (Raft also runs with one replica), or copy the objects into a new collection",
 *   },
 *   {field: "grid", default: "", mend: "move the objects by backup and restore"},
 *   {field: "gridOf", default: "", mend: "create another OdgmCollection"},
 *   {field: "private", default: false, mend: "create another OdgmCollection"},
 *   {field: "storage.provider", default: "Volume", mend: "copy the objects into a new class"},
 * ]
 * @x-kubernetes-validations [
 *   {
 *     rule: "!has(self.replicas) || self.replicas == 1 || (has(self.shardType) && self.shardType \
 *       != 'Basic')",
 *     message: "shardType Basic (the default) has one replica; set shardType Raft, which also \
 *       converts existing data",
 *     fieldPath: ".replicas",
 *   },
 *   {
 *     rule: "!has(self.nodes) || self.nodes == 0 || has(self.group) || self.nodes >= \
 *       (has(self.replicas) ? self.replicas : 1)",
 *     message: "nodes must be at least replicas, or 0 to rest",
 *     fieldPath: ".nodes",
 *   },
 *   {
 *     rule: "!has(self.assignments) || self.assignments.size() == (has(self.partitions) ? \
 *       self.partitions : 1)",
 *     message: "assignments needs one entry per partition (partitions defaults to 1)",
 *     fieldPath: ".assignments",
 *   },
 *   {
 *     rule: "!has(self.shardType) || self.shardType != 'Raft' || !has(self.resolvedClass) || \
 *       !has(self.resolvedClass.persistent) || self.resolvedClass.persistent",
 *     message: "shardType Raft needs resolvedClass.persistent true: term, vote and log are always \
 *       durable",
 *     fieldPath: ".shardType",
 *   },
 *   {
 *     rule: "!has(self.storage) || !has(self.storage.provider) || self.storage.provider != \
 *       'Memory' || (has(self.resolvedClass) && has(self.resolvedClass.persistent) && \
 *       !self.resolvedClass.persistent)",
 *     message: "storage.provider Memory needs resolvedClass.persistent false",
 *     fieldPath: ".storage.provider",
 *   },
 *   {
 *     rule: "!has(self.private) || !self.private || (has(self.shardType) && self.shardType == \
 *       'Raft' && !has(self.grid) && !has(self.gridOf) && !has(self.group) && !has(self.routes) \
 *       && !has(self.resolvedClass) && !has(self.zenohRouters))",
 *     message: "private needs shardType Raft, and excludes grid, gridOf, group, routes, \
 *       resolvedClass and zenohRouters",
 *     fieldPath: ".private",
 *   },
 * ]
 * @check [
 *   {
 *     unless: "has(self.suspend) && self.suspend",
 *     each: ["resolvedClass.consistency"],
 *     rule: "it != 'Strong' || !has(self.shardType) || self.shardType != 'Mst' || \
 *       !has(self.replicas) || self.replicas == 1",
 *     message: "several Mst replicas cannot answer Strong reads; set consistency None, or \
 *       shardType Raft for new data",
 *   },
 * ]
 */
export interface OdgmCollectionSpec extends CollectionShape {
  /**
   * Wire name of the collection. Immutable.
   *
   * @pattern ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
   * @maxLength 192
   */
  readonly collection: string;
  /**
   * Makes this object a grid of the named package: it has data pods but no objects of its own, and
   * holds the collections of that package that name it in `grid`. Cannot be changed.
   *
   * @minLength 1
   * @maxLength 63
   */
  readonly gridOf?: string;
  /**
   * The collection gets no route in the gateway and serves nothing without TLS. Its clients need
   * the certificate in the Secret NAME-client-cert, and their pods the label oaas.io/client-of with
   * its name. An S3Store keeps its index in such a collection. Cannot be changed. Default false.
   */
  readonly private?: boolean;
  /** The class of its objects: keys, triggers, timers, bindings, consistency. */
  readonly resolvedClass?: ResolvedClass;
  /**
   * Object ids of new data if resolvedClass.objectIds is unset. It has no effect on existing data.
   * Default Folded.
   */
  readonly defaultObjectIds?: ObjectIds;
  /**
   * The format of stored calls that the data takes once all data pods support it. Format 2 adds
   * holds and ordered sends, and format 3 concurrent waits and keys that survive a restore. Release
   * 0.2.0 reads up to format 2. Data never returns to a lower format. Default: new data takes the
   * newest format that its pods support, and existing data keeps its format.
   *
   * @minimum 1
   * @maximum 3
   */
  readonly callFormat?: Int32;
  /**
   * Where the functions of its objects are called.
   *
   * @maxItems 64
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly routes?: readonly FunctionRoute[];
  /**
   * host:port of Zenoh routers (TCP), in order of preference. The objects are also served over
   * Zenoh.
   *
   * @maxItems 8
   * @x-kubernetes-list-type atomic
   */
  readonly zenohRouters?: readonly HostPort[];
  /**
   * Image of the data pods. Default: the operator's.
   *
   * @minLength 1
   * @maxLength 512
   */
  readonly image?: string;
  /** OpenTelemetry of the data pods; in a grid, only samplingRatio applies. */
  readonly telemetry?: Telemetry;
  /** Settings of the data pods and of backups. With `grid`, the data pods have the grid's. */
  readonly pods?: PodSettings;
  /**
   * Whether the data is kept when this object is deleted. Default Retain. The OdgmCollection of a
   * package or ClassRuntime says Retain, because only the object that you wrote decides.
   */
  readonly deletionPolicy?: DeletionPolicy;
  /** Pauses reconciliation; pods keep running. */
  readonly suspend?: boolean;
}

/**
 * Where one function is called.
 *
 * @x-kubernetes-validations [
 *   {
 *     rule: "has(self.url) || has(self.macro) || has(self.builtin) || (has(self.disabled) && \
 *       self.disabled)",
 *     message: "url is needed unless disabled, or a macro or builtin",
 *     fieldPath: ".url",
 *   },
 * ]
 */
export interface FunctionRoute extends RouteOptions {
  /** Binding name. */
  readonly name: BindingName;
  /**
   * Address of the function.
   *
   * @pattern ^(https?|grpcs?)://[^\s/?#@]+(/[^\s]*)?$
   * @maxLength 1024
   */
  readonly url?: string;
  /** A flow that the data pods carry out, in place of an address. */
  readonly macro?: Macro;
  /** Operation that the data pods carry out; replaces an address. */
  readonly builtin?: BuiltinFunction;
  /** Protocol at that address. Default Grpc. */
  readonly protocol?: FunctionProtocol;
  /**
   * The address is not a workload of the class, so it gets no credential with which it could call
   * as the class. Default false; if the operator runs with --restrict-function-urls, true unless
   * the host is NAME.NAMESPACE.svc in the namespace of the collection.
   */
  readonly external?: boolean;
  /** The function is a method of a class, and the address is that of its runner. Default false. */
  readonly method?: boolean;
  /** It needs no object. Default false. */
  readonly stateless?: boolean;
  /**
   * The revisions of the code that serve a workflow or durable method, separated by commas. A call
   * stays on the one that has begun it. After a change, waiting workflows check their conditions.
   *
   * @maxLength 128
   */
  readonly codeRevision?: string;
  /**
   * Only the first available replica of a partition calls the function. Exclusive and durable calls
   * are still made by the leader. Default false.
   */
  readonly standby?: boolean;
  /**
   * Members that are preferred as callers of a `standby` function, by number: 1 is the pod whose
   * name ends in `-0`. Default: no preference.
   *
   * @maxItems 256
   * @x-kubernetes-list-type set
   */
  readonly activeGroup?: readonly Int64[];
  /**
   * A call is refused unless it has each of these as a field of its JSON payload or as an option.
   *
   * @maxItems 64
   * @x-kubernetes-list-type set
   */
  readonly requiredVariables?: readonly VariableName[];
  /** It is not served. Default false. */
  readonly disabled?: boolean;
  /**
   * Timeout of one call. Default 30000.
   *
   * @minimum 1
   * @maximum 3600000
   */
  readonly timeoutMs?: Int32;
  /**
   * Calls at the same time from one data pod, or one gateway if stateless; more wait, then are
   * refused. 0: no limit. Default 0.
   */
  readonly maxConcurrency?: Int32;
  /**
   * Time within which 95 of 100 calls shall end. Gateways count the calls that take longer; none is
   * ended for it. Default: no goal.
   *
   * @minimum 1
   */
  readonly latencyGoalMs?: Int32;
  /**
   * For a function that scales to zero: time that a call gets beyond timeoutMs to wait until the
   * address accepts connections. Default: calls do not wait.
   *
   * @minimum 1
   * @maximum 3600000
   */
  readonly wakeTimeoutMs?: Int32;
  /**
   * How long the result of an asynchronous call is kept. Default 3600.
   *
   * @maximum 2592000
   */
  readonly asyncResultTtlSeconds?: Int32;
}

/**
 * Observed state. Conditions: Ready, DataReady, FullyReplicated, Rebalancing and Protected;
 * ReplicasApart with several replicas; Converting and RetainedData while they are true.
 */
export interface OdgmCollectionStatus extends StatusBase {
  /**
   * Fields of the spec that block reconciliation. The owner reports them under its own paths.
   *
   * @maxItems 64
   * @x-kubernetes-list-type atomic
   */
  readonly problems?: readonly FieldProblem[];
  /** Data pods that exist. */
  readonly nodeCount?: Int32;
  /** Data pods that the existing data is laid out for, also while none runs. */
  readonly storeCount?: Int32;
  /**
   * Copies of the data, as "available/desired": the serving replicas of the partition that has the
   * fewest, without Raft replicas that lag. With 1/1, losing one volume loses data.
   *
   * @maxLength 16
   */
  readonly copies?: string;
  /**
   * The largest failure that the data would survive now, by the replicas that are up. Absent if
   * that is not known, as for data in several sites.
   */
  readonly survives?: SurvivedFailure;
  /**
   * True if this object has taken over retained volumes as shardType Basic, so that a change to
   * Raft converts them. An object that is created as Raft does not convert retained Basic data.
   */
  readonly adoptedAsBasic?: boolean;
  /** Replication protocol that the data has. During a conversion to Raft, it is still Basic. */
  readonly shardType?: ShardType;
  /** The rule for object ids that the data has, or that is planned for new data. */
  readonly objectIds?: ObjectIds;
  /**
   * Label selector of the data pods, as text.
   *
   * @maxLength 1024
   */
  readonly selector?: string;
  /** Partitions by state. */
  readonly partitions?: PartitionCounts;
  /**
   * Unhealthy partitions, worst first.
   *
   * @maxItems 32
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["partition"]
   */
  readonly troubledPartitions?: readonly TroubledPartition[];
  /**
   * Whether the numbers of partitions that the pods lead differ by at most one. Of Basic and Mst
   * partitions the primary counts, although every Mst replica takes writes. Unset while a partition
   * does not serve.
   */
  readonly leadersBalanced?: boolean;
  /** Generation of the assignment that the pods serve by. */
  readonly assignmentGeneration?: Int64;
  /** The format in which the data pods store calls. */
  readonly callFormat?: Int32;
  /** Bytes of live data, one replica each. Unset with `objects`, or if they are not counted. */
  readonly bytes?: Int64;
  /** Objects, over all partitions. Unset while a partition does not serve. */
  readonly objects?: Int64;
  /** Raft: committed entries that the slowest replica lacks. Unset: none. */
  readonly lagEntries?: Int64;
  /** Mst: longest time, in milliseconds, since a replica heard from another. Unset: none. */
  readonly lagMs?: Int64;
  /**
   * Addresses that data pods cannot connect to. A function without ready pods is among them.
   *
   * @maxItems 32
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["address"]
   */
  readonly failingConnections?: readonly FailingConnection[];
  /**
   * The functions whose calls have failed often, or have crashed, in the last five minutes.
   *
   * @maxItems 32
   * @x-kubernetes-list-type atomic
   */
  readonly failingFunctions?: readonly FailingFunction[];
  /** Service in front of the data pods. */
  readonly service?: DnsLabel;
  /**
   * For a grid: the classes whose data it holds, including removed ones.
   *
   * @maxItems 2047
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["collection"]
   */
  readonly classes?: readonly GridClassSummary[];
  /** With `group`: the stores that the OdgmGroup may admit. */
  readonly site?: SiteStores;
  /**
   * With `group`: its stores are new, or the other sites have confirmed that they still belong to
   * the group. Until then gateways get no route from this site.
   */
  readonly siteConfirmed?: boolean;
  /**
   * Set while the spec is not applied, if deleting the collection keeps its data nevertheless: the
   * `metadata.generation` for which that was checked.
   */
  readonly retainedGeneration?: Int64;
}

/** The stored identity record of a site. A collection that reports it proposes no generation. */
export interface SiteStores {
  /** The site that the recorded stores belong to; `group.site` while there are none. */
  readonly number: SiteNumber;
  /**
   * Identity with which its stores are formatted.
   *
   * @maxLength 64
   */
  readonly identity: string;
  /**
   * Its stores.
   *
   * @maxItems 256
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["ordinal"]
   */
  readonly stores?: readonly SiteStore[];
}

/** One store of a site. */
export interface SiteStore {
  /** Ordinal of its pod. */
  readonly ordinal: Int32;
  /** Intent: it is being formatted. Evacuated: it holds nothing, and its pod may go. */
  readonly state: "Intent" | "Formatted" | "Evacuated";
  /**
   * Drawn when it was formatted.
   *
   * @maxLength 64
   */
  readonly incarnation?: string;
}

/** A class whose data a grid holds. */
export interface GridClassSummary {
  /**
   * Its wire name.
   *
   * @maxLength 192
   */
  readonly collection: string;
  /** Its permanent place in the stores. */
  readonly position: Int32;
  /** Resting: the class is disabled or was removed, and its data is kept. */
  readonly state: "Serving" | "Resting";
  /** Always Retain: only the object that you wrote for the class can erase its data. */
  readonly deletionPolicy: DeletionPolicy;
}

/** Partitions by state. */
export interface PartitionCounts {
  /** Planned number of partitions, or the number that exists if that is higher. */
  readonly total: Int32;
  /** Partitions that serve requests. */
  readonly serving: Int32;
  /** Partitions that serve with fewer replicas than desired. */
  readonly degraded?: Int32;
  /** Partitions that do not serve requests. */
  readonly unavailable?: Int32;
  /** Partitions that are being moved. */
  readonly moving?: Int32;
}

/** An unhealthy partition. */
export interface TroubledPartition {
  /**
   * Its number.
   *
   * @maximum 65535
   */
  readonly partition: Int32;
  /** Current state. */
  readonly state: "Degraded" | "Unavailable" | "Moving";
  /**
   * Cause of the problem.
   *
   * @maxLength 512
   */
  readonly message?: string;
}

/** A fault of one version of a function. */
export interface FailingFunction {
  /**
   * The method or binding.
   *
   * @maxLength 253
   */
  readonly name: string;
  /**
   * The `pod-template-hash` of the pods that ran the calls, if it is known.
   *
   * @maxLength 63
   */
  readonly revision?: string;
  /** Whether calls fail often, or a call has ended its process. */
  readonly reason: "FailureRate" | "Crashing";
  /**
   * The error code, or the object, cause and line of a crash.
   *
   * @maxLength 1024
   */
  readonly message: string;
}

/** An address that a data pod has tried in vain, or has yet to try. */
export interface FailingConnection {
  /** The kind of program at that address. */
  readonly target: "DataPod" | "Function" | "Gateway";
  /**
   * Host and port.
   *
   * @maxLength 320
   */
  readonly address: string;
  /** Whether every attempt has failed for 15 seconds. */
  readonly lasting: boolean;
  /**
   * The data pod and its last error.
   *
   * @maxLength 1024
   */
  readonly message: string;
}
