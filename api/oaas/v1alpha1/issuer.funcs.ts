// Issuer: its identity as a kind.

import type { KindId } from "../../meta/index.ts";
import { OAAS_GROUP } from "../../meta/index.ts";

/** Identity of the kind. The operator also runs in a cluster without its CRD. */
export const ISSUER = {
  group: OAAS_GROUP,
  version: "v1alpha1",
  kind: "Issuer",
  plural: "issuers",
  namespaced: false,
  optional: true,
} as const satisfies KindId;
