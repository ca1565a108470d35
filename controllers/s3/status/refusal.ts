// Explains the API server's refusal of a store's child. The operator's Role lies in the namespace
// of the stores, so the deletion of that namespace shows as a refusal by RBAC.
import { S3_NAMESPACE } from "#api/workload/s3/s3.ts";

import type { Trouble } from "../plan/model.ts";

const NO_RIGHTS = new RegExp(`cannot \\w+ resource .* in the namespace "${S3_NAMESPACE}"`, "u");

/** Adds cause and remedy to a refusal by RBAC, and returns any other unchanged. */
export function explainRefusal(refusal: Trouble): Trouble {
  if (!NO_RIGHTS.test(refusal.message)) return refusal;
  const message =
    `the namespace ${S3_NAMESPACE} or the operator's Role in it is missing: apply the chart or ` +
    `config/optional/s3 again (docs/guides/s3.md, "Delete and rebuild"). ${refusal.message}`;
  return { reason: refusal.reason, message };
}
