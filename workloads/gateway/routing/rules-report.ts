import { routeDigest, type RulesReport } from "#api/workload/oaas/access/class-access.ts";

import type { ClassRoute } from "./class-route.ts";
import type { Routes } from "./table.ts";

/** Digests by route, because the operator asks every second, and calls wait for the hashing. */
const DIGESTS = new WeakMap<ClassRoute, string>();

/**
 * Reports the rules that a gateway with these routes enforces, and the classes that it serves.
 * Returns undefined until the routes are loaded.
 */
export function reportRules(routes: Routes | undefined): RulesReport | undefined {
  if (routes?.loaded !== true) return undefined;
  const all = [...routes.all()];
  return {
    digests: all.flatMap(({ rulesDigest }) => rulesDigest ?? []),
    routes: all.filter((one) => !one.disabled).map(digestOf),
  };
}

function digestOf(route: ClassRoute): string {
  const digest = DIGESTS.get(route) ?? routeDigest(route.namespace, route.name);
  DIGESTS.set(route, digest);
  return digest;
}
