// Renders what an operator with webhooks needs in a cluster. No manifest has a `caBundle`, so
// applying one again leaves the bundle that the operator wrote.
import type { CustomResourceConversion } from "kubernetes-types/apiextensions/v1.js";

import { assert } from "#api/base/index.ts";
import { apiVersionOf, type KindId } from "#api/meta/index.ts";

import type { PermissionRule } from "../controller/types.ts";
import type { KubeObject } from "../kinds/kind.ts";
import type { Conversion, Step, Webhook } from "./define.ts";
import {
  admissionsOf,
  CONVERSION_PATH,
  conversionsOf,
  pathOf,
  resourceOf,
  versionsOf,
} from "./define.ts";
import {
  CONFIGURATIONS,
  registrationsOf,
  renderClientConfig,
  secretNameOf,
  serviceNameOf,
  stepsOf,
  type Endpoint,
  type Registration,
} from "./registrations.ts";

/** The port on which a pod serves webhooks by default. */
export const WEBHOOK_PORT = 9443;

/** How an operator is installed. */
export interface WebhookInstall {
  /** The name of the operator's manager. */
  readonly name: string;
  /** The operator's namespace. It is only copied, so it may be a placeholder of a template. */
  readonly namespace: string;
  readonly webhooks: readonly Webhook[];
  /** The labels of the operator's pods. */
  readonly selector: Readonly<Record<string, string>>;
  /** The operator's CRDs, among them that of each converted kind. */
  readonly crds: readonly KubeObject[];
  /** The port of the pods; {@link WEBHOOK_PORT} by default. */
  readonly port?: number;
}

/** The result of {@link renderWebhooks}. */
export interface WebhookManifests {
  /** The Service and the webhook configurations. */
  readonly objects: readonly KubeObject[];
  /** All given CRDs; those of converted kinds have `spec.conversion`. */
  readonly crds: readonly KubeObject[];
  /** The rights to keep the CA and its bundles. Each is limited to one object by name. */
  readonly permissions: readonly PermissionRule[];
}

/** Renders the manifests of webhooks. Throws if a conversion does not match its CRD. */
export function renderWebhooks(install: WebhookInstall): WebhookManifests {
  const { namespace, webhooks, selector, port = WEBHOOK_PORT } = install;
  if (webhooks.length === 0) return { objects: [], crds: install.crds, permissions: [] };
  const name = serviceNameOf(install);
  assert(
    /^[a-z][-a-z0-9]{0,62}$/.test(name),
    `name: the Service "${name}" must start with a letter, and have at most 63 of a-z, 0-9 and "-"`,
  );
  const service = {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name, namespace },
    spec: { selector, ports: [{ name: "https-webhooks", port: 443, targetPort: port }] },
  };
  const crds: Registration[] = [...install.crds];
  for (const one of conversionsOf(webhooks)) {
    const crd = crds.find(({ metadata }) => metadata.name === resourceOf(one.hub));
    assert(crd !== undefined, `crds: add ${resourceOf(one.hub)}, which has a conversion`);
    const conversion = renderConversion(install, one, crd);
    crds[crds.indexOf(crd)] = { ...crd, spec: { ...crd.spec, conversion } };
  }
  const configurations = stepsOf(webhooks).map((step) =>
    renderConfiguration(install, webhooks, step),
  );
  return { objects: [service, ...configurations], crds, permissions: permissionsOf(install) };
}

/** Renders `spec.conversion` of a CRD. Throws if the conversion lacks one of its versions. */
export function renderConversion(
  endpoint: Endpoint,
  conversion: Conversion,
  crd: Registration,
): CustomResourceConversion {
  const known = versionsOf(conversion).map(({ version }) => version);
  for (const { name } of crd.spec?.versions ?? []) {
    assert(known.includes(name), `spokes: add version ${name} of ${resourceOf(conversion.hub)}`);
  }
  const clientConfig = renderClientConfig(endpoint, CONVERSION_PATH);
  return { strategy: "Webhook", webhook: { conversionReviewVersions: ["v1"], clientConfig } };
}

/** Renders the webhook configuration of one step. */
export function renderConfiguration(
  endpoint: Endpoint,
  webhooks: readonly Webhook[],
  step: Step,
): Registration {
  const exempt = {
    key: "kubernetes.io/metadata.name",
    operator: "NotIn",
    values: ["kube-system", endpoint.namespace],
  };
  return {
    apiVersion: apiVersionOf(CONFIGURATIONS[step]),
    kind: CONFIGURATIONS[step].kind,
    metadata: { name: endpoint.name },
    webhooks: admissionsOf(webhooks, step).map(({ kind, failurePolicy = "Fail" }) => ({
      name: webhookNameOf(step, kind),
      admissionReviewVersions: ["v1"],
      clientConfig: renderClientConfig(endpoint, pathOf(step, kind)),
      rules: [
        {
          apiGroups: [kind.group],
          apiVersions: [kind.version],
          resources: [kind.plural],
          operations: ["CREATE", "UPDATE"],
          scope: "*",
        },
      ],
      matchPolicy: "Equivalent",
      sideEffects: "None",
      failurePolicy,
      ...(hasExemptNamespaces(kind) ? { namespaceSelector: { matchExpressions: [exempt] } } : {}),
    })),
  };
}

/**
 * True for the kinds of Kubernetes. They are not reviewed in `kube-system` or the operator's
 * namespace, where a webhook that is down could block the pod or Secret that it needs to start.
 */
export function hasExemptNamespaces({ group }: KindId): boolean {
  return !group.includes(".") || group.endsWith(".k8s.io");
}

/** The name by which the API server's messages refer to a webhook. */
export function webhookNameOf(step: Step, kind: KindId): string {
  return `${step}.${kind.version}.${resourceOf(kind)}`;
}

function permissionsOf(install: WebhookInstall): readonly PermissionRule[] {
  const verbs = ["get", "list", "patch", "watch"];
  return [
    {
      apiGroups: [""],
      resources: ["secrets"],
      // Unlike a POST, a server-side apply is authorized to create by name.
      resourceNames: [secretNameOf(install)],
      verbs: ["create", ...verbs],
      namespaces: [install.namespace],
    },
    ...registrationsOf(install, install.webhooks).map(({ kind, name }): PermissionRule => ({
      apiGroups: [kind.group],
      resources: [kind.plural],
      resourceNames: [name],
      verbs,
      scope: "Cluster",
    })),
  ];
}
