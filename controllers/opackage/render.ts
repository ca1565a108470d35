// Renders the children of a package in this cluster: one ClassRuntime per deployment and
// environment, one OdgmGroup per deployment with several sites, and one OdgmCollection per grid. A
// package that uses other clusters also has an anchor: an empty ConfigMap that shows whether a
// deletion orphans.

import { ANNOTATIONS, apiVersionOf, LABELS, labelValue, MANAGED_BY } from "#api/meta/index.ts";
import type { OdgmCollectionSpec, OdgmGroupSpec, OPackage } from "#api/oaas/v1alpha1/index.ts";
import { ODGM_COLLECTION, ODGM_GROUP } from "#api/oaas/v1alpha1/index.ts";
import type { Rendered, RenderedHalt, RenderResult } from "#controllers/objects/index.ts";
import { metadataOf, present, renderHalt, sortObjects } from "#controllers/objects/index.ts";

import type { PackagePlan } from "./plan.ts";
import type { DeploymentPlan } from "./plan/deployments.ts";
import type { GridPlan } from "./plan/grids.ts";
import { anchorName, packageKeyOf } from "./plan/names.ts";
import { usesRemotes, type ObservedPackage } from "./plan/observed.ts";
import { renderRuntime } from "./render/runtime.ts";

type Child =
  | Rendered
  | { readonly object: Rendered; readonly basedOn: string }
  | { readonly object: Rendered; readonly adopt: true };

/** Renders the child objects that the plan asks for. */
export function render(observed: ObservedPackage, plan: PackagePlan): RenderResult {
  const { halt } = plan;
  if (halt !== undefined) return renderHalt(halt);
  return sortObjects([
    ...plan.deployments.flatMap((deployment) =>
      deployment.runtimes
        .filter(({ place }) => !place.remote)
        .flatMap((target) => renderRuntime(observed.package, deployment, target) ?? []),
    ),
    ...plan.deployments.flatMap((deployment) => renderGroup(observed.package, deployment) ?? []),
    ...plan.grids.map((grid) => renderGrid(observed.package, grid)),
    ...(usesRemotes(observed) ? [renderAnchor(observed)] : []),
  ]);
}

/**
 * The children as they are applied. Grids come first, so that new partitions are placed with their
 * new pods. Values copied from a live grid never overwrite a newer version of it. A runtime that a
 * former hub has written to this cluster is adopted.
 */
export function renderChildren(
  observed: ObservedPackage,
  plan: PackagePlan,
): RenderedHalt | readonly Child[] {
  const rendered = render(observed, plan);
  if ("refused" in rendered || "held" in rendered) return rendered;
  const grids = plan.grids.map((grid) => {
    const object = renderGrid(observed.package, grid);
    const basedOn = grid.existing?.metadata.resourceVersion;
    return basedOn === undefined ? object : { object, basedOn };
  });
  const isInherited = (object: Rendered): boolean =>
    observed.runtimes.some(
      ({ kind, metadata }) =>
        kind === object.kind &&
        metadata.name === object.metadata.name &&
        metadata.labels?.[LABELS.remotePackage] !== undefined,
    );
  const others = rendered
    .filter(({ kind }) => kind !== ODGM_COLLECTION.kind)
    .map((object): Child => (isInherited(object) ? { object, adopt: true } : object));
  return [...grids, ...others];
}

function renderAnchor(observed: ObservedPackage): Rendered {
  const key = packageKeyOf(observed);
  const labels = {
    [LABELS.managedBy]: MANAGED_BY.oaas,
    [LABELS.partOf]: labelValue(key.package),
    [LABELS.package]: labelValue(key.package),
  };
  const metadata = metadataOf({ name: anchorName(key), namespace: key.namespace, labels });
  return { apiVersion: "v1", kind: "ConfigMap", metadata };
}

function renderGroup(
  { metadata }: OPackage,
  { group, deployment, class: cls }: DeploymentPlan,
): (Rendered & { readonly spec: OdgmGroupSpec }) | undefined {
  if (group === undefined) return undefined;
  return {
    apiVersion: apiVersionOf(ODGM_GROUP),
    kind: ODGM_GROUP.kind,
    metadata: metadataOf({
      name: group.name,
      namespace: metadata.namespace,
      labels: {
        [LABELS.instance]: labelValue(deployment.name),
        [LABELS.managedBy]: MANAGED_BY.oaas,
        [LABELS.partOf]: labelValue(metadata.name ?? ""),
        [LABELS.package]: labelValue(metadata.name ?? ""),
        [LABELS.class]: labelValue(cls),
      },
      annotations: present({
        [ANNOTATIONS.correlationId]: metadata.annotations?.[ANNOTATIONS.correlationId],
      }),
    }),
    spec: group.spec,
  };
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
