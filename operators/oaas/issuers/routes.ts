// The issuers in the routing table. Pure.
import { create, equals } from "@bufbuild/protobuf";

import { IssuerRouteSchema, type IssuerRoute } from "#api/gen/oprc-route_pb.ts";
import type { Issuer } from "#api/oaas/v1alpha1/index.ts";
import { conflictOf } from "#controllers/issuer/plan.ts";

/**
 * The cluster's own issuer, then the Issuers that do not claim a built-in name or its URL. Status
 * is ignored: gateways may reach a provider that the operator cannot, or still have its keys.
 */
export function issuerRoutes(
  issuers: readonly Issuer[],
  cluster: IssuerRoute | undefined,
): readonly IssuerRoute[] {
  const declared = issuers
    .filter((issuer) => conflictOf(issuer, cluster?.url) === undefined)
    .map(({ metadata, spec }) =>
      create(IssuerRouteSchema, {
        name: metadata.name ?? "",
        url: spec.url,
        audiences: spec.audienceClaim === undefined ? [...spec.audiences] : [],
        audienceClaim:
          spec.audienceClaim === undefined
            ? undefined
            : { name: spec.audienceClaim, audiences: [...spec.audiences] },
        forwardClaims: spec.forwardClaims && { names: [...spec.forwardClaims] },
        namespaces: [...spec.namespaces],
        discoveryUrl: spec.discoveryUrl ?? "",
        caBundle: spec.caBundle ?? "",
        proxyUrl: spec.proxyUrl ?? "",
        proxyFromEnvironment: spec.proxyFromEnvironment ?? false,
      }),
    );
  return cluster === undefined ? declared : [cluster, ...declared];
}

/** Whether both lists have equal entries in the same order. */
export function sameIssuers(a: readonly IssuerRoute[], b: readonly IssuerRoute[]): boolean {
  return (
    a.length === b.length &&
    a.every((one, i) => b[i] !== undefined && equals(IssuerRouteSchema, one, b[i]))
  );
}
