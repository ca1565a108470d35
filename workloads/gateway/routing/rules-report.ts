import type { RulesReport } from "#api/workload/oaas/access/class-access.ts";

import type { Routes } from "./table.ts";

/**
 * Reports the rules that a gateway with these routes enforces. Returns undefined until the routes
 * are loaded.
 */
export function reportRules(routes: Routes | undefined): RulesReport | undefined {
  if (routes?.loaded !== true) return undefined;
  return { digests: [...routes.all()].flatMap(({ rulesDigest }) => rulesDigest ?? []) };
}
