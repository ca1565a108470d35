// Keeps `oaas deploy` from replacing a class by a version with fewer migrations, such as the one
// that `git revert` restores. The class's new pods refuse that too, unless the deploy is forced.
import type { ClassStatus } from "#api/oaas/v1alpha1/index.ts";
import { removedMigrationsText, RESTORE_MIGRATIONS } from "#api/workload/oaas/classes/code.ts";
import { RUNNER_ENV } from "#api/workload/oaas/programs/runner.ts";

import { Problem } from "../problem.ts";
import type { PackageObject } from "./package-object.ts";

/**
 * Throws Problem if a class has fewer migrations than `served`, the package's status, records.
 * With `force`, returns the document with the variable that lets the pods of such a class start.
 */
export function guardMigrations(
  document: PackageObject,
  served: readonly ClassStatus[],
  options: {
    readonly classes: readonly { readonly name: string; readonly migrations?: number }[];
    readonly force: boolean;
  },
): PackageObject {
  const lacking = options.classes.flatMap(({ name, migrations = 0 }) => {
    const highest = served.find((one) => one.name === name)?.migrations ?? 0;
    return migrations < highest ? { name, text: removedMigrationsText(migrations, highest) } : [];
  });
  if (lacking.length === 0) return document;
  if (!options.force) {
    const lines = lacking.map(({ name, text }) => `class ${name} ${text}`);
    throw new Problem(lines.join("\n"), `${RESTORE_MIGRATIONS}; --force deploys it anyway`);
  }
  const classes = (document.spec?.classes ?? []).map((cls) => {
    if (!lacking.some(({ name }) => name === cls.name)) return cls;
    const others = (cls.code?.env ?? []).filter(({ name }) => name !== RUNNER_ENV.migrationsMin);
    const env = [...others, { name: RUNNER_ENV.migrationsMin, value: "0" }];
    return { ...cls, code: { ...cls.code, env } };
  });
  return { ...document, spec: { ...document.spec, classes } };
}
