// The objects that join a cluster to a hub. They hold no credential: Kubernetes fills the token
// Secret at the site, and the administrator stores that token at the hub.
import { createHash } from "node:crypto";

import { kubectlYaml } from "#api/convert/kubectl-yaml.ts";
import { apiVersionOf, LABELS, OAAS_GROUP, OAAS_SYSTEM_NAMESPACE } from "#api/meta/index.ts";
import type { EnvironmentSpec } from "#api/oaas/v1alpha1/index.ts";
import {
  CLASS_RUNTIME,
  CLUSTER_UID_ANNOTATION,
  ENVIRONMENT,
  HUB_KEY,
  ODGM_COLLECTION,
  SITE_CONFIG_MAPS,
} from "#api/oaas/v1alpha1/index.ts";

/** One cluster that joins a hub. */
export interface Join {
  /** Name of its Environment, in both clusters. */
  readonly name: string;
  /** UID of its own cluster. */
  readonly site: string;
  /** UID of the hub's cluster. */
  readonly hub: string;
  /** The namespaces into which the hub may deploy. */
  readonly namespaces: readonly string[];
  readonly addresses: Pick<EnvironmentSpec, "peerAddress" | "gatewayAddress">;
}

/** Name of the Roles and RoleBindings. */
const ROLE = "oaas-hub";
const RBAC = "rbac.authorization.k8s.io";
const CONFIG_MAPS = { apiGroups: [""], resources: ["configmaps"] };

/** Server-side apply needs `create` for an object that does not exist yet. */
const SYSTEM_RULES = [
  { ...CONFIG_MAPS, resourceNames: [SITE_CONFIG_MAPS.site], verbs: ["get"] },
  { ...CONFIG_MAPS, resourceNames: [SITE_CONFIG_MAPS.peers], verbs: ["create", "get", "patch"] },
];

const WRITE = ["create", "delete", "list", "patch", "watch"];
const PACKAGE_RULES = [
  { apiGroups: [OAAS_GROUP], resources: [CLASS_RUNTIME.plural], verbs: WRITE },
  { apiGroups: [OAAS_GROUP], resources: [ODGM_COLLECTION.plural], verbs: ["list", "watch"] },
  { ...CONFIG_MAPS, verbs: WRITE },
];

/**
 * The objects that the site's administrator applies. Each hub has its own account while the
 * RoleBindings keep their name, so that applying the objects for a new hub takes these rights from
 * the old one. {@link pruneCommand} removes those in the namespaces that are no longer listed.
 */
export function siteObjects(join: Join): readonly object[] {
  const { name, hub, namespaces, addresses } = join;
  const labels = { [LABELS.join]: digestOf(join) };
  const namespace = OAAS_SYSTEM_NAMESPACE;
  const account = accountOf(hub);
  const annotations = { "kubernetes.io/service-account.name": account };
  return [
    environment({ name }, addresses),
    {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name: SITE_CONFIG_MAPS.hub, namespace },
      data: { [HUB_KEY]: hub },
    },
    {
      apiVersion: "v1",
      kind: "ServiceAccount",
      metadata: { name: account, namespace, labels },
      automountServiceAccountToken: false,
    },
    {
      apiVersion: "v1",
      kind: "Secret",
      metadata: { name: account, namespace, labels, annotations },
      type: "kubernetes.io/service-account-token",
    },
    ...grant(account, { namespace, labels }, SYSTEM_RULES),
    ...namespaces.flatMap((one) => grant(account, { namespace: one, labels }, PACKAGE_RULES)),
  ];
}

/** Deletes the accounts, tokens and rights that earlier joins have left at the site. */
export function pruneCommand(join: Join): string {
  const selector = `${LABELS.join},${LABELS.join}!=${digestOf(join)}`;
  return `kubectl delete rolebindings,roles,secrets,serviceaccounts -A -l '${selector}'`;
}

function digestOf({ hub, namespaces }: Join): string {
  const text = [hub, ...namespaces.toSorted()].join(" ");
  return createHash("sha256").update(text).digest("hex").slice(0, 16);
}

/** The objects that the hub's administrator applies. */
export function hubObjects({ name, site, addresses }: Join): readonly object[] {
  const metadata = { name, annotations: { [CLUSTER_UID_ANNOTATION]: site } };
  return [environment(metadata, { kubeconfigSecretRef: { name: secretOf(name) }, ...addresses })];
}

/** The manifest for one of the two clusters, with notes for its administrator. */
export function manifestText(join: Join, part: "site" | "hub"): string {
  const token = `${OAAS_SYSTEM_NAMESPACE}/${accountOf(join.hub)}`;
  const notes = {
    site: [
      `Apply in the cluster ${join.name}, whose operator must run with --sites.`,
      `The hub can then run any image and read every Secret in: ${join.namespaces.join(", ")}.`,
      "This Environment inherits no setting, such as requireRules, from the one named default.",
      "Afterwards end the rights of earlier hubs, and those in other namespaces, with:",
      `  ${pruneCommand(join)}`,
    ],
    hub: [
      `Apply in the hub. It needs the Secret ${OAAS_SYSTEM_NAMESPACE}/${secretOf(join.name)},`,
      `whose key kubeconfig holds the token of the site's Secret ${token}.`,
    ],
  }[part];
  const objects = part === "site" ? siteObjects(join) : hubObjects(join);
  const documents = objects.map(kubectlYaml);
  return notes.map((line) => `# ${line}\n`).join("") + documents.join("---\n");
}

function accountOf(hub: string): string {
  return `${ROLE}-${hub.slice(0, 8)}`;
}

function secretOf(name: string): string {
  return `${name}-kubeconfig`;
}

function environment(metadata: object, spec: EnvironmentSpec): object {
  return {
    apiVersion: apiVersionOf(ENVIRONMENT),
    kind: ENVIRONMENT.kind,
    metadata,
    spec,
  };
}

function grant(
  account: string,
  { namespace, labels }: { readonly namespace: string; readonly labels: object },
  rules: readonly object[],
): readonly object[] {
  const metadata = { name: ROLE, namespace, labels };
  return [
    { apiVersion: `${RBAC}/v1`, kind: "Role", metadata, rules },
    {
      apiVersion: `${RBAC}/v1`,
      kind: "RoleBinding",
      metadata,
      roleRef: { apiGroup: RBAC, kind: "Role", name: ROLE },
      subjects: [{ kind: "ServiceAccount", name: account, namespace: OAAS_SYSTEM_NAMESPACE }],
    },
  ];
}
