// Status of an Environment: its nodes as they are now, and the numbers that planning uses.

import type { Node } from "kubernetes-types/core/v1.js";

import { conditions as types, REASONS, type ConditionDraft } from "#api/meta/index.ts";
import type { EnvironmentStatus } from "#api/oaas/v1alpha1/index.ts";
import { ASSUMED_AVAILABILITY, effectiveEnvironment } from "#api/oaas/v1alpha1/index.ts";
import { nonEmptyMap, present, sumQuantities } from "#controllers/objects/index.ts";

import { availabilityOf, computeUptime } from "./status/availability.ts";
import { withRelay } from "./status/relay.ts";
import { remoteStatus } from "./status/remote.ts";
import { rotationConditions } from "./status/rotation.ts";
import type { EnvironmentPlan, ObservedEnvironment, PlatformProgram } from "./plan.ts";

/** Status fields besides conditions and observedGeneration. */
export type EnvironmentFields = Omit<EnvironmentStatus, "observedGeneration" | "conditions">;

/** The fields and conditions of an Environment's status. */
export interface EnvironmentStatusDraft {
  readonly fields: EnvironmentFields;
  readonly conditions: readonly ConditionDraft[];
}

/** Resources that are summed up, if a node has them; devices and huge pages are left out. */
const resources = ["cpu", "ephemeral-storage", "memory", "pods"];

/** Computes the status of the environment. */
export function computeStatus(
  observed: ObservedEnvironment,
  plan: EnvironmentPlan,
  outcome: { readonly kind: "applied" | "refused" | "held" | "failed" | "finalizing" },
  now = new Date(0),
): EnvironmentStatusDraft {
  const { spec, metadata, status } = observed.environment;
  const ready = observed.nodes.filter(isReady);
  const accepted =
    outcome.kind === "applied" ? (metadata.generation ?? 0) : status?.acceptedGeneration;
  if (observed.site !== undefined) {
    const { fields, conditions } = remoteStatus(observed.environment, observed.site);
    const acceptance = accepted === undefined ? {} : { acceptedGeneration: accepted };
    return {
      fields: { ...acceptance, ...fields },
      conditions: withRelay(conditions, observed.relay, { isRemote: true }),
    };
  }
  const uptime =
    spec.availability === undefined
      ? computeUptime(status?.uptime, observed.nodes, now)
      : undefined;
  const measured = uptime && availabilityOf(uptime);
  const source = measured === undefined ? "Assumed" : "Observed";
  const local: readonly ConditionDraft[] = [
    readyCondition(observed, ready.length),
    {
      type: types.REACHABLE,
      status: "True",
      reason: REASONS.Available,
      message: "this cluster",
    },
    operatorCondition(observed, plan),
    ...rotationConditions(observed.rotation),
  ];
  return {
    fields: {
      ...(accepted === undefined ? {} : { acceptedGeneration: accepted }),
      nodes: observed.nodes.length,
      readyNodes: ready.length,
      // Server-side apply turns a map that loses all its keys into null, which the CRD refuses.
      ...present({ allocatable: nonEmptyMap(allocatableOf(ready)) }),
      availability: spec.availability ?? measured ?? ASSUMED_AVAILABILITY,
      availabilitySource: spec.availability === undefined ? source : "Declared",
      ...(uptime === undefined ? {} : { uptime }),
      operator: { version: plan.operatorVersion, ...operatorsReady(observed.platform) },
      defaultTemplate: effectiveEnvironment(spec).defaultTemplate,
      runtimes: observed.runtimes,
    },
    conditions: withRelay(local, observed.relay, { isRemote: false }),
  };
}

function operatorsReady(platform: readonly PlatformProgram[]): { readonly ready?: string } {
  const operators = platform.filter(({ isOperator }) => isOperator);
  if (operators.length === 0) return {};
  const sum = (of: (one: PlatformProgram) => number): number =>
    operators.reduce((total, one) => total + of(one), 0);
  return { ready: `${sum(({ ready }) => ready)}/${sum(({ replicas }) => replicas)}` };
}

/** Names the platform's programs that lack pods; undefined if none does. */
function platformTrouble(platform: readonly PlatformProgram[]): string | undefined {
  const lacking = platform.filter(({ ready, replicas }) => ready < replicas);
  if (lacking.length === 0) return undefined;
  return lacking
    .map(({ name, ready, replicas }) => `${ready} of ${replicas} pods of ${name} are ready`)
    .join(", ");
}

/**
 * The condition OperatorReady. This operator is running, so it is False only if others lack pods.
 */
function operatorCondition(observed: ObservedEnvironment, plan: EnvironmentPlan): ConditionDraft {
  const operators = observed.platform.filter(({ isOperator }) => isOperator);
  const trouble = platformTrouble(operators);
  const works = `version ${plan.operatorVersion} is running`;
  const type = types.OPERATOR_READY;
  if (trouble === undefined) {
    return { type, status: "True", reason: REASONS.Available, message: works };
  }
  const message = `${trouble}; ${works}`;
  return { type, status: "False", reason: REASONS.Degraded, message };
}

function readyCondition(observed: ObservedEnvironment, ready: number): ConditionDraft {
  const type = types.READY;
  if (ready > 0) {
    const cordoned = observed.environment.spec.cordoned === true;
    const message = `${ready} of ${observed.nodes.length} nodes are ready`;
    const also = cordoned ? "; cordoned: nothing new is placed here" : "";
    const trouble = platformTrouble(observed.platform);
    const reason = trouble === undefined ? REASONS.Available : REASONS.Degraded;
    const lacks = trouble === undefined ? "" : `; ${trouble}`;
    return { type, status: "True", reason, message: message + also + lacks };
  }
  if (observed.nodes.length === 0) {
    const message = "no node has the labels of spec.nodeSelector";
    return { type, status: "False", reason: REASONS.NotFound, message };
  }
  const message = `none of ${observed.nodes.length} nodes is ready`;
  return { type, status: "False", reason: REASONS.Degraded, message };
}

/** Whether the node is ready and schedulable. */
export function isReady(node: Node): boolean {
  if (node.spec?.unschedulable === true) return false;
  const condition = node.status?.conditions?.find((c) => c.type === "Ready");
  return condition?.status === "True";
}

function allocatableOf(nodes: readonly Node[]): Record<string, string> {
  return Object.fromEntries(
    resources.flatMap((name) => {
      const amounts = nodes
        .map((node) => node.status?.allocatable?.[name])
        .filter((amount) => amount !== undefined);
      return amounts.length === 0 ? [] : [[name, sumQuantities(amounts)]];
    }),
  );
}
