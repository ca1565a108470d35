import { LABELS } from "#api/meta/index.ts";
import { HUB_KEY, SITE_CONFIG_MAPS } from "#api/oaas/v1alpha1/environment.funcs.ts";
import {
  createAuthority,
  defaultAuthorityPolicy,
} from "#controllers/runtime/certificates/authority.ts";
import { SYSTEM_CERTIFICATE } from "#controllers/certificates/keeper.ts";
import { DOCUMENT_KEY, encodeDocument } from "#operators/oaas/sites/documents.ts";

const NAMESPACE = "oaas-system";
const HUB = "00000000-0000-4000-8000-000000000001";

/** The objects of a site whose CA is due for rotation, and whose hub acknowledges nothing. */
export async function waitingAuthority(): Promise<readonly object[]> {
  const policy = defaultAuthorityPolicy;
  const own = await createAuthority(policy, Date.now() - 0.7 * policy.authorityLifetimeMs);
  const hub = {
    cluster: HUB,
    namespace: NAMESPACE,
    caBundle: (await createAuthority(policy, Date.now())).certificatePem,
    relay: "",
    isRevoked: false,
    environments: ["hub"],
  };
  const offer = encodeDocument({ hub: HUB, clusters: [hub], lostEnvironments: [] });
  const head = (kind: string, name: string, labels = {}) => {
    return { apiVersion: "v1", kind, metadata: { name, namespace: NAMESPACE, labels } };
  };
  return [
    { ...head("ConfigMap", SITE_CONFIG_MAPS.hub), data: { [HUB_KEY]: HUB } },
    { ...head("ConfigMap", SITE_CONFIG_MAPS.peers), data: { [DOCUMENT_KEY]: offer } },
    {
      ...head("Secret", "oaas-ca", { [LABELS.certificate]: SYSTEM_CERTIFICATE }),
      type: "kubernetes.io/tls",
      data: { "tls.crt": btoa(own.certificatePem), "tls.key": btoa(own.privateKeyPem) },
    },
  ];
}
