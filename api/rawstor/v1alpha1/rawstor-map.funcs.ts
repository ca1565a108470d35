// RawstorMap: its identity as a kind.

import type { KindId } from "../../meta/index.ts";
import { RAWSTOR_GROUP } from "../../meta/index.ts";

/** Identity of the kind. */
export const RAWSTOR_MAP = {
  group: RAWSTOR_GROUP,
  version: "v1alpha1",
  kind: "RawstorMap",
  plural: "rawstormaps",
  namespaced: false,
} as const satisfies KindId;
