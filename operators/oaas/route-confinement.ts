// Applies `--restrict-function-urls` to the routing table: tells gateways where they may connect
// for each function, and which functions get no credential. Pure, given the cache.
import { create } from "@bufbuild/protobuf";

import type { ClsRouting, FunctionRoute } from "#api/gen/oprc-route_pb.ts";
import {
  ClsRoutingSchema,
  ConfinementSchema,
  FunctionRouteSchema,
  SiteRouteSchema,
} from "#api/gen/oprc-route_pb.ts";
import { LABELS, MANAGED_BY } from "#api/meta/index.ts";
import type { ClassRuntime, FunctionSpec } from "#api/oaas/v1alpha1/index.ts";
import type { FunctionUrlSettings, UrlScope } from "#controllers/objects/index.ts";
import {
  HAND_MADE_ENDPOINTS,
  judgeFunctionUrl,
  SERVICE_NAME_LABEL,
} from "#controllers/objects/index.ts";
import { KINDS, type Reader } from "#controllers/runtime/index.ts";

/** The watches that {@link urlScopes} needs. */
export const CONFINEMENT_WATCHES = [
  { kind: KINDS.Service, labelSelector: `${LABELS.managedBy}=${MANAGED_BY.oaas}` },
  { kind: KINDS.EndpointSlice, labelSelector: HAND_MADE_ENDPOINTS, metadataOnly: true },
] as const;

/** Returns the scope that limits the function URLs of a class. */
export type UrlScopes = (namespace: string, cls: string) => UrlScope;

/** The scopes as the cache shows them now; undefined without the restriction. */
export function urlScopes(reader: Reader, settings: FunctionUrlSettings): UrlScopes | undefined {
  if (settings.restrictFunctionUrls !== true) return undefined;
  const handMade = new Set(
    reader
      .list(KINDS.EndpointSlice)
      .map(({ metadata: { namespace, labels } }) =>
        [namespace, labels?.[SERVICE_NAME_LABEL]].join(),
      ),
  );
  return (namespace, cls) => ({
    namespace,
    cls,
    hosts: settings.functionHosts ?? [],
    serviceOf: (name) => reader.get(KINDS.Service, { namespace, name }),
    hasHandMadeEndpoints: (name) => handMade.has([namespace, name].join()),
  });
}

/**
 * The route with the confinement of each function decided anew. That includes entries which the
 * table keeps, because a tenant can keep an entry unchanged and edit the Service behind it.
 */
export function withConfinement(route: ClsRouting, scope: UrlScope | undefined): ClsRouting {
  const confined = (fn: FunctionRoute): FunctionRoute => {
    const verdict = scope && fn.url !== "" ? judgeFunctionUrl(fn.url, scope) : undefined;
    const confinement = verdict && create(ConfinementSchema, verdict);
    return confinement === fn.confinement
      ? fn
      : create(FunctionRouteSchema, { ...fn, confinement });
  };
  const sites = route.sites.map((site) =>
    create(SiteRouteSchema, { ...site, functions: site.functions.map(confined) }),
  );
  return create(ClsRoutingSchema, { ...route, functions: route.functions.map(confined), sites });
}

/** The runtime with the default of `staticCredential` that the restriction sets. */
export function withStaticCredentials(
  runtime: ClassRuntime,
  { restrictFunctionUrls }: FunctionUrlSettings,
): ClassRuntime {
  const { spec } = runtime;
  const isStatic = ({ provision }: FunctionSpec): boolean => provision?.staticUrl !== undefined;
  if (restrictFunctionUrls !== true || spec.functions?.some(isStatic) !== true) return runtime;
  const functions = spec.functions.map((fn) =>
    isStatic(fn) ? { ...fn, provision: { staticCredential: false, ...fn.provision } } : fn,
  );
  return { ...runtime, spec: { ...spec, functions } };
}
