// Validates an Issuer against the documents of its provider. Source: OpenID Connect Discovery 1.0,
// section 4, and RFC 7517.

import { REASONS } from "#api/meta/index.ts";
import type { Issuer, IssuerSpec } from "#api/oaas/v1alpha1/index.ts";
import type { ProviderAddress } from "#api/workload/oaas/access/issuer-provider.ts";
import { discoveryUrlOf, isAllowedKeysUrl } from "#api/workload/oaas/access/issuer-provider.ts";
import { BUILT_IN_ISSUERS } from "#api/workload/oaas/access/principal.ts";

/** A parsed JSON document, or why it could not be read and what to do about that. */
export type Fetched =
  | { readonly kind: "fetched"; readonly document: unknown }
  | { readonly kind: "failed"; readonly message: string };

/** The reason and message with which an Issuer's condition reports that it is not ready. */
export interface IssuerProblem {
  readonly kind: "problem";
  readonly reason: string;
  readonly message: string;
}

/** All state that one reconcile pass has read. */
export interface ObservedIssuer {
  readonly issuer: Issuer;
  /** The `iss` claim of this cluster's service account tokens, if it is known. */
  readonly clusterIssuerUrl: string | undefined;
  /** The fetched discovery document; undefined if the Issuer is refused. */
  readonly discovery: Fetched | undefined;
  /** The fetched key set; undefined unless the discovery document is valid. */
  readonly keySet: Fetched | undefined;
}

/** `refused` is withheld from gateways. An Issuer with a `problem` is still distributed. */
export type IssuerPlan =
  | { readonly kind: "ready"; readonly keys: number }
  | { readonly kind: "refused"; readonly reason: string; readonly message: string }
  | IssuerProblem;

const RECHECK_MS = { ready: 60_000, problem: 30_000, refused: undefined } as const;
/** The maximum length of a provider's text that a status quotes. */
const QUOTE_LENGTH_MAX = 300;
const PUBLIC_KEY_TYPES: readonly unknown[] = ["RSA", "EC", "OKP"];

/** Decides whether the Issuer works. */
export function plan({ issuer, clusterIssuerUrl, discovery, keySet }: ObservedIssuer): IssuerPlan {
  const conflict = conflictOf(issuer, clusterIssuerUrl);
  if (conflict !== undefined)
    return { kind: "refused", reason: REASONS.Invalid, message: conflict };
  const found = keysUrlOf(issuer.spec, discovery);
  if (found.kind === "problem") return found;
  if (keySet?.kind !== "fetched") return unreachable(found.url, keySet);
  const keys = signingKeysOf(keySet.document).length;
  if (keys > 0) return { kind: "ready", keys };
  return misconfigured(
    `${quote(found.url)} lists no public signing key; make the provider sign with RSA or ECDSA`,
  );
}

/** Returns the delay until the provider is checked again. */
export function requeueAfterMs(_observed: ObservedIssuer, decided: IssuerPlan): number | undefined {
  return RECHECK_MS[decided.kind];
}

/** Why the Issuer would take the place of a built-in one; undefined if it would not. */
export function conflictOf(
  { metadata, spec }: Issuer,
  clusterIssuerUrl: string | undefined,
): string | undefined {
  if (Object.values<string | undefined>(BUILT_IN_ISSUERS).includes(metadata.name)) {
    return `metadata.name: ${metadata.name ?? ""} is reserved for built-in callers`;
  }
  if (clusterIssuerUrl === undefined || baseOf(spec.url) !== baseOf(clusterIssuerUrl)) {
    return undefined;
  }
  return (
    "spec.url: this is the issuer of this cluster's service accounts, which gateways already " +
    `accept as "${BUILT_IN_ISSUERS.kubernetes}"; delete this Issuer`
  );
}

/** The field that decides where the discovery document is read. */
export function discoveryFieldOf({ discoveryUrl }: ProviderAddress): string {
  return discoveryUrl === undefined ? "spec.url" : "spec.discoveryUrl";
}

/** Address of the key set, if the discovery document is valid for this spec. */
export function keysUrlOf(
  spec: IssuerSpec,
  discovery: Fetched | undefined,
): { readonly kind: "found"; readonly url: string } | IssuerProblem {
  const address = discoveryUrlOf(spec);
  if (discovery?.kind !== "fetched") return unreachable(address, discovery);
  const { issuer, jwks_uri: url } = fieldsOf(discovery.document);
  if (typeof issuer !== "string" || typeof url !== "string") {
    return misconfigured(`${address} lacks issuer or jwks_uri; check ${discoveryFieldOf(spec)}`);
  }
  if (issuer !== spec.url) {
    return misconfigured(
      `the provider calls itself "${quote(issuer)}"; spec.url must be exactly that`,
    );
  }
  if (isAllowedKeysUrl(spec, url)) return { kind: "found", url };
  return misconfigured(`jwks_uri "${quote(url)}" does not use https; correct it at the provider`);
}

/** The public keys of a JSON Web Key Set that can verify signatures; none for other documents. */
export function signingKeysOf(keySet: unknown): readonly unknown[] {
  const { keys } = fieldsOf(keySet);
  if (!Array.isArray(keys)) return [];
  return keys.filter((key: unknown) => {
    const { kty, use = "sig" } = fieldsOf(key);
    return PUBLIC_KEY_TYPES.includes(kty) && use === "sig";
  });
}

/** The fields of a JSON object; none for other values. */
export function fieldsOf(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null ? { ...value } : {};
}

function baseOf(url: string): string {
  return url.replace(/\/$/, "");
}

function quote(text: string): string {
  return text.slice(0, QUOTE_LENGTH_MAX);
}

function unreachable(
  url: string,
  failure: Extract<Fetched, { kind: "failed" }> | undefined,
): IssuerProblem {
  const message = `cannot read ${quote(url)}: ${failure?.message ?? "it was not requested"}`;
  return { kind: "problem", reason: REASONS.Unreachable, message };
}

function misconfigured(message: string): IssuerProblem {
  return { kind: "problem", reason: REASONS.ConfigError, message };
}
