// The kube objects that tell the API server where webhooks are: a configuration for each step of
// admission, and the CRD of each converted kind.
import type { WebhookClientConfig } from "kubernetes-types/admissionregistration/v1.js";
import type { CustomResourceConversion } from "kubernetes-types/apiextensions/v1.js";

import { defineKind, type Kind, type KubeObject } from "../kinds/kind.ts";
import {
  admissionsOf,
  conversionsOf,
  resourceOf,
  STEPS,
  type Step,
  type Webhook,
} from "./define.ts";

/** The fields of a webhook configuration or a CRD that concern webhooks. */
export interface Registration extends KubeObject {
  readonly webhooks?: readonly { readonly clientConfig: WebhookClientConfig }[];
  readonly spec?: {
    readonly versions?: readonly { readonly name: string }[];
    readonly conversion?: CustomResourceConversion;
  };
}

/** Identifies a registration. */
export interface RegistrationKey {
  readonly kind: Kind<Registration>;
  readonly namespace: "";
  readonly name: string;
}

/** The operator that serves webhooks: at its Service or, outside the cluster, at `origin`. */
export interface Endpoint {
  readonly name: string;
  readonly namespace: string;
  readonly origin?: string | undefined;
}

function kindOf(group: string, kind: string): Kind<Registration> {
  return defineKind({
    group,
    version: "v1",
    kind,
    plural: `${kind.toLowerCase()}s`,
    namespaced: false,
  });
}

/** The kind that registers a conversion. */
export const CRD = kindOf("apiextensions.k8s.io", "CustomResourceDefinition");

/** The kind that registers each step of admission. */
export const CONFIGURATIONS: Readonly<Record<Step, Kind<Registration>>> = {
  default: kindOf("admissionregistration.k8s.io", "MutatingWebhookConfiguration"),
  validate: kindOf("admissionregistration.k8s.io", "ValidatingWebhookConfiguration"),
};

/** The name of the Service in front of the replicas. */
export function serviceNameOf({ name }: Endpoint): string {
  return `${name}-webhooks`;
}

/** The name of the Secret that holds the CA. */
export function secretNameOf({ name }: Endpoint): string {
  return `${name}-webhooks-ca`;
}

/** The steps for which some kind has a function. */
export function stepsOf(webhooks: readonly Webhook[]): readonly Step[] {
  return STEPS.filter((step) => admissionsOf(webhooks, step).length > 0);
}

/** The registrations that these webhooks need. */
export function registrationsOf(
  { name }: Endpoint,
  webhooks: readonly Webhook[],
): readonly RegistrationKey[] {
  const namespace = "" as const;
  return [
    ...conversionsOf(webhooks).map(({ hub }) => ({ kind: CRD, namespace, name: resourceOf(hub) })),
    ...stepsOf(webhooks).map((step) => ({ kind: CONFIGURATIONS[step], namespace, name })),
  ];
}

/** The addresses in a registration, each with its JSON pointer. */
export function clientConfigsOf({
  spec,
  webhooks = [],
}: Registration): readonly (readonly [pointer: string, config: WebhookClientConfig])[] {
  const config = spec?.conversion?.webhook?.clientConfig;
  if (config !== undefined) return [["/spec/conversion/webhook/clientConfig", config]];
  return webhooks.map(({ clientConfig }, at) => [`/webhooks/${at}/clientConfig`, clientConfig]);
}

/** The address of a URL path at the endpoint. */
export function renderClientConfig(endpoint: Endpoint, path: string): WebhookClientConfig {
  const { origin, namespace } = endpoint;
  if (origin !== undefined) return { url: origin + path };
  return { service: { name: serviceNameOf(endpoint), namespace, path, port: 443 } };
}

/** True if the address leads to the endpoint. */
export function leadsTo({ url, service }: WebhookClientConfig, endpoint: Endpoint): boolean {
  if (endpoint.origin !== undefined) return url?.startsWith(`${endpoint.origin}/`) === true;
  return service?.name === serviceNameOf(endpoint) && service.namespace === endpoint.namespace;
}
