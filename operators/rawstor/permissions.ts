// The RBAC rules that the rawstor operator needs outside its controllers. The rules of controllers
// and of the framework are derived; hack/gen turns all of them into
// config/operators/rawstor/rbac.yaml.
import { mdsTls } from "#api/workload/rawstor/mds.ts";
import { S3_NAMESPACE, s3AdminTls } from "#api/workload/s3/s3.ts";

interface Rule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly resourceNames?: readonly string[];
  readonly verbs: readonly string[];
  readonly reason: string;
}

/** RBAC rules in the operator's own namespace. */
export const ownPermissions: readonly Rule[] = [
  {
    apiGroups: [""],
    resources: ["secrets"],
    verbs: ["create"],
    reason: "Secret rawstor-key, the key of all targets; it is never read",
  },
  {
    apiGroups: [""],
    resources: ["secrets"],
    resourceNames: [
      "rawstor-ca",
      "rawstor-mds-client-tls",
      "rawstor-mds-tls",
      "rawstor-operator-tls",
      "rawstor-ost-tls",
    ],
    verbs: ["list", "patch", "watch"],
    reason: "the CA and the certificates of mds, its clients, the targets and the operator",
  },
  {
    apiGroups: [""],
    resources: ["pods"],
    verbs: ["get"],
    reason: "the image of the operator's own pod, from which those of its programs follow",
  },
];

/** Further RBAC rules with --s3: in the operator's namespace, in the stores', and cluster-wide. */
export const s3Permissions: Readonly<Record<"own" | "stores" | "cluster", readonly Rule[]>> = {
  own: [
    {
      apiGroups: [""],
      resources: ["secrets"],
      resourceNames: [s3AdminTls.secret],
      verbs: ["list", "patch", "watch"],
      reason: "the certificate of the gateways' admin port",
    },
  ],
  stores: [
    {
      apiGroups: [""],
      resources: ["secrets"],
      resourceNames: [mdsTls.clientSecret, s3AdminTls.secret],
      verbs: ["patch"],
      reason: "the copies of the certificates that gateways mount",
    },
  ],
  cluster: [
    {
      apiGroups: [""],
      resources: ["namespaces"],
      resourceNames: [S3_NAMESPACE],
      verbs: ["list", "watch"],
      reason: "a recreated namespace needs new copies of the certificates",
    },
  ],
};
