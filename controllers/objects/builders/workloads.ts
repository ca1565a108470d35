// Deployments and StatefulSets.
import type { Deployment, StatefulSet } from "kubernetes-types/apps/v1.js";
import type { PersistentVolumeClaim, PodTemplateSpec } from "kubernetes-types/core/v1.js";

import { nonEmpty, nonEmptyMap, present } from "../present.ts";
import { metadataOf, type MetadataInput, type Rendered } from "./rendered.ts";

/** After this long without progress, the status reports that manual intervention is needed. */
export const PROGRESS_DEADLINE_SECONDS = 120;

/** Input of {@link deployment}. */
export interface DeploymentInput extends MetadataInput {
  /** The number of pods; absent if another field manager, such as an autoscaler, owns it. */
  readonly replicas?: number | undefined;
  /** The pod selector, which cannot be changed after creation. */
  readonly selector: Readonly<Record<string, string>>;
  readonly template: PodTemplateSpec;
  /** Default {@link PROGRESS_DEADLINE_SECONDS}. */
  readonly progressDeadlineSeconds?: number | undefined;
}

/** A Deployment that rolls one pod at a time without ever going below its count. */
export function deployment(input: DeploymentInput): Rendered<Deployment> {
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: metadataOf(input),
    spec: present({
      progressDeadlineSeconds: input.progressDeadlineSeconds ?? PROGRESS_DEADLINE_SECONDS,
      replicas: input.replicas,
      revisionHistoryLimit: 3,
      selector: { matchLabels: nonEmptyMap(input.selector) ?? {} },
      strategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }, type: "RollingUpdate" },
      template: input.template,
    }),
  };
}

/** Input of {@link statefulSet}. */
export interface StatefulSetInput extends MetadataInput {
  readonly replicas: number;
  /** Ordinal of the first pod. Default 0. */
  readonly firstOrdinal?: number | undefined;
  /** Name of the headless Service. */
  readonly serviceName: string;
  /** The pod selector, which cannot be changed after creation. */
  readonly selector: Readonly<Record<string, string>>;
  readonly template: PodTemplateSpec;
  readonly volumeClaimTemplates?: readonly PersistentVolumeClaim[] | undefined;
  readonly podManagementPolicy: "Parallel" | "OrderedReady";
  /**
   * With OnDelete, the operator restarts the pods itself, each one after the others have caught up.
   */
  readonly updateStrategy: "OnDelete" | "RollingUpdate";
}

/** Builds a StatefulSet. Its claims outlive it, and its scaling down. */
export function statefulSet(input: StatefulSetInput): Rendered<StatefulSet> {
  const { firstOrdinal: start = 0 } = input;
  return {
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    metadata: metadataOf(input),
    spec: present({
      ordinals: start === 0 ? undefined : { start },
      persistentVolumeClaimRetentionPolicy: { whenDeleted: "Retain", whenScaled: "Retain" },
      podManagementPolicy: input.podManagementPolicy,
      replicas: input.replicas,
      revisionHistoryLimit: 3,
      selector: { matchLabels: nonEmptyMap(input.selector) ?? {} },
      serviceName: input.serviceName,
      template: input.template,
      updateStrategy: { type: input.updateStrategy },
      volumeClaimTemplates: nonEmpty(input.volumeClaimTemplates),
    }),
  };
}
