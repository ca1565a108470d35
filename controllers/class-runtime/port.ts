// Where the figures come from on which goals are judged. Reads are from memory; the implementation
// asks Prometheus on its own time and wakes the runtimes that have news.

import type { EnvironmentSpec } from "#api/oaas/v1alpha1/index.ts";
import type { ObjectKey } from "#controllers/runtime/index.ts";

import type { Measured } from "./plan/goals/figures.ts";

/** Whose figures are wanted. */
export interface MeasuredClass {
  readonly namespace: string;
  /** Its wire id. */
  readonly class: string;
  /** Names its Prometheus; undefined if there is no Environment object. */
  readonly environment: EnvironmentSpec | undefined;
}

/** Figures of classes, and whether autoscalers have any. */
export interface GoalsPort {
  /** What was measured last. */
  measured(of: MeasuredClass): Measured;
  /** False if the cluster has no metrics API; true until that is known. */
  hasMetricsApi(): boolean;
  /** Begins to measure; returns how to end. */
  start(wake: (key: ObjectKey) => void): () => void;
}

/** Measures nothing: for tools that only plan. */
export const NOTHING_MEASURED: GoalsPort = {
  measured: () => ({ source: undefined, problem: undefined, figures: undefined }),
  hasMetricsApi: () => true,
  start: () => () => undefined,
};
