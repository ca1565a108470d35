// One ClassRuntime per deployment and environment, and one OdgmCollection per grid.

import { ANNOTATIONS, apiVersionOf, LABELS, labelValue, MANAGED_BY } from "#api/meta/index.ts";
import type {
  ClassRuntimeSpec,
  CollectionShape,
  Constraints,
  Enforcement,
  OdgmCollectionSpec,
  OPackage,
  Requirements,
} from "#api/oaas/v1alpha1/index.ts";
import {
  CLASS_RUNTIME,
  effectiveDeploymentDeletionPolicy,
  ODGM_COLLECTION,
} from "#api/oaas/v1alpha1/index.ts";
import type { Rendered, RenderedHalt, RenderResult } from "#controllers/objects/index.ts";
import {
  metadataOf,
  nonEmpty,
  present,
  renderHalt,
  sortObjects,
} from "#controllers/objects/index.ts";

import type { PackagePlan } from "./plan.ts";
import type { DeploymentPlan, RuntimeTarget } from "./plan/deployments.ts";
import type { GridPlan } from "./plan/grids.ts";
import { gridName } from "./plan/grids.ts";
import type { ObservedPackage } from "./plan/observed.ts";
import { deployedClass } from "./plan/rules.ts";

/** A ClassRuntime as it is applied: with spec, without status. */
interface RenderedRuntime extends Rendered {
  readonly spec: ClassRuntimeSpec;
}

/** Renders the plan. */
export function render(observed: ObservedPackage, plan: PackagePlan): RenderResult {
  const { halt } = plan;
  if (halt !== undefined) return renderHalt(halt);
  return sortObjects([
    ...plan.deployments.flatMap((deployment) =>
      deployment.runtimes.map((target) => renderRuntime(observed.package, deployment, target)),
    ),
    ...plan.grids.map((grid) => renderGrid(observed.package, grid)),
  ]);
}

/**
 * The children as they are applied. Grids come first, so that new partitions are placed with their
 * new pods. What was read back from a grid is never written over a newer version of it.
 */
export function renderChildren(
  observed: ObservedPackage,
  plan: PackagePlan,
): RenderedHalt | readonly (Rendered | { readonly object: Rendered; readonly basedOn: string })[] {
  const rendered = render(observed, plan);
  if ("refused" in rendered || "held" in rendered) return rendered;
  const grids = plan.grids.map((grid) => {
    const object = renderGrid(observed.package, grid);
    const basedOn = grid.existing?.metadata.resourceVersion;
    return basedOn === undefined ? object : { object, basedOn };
  });
  return [...grids, ...rendered.filter(({ kind }) => kind !== ODGM_COLLECTION.kind)];
}

function renderGrid(
  { metadata }: OPackage,
  { name, environment, spec }: GridPlan,
): Rendered & { readonly spec: OdgmCollectionSpec } {
  return {
    apiVersion: apiVersionOf(ODGM_COLLECTION),
    kind: ODGM_COLLECTION.kind,
    metadata: metadataOf({
      name,
      namespace: metadata.namespace,
      labels: {
        [LABELS.component]: "data",
        [LABELS.managedBy]: MANAGED_BY.oaas,
        [LABELS.partOf]: labelValue(metadata.name ?? ""),
        [LABELS.package]: labelValue(metadata.name ?? ""),
        [LABELS.environment]: labelValue(environment),
      },
      annotations: present({
        [ANNOTATIONS.correlationId]: metadata.annotations?.[ANNOTATIONS.correlationId],
      }),
    }),
    spec,
  };
}

function renderRuntime(
  owner: OPackage,
  plan: DeploymentPlan,
  target: RuntimeTarget,
): RenderedRuntime {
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
        [ANNOTATIONS.plannedPartitions]: deployment.partitions === undefined ? planned : "false",
      }),
    }),
    spec: present({
      class: plan.class,
      collection: collectionOf(plan, gridName(owner, deployment.grid, target.place.name)),
      constraints: constraintsOf(deployment.constraints),
      deletionPolicy: effectiveDeploymentDeletionPolicy(deployment),
      disabledFunctions: nonEmpty(target.member?.disabledFunctions),
      enforcement: enforcementOf(deployment.enforcement),
      environment: target.place.name,
      functions: nonEmpty(plan.functions.map((fn) => fn.spec)),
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
    }),
  };
}

function collectionOf(plan: DeploymentPlan, grid: string | undefined): CollectionShape {
  return present({
    grid,
    options: nonEmpty(plan.deployment.options),
    partitions: plan.data?.partitions,
    replicas: plan.data?.replicas,
    shardType: plan.data?.shardType,
  });
}

/** What a runtime can do something about: the place is chosen already. */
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
