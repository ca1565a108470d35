// The controller's ports to the world outside Kubernetes: figures for goals, the CA, and the rules
// that gateways hold. Reads come from memory; the implementations poll, and wake the runtimes on a
// change.

import type { EnvironmentSpec } from "#api/oaas/v1alpha1/index.ts";
import type { ObjectKey } from "#controllers/runtime/index.ts";

import type { Measured } from "./plan/goals/figures.ts";
import type { GatewayFaults, SeenGateway } from "./plan/observed.ts";

/** The class whose figures are requested. */
export interface MeasuredClass {
  readonly namespace: string;
  /** The class's wire id. */
  readonly class: string;
  /** Names its Prometheus; undefined if there is no Environment object. */
  readonly environment: EnvironmentSpec | undefined;
}

/** Provides the metrics of classes, and tells whether autoscalers have metrics. */
export interface GoalsPort {
  /** The latest measurements of a class. */
  measured(of: MeasuredClass): Measured;
  /** Whether the cluster has a metrics API; true until the answer is known. */
  hasMetricsApi(): boolean;
  /** Starts collecting metrics. Returns a function that stops it. */
  start(wake: (key: ObjectKey) => void): () => void;
}

/** A port without metrics, for tools that only plan. */
export const NOTHING_MEASURED: GoalsPort = {
  measured: () => ({ source: undefined, problem: undefined, figures: undefined }),
  hasMetricsApi: () => true,
  start: () => () => undefined,
};

/** The port that supplies the CA and the gateways' reports of their rules, routes and runs. */
export interface RulesPort {
  /** Trust domain of the certificates that sign credentials. */
  readonly clusterUid: string;
  /** PEM of the authorities that are trusted now; undefined until the CA is known. */
  caBundle(): string | undefined;
  /** The gateway pods that may serve calls; undefined until they are known. */
  gateways(): readonly SeenGateway[] | undefined;
  /** Why a gateway may not route this class yet. Absent from a port that asks no gateways. */
  missingRoute?(namespace: string, cls: string): string | undefined;
  /** The faults of the class's stateless calls. Absent from a port that asks no gateways. */
  gatewayFaults?(namespace: string, cls: string): GatewayFaults;
  /**
   * Starts requeueing the runtimes that a change of the CA or of the gateways concerns. Returns a
   * function that stops it.
   */
  start(wake: (key: ObjectKey) => void): () => void;
}

/** A port that knows no CA and no gateway, for tools that only plan. */
export function offlineRules(clusterUid = ""): RulesPort {
  return {
    clusterUid,
    caBundle: () => undefined,
    gateways: () => undefined,
    start: () => () => undefined,
  };
}
