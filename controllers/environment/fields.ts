// The fields of Environment.spec that this controller serves. A field that is set but not listed is
// refused as Unsupported by the framework.

/** Served fields, relative to spec, alphabetical; an entry serves everything below it. */
export const ENVIRONMENT_SERVED: readonly string[] = [
  "availability",
  "cordoned",
  "defaultTemplate",
  "gatewayAddress",
  "kubeconfigSecretRef",
  "nodeSelector",
  "peerAddress",
  "prometheusAccess",
  "prometheusUrl",
  "region",
  "requireRules",
  "tier",
  "zenohRouters",
  "zone",
];

/** Fields that the kind has and that are not served yet, as in the table above. */
export const ENVIRONMENT_UNSERVED: readonly string[] = ["remoteNamespace"];

/** Served fields that need the operator's flag `--sites`. */
export const ENVIRONMENT_SITE_FIELDS: readonly string[] = [
  "spec.kubeconfigSecretRef",
  "spec.gatewayAddress",
  "spec.peerAddress",
];
