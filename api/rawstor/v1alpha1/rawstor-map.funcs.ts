// Identifies the kind RawstorMap to the API server.

import { RAWSTOR_GROUP, type KindId } from "../../meta/index.ts";

/** Group, version and names of the kind RawstorMap. */
export const RAWSTOR_MAP = {
  group: RAWSTOR_GROUP,
  version: "v1alpha1",
  kind: "RawstorMap",
  plural: "rawstormaps",
  namespaced: false,
} as const satisfies KindId;
