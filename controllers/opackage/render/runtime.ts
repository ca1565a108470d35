// The ClassRuntime of one deployment in one environment.

import { ANNOTATIONS, apiVersionOf, LABELS, labelValue, MANAGED_BY } from "#api/meta/index.ts";
import type {
  ClassRuntimeSpec,
  CollectionShape,
  Constraints,
  Enforcement,
  OPackage,
  Requirements,
} from "#api/oaas/v1alpha1/index.ts";
import { CLASS_RUNTIME } from "#api/oaas/v1alpha1/index.ts";
import { metadataOf, nonEmpty, present, type Rendered } from "#controllers/objects/index.ts";

import { dataResourcesOf } from "../plan/data-resources.ts";
import type { DeploymentPlan, RuntimeTarget } from "../plan/deployments.ts";
import { gridName } from "../plan/grids.ts";
import { deployedClass } from "../plan/resolve.ts";

/** A ClassRuntime as it is applied: with spec, without status. */
export interface RenderedRuntime extends Rendered {
  readonly spec: ClassRuntimeSpec;
}

/**
 * Renders one ClassRuntime. A site for which its group has not decided yet keeps its spec, or gets
 * no runtime if it had none.
 */
export function renderRuntime(
  owner: OPackage,
  plan: DeploymentPlan,
  target: RuntimeTarget,
): RenderedRuntime | undefined {
  const isWaiting = plan.group !== undefined && target.orders === undefined;
  const spec = isWaiting ? target.existing?.spec : specOf(owner, plan, target);
  if (spec === undefined) return undefined;
  const { deployment } = plan;
  const correlationId = owner.metadata.annotations?.[ANNOTATIONS.correlationId];
  const planned = (plan.data?.partitions ?? 1) > 1 ? "true" : undefined;
  return {
    apiVersion: apiVersionOf(CLASS_RUNTIME),
    kind: CLASS_RUNTIME.kind,
    metadata: metadataOf({
      name: target.name,
      namespace: owner.metadata.namespace,
      labels: {
        [LABELS.instance]: labelValue(deployment.name),
        [LABELS.managedBy]: MANAGED_BY.oaas,
        [LABELS.partOf]: labelValue(owner.metadata.name ?? ""),
        [LABELS.package]: labelValue(owner.metadata.name ?? ""),
        [LABELS.class]: labelValue(plan.class),
        [LABELS.environment]: labelValue(target.place.name),
      },
      annotations: present({
        [ANNOTATIONS.correlationId]: correlationId,
        [ANNOTATIONS.shortAddressOwner]:
          owner.metadata.annotations?.[ANNOTATIONS.shortAddressOwner],
        [ANNOTATIONS.plannedPartitions]: deployment.partitions === undefined ? planned : "false",
      }),
    }),
    spec,
  };
}

function specOf(owner: OPackage, plan: DeploymentPlan, target: RuntimeTarget): ClassRuntimeSpec {
  const { deployment } = plan;
  return present({
    class: plan.class,
    collection: collectionOf(owner, plan, target),
    constraints: constraintsOf(deployment.constraints),
    deletionPolicy: "Retain" as const,
    disabledFunctions: nonEmpty(target.member?.disabledFunctions),
    durableCalls: owner.spec.durableCalls,
    enforcement: enforcementOf(deployment.enforcement),
    environment: target.place.name,
    functions: nonEmpty(plan.functions.map((fn) => fn.spec)),
    pods: owner.spec.pods,
    requirements: requirementsOf(deployment.requirements),
    resolvedClass:
      plan.resolution &&
      present({
        ...deployedClass(owner.spec, plan.resolution),
        relatedClasses: nonEmpty(plan.related),
      }),
    standbyFunctions: nonEmpty(target.member?.standbyFunctions),
    state: plan.disabled ? ("Disabled" as const) : undefined,
    telemetry: deployment.telemetry,
    templateHint: target.member?.template,
  });
}

function collectionOf(
  owner: OPackage,
  plan: DeploymentPlan,
  { place, orders }: RuntimeTarget,
): CollectionShape {
  const { grid, spreadBy } = plan.deployment;
  return present({
    grid: gridName(owner, grid, place.name),
    group: orders?.group,
    nodes: orders?.nodes,
    options: nonEmpty(plan.deployment.options),
    partitions: plan.data?.partitions,
    placement: grid === undefined && spreadBy !== undefined ? { spreadBy } : undefined,
    replicas: plan.data?.replicas,
    resources: grid === undefined ? dataResourcesOf([plan]) : undefined,
    shardType: plan.data?.shardType,
  });
}

/**
 * The requirements that a runtime can act on. Locality is dropped, as the place is already chosen.
 */
function requirementsOf(given: Requirements | undefined): Requirements | undefined {
  if (given === undefined) return undefined;
  const { locality: _chosen, ...rest } = given;
  return Object.keys(rest).length === 0 ? undefined : rest;
}

function constraintsOf(given: Constraints | undefined): Constraints | undefined {
  return given === undefined || Object.keys(given).length === 0 ? undefined : given;
}

function enforcementOf(given: Enforcement | undefined): Enforcement | undefined {
  return given === undefined || Object.keys(given).length === 0 ? undefined : given;
}
