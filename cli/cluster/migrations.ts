// Keeps `oaas deploy` from replacing a class by a version with fewer migrations, such as the one
// that `git revert` restores.
import type { ClassStatus } from "#api/oaas/v1alpha1/index.ts";
import { removedMigrationsText, RESTORE_MIGRATIONS } from "#api/workload/oaas/classes/code.ts";

import { Problem } from "../problem.ts";

/** Throws Problem if a class has fewer migrations than `served`, the package's status, records. */
export function refuseRemovedMigrations(
  served: readonly ClassStatus[],
  classes: readonly { readonly name: string; readonly migrations?: number }[],
): void {
  const lines = classes.flatMap(({ name, migrations = 0 }) => {
    const highest = served.find((one) => one.name === name)?.migrations ?? 0;
    if (migrations >= highest) return [];
    return `class ${name} ${removedMigrationsText(migrations, highest)}`;
  });
  if (lines.length === 0) return;
  throw new Problem(lines.join("\n"), `${RESTORE_MIGRATIONS}; --force deploys it anyway`);
}
