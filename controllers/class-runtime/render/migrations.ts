// Code with fewer migrations than the serving pods would refuse every migrated object, so it must
// not replace them. Only a pod can count the migrations of its code. Its init container therefore
// gets the count of the serving pods and fails below it, like code that does not compile.
//
// The count comes from a ConfigMap: in the pod template, each migration would cause two rollouts.
import { childName } from "#api/meta/index.ts";
import type { ClassCode, ClassRuntime } from "#api/oaas/v1alpha1/index.ts";
import { RUNNER_ENV } from "#api/workload/oaas/programs/runner.ts";
import { configMap, type Rendered } from "#controllers/objects/index.ts";

import type { ObservedRuntime } from "../plan/observed.ts";
import { migrationCountsOf } from "../status/migrations.ts";
import { nameOf, namespaceOf, runtimeLabels } from "./names.ts";

const KEY = "migrations";

/** The ConfigMap with the count, once code with migrations has served. */
export function renderMigrationCount(observed: ObservedRuntime): readonly Rendered[] {
  const { runtime } = observed;
  const counts = migrationCountsOf(observed);
  if (counts === undefined) return [];
  const names = { name: countName(runtime), namespace: namespaceOf(runtime) };
  const data = { [KEY]: String(counts.current) };
  return [configMap({ ...names, labels: runtimeLabels(runtime), data })];
}

/** The code with the variable that reads the count, unless the user has set that variable. */
export function withMigrationCount(code: ClassCode, runtime: ClassRuntime): ClassCode {
  const { env = [] } = code;
  const name = RUNNER_ENV.migrationsMin;
  if (env.some((one) => one.name === name)) return code;
  const configMapKeyRef = { name: countName(runtime), key: KEY, optional: true };
  return { ...code, env: [...env, { name, valueFrom: { configMapKeyRef } }] };
}

function countName(runtime: ClassRuntime): string {
  return childName({
    childKind: "ConfigMap",
    namespace: namespaceOf(runtime),
    parentKind: "ClassRuntime",
    parentName: nameOf(runtime),
    childKey: KEY,
  });
}
