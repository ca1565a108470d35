// Renders the ServiceAccount, roles and bindings of a user's operator. Pure.

import type { PermissionRule } from "#controllers/runtime/index.ts";
import { mergeRules } from "#hack/gen/merge-rules.ts";

const API_GROUP = "rbac.authorization.k8s.io";

/** A rule that names namespaces goes into a Role in each of them; any other into a ClusterRole. */
export function renderRoles(
  account: { readonly name: string; readonly namespace: string },
  rules: readonly PermissionRule[],
): readonly object[] {
  const grant = (granted: readonly PermissionRule[], namespace?: string): readonly object[] => {
    const apiVersion = `${API_GROUP}/v1`;
    const kind = namespace === undefined ? "ClusterRole" : "Role";
    // The chart may be installed in a namespace that a rule names, which then has both Roles.
    const name = namespace === account.namespace ? `${account.name}-own` : `${account.name}-served`;
    const metadata = namespace === undefined ? { name } : { name, namespace };
    const roleRef = { apiGroup: API_GROUP, kind, name };
    const subjects = [{ kind: "ServiceAccount", ...account }];
    return [
      { apiVersion, kind, metadata, rules: mergeRules(granted) },
      { apiVersion, kind: `${kind}Binding`, metadata, roleRef, subjects },
    ];
  };
  const named = [...new Set(rules.flatMap(({ namespaces }) => namespaces ?? []))].sort();
  const rulesIn = (namespace: string): readonly PermissionRule[] =>
    rules.filter(({ namespaces }) => namespaces?.includes(namespace));
  return [
    { apiVersion: "v1", kind: "ServiceAccount", metadata: account },
    ...grant(rules.filter(({ namespaces }) => namespaces === undefined)),
    ...named.flatMap((namespace) => grant(rulesIn(namespace), namespace)),
  ];
}
