// OPackage, the resource that users write: classes, functions and their deployments.

import type {
  DecimalString,
  DnsLabel,
  DnsName,
  Int32,
  Int64,
  KubeResource,
  NamedValue,
  ResourceRequirements,
  StatusBase,
} from "../../meta/index.ts";

import type { CallerSettings } from "./callers.ts";
import type { ClassBody, KeyName } from "./class-spec.ts";
import type { ShardAssignment, ShardType, SiteNumber, SurvivedFailure } from "./collection-spec.ts";
import type { DurableCalls } from "./durable-calls.ts";
import type { Edition } from "./edition.ts";
import type { HostPort } from "./environment.ts";
import type { ClassRef, FunctionName, FunctionSpec } from "./function-spec.ts";
import type { GroupSiteState, SiteLoss } from "./odgm-group.ts";
import type { ClassCode } from "./pod-parts.ts";
import type { PodSettings } from "./pod-settings.ts";
import type {
  Constraints,
  DeletionPolicy,
  Enforcement,
  Requirements,
  Telemetry,
  Template,
} from "./requirements.ts";

/**
 * A package: classes of objects, functions bound to them, and where they are deployed.
 *
 * @crd {
 *   group: "oaas.io",
 *   version: "v1alpha1",
 *   plural: "opackages",
 *   singular: "opackage",
 *   shortNames: ["opkg"],
 *   categories: ["oaas"],
 *   scope: "Namespaced",
 * }
 * @printcolumns [
 *   {name: "Version", type: "string", jsonPath: ".spec.version"},
 *   {name: "Ready", condition: "Ready"},
 *   {name: "Reason", condition: "Ready", field: "reason"},
 *   {name: "Classes", type: "string", jsonPath: ".status.classNames"},
 *   {name: "Deployments", type: "string", jsonPath: ".status.deploymentConditions"},
 *   {name: "Access", condition: "Protected", field: "reason"},
 *   {name: "Calls", condition: "CallsFailing", field: "reason"},
 *   {name: "Goals", condition: "NfrMet", field: "reason"},
 *   {name: "Valid", condition: "Valid", priority: 1},
 *   {name: "Planned", condition: "Planned", priority: 1},
 *   {name: "Survives", type: "string", jsonPath: ".status.survives"},
 *   {name: "Message", condition: "Ready", field: "message", priority: 1},
 *   {name: "Age", type: "date", jsonPath: ".metadata.creationTimestamp"}
 * ]
 * @x-kubernetes-validations [
 *   {
 *     rule: "self.metadata.name.size() <= 63",
 *     message: "metadata.name: at most 63 characters; it is the package part of every wire id",
 *   },
 * ]
 */
export interface OPackage extends KubeResource<OPackageSpec, OPackageStatus> {
  readonly apiVersion: "oaas.io/v1alpha1";
  readonly kind: "OPackage";
}

/**
 * Classes, functions, deployments.
 *
 * @remarks Every release's controller refuses these mistakes too. edition.ts explains `{'q': ...}`.
 * @check [
 *   {
 *     unless: "has(self.suspend) && self.suspend",
 *     each: ["deployments[d].class"],
 *     rule: "it.contains('.') || (has(self.classes) && self.classes.exists(c, c.name == it))",
 *     message: "there is no such class in spec.classes; correct the name, or write package.Class \
 *       for a class of a dependency",
 *   },
 *   {
 *     unless: "has(self.suspend) && self.suspend",
 *     each: ["deployments[d].replicas"],
 *     rule: "it % 2 == 1 || (has(d.shardType) ? d.shardType != 'Raft' : !has(self.classes) || \
 *       !self.classes.exists(c, c.name == d.class && (has(c.consistency) ? c.consistency in \
 *       ['Strong', 'ReadYourWrites'] : has(c.code) && !has(c.parents))))",
 *     message: "Raft needs an odd count of replicas, such as 1, 3 or 5; it also serves classes \
 *       with code or with consistency Strong or ReadYourWrites",
 *   },
 *   {
 *     unless: "has(self.suspend) && self.suspend",
 *     each: ["deployments[d].shardType"],
 *     rule: "it != 'Mst' || !has(self.classes) || !self.classes.exists(c, c.name == d.class && \
 *       (has(c.consistency) ? c.consistency in ['Strong', 'ReadYourWrites'] : has(c.code) && \
 *       !has(c.parents)))",
 *     message: "Mst cannot give consistency Strong or ReadYourWrites, the default of a class with \
 *       code; use Raft, or set consistency None on the class",
 *   },
 *   {
 *     unless: "has(self.suspend) && self.suspend",
 *     each: ["deployments[].dataResources"],
 *     rule: "!has(it.requests) || !has(it.limits) || it.requests.all(k, !(k in it.limits) || \
 *       !isQuantity(string({'q': it.requests[k]}.q)) || \
 *       !isQuantity(string({'q': it.limits[k]}.q)) || \
 *       !quantity(string({'q': it.requests[k]}.q)).isGreaterThan( \
 *       quantity(string({'q': it.limits[k]}.q))))",
 *     message: "a value in requests is more than its limit; lower it, or raise the limit",
 *   },
 * ]
 */
export interface OPackageSpec extends CallerSettings, Edition {
  /**
   * Version of the package, opaque.
   *
   * @minLength 1
   * @maxLength 64
   */
  readonly version?: string;
  /**
   * Free text; not interpreted.
   *
   * @maxLength 1024
   */
  readonly description?: string;
  /**
   * Free text; not interpreted.
   *
   * @maxLength 256
   */
  readonly author?: string;
  /**
   * Keywords; not interpreted.
   *
   * @maxItems 32
   * @x-kubernetes-list-type set
   */
  readonly tags?: readonly Tag[];
  /**
   * Packages of the same namespace whose classes or functions are used here.
   *
   * @maxItems 32
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly dependencies?: readonly PackageDependency[];
  /**
   * Hold: from its first step or nested call, a durable call keeps its object until it ends.
   * Interleave: other calls can change the object between its attempts. A method overrides this
   * with `durable: { hold }`. Default Interleave, with a SpecWarning if there are durable methods.
   */
  readonly durableCalls?: DurableCalls;
  /** Settings of all its runners, functions and data pods, in every environment. */
  readonly pods?: PodSettings;
  /** Disabled: nothing is served, data stays. Default Enabled. */
  readonly state?: EnabledState;
  /** Pauses reconciliation; pods keep running. */
  readonly suspend?: boolean;
  /**
   * The classes.
   *
   * @maxItems 64
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly classes?: readonly OPackageClass[];
  /**
   * The functions.
   *
   * @maxItems 128
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly functions?: readonly FunctionSpec[];
  /**
   * Which class runs where.
   *
   * @maxItems 32
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly deployments?: readonly OPackageDeployment[];
}

/** Whether something is served. */
export type EnabledState = "Enabled" | "Disabled";

/**
 * A word that describes a package.
 *
 * @minLength 1
 * @maxLength 63
 */
export type Tag = string;

/** A package that this one needs. */
export interface PackageDependency {
  /** Its name, in the same namespace. */
  readonly name: DnsLabel;
}

/**
 * A class of objects.
 *
 * @x-kubernetes-validations [
 *   {
 *     rule: "!has(self.stalenessBoundSeconds) || (has(self.consistency) && self.consistency == \
 *       'BoundedStaleness')",
 *     message: "stalenessBoundSeconds belongs to consistency BoundedStaleness",
 *     fieldPath: ".stalenessBoundSeconds",
 *   },
 *   {
 *     rule: "!has(self.consistency) || self.consistency != 'BoundedStaleness' || \
 *       has(self.stalenessBoundSeconds)",
 *     message: "consistency BoundedStaleness needs stalenessBoundSeconds",
 *     fieldPath: ".stalenessBoundSeconds",
 *   },
 *   {
 *     rule: "!has(self.consistency) || self.consistency != 'Strong' || !has(self.persistent) || \
 *       self.persistent",
 *     message: "consistency Strong needs persistent true: term, vote and log are always durable",
 *     fieldPath: ".persistent",
 *   },
 *   {
 *     rule: "!has(self.storage) || !has(self.storage.provider) || self.storage.provider != \
 *       'Memory' || (has(self.persistent) && !self.persistent)",
 *     message: "storage.provider Memory needs persistent false, which is a field of the class, \
 *       not of storage",
 *     fieldPath: ".storage.provider",
 *   },
 * ]
 */
export interface OPackageClass extends ClassBody {
  /**
   * Name, unique in the package. The wire id of the class is "<package>.<name>".
   *
   * @pattern ^[A-Za-z_][A-Za-z0-9_-]*$
   * @maxLength 63
   */
  readonly name: string;
  /**
   * Classes that it inherits from, the nearest first; its own settings win.
   *
   * @maxItems 16
   * @x-kubernetes-list-type atomic
   */
  readonly parents?: readonly ClassRef[];
  /**
   * The class in TypeScript. Its decorated methods can be called without a binding; a binding with
   * a method's name sets access and other options. Consistency defaults to ReadYourWrites, calls on
   * one object run one at a time, and a class that no deployment names is deployed under its name
   * in lower case.
   */
  readonly code?: ClassCode;
  /** Disabled: not served, data stays. Default Enabled. */
  readonly state?: EnabledState;
}

/**
 * Which class runs where.
 *
 * @x-kubernetes-validations [
 *   {
 *     rule: "!(has(self.environments) && has(self.members))",
 *     message: "set environments or members, not both",
 *     fieldPath: ".members",
 *   },
 *   {
 *     rule: "!has(self.availableEnvironments) || !(has(self.environments) || has(self.members))",
 *     message: "availableEnvironments limits automatic placement; leave out environments and \
 *       members",
 *     fieldPath: ".availableEnvironments",
 *   },
 *   {
 *     rule: "!has(self.assignments) || self.assignments.size() == (has(self.partitions) ? \
 *       self.partitions : 1)",
 *     message: "assignments needs one entry per partition (partitions defaults to 1)",
 *     fieldPath: ".assignments",
 *   },
 *   {
 *     rule: "!has(self.replicas) || self.replicas == 1 || !has(self.shardType) || self.shardType \
 *       != 'Basic'",
 *     message: "shardType Basic has one replica; set shardType Raft, which also converts \
 *       existing data",
 *     fieldPath: ".replicas",
 *   },
 * ]
 */
export interface OPackageDeployment {
  /** Name, unique in the package. */
  readonly name: DnsLabel;
  /** The class that is deployed: of this package, or "package.Class". */
  readonly class: ClassRef;
  /**
   * Environments in which it runs, called its sites. New Basic data lives in the first. A site that
   * is removed from the list is drained. One in another cluster needs the operator's flag --sites.
   * Default: chosen by the operator.
   *
   * @minItems 1
   * @maxItems 32
   * @x-kubernetes-list-type set
   */
  readonly environments?: readonly DnsLabel[];
  /**
   * Alternative to environments, with settings for each environment.
   *
   * @minItems 1
   * @maxItems 32
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["id"]
   */
  readonly members?: readonly DeploymentMember[];
  /**
   * Environments that planning may choose from, once. It takes one, or with the operator's flag
   * --sites the fewest that reach requirements.availability. Default: one of the environments of
   * this cluster.
   *
   * @minItems 1
   * @maxItems 64
   * @x-kubernetes-list-type set
   */
  readonly availableEnvironments?: readonly DnsLabel[];
  /**
   * Deployments of this package with the same grid share data pods and volumes. They must agree in
   * environment, shardType and storage.class. Cannot be changed. Default: data pods of its own.
   */
  readonly grid?: DnsLabel;
  /**
   * Partitions of the data. Default: planned from requirements.throughputRps, else 1.
   *
   * @minimum 1
   * @maximum 4096
   */
  readonly partitions?: Int32;
  /**
   * Replicas of each partition, over all sites. Default 1, unless requirements or consistency need
   * more. With several sites, Mst has one per site and Raft has 3 or 5.
   *
   * @minimum 1
   * @maximum 9
   */
  readonly replicas?: Int32;
  /**
   * Replication protocol. Default: by the class's consistency. Setting Raft converts existing Basic
   * data; no other change is possible.
   */
  readonly shardType?: ShardType;
  /**
   * Members of each partition by id: one entry per partition, in their order. It needs several
   * sites. The entries of `environments` have the ids 1, 2 and so on.
   *
   * @maxItems 4096
   * @x-kubernetes-list-type atomic
   */
  readonly assignments?: readonly ShardAssignment[];
  /**
   * Further options of the data pods. The condition SpecWarning lists those that are unknown or
   * have no effect.
   *
   * @maxItems 64
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly options?: readonly NamedValue[];
  /**
   * CPU and memory of each data pod. Values that are left out keep their defaults: requests of 50m
   * and 128Mi, a memory limit of 512Mi, and no CPU limit. The pods of a grid get the largest values
   * that its deployments set. With storage.provider Memory, storage.size is added to the memory.
   */
  readonly dataResources?: ResourceRequirements;
  /**
   * Node label of the failure domains over which data pods and replicas are spread, such as
   * topology.kubernetes.io/zone. They also spread over nodes. In a grid it applies to all classes.
   * Default kubernetes.io/hostname.
   *
   * @maxLength 317
   * @pattern ^([a-z0-9][-a-z0-9.]{0,252}/)?[A-Za-z0-9][-A-Za-z0-9_.]{0,62}$
   */
  readonly spreadBy?: string;
  /** Goals for throughput, latency and availability. */
  readonly requirements?: Requirements;
  /** Limits. */
  readonly constraints?: Constraints;
  /** Whether the operator acts on missed goals. */
  readonly enforcement?: Enforcement;
  /** OpenTelemetry of the functions and data pods. */
  readonly telemetry?: Telemetry;
  /**
   * Whether the data is kept when the package is deleted or the deployment is removed. Default
   * Retain. A removal erases only if the operator has seen Delete in the spec just before it.
   */
  readonly deletionPolicy?: DeletionPolicy;
}

/** One environment of a deployment. */
export interface DeploymentMember {
  /**
   * The number by which `assignments` name it, unique in the deployment.
   *
   * @minimum 1
   */
  readonly id: Int32;
  /** Its environment. */
  readonly environment: DnsLabel;
  /**
   * Maximum number of partition replicas that it holds; -1: no limit. A deployment is refused if
   * its members cannot hold partitions times replicas. Default -1.
   *
   * @asType integer
   * @format int32
   * @minimum -1
   * @maximum 65535
   */
  readonly maxShards?: number;
  /**
   * Whether it must hold a replica of every partition. Default false.
   */
  readonly allPartitions?: boolean;
  /**
   * Functions that are not served there. Among several sites, one that holds Raft replicas cannot
   * disable any, because it may lead.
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
  /** Template in this environment. Default: chosen from the requirements, then by environment. */
  readonly template?: Template;
}

/**
 * Observed state of a package. Conditions: Ready, Valid, Planned, Deployed, Protected and
 * FullyReplicated; ReplicasApart with several replicas; NfrMet with goals; Converting and
 * RetainedData while true.
 */
export interface OPackageStatus extends StatusBase {
  /**
   * The classes as resolved from the spec, also those that do not run.
   *
   * @maxItems 64
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly classes?: readonly ClassStatus[];
  /**
   * The deployments.
   *
   * @maxItems 96
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly deployments?: readonly DeploymentStatus[];
  /**
   * The names of the classes in the spec, separated by commas, for `kubectl get`.
   *
   * @maxLength 4096
   */
  readonly classNames?: string;
  /**
   * The distinct conditions of the deployments, separated by commas, for `kubectl get`.
   *
   * @maxLength 64
   */
  readonly deploymentConditions?: string;
  /** The largest failure that the data of all deployments would survive now, if that is known. */
  readonly survives?: SurvivedFailure;
  /**
   * Objects that the package made.
   *
   * @maxItems 64
   * @x-kubernetes-list-type atomic
   */
  readonly resourceRefs?: readonly ResourceRef[];
  /**
   * ClassRuntimes that the package may have in other clusters. Its deletion waits for them.
   *
   * @maxItems 2048
   * @x-kubernetes-list-type atomic
   */
  readonly remoteRuntimes?: readonly RemoteRuntimeRef[];
  /**
   * The data under deletionPolicy Delete, which the next edit erases if it removes the deployment.
   *
   * @maxItems 2048
   * @x-kubernetes-list-type atomic
   */
  readonly erasable?: readonly Erasable[];
}

/** The data of one deployment in one environment. */
export interface Erasable {
  /** The last generation of the package in which the operator has seen it under Delete. */
  readonly generation: Int64;
  /** Name of the deployment. */
  readonly deployment: DnsLabel;
  /** The environment. */
  readonly environment: DnsLabel;
  /**
   * Wire id of the class.
   *
   * @maxLength 512
   */
  readonly class: string;
}

/** A ClassRuntime in another cluster. */
export interface RemoteRuntimeRef {
  /** Name of its deployment. */
  readonly deployment: DnsLabel;
  /** Its environment. */
  readonly environment: DnsLabel;
  /** Never set: status.erasable has the deployments under Delete. */
  readonly deletionPolicy?: DeletionPolicy;
  /**
   * Its UID, if it holds the only copy of the data. If it disappears, the package is refused until
   * its annotation oaas.io/accept-data-loss has this value.
   *
   * @maxLength 64
   */
  readonly uid?: string;
}

/** A class as resolved. */
export interface ClassStatus {
  /**
   * Its name.
   *
   * @maxLength 63
   */
  readonly name: string;
  /**
   * Inherited members.
   *
   * @maxItems 256
   * @x-kubernetes-list-type atomic
   */
  readonly inherited?: readonly InheritedMember[];
  /**
   * Changes whenever the resolved class does.
   *
   * @maxLength 64
   */
  readonly hash?: string;
  /** The highest number of migrations in a version of its code that has served. */
  readonly migrations?: Int32;
}

/** A member that a class inherits. */
export interface InheritedMember {
  /** Kind of the member. */
  readonly member: "Function" | "Key" | "Reference" | "Trigger" | "Timer" | "Setting";
  /** Its name. */
  readonly name: KeyName;
  /** Wire id of the class that declares it. */
  readonly from: ClassRef;
}

/** Observed state of a deployment. */
export interface DeploymentStatus {
  /** Its name. */
  readonly name: DnsLabel;
  /**
   * True if `spec.deployments` has no entry for this class with code, which then runs with the
   * default settings and no requirements. Absent for a class without code.
   */
  readonly implicit?: boolean;
  /** The worst state among its environments, after failover. */
  readonly condition?: DeploymentCondition;
  /**
   * Human-readable details.
   *
   * @maxLength 1024
   */
  readonly message?: string;
  /**
   * The environments that are planned for it.
   *
   * @maxItems 32
   * @x-kubernetes-list-type atomic
   */
  readonly environments?: readonly DnsLabel[];
  /**
   * Path of its class at the gateway.
   *
   * @maxLength 512
   */
  readonly address?: string;
  /** Planned replicas of each partition. `copies` says how many exist. */
  readonly replicas?: Int32;
  /**
   * Copies of the data, as "available/desired": the serving replicas of the partition that has the
   * fewest, without Raft replicas that lag.
   *
   * @maxLength 16
   */
  readonly copies?: string;
  /**
   * The largest failure that the data would survive now, by the replicas that are up. Absent if
   * that is not known, as for data in several sites.
   */
  readonly survives?: SurvivedFailure;
  /** Planned partitions. Fewer may exist while they are added, or while an edit is refused. */
  readonly partitions?: Int32;
  /** Planned replication protocol. While the condition Converting is true, the data is Basic. */
  readonly shardType?: ShardType;
  /** Planned availability, calculated from `replicas` and the availability of the nodes. */
  readonly plannedAvailability?: DecimalString;
  /**
   * The lower of plannedAvailability and the share of calls that were answered in the last five
   * minutes, if at least 20 were measured. Set only while all planned copies exist and are as far
   * apart as the plan assumes: each on its own node, or in its planned site.
   */
  readonly achievedAvailability?: DecimalString;
  /**
   * Reasons for the planned values, one sentence per decision.
   *
   * @maxItems 16
   * @x-kubernetes-list-type atomic
   */
  readonly why?: readonly Explanation[];
  /**
   * One row per site. Unset for a deployment in one environment of this cluster.
   *
   * @maxItems 32
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["environment"]
   */
  readonly sites?: readonly DeploymentSiteStatus[];
  /**
   * The sites whose permanent loss the class would not survive without a backup.
   *
   * @maxItems 32
   * @x-kubernetes-list-type atomic
   */
  readonly fatalLosses?: readonly DnsLabel[];
}

/** Observed state of a deployment in one environment. */
export interface DeploymentSiteStatus {
  /** The environment. */
  readonly environment: DnsLabel;
  /** Its number in the OdgmGroup, never reused. */
  readonly number?: SiteNumber;
  /** State of its functions and data pods. */
  readonly condition?: DeploymentCondition;
  /**
   * As in the OdgmGroup, with two additions. Unreachable also means that its API server cannot be
   * used. Lost: its data was given up.
   */
  readonly state: GroupSiteState | "Lost";
  /**
   * Cause of the state.
   *
   * @maxLength 1024
   */
  readonly message?: string;
  /** Replicas that are assigned to it, over all partitions, also while they do not serve. */
  readonly replicas?: Int32;
  /** Raft partitions that it leads. */
  readonly leaders?: Int32;
  /** The cost of losing this site for good, as the data is placed now. */
  readonly ifLost?: SiteLoss;
  /** The gatewayAddress of its Environment. */
  readonly gatewayAddress?: HostPort;
}

/**
 * One sentence.
 *
 * @maxLength 512
 */
export type Explanation = string;

/** State of a deployment or function. */
export type DeploymentCondition = "Pending" | "Deploying" | "Running" | "Down" | "Deleted";

/** An object that was made. */
export interface ResourceRef {
  /**
   * Its kind.
   *
   * @maxLength 63
   */
  readonly kind: string;
  /** Its name. */
  readonly name: DnsName;
  /** Its namespace, if not the package's. */
  readonly namespace?: DnsLabel;
  /** The environment, if not this cluster. */
  readonly environment?: DnsLabel;
}
