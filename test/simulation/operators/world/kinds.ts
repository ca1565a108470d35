// The kinds that the simulation knows, typed.
import type { KindId } from "#api/meta/index.ts";
import {
  CLASS_RUNTIME,
  ENVIRONMENT,
  ODGM_COLLECTION,
  ODGM_GROUP,
  OPACKAGE,
  type ClassRuntime,
  type Environment,
  type OdgmCollection,
  type OPackage,
} from "#api/oaas/v1alpha1/index.ts";
import { defineKind } from "#controllers/runtime/index.ts";

/** The framework's definition of the kind OPackage. */
export const PACKAGES = defineKind<OPackage>(OPACKAGE);
/** The framework's definition of the kind ClassRuntime. */
export const RUNTIMES = defineKind<ClassRuntime>(CLASS_RUNTIME);
/** The framework's definition of the kind OdgmCollection. */
export const COLLECTIONS = defineKind<OdgmCollection>(ODGM_COLLECTION);
/** The framework's definition of the kind Environment. */
export const ENVIRONMENTS = defineKind<Environment>(ENVIRONMENT);

/** Kinds with a status that our controllers write. */
export const OWN_KINDS: readonly KindId[] = [
  OPACKAGE,
  CLASS_RUNTIME,
  ODGM_COLLECTION,
  ODGM_GROUP,
  ENVIRONMENT,
];

/** The namespace of everything that users make. */
export const NAMESPACE = "shop";
/** The operators' namespace. */
export const SYSTEM_NAMESPACE = "oaas-system";
