// Environment: a place where packages can run. Administrators maintain these objects.

import type {
  DecimalString,
  DnsLabel,
  DnsName,
  Int32,
  Int64,
  KubeResource,
  LabelValue,
  Quantity,
  Ratio,
  StatusBase,
  Time,
} from "../../meta/index.ts";

import type { PlaceName, Template } from "./requirements.ts";

/**
 * A place where packages can run: this cluster, a slice of its nodes, or another cluster.
 *
 * @crd {
 *   group: "oaas.io",
 *   version: "v1alpha1",
 *   plural: "environments",
 *   singular: "environment",
 *   shortNames: ["oenv"],
 *   categories: ["oaas"],
 *   scope: "Cluster",
 * }
 * @printcolumns [
 *   {name: "Tier", type: "string", jsonPath: ".spec.tier"},
 *   {name: "Ready", condition: "Ready"},
 *   {name: "Reason", condition: "Ready", field: "reason"},
 *   {name: "Nodes", type: "integer", jsonPath: ".status.readyNodes"},
 *   {name: "Operators", type: "string", jsonPath: ".status.operator.ready"},
 *   {name: "Cordoned", type: "boolean", jsonPath: ".spec.cordoned"},
 *   {name: "Operator", type: "string", jsonPath: ".status.operator.version", priority: 1},
 *   {name: "Availability", type: "string", jsonPath: ".status.availability", priority: 1},
 *   {name: "Message", condition: "Ready", field: "message", priority: 1},
 *   {name: "Age", type: "date", jsonPath: ".metadata.creationTimestamp"}
 * ]
 */
export interface Environment extends KubeResource<EnvironmentSpec, EnvironmentStatus> {
  readonly apiVersion: "oaas.io/v1alpha1";
  readonly kind: "Environment";
}

/**
 * Kind and address of an environment.
 *
 * @x-kubernetes-validations [
 *   {
 *     rule: "!(has(self.nodeSelector) && has(self.kubeconfigSecretRef))",
 *     message: "nodeSelector is for this cluster, kubeconfigSecretRef for another: set at most \
 *       one",
 *     fieldPath: ".kubeconfigSecretRef",
 *   },
 *   {
 *     rule: "!has(self.remoteNamespace) || has(self.kubeconfigSecretRef)",
 *     message: "remoteNamespace needs kubeconfigSecretRef",
 *     fieldPath: ".remoteNamespace",
 *   },
 *   {
 *     rule: "has(self.kubeconfigSecretRef) == has(oldSelf.kubeconfigSecretRef)",
 *     message: "kubeconfigSecretRef cannot be added or removed: an environment does not move \
 *       between clusters; make a new Environment",
 *     fieldPath: ".kubeconfigSecretRef",
 *   },
 * ]
 */
export interface EnvironmentSpec {
  /** Kind of place; suggests a template. Default Cloud. */
  readonly tier?: EnvironmentTier;
  /** Region, for locality and jurisdiction. */
  readonly region?: PlaceName;
  /** Zone, for locality. */
  readonly zone?: PlaceName;
  /**
   * A slice of this cluster: nodes with all these labels. Default: all nodes.
   *
   * @maxProperties 16
   */
  readonly nodeSelector?: { readonly [label: string]: LabelValue };
  /** Another cluster: its credentials. `oaas join` prints what that cluster needs. */
  readonly kubeconfigSecretRef?: KubeconfigSecretRef;
  /**
   * Namespace there for every package. Default: the package's own. Not supported yet: the namespace
   * is part of a class's identity, so it has the same name in every cluster.
   */
  readonly remoteNamespace?: DnsLabel;
  /** host:port of its gateway, shown to callers in the status of packages. */
  readonly gatewayAddress?: HostPort;
  /**
   * host:port at which other clusters reach the relay of its cluster. Needed for classes that span
   * clusters. Environments of one cluster must not name different addresses.
   */
  readonly peerAddress?: HostPort;
  /**
   * Its Prometheus. Default: the operator's flag.
   *
   * @pattern ^https?://[^\s?#@]+$
   * @maxLength 1024
   */
  readonly prometheusUrl?: string;
  /** Credentials, tenant and cluster for queries of that Prometheus. */
  readonly prometheusAccess?: PrometheusAccess;
  /**
   * host:port of Zenoh routers (TCP), in order of preference. The classes of this environment are
   * also served over Zenoh.
   *
   * @maxItems 8
   * @x-kubernetes-list-type atomic
   */
  readonly zenohRouters?: readonly HostPort[];
  /** Template for classes that specify none. Default: by tier. */
  readonly defaultTemplate?: Template;
  /**
   * Share of time in which one of its nodes is available. Default: goals use the observed share,
   * and packages are planned with 0.99.
   */
  readonly availability?: Ratio;
  /** Nothing new is placed here; existing deployments stay. */
  readonly cordoned?: boolean;
  /**
   * Refuses packages and ClassRuntimes without rules (`allow`). Those that already run here keep
   * running unchanged, and stay open until they get rules or are disabled. Default false.
   */
  readonly requireRules?: boolean;
}

/** How to query a Prometheus that needs a login or holds more than this cluster. */
export interface PrometheusAccess {
  /**
   * A Secret in the operator's namespace, labelled `oaas.io/prometheus-login=true`, with `token`,
   * or `username` and `password`, and for a private CA `ca.crt`.
   */
  readonly secretName?: DnsName;
  /**
   * Sent in the header X-Scope-OrgID, as Mimir and Cortex expect.
   *
   * @pattern ^[!-~]+$
   * @maxLength 150
   */
  readonly tenant?: string;
  /** Only series with this label are read. Needed if the server holds several clusters. */
  readonly clusterLabel?: PrometheusLabel;
}

/** A label of series. */
export interface PrometheusLabel {
  /**
   * Its name, such as `cluster`.
   *
   * @pattern ^[a-zA-Z_][a-zA-Z0-9_]*$
   * @maxLength 128
   */
  readonly name: string;
  /**
   * Its value.
   *
   * @minLength 1
   * @maxLength 256
   */
  readonly value: string;
}

/** Kind of place. */
export type EnvironmentTier = "Dev" | "Edge" | "Cloud";

/**
 * A host name or address with a port.
 *
 * @pattern ^(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?):[0-9]{1,5}$
 * @maxLength 260
 */
export type HostPort = string;

/**
 * A Secret in the operator's namespace with a kubeconfig that holds nothing but server, CA and
 * inline credentials.
 */
export interface KubeconfigSecretRef {
  /** Name of the Secret. */
  readonly name: DnsName;
  /**
   * Key in it. Default kubeconfig.
   *
   * @pattern ^[-._a-zA-Z0-9]+$
   * @maxLength 253
   */
  readonly key?: string;
}

/**
 * Observed state of an environment. Conditions: Ready, Reachable, RelayReachable, OperatorReady,
 * Revoked, AuthorityAcknowledged.
 */
export interface EnvironmentStatus extends StatusBase {
  /** Another cluster, as it last described itself. Absent for this cluster. */
  readonly site?: SiteInfo;
  /** Nodes that belong to it. */
  readonly nodes?: Int32;
  /** Nodes that are ready and schedulable. */
  readonly readyNodes?: Int32;
  /**
   * Resources that all pods together may request, by name.
   *
   * @maxProperties 16
   */
  readonly allocatable?: { readonly [resource: string]: Quantity };
  /** Availability of one node: declared, else observed, and assumed during the first day. */
  readonly availability?: DecimalString;
  /** Source of the availability figure. */
  readonly availabilitySource?: "Declared" | "Observed" | "Assumed";
  /** Sums from which the availability is observed. Absent if one is declared. */
  readonly uptime?: NodeUptime;
  /** The operator that works there. */
  readonly operator?: OperatorInfo;
  /** The template used for classes that specify none. */
  readonly defaultTemplate?: Template;
  /** ClassRuntimes placed here. */
  readonly runtimes?: Int32;
}

/** The identity of another cluster. */
export interface SiteInfo {
  /**
   * UID of its namespace kube-system. An Environment stays with the first cluster that it joined.
   *
   * @maxLength 64
   */
  readonly uid: string;
}

/** How long the nodes of an environment were ready. Sums fade out over about a month. */
export interface NodeUptime {
  /** When the sums were last updated. */
  readonly time: Time;
  /** Nodes at that time. */
  readonly nodes: Int32;
  /** Those that were not ready. */
  readonly downNodes: Int32;
  /** Length of the observation. */
  readonly seconds: Int64;
  /** Observed time, summed over all nodes. */
  readonly nodeSeconds: Int64;
  /** The part of it in which they were not ready. */
  readonly downSeconds: Int64;
}

/** An operator. */
export interface OperatorInfo {
  /**
   * Its version.
   *
   * @maxLength 64
   */
  readonly version: string;
  /**
   * Ready and desired pods of the operators, such as `3/4`.
   *
   * @maxLength 32
   */
  readonly ready?: string;
}
