// Issuer: an OpenID Connect provider whose tokens gateways accept. Only admins write it, because
// the operator and the gateways fetch its URL.

import type { Int32, KubeResource, StatusBase } from "../../meta/index.ts";

/**
 * An OpenID Connect provider whose tokens identify callers. The id of such a caller is the name of
 * this object, a colon and the token's subject.
 *
 * @crd {
 *   group: "oaas.io",
 *   version: "v1alpha1",
 *   plural: "issuers",
 *   singular: "issuer",
 *   shortNames: ["oiss"],
 *   categories: ["oaas"],
 *   scope: "Cluster",
 * }
 * @printcolumns [
 *   {name: "URL", type: "string", jsonPath: ".spec.url"},
 *   {name: "Ready", condition: "Ready"},
 *   {name: "Reason", condition: "Ready", field: "reason"},
 *   {name: "Keys", type: "integer", jsonPath: ".status.keys"},
 *   {name: "Audiences", type: "string", jsonPath: ".spec.audiences", priority: 1},
 *   {name: "Namespaces", type: "string", jsonPath: ".spec.namespaces", priority: 1},
 *   {name: "Message", condition: "Ready", field: "message", priority: 1},
 *   {name: "Age", type: "date", jsonPath: ".metadata.creationTimestamp"}
 * ]
 * @x-kubernetes-validations [
 *   {
 *     rule: "!(self.metadata.name in ['key', 'kubernetes', 'class'])",
 *     message: "metadata.name: key, kubernetes and class are reserved for built-in callers",
 *   },
 *   {
 *     rule: "self.metadata.name.size() <= 63",
 *     message: "metadata.name: at most 63 characters; it is part of the id of every caller",
 *   },
 * ]
 */
export interface Issuer extends KubeResource<IssuerSpec, IssuerStatus> {
  readonly apiVersion: "oaas.io/v1alpha1";
  readonly kind: "Issuer";
}

/**
 * The address of a provider, and which of its tokens are accepted where.
 *
 * @x-kubernetes-validations [
 *   {
 *     rule: "self.url.startsWith('https://') || (has(self.allowHttp) && self.allowHttp)",
 *     message: "url must use https; for a test provider with plain http, set allowHttp: true",
 *     fieldPath: ".url",
 *   },
 *   {
 *     rule: "!has(self.caBundle) || self.caBundle.contains('-----BEGIN CERTIFICATE-----')",
 *     message: "caBundle must hold certificates as PEM text, not encoded in base64",
 *     fieldPath: ".caBundle",
 *   },
 * ]
 */
export interface IssuerSpec {
  /**
   * The `iss` claim of the provider's tokens, exactly, including a final slash if it has one. The
   * discovery document is read from /.well-known/openid-configuration below it.
   *
   * @pattern ^https?://[^\s?#@]+$
   * @maxLength 1024
   */
  readonly url: string;
  /** Allows a `url` with plain http. Anyone on the network path can then forge callers. */
  readonly allowHttp?: boolean;
  /**
   * A token must have one of these in its `aud` claim.
   *
   * @minItems 1
   * @maxItems 32
   * @x-kubernetes-list-type set
   */
  readonly audiences: readonly Audience[];
  /**
   * Namespaces whose classes accept the tokens; "*" stands for all.
   *
   * @minItems 1
   * @maxItems 256
   * @x-kubernetes-list-type set
   */
  readonly namespaces: readonly NamespaceOrAll[];
  /**
   * Certificates (PEM) of the authorities that sign the provider's server certificate. Default: the
   * public authorities.
   *
   * @maxLength 32768
   */
  readonly caBundle?: string;
}

/**
 * A value of the `aud` claim.
 *
 * @minLength 1
 * @maxLength 256
 */
export type Audience = string;

/**
 * The name of a namespace, or "*".
 *
 * @pattern ^(\*|[a-z0-9]([-a-z0-9]*[a-z0-9])?)$
 * @maxLength 63
 */
export type NamespaceOrAll = string;

/** Result of the operator's last check of the provider. Conditions: Ready. */
export interface IssuerStatus extends StatusBase {
  /** Number of signing keys that the provider publishes; absent if the check failed. */
  readonly keys?: Int32;
}
