// Turns the permissions that controllers declare into the rules of a role.
import type { PermissionRule } from "#controllers/runtime/index.ts";

/** A rule as RBAC writes it. */
export interface MergedRule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly resourceNames?: readonly string[];
  readonly verbs: readonly string[];
}

/** Merges rules into one per group, resource and list of names, with the union of verbs, sorted. */
export function mergeRules(rules: readonly PermissionRule[]): readonly MergedRule[] {
  const verbs = new Map<string, Set<string>>();
  for (const rule of rules) {
    for (const key of keysOf(rule)) {
      verbs.set(key, new Set([...(verbs.get(key) ?? []), ...rule.verbs]));
    }
  }
  return [...verbs.keys()].sort().map((key) => {
    const [group, resource, names] = JSON.parse(key) as [string, string, readonly string[]];
    return {
      apiGroups: [group],
      resources: [resource],
      ...(names.length === 0 ? {} : { resourceNames: names }),
      verbs: [...(verbs.get(key) ?? [])].sort(),
    };
  });
}

/** Returns the JSON of [group, resource, names] for each group and resource of the rule. */
function keysOf(rule: PermissionRule): readonly string[] {
  const names = [...(rule.resourceNames ?? [])].sort();
  return rule.apiGroups.flatMap((group) =>
    rule.resources.map((resource) => JSON.stringify([group, resource, names])),
  );
}
