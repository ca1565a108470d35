// Admission policies that keep an operator's rights in a deleted namespace until its objects there
// are gone. Kubernetes deletes the content of a namespace in no order. An operator that loses its
// Role first cannot remove its finalizers, and a terminating namespace accepts no new Role. The
// namespace controller retries a refused deletion, at least once a minute.
//
// A finalizer on the RoleBinding would need a running operator to remove it, and so would outlast
// an uninstall or a rollback. A policy has no state, and needs no rights for the operator.
import { apiVersionOf, type KindId } from "#api/meta/index.ts";

const API_VERSION = "admissionregistration.k8s.io/v1";

/** The labels of the Role and RoleBinding that the policies of this operator keep. */
export function keptLabels(operator: string): Readonly<Record<string, string>> {
  return { "oaas.io/rights-of": operator };
}

/** A policy and its binding, which keep the operator's rights while an object of `kind` exists. */
export function deletionOrder(operator: string, kind: KindId): readonly object[] {
  const metadata = { name: `${operator}-outlasts-${kind.plural}` };
  return [
    {
      apiVersion: API_VERSION,
      kind: "ValidatingAdmissionPolicy",
      metadata,
      spec: {
        // A restarted API server needs a moment to find the kind. A refusal in that time is
        // retried, but a deletion would be final.
        failurePolicy: "Fail",
        paramKind: { apiVersion: apiVersionOf(kind), kind: kind.kind },
        // The defaults are written out, because Argo CD would see them as a difference.
        matchConstraints: {
          matchPolicy: "Equivalent",
          namespaceSelector: {},
          // The namespace controller deletes whole collections, so its requests have no name.
          objectSelector: { matchLabels: keptLabels(operator) },
          resourceRules: [
            {
              apiGroups: ["rbac.authorization.k8s.io"],
              apiVersions: ["*"],
              resources: ["rolebindings", "roles"],
              operations: ["DELETE"],
              scope: "Namespaced",
            },
          ],
        },
        validations: [
          {
            expression: "!has(namespaceObject.metadata.deletionTimestamp)",
            messageExpression:
              `'${operator} needs these rights until ${kind.kind} ' + ` +
              "params.metadata.name + ' is deleted'",
            reason: "Forbidden",
          },
        ],
      },
    },
    {
      apiVersion: API_VERSION,
      kind: "ValidatingAdmissionPolicyBinding",
      metadata,
      spec: {
        policyName: metadata.name,
        validationActions: ["Deny"],
        // The policy is evaluated once for each object of the kind in the request's namespace.
        paramRef: { selector: {}, parameterNotFoundAction: "Allow" },
      },
    },
  ];
}
