// The principal of a call is the authenticated caller on whose behalf it runs: `this.caller` in a
// class. The gateway determines it and passes it to members and functions in a header.
//
// The header is not signed. It counts only on a link with mutual TLS, or beside a valid credential
// (`x-oprc-caller`) of the same package and namespace. Its presence marks a call as authorized:
// members and runners of a protected class refuse calls without it.
import { isRecord } from "#api/base/index.ts";

/** Header and gRPC metadata key. The value is JSON in ASCII; `null` is an anonymous caller. */
export const PRINCIPAL_HEADER = "x-oprc-principal";

/** Value of the header for a caller without a credential. */
export const ANONYMOUS = "null";

/**
 * Value of the header when a member delivers the trigger of a single object to a gateway. Any
 * client of an open class can store one, so the gateway treats the call as anonymous.
 */
export const OBJECT_TRIGGER = "object-trigger";

/** Message of the RULES_PENDING with which a function refuses a call before it runs. */
export const NO_PRINCIPAL_MESSAGE = `the class has rules, and the call has no ${PRINCIPAL_HEADER}`;

/** Longest value of the header. Common gRPC servers accept 8 KiB for all metadata together. */
export const PRINCIPAL_BYTES_MAX = 6144;

/** Issuer names that no Issuer object may have. */
export const BUILT_IN_ISSUERS = { key: "key", kubernetes: "kubernetes", class: "class" } as const;

/** Audience that a service account token must have. */
export const SERVICE_ACCOUNT_AUDIENCE = "oaas";

/** Every API key starts with this, followed by 256 random bits in base64url. */
export const API_KEY_PREFIX = "oaas_";

/** An authenticated caller. */
export interface Principal {
  /** The issuer, a colon and the subject, such as "login:alice". Never empty. */
  readonly id: string;
  /** Name of an Issuer, or "key", "kubernetes" or "class". */
  readonly issuer: string;
  /** The token's `sub`, the name of the API key, or "NAMESPACE/package.Class". Never empty. */
  readonly subject: string;
  /** Namespace of a service account or class; empty for all other callers. */
  readonly namespace: string;
  /**
   * Claims of the token; empty for API keys and classes. Rules see all of them, and functions those
   * that the Issuer forwards.
   */
  readonly claims: Readonly<Record<string, unknown>>;
}

/** The principal with this issuer and subject. */
export function principalOf(
  issuer: string,
  subject: string,
  { namespace = "", claims = {} }: Partial<Pick<Principal, "namespace" | "claims">> = {},
): Principal {
  return { id: `${issuer}:${subject}`, issuer, subject, namespace, claims };
}

/** The principal of a class in calls to other packages, and in alarms, triggers and timers. */
export function classPrincipal(namespace: string, cls: string): Principal {
  return principalOf(BUILT_IN_ISSUERS.class, `${namespace}/${cls}`, { namespace });
}

/** The value of the header; undefined is an anonymous caller. Only visible ASCII and spaces. */
export function encodePrincipal(principal: Principal | undefined): string {
  if (principal === undefined) return ANONYMOUS;
  const { id, issuer, subject, namespace, claims } = principal;
  return JSON.stringify({ id, issuer, subject, namespace, claims }).replace(
    /[^ -~]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

/** Result of {@link parsePrincipal}. */
export type PrincipalResult =
  | { readonly kind: "ok"; readonly principal: Principal | undefined }
  | { readonly kind: "invalid"; readonly problem: string };

/** Reads the value of the header. Never throws. */
export function parsePrincipal(text: string): PrincipalResult {
  if (text === ANONYMOUS) return { kind: "ok", principal: undefined };
  if (text.length > PRINCIPAL_BYTES_MAX) return invalid(`exceeds ${PRINCIPAL_BYTES_MAX} bytes`);
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return invalid("is not JSON");
  }
  const { issuer, subject, namespace, claims } = isRecord(value) ? value : {};
  if (typeof issuer !== "string" || typeof subject !== "string" || !issuer || !subject) {
    return invalid("needs an issuer and a subject");
  }
  if (typeof namespace !== "string" || !isRecord(claims)) {
    return invalid("needs a namespace and claims");
  }
  return { kind: "ok", principal: principalOf(issuer, subject, { namespace, claims }) };
}

function invalid(problem: string): PrincipalResult {
  return { kind: "invalid", problem: `${PRINCIPAL_HEADER} ${problem}` };
}
