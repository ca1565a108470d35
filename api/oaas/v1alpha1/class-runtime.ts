// ClassRuntime: one class deployed in one environment. Made by the OPackage controller, usable by
// hand.

import type {
  DecimalString,
  DnsLabel,
  DnsName,
  FieldProblem,
  Int32,
  Int64,
  KubeResource,
  StatusBase,
  Time,
} from "../../meta/index.ts";

import type { NfrCapacity, NfrEstimate, NfrProof } from "./capacity.ts";
import type { BindingName, ObjectIds, IndexDefinition, ResolvedClass } from "./class-spec.ts";
import type { CollectionShape, ShardType, SurvivedFailure } from "./collection-spec.ts";
import type { DurableCalls } from "./durable-calls.ts";
import type { FunctionName, FunctionSpec } from "./function-spec.ts";
import type { MethodStatus } from "./method.ts";
import type { DeploymentCondition, EnabledState } from "./opackage.ts";
import type { FunctionProtocol } from "./pod-parts.ts";
import type { PodSettings } from "./pod-settings.ts";
import type {
  Constraints,
  DeletionPolicy,
  Enforcement,
  EnforcementDimension,
  Requirements,
  Telemetry,
  Template,
} from "./requirements.ts";

/**
 * One class in one environment: its functions and its data.
 *
 * @crd {
 *   group: "oaas.io",
 *   version: "v1alpha1",
 *   plural: "classruntimes",
 *   singular: "classruntime",
 *   shortNames: ["crt"],
 *   categories: ["oaas"],
 *   scope: "Namespaced",
 * }
 * @printcolumns [
 *   {name: "Class", type: "string", jsonPath: ".spec.class"},
 *   {name: "Environment", type: "string", jsonPath: ".spec.environment"},
 *   {name: "Ready", condition: "Ready"},
 *   {name: "Reason", condition: "Ready", field: "reason"},
 *   {name: "Functions", condition: "FunctionsReady"},
 *   {name: "Data", condition: "DataReady"},
 *   {name: "Calls", condition: "CallsFailing", field: "reason"},
 *   {name: "Goals", type: "string", jsonPath: ".status.nfr.summary"},
 *   {name: "NFR", condition: "NfrMet", priority: 1},
 *   {name: "Copies", type: "string", jsonPath: ".status.collection.copies", priority: 1},
 *   {name: "Template", type: "string", jsonPath: ".status.template", priority: 1},
 *   {name: "Address", type: "string", jsonPath: ".status.address", priority: 1},
 *   {name: "Survives", type: "string", jsonPath: ".status.survives"},
 *   {name: "Message", condition: "Ready", field: "message", priority: 1},
 *   {name: "Age", type: "date", jsonPath: ".metadata.creationTimestamp"}
 * ]
 * @selectable [".spec.class", ".spec.environment"]
 */
export interface ClassRuntime extends KubeResource<ClassRuntimeSpec, ClassRuntimeStatus> {
  readonly apiVersion: "oaas.io/v1alpha1";
  readonly kind: "ClassRuntime";
}

/**
 * The class, its functions, the layout of its data, and its goals.
 *
 * @immutable [
 *   {field: "class", mend: "create another ClassRuntime for the other class, which starts empty"},
 *   {field: "environment", default: "default", mend: "make another ClassRuntime there"},
 *   {field: "collection.grid", default: "", mend: "move the objects by backup and restore"},
 *   {
 *     field: "collection.partitioning",
 *     or: ["resolvedClass.partitioning"],
 *     default: "Hashed",
 *     mend: "ids would be looked for in other partitions; copy the objects into a new class",
 *   },
 *   {
 *     field: "collection.shardType",
 *     default: "Basic",
 *     except: {from: "Basic", to: "Raft"},
 *     mend: "keep it (Raft also runs with one replica), or copy the objects into a new class",
 *   }
 * ]
 * @x-kubernetes-validations [
 *   {
 *     rule: "!has(self.collection) || !has(self.collection.replicas) || self.collection.replicas \
 *       == 1 || (has(self.collection.shardType) && self.collection.shardType != 'Basic')",
 *     message: "collection.shardType Basic (the default) has one replica; set shardType Raft, \
 *       which also converts existing data",
 *     fieldPath: ".collection.replicas",
 *   },
 *   {
 *     rule: "!has(self.collection) || !has(self.collection.shardType) || \
 *       self.collection.shardType != 'Raft' || !has(self.resolvedClass) || \
 *       !has(self.resolvedClass.persistent) || self.resolvedClass.persistent",
 *     message: "collection.shardType Raft needs resolvedClass.persistent true: term, vote and log \
 *       are always durable",
 *     fieldPath: ".collection.shardType",
 *   },
 *   {
 *     rule: "!has(self.collection) || !has(self.collection.storage) || \
 *       !has(self.collection.storage.provider) || self.collection.storage.provider != 'Memory' || \
 *       (has(self.resolvedClass) && has(self.resolvedClass.persistent) && \
 *       !self.resolvedClass.persistent)",
 *     message: "collection.storage.provider Memory needs resolvedClass.persistent false",
 *     fieldPath: ".collection.storage.provider",
 *   },
 *   {
 *     rule: "!has(self.collection) || !has(self.addons) || 'Odgm' in self.addons",
 *     message: "collection needs the addon Odgm; addons: [] means a class without data",
 *     fieldPath: ".addons",
 *   },
 * ]
 * @check [
 *   {
 *     unless: "has(self.suspend) && self.suspend",
 *     each: ["resolvedClass.consistency"],
 *     rule: "it != 'Strong' || !has(self.collection) || !has(self.collection.shardType) || \
 *       self.collection.shardType != 'Mst' || !has(self.collection.replicas) || \
 *       self.collection.replicas == 1",
 *     message: "several Mst replicas cannot answer Strong reads; set consistency None, or \
 *       collection.shardType Raft for new data",
 *   },
 * ]
 */
export interface ClassRuntimeSpec {
  /**
   * Wire id, "<package>.<Class>". Immutable; the first ClassRuntime of an environment that names it
   * owns it.
   *
   * @pattern ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?\.[A-Za-z_][A-Za-z0-9_-]*$
   * @maxLength 192
   */
  readonly class: string;
  /** The class, including everything that it inherits. */
  readonly resolvedClass?: ResolvedClass;
  /** The environment it runs in. Immutable. Default: default. */
  readonly environment?: DnsLabel;
  /** Template to use. Default: chosen from the requirements, then from the environment. */
  readonly templateHint?: Template;
  /**
   * Addons of the class. Default: Odgm, a data grid; an empty list means functions without data.
   *
   * @maxItems 8
   * @x-kubernetes-list-type set
   */
  readonly addons?: readonly Addon[];
  /**
   * Hold: from its first step or nested call, a durable call keeps its object until it ends.
   * Interleave: other calls can change the object between its attempts. A method overrides this
   * with `durable: { hold }`. Default Interleave, with a SpecWarning if there are durable methods.
   */
  readonly durableCalls?: DurableCalls;
  /** Disabled: not served, data stays. Default Enabled. */
  readonly state?: EnabledState;
  /**
   * The functions.
   *
   * @maxItems 64
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly functions?: readonly FunctionSpec[];
  /**
   * Functions that are not served here.
   *
   * @maxItems 64
   * @x-kubernetes-list-type set
   */
  readonly disabledFunctions?: readonly FunctionName[];
  /**
   * Standby functions: only the first available replica of a partition calls them. Not available
   * for a class without data pods.
   *
   * @maxItems 64
   * @x-kubernetes-list-type set
   */
  readonly standbyFunctions?: readonly FunctionName[];
  /** Partitions, replicas and storage of the data. */
  readonly collection?: CollectionShape;
  /** Goals for throughput, latency and availability. */
  readonly requirements?: Requirements;
  /** Limits. */
  readonly constraints?: Constraints;
  /** Whether the operator acts on missed goals. */
  readonly enforcement?: Enforcement;
  /** OpenTelemetry of the functions and data pods. */
  readonly telemetry?: Telemetry;
  /** Settings of its runners, functions and data pods. */
  readonly pods?: PodSettings;
  /**
   * Whether the data is kept when this object is deleted. Default Retain. The ClassRuntime of a
   * package says Retain, because only the package decides.
   */
  readonly deletionPolicy?: DeletionPolicy;
  /** Pauses reconciliation; pods keep running. */
  readonly suspend?: boolean;
}

/** Addons of a class. */
export type Addon = "Odgm";

/**
 * Observed state. Conditions: Ready, FunctionsReady, DataReady, FullyReplicated, NfrObserved and
 * NfrMet; with rules also Protected and RulesWarning; ReplicasApart with several replicas;
 * Converting and RetainedData while true.
 */
export interface ClassRuntimeStatus extends StatusBase {
  /**
   * Fields of the spec that block reconciliation. The owner reports them under its own paths.
   *
   * @maxItems 64
   * @x-kubernetes-list-type atomic
   */
  readonly problems?: readonly FieldProblem[];
  /**
   * The largest failure that the data would survive now, by the replicas that are up. Absent if
   * that is not known, as for data in several sites.
   */
  readonly survives?: SurvivedFailure;
  /** The template that is planned for its pods. */
  readonly template?: Template;
  /**
   * Why this template was chosen.
   *
   * @maxLength 512
   */
  readonly templateReason?: string;
  /**
   * Path at the gateway, with the namespace unless it owns the short address.
   *
   * @maxLength 512
   */
  readonly address?: string;
  /**
   * The functions.
   *
   * @maxItems 64
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly functions?: readonly FunctionStatus[];
  /**
   * Methods of the class's code that every pod offers.
   *
   * @maxItems 64
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly methods?: readonly MethodStatus[];
  /**
   * Identifies the versions of the class's code that serve. Watches are evaluated again when it
   * changes.
   *
   * @maxLength 128
   */
  readonly codeRevision?: string;
  /**
   * The indexes that the pods of its code declare, the oldest first.
   *
   * @maxItems 32
   * @x-kubernetes-list-type atomic
   */
  readonly indexes?: readonly IndexDefinition[];
  /** Set once code with migrations has served. */
  readonly migrations?: MigrationCounts;
  /**
   * Digest of the rules that every gateway has confirmed. Unset until then.
   *
   * @maxLength 64
   */
  readonly confirmedRules?: string;
  /** Summary of the OdgmCollection. */
  readonly collection?: CollectionSummary;
  /** Measurements and what follows from them. */
  readonly nfr?: NfrStatus;
}

/** Lengths of the class's list of migrations. */
export interface MigrationCounts {
  /** In the code that serves. */
  readonly current: Int32;
  /** In any version that has served. The class is not ready while `current` is lower. */
  readonly highest: Int32;
}

/** Asleep: no pods until the next call. Waking: calls wait for the first pod. */
export type SleepState = "Awake" | "Asleep" | "Waking";

/** Workload of a function: a Knative Service, or a Deployment of the operator. */
export type FunctionWorkloadKind = "Knative" | "Deployment";

/** Observed state of a function. */
export interface FunctionStatus {
  /** Its name. */
  readonly name: FunctionName;
  /** Current state. */
  readonly condition?: DeploymentCondition;
  /** Whether all desired pods are ready. */
  readonly ready?: boolean;
  /**
   * Why it is not ready.
   *
   * @maxLength 128
   */
  readonly reason?: string;
  /** Desired number of pods. */
  readonly replicas?: Int32;
  /** Number of ready pods. */
  readonly readyReplicas?: Int32;
  /** Set if it scales to zero. */
  readonly sleep?: SleepState;
  /** Set for provision.knative: the workload that gets the calls. */
  readonly workload?: FunctionWorkloadKind;
  /**
   * Why that workload gets them.
   *
   * @maxLength 512
   */
  readonly workloadReason?: string;
  /** After a switch of workload: since when the former one gets no calls. It is deleted soon. */
  readonly drainStartTime?: Time;
  /**
   * URL at which the function is called.
   *
   * @maxLength 1024
   */
  readonly url?: string;
  /**
   * Human-readable details.
   *
   * @maxLength 1024
   */
  readonly message?: string;
  /** Set while it is Frozen: the protocol of the pods that it keeps. */
  readonly frozenProtocol?: FunctionProtocol;
  /** It went back to its last good version; gone with the next edit. */
  readonly rollback?: FunctionRollback;
  /** Its calls are being compared with those before the last edit. */
  readonly canary?: FunctionCanary;
}

/** The comparison of a new version with the one before. */
export interface FunctionCanary {
  /**
   * Digest of the new version.
   *
   * @maxLength 64
   */
  readonly version: string;
  /** ReplicaSet of the version before. */
  readonly replicaSet: DnsName;
  /** Calls of the version before. */
  readonly baseline: CallBaseline;
  /** Measurements count from this time on. */
  readonly startTime: Time;
  /** Since when the calls look worse. A rollback waits to see whether the old pods suffer too. */
  readonly suspectedTime?: Time;
  /**
   * Methods that failed or were slow in the old pods too. They are not compared with the baseline.
   *
   * @maxItems 256
   * @x-kubernetes-list-type atomic
   */
  readonly excusedMethods?: readonly BindingName[];
  /** When the last old pod was replaced. */
  readonly rolledOutTime?: Time;
  /** Number of migrations of the version before. Default 0. */
  readonly migrations?: Int32;
  /**
   * How calls got worse with a version that has more migrations and is therefore not rolled back.
   * Kept until the next edit.
   *
   * @maxLength 512
   */
  readonly regression?: string;
}

/** Calls in the minute before an edit. */
export interface CallBaseline {
  /** Calls per second. */
  readonly throughputRps: DecimalString;
  /** Share of calls that ended in a system error. */
  readonly failedShare: DecimalString;
  /** Share of calls over the latency goal; absent without one. */
  readonly lateShare?: DecimalString;
  /**
   * Methods of which over 1 % of the calls failed in the five minutes before the edit.
   *
   * @maxItems 256
   * @x-kubernetes-list-type atomic
   */
  readonly failingMethods?: readonly BindingName[];
}

/** Why a function runs its last good version instead of the present one. */
export interface FunctionRollback {
  /**
   * Digest of the version that failed.
   *
   * @maxLength 64
   */
  readonly refused: string;
  /** ReplicaSet of the version that runs. */
  readonly replicaSet: DnsName;
  /** Protocol of the version that runs. */
  readonly protocol?: FunctionProtocol;
  /** Timeout of the version that runs. */
  readonly timeoutMs?: Int32;
  /**
   * How it failed.
   *
   * @maxLength 512
   */
  readonly message: string;
  /**
   * The exceptions in the logs of its pods, with method and source line.
   *
   * @maxLength 1024
   */
  readonly exceptions?: string;
  /** When. */
  readonly time: Time;
}

/** Observed state of the data. */
export interface CollectionSummary {
  /** Name of the OdgmCollection. */
  readonly name: DnsLabel;
  /** Desired number of partitions. */
  readonly partitions?: Int32;
  /** Partitions that serve. */
  readonly readyPartitions?: Int32;
  /** Planned replicas of each partition. `copies` says how many exist. */
  readonly replicas?: Int32;
  /** Planned data pods. */
  readonly nodes?: Int32;
  /** Planned replication protocol. While the condition Converting is true, the data is Basic. */
  readonly shardType?: ShardType;
  /**
   * Copies of the data, as "available/desired".
   *
   * @maxLength 16
   */
  readonly copies?: string;
  /** The rule for object ids that the data has, or that is planned for new data. */
  readonly objectIds?: ObjectIds;
}

/** Measurements and what follows from them. */
export interface NfrStatus {
  /**
   * Measured values.
   *
   * @maxItems 128
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly observed?: readonly NfrObservation[];
  /** Share of all calls of the last five minutes that were answered. Absent below 20 calls. */
  readonly availability?: DecimalString;
  /** The capacity of each stage. Set for a class with a throughput goal. */
  readonly capacity?: NfrCapacity;
  /**
   * The figures from which the capacity is computed.
   *
   * @maxItems 128
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly estimates?: readonly NfrEstimate[];
  /** Set once the class has served spec.requirements.throughputRps. */
  readonly served?: NfrProof;
  /**
   * Values that would meet the requirements.
   *
   * @maxItems 256
   * @x-kubernetes-list-type atomic
   */
  readonly recommended?: readonly NfrDecision[];
  /**
   * Planned values that goals have set. Pods and copies follow them later.
   *
   * @maxItems 256
   * @x-kubernetes-list-type atomic
   */
  readonly applied?: readonly NfrDecision[];
  /**
   * Steps of requests, data replicas and partitions that wait for their turn.
   *
   * @maxItems 256
   * @x-kubernetes-list-type atomic
   */
  readonly pending?: readonly NfrDecision[];
  /**
   * Requests of all pods beside constraints.budget.
   *
   * @maxLength 512
   */
  readonly budget?: string;
  /**
   * Measured value beside its goal, for the function that is furthest from its goals.
   *
   * @maxLength 256
   */
  readonly summary?: string;
  /**
   * Records that enforcement keeps for each function.
   *
   * @maxItems 64
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly memory?: readonly NfrMemory[];
}

/** Records that enforcement keeps for the pods of one function. */
export interface NfrMemory {
  /** Its name. */
  readonly name: FunctionName;
  /** The change that is wanted, and since when. */
  readonly wish?: NfrMark;
  /** Pods and figures before the last step up, until it has proven useful. */
  readonly trial?: NfrMark;
  /** Calls per second of all pods when they last missed a goal, and how many pods there were. */
  readonly limit?: NfrMark;
  /** More pods than these did not help at this load. */
  readonly futile?: NfrMark;
}

/** Pods at a load. */
export interface NfrMark {
  /** Number of pods. */
  readonly pods: Int32;
  /** Since when. */
  readonly time: Time;
  /** Calls per second. */
  readonly throughputRps?: DecimalString;
  /** 95th percentile. */
  readonly latencyMs?: DecimalString;
  /** Stored calls per second, if the delay of background work caused the step. */
  readonly backgroundRps?: DecimalString;
}

/** Measurements of one function or of the data; unknown ones are absent, never zero. */
export interface NfrObservation {
  /** Function, or "collection" for the data. */
  readonly name: BindingName;
  /** Calls per second. */
  readonly throughputRps?: DecimalString;
  /** 95th percentile. */
  readonly latencyMs?: DecimalString;
  /** Share of calls that were answered without a system error. */
  readonly availability?: DecimalString;
  /** Longest time that due background work waited for its start. */
  readonly backgroundDelayMs?: DecimalString;
  /** CPU of all pods. */
  readonly cpuMillicores?: Int64;
  /** Working set of all pods. */
  readonly memoryBytes?: Int64;
  /** When it was measured. */
  readonly time?: Time;
}

/** One number that follows from measurements. */
export interface NfrDecision {
  /** Function, or "collection" for the data. */
  readonly name: BindingName;
  /** Subject of the value. */
  readonly dimension: EnforcementDimension;
  /** Pods, partitions or replicas; millicores; bytes. */
  readonly target: Int64;
  /** The value before this step. */
  readonly previous?: Int64;
  /** Partitions: the data pods that hold them. */
  readonly nodes?: Int32;
  /** Partitions: calls per second that the class answered before this step. */
  readonly throughputRps?: DecimalString;
  /** This step took back a request with which pods did not start. */
  readonly reverted?: boolean;
  /**
   * From which measurements.
   *
   * @maxLength 512
   */
  readonly basis?: string;
  /** Since when. */
  readonly time?: Time;
}
