// Refuses, in an operator without `--sites`, the site fields of the kinds that a hub renders. The
// controllers of Environment and OPackage refuse their own fields.
import {
  CLASS_RUNTIME,
  ODGM_COLLECTION,
  ODGM_GROUP,
  SITES_PREVIEW,
} from "#api/oaas/v1alpha1/index.ts";
import type { AnyController } from "#controllers/runtime/index.ts";
import { refuseFields } from "#controllers/runtime/index.ts";

const GATED: ReadonlyMap<string, string> = new Map([
  [CLASS_RUNTIME.kind, "spec.collection.group"],
  [ODGM_COLLECTION.kind, "spec.group"],
  [ODGM_GROUP.kind, "spec.sites"],
]);

/** Wraps the controller so that it refuses the field that makes an object part of several sites. */
export function withoutSites(controller: AnyController): AnyController {
  const path = GATED.get(controller.kind.kind);
  return path === undefined ? controller : refuseFields(controller, [path], SITES_PREVIEW);
}
