// The RBAC rules that the S3 controllers need beyond those derived from their declarations.
import { S3_NAMESPACE } from "#api/workload/s3/s3.ts";

interface Rule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly verbs: readonly string[];
  readonly namespaces?: readonly string[];
  readonly reason: string;
}

/** The RBAC rules of the S3Store controller. */
export const storePermissions: readonly Rule[] = [
  {
    apiGroups: [""],
    resources: ["secrets"],
    verbs: ["create"],
    namespaces: [S3_NAMESPACE],
    reason: "the master Secret of each store, which is never read",
  },
  {
    apiGroups: ["rawstor.io"],
    resources: ["rawstorvolumes"],
    verbs: ["create"],
    namespaces: [S3_NAMESPACE],
    reason: "a segment whose RawstorVolume was deleted gets it back",
  },
];

/** The RBAC rules of the S3Key controller. */
export const keyPermissions: readonly Rule[] = [
  {
    apiGroups: [""],
    resources: ["secrets"],
    verbs: ["create", "patch"],
    reason: "the Secret of each key; config/optional/s3/secret-policy.yaml refuses other patches",
  },
];
