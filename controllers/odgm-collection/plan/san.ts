// SPIFFE ids of the programs that talk to members: the only names by which peers are authorised.
import { OAAS_SYSTEM_NAMESPACE } from "#api/meta/index.ts";

export { collectionIdentity, gatewayIdentity } from "#api/workload/oaas/programs/odgm-names.ts";

/** URI SAN of every replica of the oaas operator. */
export function operatorIdentity(clusterUid: string, namespace = OAAS_SYSTEM_NAMESPACE): string {
  return `spiffe://${clusterUid}/ns/${namespace}/operator`;
}
