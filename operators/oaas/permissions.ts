// The RBAC rules that the oaas operator needs outside its controllers. The rules of controllers and
// of the framework are derived; hack/gen turns all of them into config/operators/oaas/rbac.yaml.

/** An RBAC rule that does not follow from the controllers' declarations, with its reason. */
export interface OperatorRule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly verbs: readonly string[];
  readonly reason: string;
}

/** RBAC rules in the operator's own namespace. */
export const ownPermissions: readonly OperatorRule[] = [
  {
    apiGroups: [""],
    resources: ["secrets"],
    verbs: ["create", "list", "patch", "watch"],
    reason:
      "the CA, the certificates of the operator and the gateway, logins to Prometheus, and the " +
      "kubeconfigs of other clusters",
  },
  {
    apiGroups: [""],
    resources: ["configmaps"],
    verbs: ["create", "delete", "list", "patch", "watch"],
    reason:
      "ConfigMap oaas-routes, which gateways read where the operator cannot be reached, the " +
      "relay's list, oaas-site, oaas-hub, oaas-peers, and the owners of short addresses",
  },
  {
    apiGroups: [""],
    resources: ["pods"],
    verbs: ["get", "list", "watch"],
    reason:
      "the image of the operator's own pod, from which those of its programs follow, and the " +
      "gateways, which report calls of functions that scale to zero",
  },
];
