// Identifies the kind Issuer to the API server.

import { OAAS_GROUP, type KindId } from "../../meta/index.ts";

/**
 * Group, version and names of the kind Issuer. The operator also runs in a cluster without its CRD.
 */
export const ISSUER = {
  group: OAAS_GROUP,
  version: "v1alpha1",
  kind: "Issuer",
  plural: "issuers",
  namespaced: false,
  optional: true,
} as const satisfies KindId;
