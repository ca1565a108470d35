// The fields of Issuer.spec that this controller serves. The framework refuses any other field.

/** The supported fields, relative to spec and sorted. */
export const ISSUER_SERVED: readonly string[] = [
  "allowHttp",
  "audienceClaim",
  "audiences",
  "caBundle",
  "discoveryUrl",
  "forwardClaims",
  "namespaces",
  "proxyFromEnvironment",
  "proxyUrl",
  "url",
];
