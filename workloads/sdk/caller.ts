// The authenticated caller as functions and classes see it.
import type { Principal } from "#api/workload/oaas/access/principal.ts";

/**
 * The authenticated caller on whose behalf a call runs. The object is frozen, claims included.
 *
 * @interface
 */
export type Caller = Principal;

/** Freezes a principal that no other code holds. */
export function frozenCaller(principal: Principal): Caller {
  freezeDeeply(principal);
  return principal;
}

function freezeDeeply(value: unknown): void {
  if (typeof value !== "object" || value === null) return;
  for (const part of Object.values(Object.freeze(value))) freezeDeeply(part);
}
