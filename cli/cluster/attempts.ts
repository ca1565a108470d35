// The operator keeps a failed version stopped until its spec is edited, and correcting a Secret
// does not edit the spec. So `oaas deploy` makes an edit: it counts its attempts in an environment
// variable of the failed class. This also replaces pods that still have the Secret's old values,
// and works with every release of the operator.
import { conditions, REASONS } from "#api/meta/index.ts";
import type { OPackageClass } from "#api/oaas/v1alpha1/index.ts";

import { deploymentsOf } from "./deployments.ts";
import { conditionWith, type PackageObject } from "./package-object.ts";

const ATTEMPT_VARIABLE = "DEPLOY_ATTEMPT";

/** Reasons of Stalled whose cause may lie outside the package. */
const RETRIED: ReadonlySet<string> = new Set([
  REASONS.RolledBack,
  REASONS.RollbackBlocked,
  REASONS.CrashLooping,
  REASONS.ConfigError,
  REASONS.ImagePullFailed,
  REASONS.ProgressDeadlineExceeded,
]);

/**
 * The document with a new attempt for each class that has failed in `live`. Other classes keep
 * their count, because removing the variable would restart their pods.
 */
export function withAttempts(
  document: PackageObject,
  live: PackageObject | undefined,
): PackageObject {
  if (live === undefined || document.spec?.classes === undefined) return document;
  const failed = failedClasses(live);
  const classes = document.spec.classes.map((cls) => {
    const last = attemptOf(live.spec?.classes?.find(({ name }) => name === cls.name));
    const attempt = failed.has(`${live.metadata?.name}.${cls.name}`) ? last + 1 : last;
    if (attempt <= attemptOf(cls)) return cls;
    const others = (cls.code?.env ?? []).filter(({ name }) => name !== ATTEMPT_VARIABLE);
    const env = [...others, { name: ATTEMPT_VARIABLE, value: String(attempt) }];
    return { ...cls, code: { ...cls.code, env } };
  });
  return { ...document, spec: { ...document.spec, classes } };
}

function failedClasses(live: PackageObject): ReadonlySet<string> {
  if (!RETRIED.has(conditionWith(live, conditions.STALLED, "True")?.reason ?? "")) return new Set();
  const rows = live.status?.deployments ?? [];
  const failed = deploymentsOf(live).filter(({ name }) =>
    rows.some((row) => row.name === name && row.condition !== "Running"),
  );
  return new Set(failed.map(({ cls }) => cls));
}

function attemptOf(cls: OPackageClass | undefined): number {
  const { value = "" } = cls?.code?.env?.find(({ name }) => name === ATTEMPT_VARIABLE) ?? {};
  return /^\d{1,15}$/.test(value) ? Number(value) : 0;
}
