// Observes whether the deployments that have no runtime yet would get new data, which alone is
// planned at the rate of methods and with fewer replicas than its goal asks for.
import { LABELS } from "#api/meta/index.ts";
import type { ErasurePort } from "#controllers/erasure/port.ts";
import type { Reader } from "#controllers/runtime/index.ts";

import { plan } from "./plan.ts";
import { runtimesOf } from "./plan/deployments.ts";
import type { ObservedPackage } from "./plan/observed.ts";

/**
 * Adds the traces of earlier data. A runtime that the cache does not show yet is added too, so that
 * the pass after its creation plans the same shape.
 */
export async function withTraces(
  observed: ObservedPackage,
  port: ErasurePort,
  reader: Pick<Reader, "list" | "signal">,
): Promise<ObservedPackage> {
  const { metadata, spec } = observed.package;
  const starting = (spec.deployments ?? [])
    .filter(
      ({ requirements: asked }) => (asked?.throughputRps ?? asked?.availability) !== undefined,
    )
    .filter(({ name, grid }) => grid === undefined && runtimesOf(observed, name).length === 0)
    .map(({ name }) => name);
  if (starting.length === 0 || metadata.deletionTimestamp !== undefined) return observed;
  const { deployments, missing } = plan(observed);
  // A refused package is not skipped, because the traces may be what makes it valid.
  if (spec.suspend === true || missing.length > 0) return observed;
  const names = deployments
    .filter(({ deployment, group }) => starting.includes(deployment.name) && !group)
    .flatMap(({ runtimes }) => runtimes.filter(({ place }) => !place.remote))
    .map(({ name }) => name);
  if (names.length === 0) return observed;
  const traces = [...(await port.traces(metadata.namespace ?? "", names, reader))];
  const uncached = traces
    .filter(([name]) => !observed.runtimes.some((one) => one.metadata.name === name))
    .flatMap(([, { runtime }]) => runtime ?? [])
    .filter((one) => one.metadata.labels?.[LABELS.oaasOwnerUid] === metadata.uid);
  return {
    ...observed,
    runtimes: [...observed.runtimes, ...uncached],
    retained: new Map(traces),
  };
}
