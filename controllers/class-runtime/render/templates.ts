// The templates are pure functions from a function's workload to its kube objects. Dev is a single
// pod. Edge survives the loss of a node, with a required spread of pods and a disruption budget.
// Cloud adds autoscaling to Edge.

import type { PodTemplateSpec } from "kubernetes-types/core/v1.js";

import type { ContainerParts, PodSettings } from "#api/oaas/v1alpha1/index.ts";
import { FUNCTION_PORTS, functionGraceSeconds } from "#api/workload/oaas/programs/function.ts";
import { ANNOTATIONS, LABELS, labelValue, MANAGED_BY } from "#api/meta/index.ts";
import type { MetadataInput, Rendered } from "#controllers/objects/index.ts";
import {
  classEgress,
  classServiceSelector,
  deployment,
  horizontalPodAutoscaler,
  networkPolicy,
  podDisruptionBudget,
  podTemplate,
  present,
  service,
  serviceAccount,
  spreadOverNodes,
} from "#controllers/objects/index.ts";

import { AUTOSCALED_CPU, CODE_REQUESTS } from "../plan/goals/requests.ts";
import { isSizedForAutoscaler, type ScalePlan } from "../plan/scale.ts";
import type { ServedTemplate } from "../plan/template.ts";
import {
  functionContainer,
  functionPort,
  functionTolerations,
  functionVolumes,
  portName,
  writesToClaims,
  FUNCTION_CONTAINER,
} from "./container.ts";
import { withSource, type PodSource } from "./code.ts";
import type { FunctionChildKind } from "./names.ts";
import { withScratch } from "./scratch.ts";

/** Everything that a template may use to render one function. */
export interface FunctionWorkload {
  readonly namespace: string;
  readonly nameOf: (kind: FunctionChildKind) => string;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly selector: Readonly<Record<string, string>>;
  readonly parts: ContainerParts;
  /** The settings that all pods of the class share. */
  readonly pods?: PodSettings | undefined;
  /** Source or bundle of a class that the pods compile before they serve it. */
  readonly source?: PodSource | undefined;
  readonly env: Readonly<Record<string, string>>;
  /** The maximum duration of one call. */
  readonly timeoutMs: number;
  readonly scale: ScalePlan;
  /** Pods that the Deployment asks for now; undefined before it exists. */
  readonly liveReplicas: number | undefined;
  /** The template that the Deployment has now. */
  readonly liveTemplate?: PodTemplateSpec | undefined;
  /** An autoscaler, ours or not, is pointed at the Deployment. */
  readonly hasAutoscaler: boolean;
  /** True if the function's autoscaler belongs to the user. */
  readonly hasForeignAutoscaler: boolean;
  readonly nodeSelector: Readonly<Record<string, string>>;
  readonly systemNamespace: string;
  /** The pods get the egress rules of their own traffic. */
  readonly egressRules?: boolean | undefined;
  /** For a class with rules: the collection whose members alone may call from the namespace. */
  readonly onlyCollection?: string | undefined;
}

/** Objects of one function, in no particular order. */
export type TemplateFunction = (workload: FunctionWorkload) => readonly Rendered[];

/** All templates that are served. */
export const TEMPLATES: Readonly<Record<ServedTemplate, TemplateFunction>> = {
  Dev: (workload) => [...basics(workload), pods(workload, { spread: false })],
  Edge: resilient,
  Cloud: resilient,
};

/** Spreads pods over nodes as far as possible, and allows only one eviction at a time. */
function resilient(workload: FunctionWorkload): readonly Rendered[] {
  return [
    ...basics(workload),
    pods(workload, { spread: true }),
    podDisruptionBudget({
      ...metadata(workload, "PodDisruptionBudget"),
      selector: workload.selector,
      maxUnavailable: 1,
    }),
  ];
}

/** The objects of every function: a Service, a policy, an account, and an autoscaler if planned. */
function basics(workload: FunctionWorkload): readonly Rendered[] {
  const { parts, scale } = workload;
  const objects: Rendered[] = [
    service({
      ...metadata(workload, "Service"),
      selector: classServiceSelector(workload.selector),
      ports: [
        {
          name: portName(parts),
          port: FUNCTION_PORTS.service,
          targetPort: functionPort(parts),
          appProtocol: portName(parts) === "grpc" ? "kubernetes.io/h2c" : "http",
        },
      ],
    }),
    networkPolicy({
      ...metadata(workload, "NetworkPolicy"),
      podSelector: workload.selector,
      ingress: [{ from: callers(workload), ports: [functionPort(parts)] }],
      egress: workload.egressRules === true ? classEgress(workload.systemNamespace) : undefined,
    }),
  ];
  // Our account stays beside that of `pods`: the former version needs it if that one is missing.
  if (parts.serviceAccountName === undefined) {
    objects.push(serviceAccount(metadata(workload, "ServiceAccount")));
  }
  if (scale.kind === "autoscaled") {
    objects.push(
      horizontalPodAutoscaler({
        ...metadata(workload, "HorizontalPodAutoscaler"),
        deployment: workload.nameOf("Deployment"),
        container: FUNCTION_CONTAINER,
        minReplicas: scale.min,
        maxReplicas: scale.max,
        targetCpuUtilization: scale.cpuPercent,
      }),
    );
  }
  return objects;
}

/** Allowed callers of a function: the gateway, and the operator's workloads in the namespace. */
function callers(workload: FunctionWorkload): readonly {
  readonly podLabels: Readonly<Record<string, string>>;
  readonly namespace?: string;
}[] {
  const { onlyCollection } = workload;
  const podLabels =
    onlyCollection === undefined
      ? { [LABELS.managedBy]: MANAGED_BY.oaas }
      : { [LABELS.component]: "odgm", [LABELS.instance]: labelValue(onlyCollection) };
  return [
    { podLabels },
    { podLabels: { [LABELS.name]: "gateway" }, namespace: workload.systemNamespace },
  ];
}

function pods(workload: FunctionWorkload, options: { readonly spread: boolean }): Rendered {
  const parts = withRequests(workload);
  const serviceAccountName = parts.serviceAccountName ?? workload.pods?.serviceAccountName;
  const template = podTemplate({
    settings: present({ ...workload.pods, serviceAccountName }),
    labels: workload.labels,
    ...withSource(workload.source, functionContainer(parts, workload.env), functionVolumes(parts)),
    serviceAccountName: workload.nameOf("ServiceAccount"),
    imagePullSecrets: parts.imagePullSecrets?.map(({ name }) => ({ name })),
    nodeSelector: workload.nodeSelector,
    tolerations: functionTolerations(parts),
    topologySpreadConstraints: options.spread
      ? [spreadOverNodes({ selector: workload.selector, mode: "Hard", perRevision: true })]
      : undefined,
    ownsVolumes: writesToClaims(parts),
    terminationGracePeriodSeconds: functionGraceSeconds(workload.timeoutMs),
  });
  return deployment({
    ...metadata(workload, "Deployment"),
    replicas: replicasOf(workload),
    selector: workload.selector,
    template: withScratch(template, workload.liveTemplate),
  });
}

/**
 * The replica count for the Deployment. With an autoscaler, the live count is used. Omitting the
 * field would reset it to 1 while we are its only owner, and writing our own count would fight the
 * autoscaler.
 */
function replicasOf(workload: FunctionWorkload): number {
  const { scale, liveReplicas } = workload;
  const hasAutoscaler = workload.hasAutoscaler || scale.kind === "calls";
  const planned = scale.kind === "fixed" ? scale.replicas : scale.min;
  if (!hasAutoscaler || liveReplicas === undefined) return planned;
  if (scale.kind === "fixed") return liveReplicas;
  return Math.min(Math.max(liveReplicas, scale.min), scale.max);
}

/** The parts with a default request for each resource that has neither a request nor a limit. */
function withRequests({ parts, scale, source }: FunctionWorkload): ContainerParts {
  const { requests, limits } = parts.resources ?? {};
  const defaults = {
    ...(source === undefined ? {} : CODE_REQUESTS),
    ...(isSizedForAutoscaler(scale) ? { cpu: AUTOSCALED_CPU } : {}),
  };
  const missing = Object.entries(defaults).filter(
    ([name]) => requests?.[name] === undefined && limits?.[name] === undefined,
  );
  if (missing.length === 0) return parts;
  const all = { ...requests, ...Object.fromEntries(missing) };
  return { ...parts, resources: { ...parts.resources, requests: all } };
}

function metadata(workload: FunctionWorkload, kind: FunctionChildKind): MetadataInput {
  const { namespace, labels, annotations, scale, hasForeignAutoscaler } = workload;
  const plain = { name: workload.nameOf(kind), namespace, labels, annotations };
  if (scale.kind !== "calls" || hasForeignAutoscaler) return plain;
  if (kind !== "Deployment" && kind !== "Service") return plain;
  // The scaler in operators/oaas/zero works on these two objects alone.
  return {
    ...plain,
    labels: { ...labels, [LABELS.concurrency]: String(scale.concurrency) },
    annotations: {
      ...annotations,
      [ANNOTATIONS.minReplicas]: String(scale.min),
      [ANNOTATIONS.maxReplicas]: String(scale.max),
    },
  };
}
