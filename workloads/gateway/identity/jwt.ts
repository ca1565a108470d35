// The checks of a JSON Web Token (RFC 7519) that need no keys. These checks come before the
// signature check, because they cost a small fraction of it. Pure.
import { decodeJwt, decodeProtectedHeader } from "jose";

import type { Principal } from "#api/workload/oaas/access/principal.ts";
import {
  BUILT_IN_ISSUERS,
  encodePrincipal,
  PRINCIPAL_BYTES_MAX,
  principalOf,
} from "#api/workload/oaas/access/principal.ts";

import type { RefusedToken, TokenVerdict } from "./tokens.ts";

/** Asymmetric algorithms only: with HMAC, anyone who knows a public key could sign. */
export const ALGORITHMS: ReadonlySet<string> = new Set([
  ...["RS", "PS", "ES"].flatMap((family) => [256, 384, 512].map((bits) => `${family}${bits}`)),
  "EdDSA",
  "Ed25519",
]);

/**
 * The maximum size of a token. An Entra ID token with its maximum of 200 groups takes about 12 KiB.
 */
export const TOKEN_BYTES_MAX = 16 * 1024;

/** How long a token is accepted after its `exp`, for a gateway whose clock is ahead. */
export const EXPIRY_TOLERANCE_MS = 5_000;
/** How long a token is accepted before its `nbf`, for a provider whose clock is ahead. */
export const NOT_BEFORE_TOLERANCE_MS = 30_000;

/** The content of a token whose signature has not been checked. */
export interface Jwt {
  readonly kind: "jwt";
  readonly keyId: string | undefined;
  readonly issuerUrl: string;
  readonly subject: string;
  readonly expiresAtMs: number;
  readonly notBeforeMs: number;
  readonly claims: Principal["claims"];
}

const COMPACT = /^[\w-]+\.[\w-]+\.[\w-]*$/;
const SERVICE_ACCOUNT = /^system:serviceaccount:([^:]+):[^:]+$/;

/** A refusal with status 401. */
export function unauthenticated(message: string): RefusedToken {
  return { kind: "refused", reason: "UNAUTHENTICATED", message };
}

function malformed(problem: string): RefusedToken {
  return unauthenticated(`the token is malformed: ${problem}`);
}

/** Decodes a token and checks its form. Never throws. */
export function parseJwt(token: string): Jwt | RefusedToken {
  const decoded = COMPACT.test(token) ? decode(token) : undefined;
  if (decoded === undefined) return malformed("it is not a signed JSON Web Token");
  const { alg, kid, crit } = decoded.header;
  const { iss, sub, exp, nbf = 0 } = decoded.claims;
  if (typeof alg !== "string" || !ALGORITHMS.has(alg)) {
    return unauthenticated("the token is not signed with an RSA, ECDSA or Ed25519 key");
  }
  if (crit !== undefined) return malformed('"crit" extensions are not supported');
  if (kid !== undefined && typeof kid !== "string") return malformed('"kid" is not a string');
  if (typeof iss !== "string") return malformed('it needs the claim "iss"');
  if (typeof sub !== "string" || sub === "") return malformed('it needs the claim "sub"');
  if (typeof exp !== "number" || !Number.isFinite(exp))
    return malformed('it needs the claim "exp"');
  if (typeof nbf !== "number") return malformed('"nbf" is not a number');
  return {
    kind: "jwt",
    keyId: kid,
    issuerUrl: iss,
    subject: sub,
    expiresAtMs: exp * 1000,
    notBeforeMs: nbf * 1000,
    claims: decoded.claims,
  };
}

function decode(token: string): Record<"header" | "claims", Jwt["claims"]> | undefined {
  try {
    return { header: { ...decodeProtectedHeader(token) }, claims: decodeJwt(token) };
  } catch {
    return undefined;
  }
}

/** The refusal of a token that is not valid at this time; undefined if it is. */
export function checkLifetime(jwt: Jwt, nowMs: number): RefusedToken | undefined {
  if (nowMs >= jwt.expiresAtMs + EXPIRY_TOLERANCE_MS) {
    return unauthenticated("the token has expired");
  }
  if (nowMs < jwt.notBeforeMs - NOT_BEFORE_TOLERANCE_MS) {
    return unauthenticated("the token is not yet valid");
  }
  return undefined;
}

/**
 * The caller of a token that this issuer signed. Only service accounts have a namespace. The header
 * has only the claims in `forwarded`, or all claims if that is undefined.
 */
export function verdictOf(
  jwt: Jwt,
  issuer: string,
  forwarded: readonly string[] | undefined,
): TokenVerdict {
  const { subject, claims, expiresAtMs } = jwt;
  const namespace =
    issuer === BUILT_IN_ISSUERS.kubernetes ? SERVICE_ACCOUNT.exec(subject)?.[1] : "";
  if (namespace === undefined) return malformed("its subject is not a service account");
  const principal = principalOf(issuer, subject, { namespace, claims });
  const kept = Object.entries(claims).filter(([name]) => forwarded?.includes(name) ?? true);
  const header = encodePrincipal({ ...principal, claims: Object.fromEntries(kept) });
  if (header.length > PRINCIPAL_BYTES_MAX) {
    const size = `${header.length} bytes, and the limit is ${PRINCIPAL_BYTES_MAX}`;
    const fix = "list only the claims that functions need in spec.forwardClaims of the Issuer";
    return unauthenticated(`the token's claims are too large: the caller takes ${size}; ${fix}`);
  }
  return { kind: "verified", principal, header, expiresAtMs };
}
