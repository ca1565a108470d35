// An Environment has nothing to create: it is described and watched.

import type { Environment } from "#api/oaas/v1alpha1/index.ts";
import type { Node } from "kubernetes-types/core/v1.js";

import type { ObservedSite } from "./plan/site.ts";

/** All reads of one pass. */
export interface ObservedEnvironment {
  readonly environment: Environment;
  /** Nodes with all labels of the environment's nodeSelector. */
  readonly nodes: readonly Node[];
  /** ClassRuntimes placed here. */
  readonly runtimes: number;
  /** The programs of the platform itself: operators and gateways. */
  readonly platform: readonly PlatformProgram[];
  /** Only for another cluster, which is then described by nothing else here. */
  readonly site?: ObservedSite | undefined;
  /** An older Environment of the same cluster that names another peerAddress. */
  readonly rival?: Environment | undefined;
}

/** One Deployment of the platform. */
export interface PlatformProgram {
  readonly name: string;
  readonly isOperator: boolean;
  readonly replicas: number;
  readonly ready: number;
}

/** Settings of the operator that this controller needs. */
export interface EnvironmentDefaults {
  /** Version of the operator that is running. */
  readonly operatorVersion: string;
}

/** What status needs besides the observations. */
export interface EnvironmentPlan {
  readonly operatorVersion: string;
}

/** Decides. */
export function plan(
  _observed: ObservedEnvironment,
  _now: Date,
  defaults: EnvironmentDefaults,
): EnvironmentPlan {
  return {
    operatorVersion: defaults.operatorVersion,
  };
}
