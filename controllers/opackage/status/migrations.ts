// The migrations that the objects of a class may have been through. `oaas deploy` reads the count
// from the package's status and refuses code that has fewer.

import { wireClassId, type ClassRuntime, type PackageMember } from "#api/oaas/v1alpha1/index.ts";

/** The highest count in any environment; undefined if no migration has served. */
export function servedMigrationsOf(
  runtimes: readonly ClassRuntime[],
  member: PackageMember,
): number | undefined {
  const own = runtimes.filter(({ spec }) => spec.class === wireClassId(member));
  return Math.max(0, ...own.map(({ status }) => status?.migrations?.highest ?? 0)) || undefined;
}
