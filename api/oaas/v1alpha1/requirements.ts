// Non-functional requirements and their enforcement. Packages and runtimes share these types.

import type { Int32, NamedValue, Quantity, Ratio } from "../../meta/index.ts";

/** Targets of a function. */
export interface FunctionRequirements {
  /** Calls per second. In a deployment it also plans the partitions. */
  readonly throughputRps?: Int32;
  /** 95th percentile of the time of a call. */
  readonly latencyMs?: Int32;
  /** Share of time in which calls are answered, such as "0.999". */
  readonly availability?: Ratio;
  /** Longest time that a due send, alarm, trigger, durable call or workflow waits for its start. */
  readonly backgroundDelayMs?: Int32;
}

/** Limits of a function. */
export interface FunctionConstraints {
  /** Calls that take longer are aborted. */
  readonly hardLatencyMs?: Int32;
  /**
   * Calls of one function at the same time from one data pod, or one gateway if it is stateless;
   * more wait, then are refused. 0: no limit. Default 0.
   */
  readonly maxConcurrency?: Int32;
}

/** Targets of a deployment of a class. */
export interface Requirements extends FunctionRequirements {
  /**
   * Where it is best placed; a preference, not a limit. Not supported in ClassRuntime: it chooses
   * an environment, and a ClassRuntime already names its own.
   */
  readonly locality?: Locality;
}

/** Regions and zones of Environments, best first. */
export interface Locality {
  /**
   * Preferred regions.
   *
   * @maxItems 16
   * @x-kubernetes-list-type atomic
   */
  readonly regions?: readonly PlaceName[];
  /**
   * Preferred zones.
   *
   * @maxItems 16
   * @x-kubernetes-list-type atomic
   */
  readonly zones?: readonly PlaceName[];
}

/**
 * Name of a region, zone or jurisdiction.
 *
 * @pattern ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
 * @maxLength 63
 */
export type PlaceName = string;

/** Limits of a deployment of a class. */
export interface Constraints extends FunctionConstraints {
  /**
   * Maximum pods of one function in one environment, and maximum replicas of data. Goals add no
   * data pods beyond it, or beyond 10 if it is unset.
   *
   * @minimum 1
   * @maximum 1000
   */
  readonly maxReplicas?: Int32;
  /**
   * Maximum total requests of the class's function pods and data pods. Goals and the operator's
   * autoscalers stay within it, and a class whose fewest pods exceed it is refused. The shared pods
   * of a grid are not counted.
   */
  readonly budget?: Budget;
  /**
   * Regions in which data and functions may be; empty: everywhere.
   *
   * @maxItems 32
   * @x-kubernetes-list-type set
   */
  readonly jurisdiction?: readonly PlaceName[];
}

/** A sum of resource requests. */
export interface Budget {
  /** CPU. */
  readonly cpu?: Quantity;
  /** Memory. */
  readonly memory?: Quantity;
  /** Volume claims. */
  readonly storage?: Quantity;
}

/** Whether the operator acts on missed goals. */
export interface Enforcement {
  /** Disabled, Observe (recommend in status), Enforce (act). Default Observe. */
  readonly mode?: EnforcementMode;
  /**
   * With Enforce: the pods for throughputRps run even without load. scale.max, maxReplicas, the
   * budget and scale.min 0 win over it. Default false.
   */
  readonly reserve?: boolean;
  /**
   * Settings that Enforce may change. Default FunctionReplicas. FunctionCpu and FunctionMemory
   * move requests between the spec's value and the limit. DataReplicas and Partitions only rise.
   * Values raised in these four stay in every mode, until the spec asks for as much.
   *
   * @maxItems 5
   * @x-kubernetes-list-type set
   */
  readonly dimensions?: readonly EnforcementDimension[];
  /**
   * How long a recommendation must stand before it is applied. Default 30 to add function pods,
   * else 180.
   *
   * @maximum 86400
   */
  readonly stabilitySeconds?: Int32;
  /**
   * How long after a change nothing changes. Default 0 to add function pods, else 120. A step
   * also waits until the effect of the last one can be measured.
   *
   * @maximum 86400
   */
  readonly cooldownSeconds?: Int32;
  /**
   * Most that one step changes, in percent of the present value, but at least one pod. Default 30
   * to scale down, 100 to scale up.
   *
   * @minimum 1
   * @maximum 1000
   */
  readonly maxDeltaPercent?: Int32;
}

/** Whether the operator acts on missed goals. */
export type EnforcementMode = "Disabled" | "Observe" | "Enforce";

/** Settings that enforcement may change. */
export type EnforcementDimension =
  | "FunctionReplicas"
  | "FunctionCpu"
  | "FunctionMemory"
  | "DataReplicas"
  | "Partitions";

/** OpenTelemetry in functions and data pods. */
export interface Telemetry {
  /** Whether the pods export to the operator's collector. Default: its --trace-all-classes. */
  readonly enabled?: boolean;
  /** Export traces. Default true. */
  readonly traces?: boolean;
  /** Whether a function's own SDK exports metrics (OTEL_METRICS_EXPORTER). Default true. */
  readonly metrics?: boolean;
  /** Whether a function's own SDK exports logs (OTEL_LOGS_EXPORTER). Default false. */
  readonly logs?: boolean;
  /** Share of traces that are kept, decided at the root. Default: the gateway's, else "0.1". */
  readonly samplingRatio?: Ratio;
  /**
   * service.name. Default: class and function.
   *
   * @minLength 1
   * @maxLength 128
   */
  readonly serviceName?: string;
  /**
   * Further resource attributes.
   *
   * @maxItems 32
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly resourceAttributes?: readonly NamedValue[];
  /** Lowest log level of the data pods. Default Info. */
  readonly logLevel?: LogLevel;
}

/** The finest level that is logged. */
export type LogLevel = "Debug" | "Info" | "Warn" | "Error";

/** Whether data is kept when its owner is deleted. Default Retain. */
export type DeletionPolicy = "Retain" | "Delete";

/** Deployment preset. Default: chosen from the requirements, then from the environment. */
export type Template = "Dev" | "Edge" | "Cloud" | "Knative";
