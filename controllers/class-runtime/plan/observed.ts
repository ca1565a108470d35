// The observation of a pass over a ClassRuntime, and the plan for each function.

import type { Deployment, ReplicaSet } from "kubernetes-types/apps/v1.js";
import type { Pod, PodTemplateSpec, Service } from "kubernetes-types/core/v1.js";

import type {
  ClassRuntime,
  Environment,
  FailingFunction,
  FunctionProtocol,
  FunctionSpec,
  FunctionWorkloadKind,
  OdgmCollection,
  SleepState,
} from "#api/oaas/v1alpha1/index.ts";
import type { ClassAddress } from "#api/workload/oaas/classes/class-address.ts";
import type { StampedData, Stored } from "#controllers/objects/index.ts";
import type { PodAllowance } from "#controllers/objects/index.ts";

import type { CanaryPlan } from "./canary.ts";
import type { Measured } from "./goals/figures.ts";
import type { KnativeService } from "./knative-service.ts";
import type { RollbackPlan } from "./rollback.ts";
import type { ScaleBounds, ScalePlan } from "./scale.ts";

/** The runtime's environment. `implied` is `default` when no object of that name exists. */
export type ObservedEnvironment =
  | { readonly kind: "found"; readonly environment: Environment }
  | { readonly kind: "implied" }
  | { readonly kind: "missing" };

/** A gateway pod and the rules that it reports. */
export interface SeenGateway {
  readonly name: string;
  /** Digests of the rules in its last report; undefined if it has not reported. */
  readonly digests: ReadonlySet<string> | undefined;
}

/** The faults of the calls that gateways make straight to functions; unknown until they report. */
export type GatewayFaults = readonly (FailingFunction | GatewayOverload)[] | "unknown";

/** A function whose calls a gateway sheds. That is no fault of a version. */
export interface GatewayOverload {
  readonly reason: "Overloaded";
  readonly revision?: undefined;
  readonly message: string;
}

/** Another runtime or collection of the same package and namespace. Its calls skip the rules. */
export interface Sibling {
  /** The sibling's kind and name, for messages. */
  readonly name: string;
  readonly hasRules: boolean;
  /** A runtime that is not updated together with this one: of another OPackage, or hand-written. */
  readonly isIndependent: boolean;
}

/** The observations that are made only for a class with rules. */
export interface ObservedRules {
  readonly clusterUid: string;
  /** PEM of the trusted authorities; undefined before the first CA exists. */
  readonly caBundle: string | undefined;
  readonly gateways: readonly SeenGateway[] | undefined;
}

/** Gives an existing ConfigMap the present CA bundle, while the runtime renders no children. */
export interface RenewCa {
  readonly kind: "renew-ca";
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly caBundle: string;
}

/** The metadata of a ConfigMap with a part of a bundle. */
export interface SeenPart {
  readonly uid: string;
  /** The ConfigMap's resourceVersion. */
  readonly version: string;
  /** Digest of the bundle that it claims to belong to. */
  readonly sha256: string | undefined;
}

/** The metadata of the operator's copy of a part. */
export interface SeenCopy {
  readonly name: string;
  readonly uid: string;
  /** Digest of the compressed bundle that it was cut from. */
  readonly gzipSha256: string | undefined;
  readonly isTerminating: boolean;
}

/** The observed parts, copies and verification results of a runtime's bundles. */
export interface ObservedBundles {
  /** The parts that the spec names and that exist, by name. */
  readonly parts: ReadonlyMap<string, SeenPart>;
  /** The copies of all versions. */
  readonly copies: readonly SeenCopy[];
  /** Why parts failed verification, by `bundleStateOf`. */
  readonly rejections: ReadonlyMap<string, string>;
}

/** The observations that are made only under `--restrict-function-urls`. */
export interface ObservedRestriction {
  /** The entries of `--function-hosts`. */
  readonly hosts: readonly string[];
  /** Names of the Services in the namespace that have hand-made EndpointSlices. */
  readonly handMadeEndpoints: ReadonlySet<string>;
}

/** All state that one reconcile pass has read. */
export interface ObservedRuntime {
  readonly runtime: ClassRuntime;
  readonly environment: ObservedEnvironment;
  /** The pod settings that tenants may use; all if undefined. */
  readonly allowedPodSettings?: PodAllowance | undefined;
  /** `namespace/name` of the runtime that claimed the class before this one, if any. */
  readonly claimedBy: string | undefined;
  /** The owner of the short address of the class; undefined until it is on record. */
  readonly address?: ClassAddress | undefined;
  /** The runtime's own Deployments, by name. */
  readonly deployments: ReadonlyMap<string, Deployment>;
  /** The runtime's own Services, by name. */
  readonly services?: ReadonlyMap<string, Service>;
  /** The runtime's own Knative Services, by name. */
  readonly knativeServices?: ReadonlyMap<string, KnativeService>;
  /** The cluster serves the API of Knative Serving. */
  readonly hasKnativeApi?: boolean;
  /** The pods of the runtime's functions, in any order. */
  readonly pods: readonly Pod[];
  /** Versions of its Deployments, in any order. */
  readonly replicaSets?: readonly ReplicaSet[];
  /** Names of Deployments in the namespace that an autoscaler, ours or not, is pointed at. */
  readonly autoscaled: ReadonlySet<string>;
  readonly collection: OdgmCollection | undefined;
  /** The OdgmCollection whose pods it shares. */
  readonly grid?: OdgmCollection | undefined;
  /** The data of the ConfigMap that records values raised by goals; undefined if there is none. */
  readonly goalsRecord?: Readonly<Record<string, string>> | undefined;
  /** That record as it is stored. */
  readonly storedGoals?: Stored | undefined;
  /** The data of a runtime that is being deleted. */
  readonly stamped?: readonly StampedData[];
  /** Sources of its code that lie in ConfigMaps, as {@link sourceKey} names them. */
  readonly sources?: ReadonlyMap<string, string>;
  readonly bundles?: ObservedBundles;
  /** The exceptions that were read for the recorded rollback of each function, by its name. */
  readonly exceptions?: ReadonlyMap<string, string | undefined>;
  /** The members of `autoscaled` whose autoscaler the operator does not own. */
  readonly foreignAutoscaled?: ReadonlySet<string>;
  /** The figures of the class's calls and pods; undefined if nothing is measured here. */
  readonly measured?: Measured | undefined;
  /** Whether the cluster has a metrics API. Without it, autoscalers cannot see the cpu of pods. */
  readonly hasMetricsApi?: boolean;
  readonly siblings?: readonly Sibling[];
  readonly rules?: ObservedRules | undefined;
  /** Set if the running functions have an outdated CA, even if the present spec has no rules. */
  readonly caRenewal?: RenewCa | undefined;
  /** Why a gateway may not route the class yet. */
  readonly missingRoute?: string | undefined;
  /** True if its data has an identity record, which retained data keeps. */
  readonly hasIdentity?: boolean;
  /** The number of gateway pods; undefined until it is known. */
  readonly gatewayCount?: number | undefined;
  readonly gatewayFaults?: GatewayFaults | undefined;
  readonly restriction?: ObservedRestriction | undefined;
}

/** The part of a function's plan that scaling to zero adds. */
export interface SleepPlan {
  readonly idleSeconds: number;
  readonly state: SleepState;
  /** The mark of the closed Service; undefined while the Service is open. */
  readonly closedAt: string | undefined;
  /** Digest of the spec and source that are applied to the Deployment. */
  readonly edit: string;
  /** True if the function was edited while scaled to zero, and the Deployment lacks that edit. */
  readonly isOutdated: boolean;
  /** The old version's pod template, kept until the Deployment has begun to start a pod. */
  readonly template: PodTemplateSpec | undefined;
}

/** The part of a function's plan that `provision.knative`, or a Knative Service, adds. */
export interface KnativePlan {
  readonly wanted: FunctionWorkloadKind;
  /** Why that workload is wanted. */
  readonly reason: string;
  /** The workload that the routes name. It differs from `wanted` until that one is ready. */
  readonly serving: FunctionWorkloadKind;
  /** True if the Knative Service should exist. The Deployment should if the plan has a `scale`. */
  readonly hasService: boolean;
  /** The Knative Service as it was seen. */
  readonly live: KnativeService | undefined;
  /** The time since which no route names the former workload; undefined if there is none. */
  readonly drainStartTime: string | undefined;
}

/** The plan of one function: its address and its workload. */
export interface FunctionPlan {
  readonly spec: FunctionSpec;
  /** Whether the function is served. If not, it has no pods and its routes are disabled. */
  readonly served: boolean;
  /** If true, only one replica of a partition calls the function at a time. */
  readonly standby: boolean;
  /** The function's URL; undefined if it has neither a workload nor an address. */
  readonly url: string | undefined;
  /** The field `external` of its routes: true withholds the credential of the class. */
  readonly external?: boolean | undefined;
  /** Why the gateway refuses its calls, with the field and the fix. */
  readonly urlRefusal?: string | undefined;
  /** The scaling plan; undefined if the function has no Deployment. */
  readonly scale: ScalePlan | undefined;
  /**
   * The Knative plan; set if the function has `provision.knative` or still has a Knative Service.
   */
  readonly knative?: KnativePlan | undefined;
  /** The range within which goals may change the number of pods; undefined if they may not. */
  readonly bounds?: ScaleBounds | undefined;
  /** The present version is being compared with the one before. */
  readonly canary?: CanaryPlan | undefined;
  /** The version that runs instead of the present one, if the function is rolled back. */
  readonly rollback?: RollbackPlan | undefined;
  /** How the present version failed, if its migrations forbid a rollback. */
  readonly blockedRollback?: string | undefined;
  /** True if the source or bundle cannot be used yet, so the Deployment keeps its current pods. */
  readonly awaitsCode?: boolean;
  /** True if the function's state is Frozen, so its Deployment keeps its template and count. */
  readonly isFrozen?: boolean;
  /**
   * The template of the previous version; set if the function was frozen while a canary was held.
   */
  readonly frozenTemplate?: PodTemplateSpec | undefined;
  /** The plan for scaling to zero; undefined if the function does not scale to zero. */
  readonly sleep?: SleepPlan | undefined;
  /** The timeout of one call, capped by the hard limits. */
  readonly timeoutMs: number;
  /** Maximum concurrent calls from one caller; 0 means no limit. */
  readonly maxConcurrency: number;
  readonly protocol: FunctionProtocol;
}
