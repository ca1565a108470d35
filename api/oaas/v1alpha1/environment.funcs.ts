// The identity of the kind Environment, and the defaults of its fields.

import { OAAS_GROUP, type KindId } from "../../meta/index.ts";

import type { Environment, EnvironmentSpec, EnvironmentTier } from "./environment.ts";
import type { Template } from "./requirements.ts";

/** Group, version and names of the kind Environment. */
export const ENVIRONMENT = {
  group: OAAS_GROUP,
  version: "v1alpha1",
  kind: "Environment",
  plural: "environments",
  namespaced: false,
} as const satisfies KindId;

/**
 * The environment of objects that name none. Without such an object, it means this whole cluster.
 */
export const DEFAULT_ENVIRONMENT = "default";

/** Availability of an environment that declares none and has not been observed for long enough. */
export const ASSUMED_AVAILABILITY = "0.99";

/** An environment with its defaults filled in. */
export interface EffectiveEnvironment {
  readonly tier: EnvironmentTier;
  readonly defaultTemplate: Template;
  readonly nodeSelector: { readonly [label: string]: string };
  readonly cordoned: boolean;
  readonly zenohRouters: readonly string[];
  /** Key of the kubeconfig in its Secret; undefined for this cluster. */
  readonly kubeconfigKey: string | undefined;
}

/** The environment's template for the pods that Knative does not run: data pods and Deployments. */
export function podTemplateOf({
  defaultTemplate,
  tier,
}: Pick<EffectiveEnvironment, "defaultTemplate" | "tier">): EnvironmentTier {
  return defaultTemplate === "Knative" ? tier : defaultTemplate;
}

/** `spec` with its defaults; an absent spec is this whole cluster. */
export function effectiveEnvironment(spec: EnvironmentSpec): EffectiveEnvironment {
  const tier = spec.tier ?? "Cloud";
  const ref = spec.kubeconfigSecretRef;
  return {
    tier,
    defaultTemplate: spec.defaultTemplate ?? tier,
    nodeSelector: spec.nodeSelector ?? {},
    cordoned: spec.cordoned ?? false,
    zenohRouters: spec.zenohRouters ?? [],
    kubeconfigKey: ref === undefined ? undefined : (ref.key ?? "kubeconfig"),
  };
}

/** On an Environment, with its uid as the value: the data there is lost for good. */
export const GIVE_UP_ANNOTATION = "oaas.io/accept-data-loss";

/** True if an administrator has given up the environment's stores, and its cluster's CA. */
export function isGivenUp({ metadata }: Pick<Environment, "metadata">): boolean {
  return metadata.uid !== undefined && metadata.annotations?.[GIVE_UP_ANNOTATION] === metadata.uid;
}

/** On an Environment, with the UID of a revoked cluster as the value: trust that cluster again. */
export const RESTORE_TRUST_ANNOTATION = "oaas.io/restore-trust";

/** On an Environment with a kubeconfig: the UID of the only cluster that it may join. */
export const CLUSTER_UID_ANNOTATION = "oaas.io/cluster-uid";

/** Why a field for other clusters is refused by an operator that runs without `--sites`. */
export const NEEDS_SITES_FLAG =
  "not supported: for other clusters, start the operator with --sites (chart: sites.enabled)";

/** The ConfigMaps in the operator's namespace by which clusters join (docs/design/sites.md). */
export const SITE_CONFIG_MAPS = {
  /** Written by the site's administrator: the one hub that it obeys, under {@link HUB_KEY}. */
  hub: "oaas-hub",
  /** Written by the site's operator, and read by the hub. */
  site: "oaas-site",
  /** Written by the hub, and read by the site's operator. */
  peers: "oaas-peers",
} as const;

/** Key of the hub's cluster UID in the ConfigMap oaas-hub. */
export const HUB_KEY = "cluster";
