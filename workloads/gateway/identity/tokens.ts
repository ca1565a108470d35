// The interface between the gateway's authorization and its verification of signed tokens.
import type { Principal } from "#api/workload/oaas/access/principal.ts";

/** A token that is valid for the namespace that it was presented to. */
export interface VerifiedToken {
  readonly kind: "verified";
  /** The caller with all claims of the token, which the access rules can test. */
  readonly principal: Principal;
  /** The principal with the forwarded claims as the value of its header, encoded once. */
  readonly header: string;
  /** The token's `exp`, in milliseconds since the Unix epoch. */
  readonly expiresAtMs: number;
}

/** A token that was not accepted. The message holds no part of the token and no namespace. */
export interface RefusedToken {
  readonly kind: "refused";
  readonly reason: "UNAUTHENTICATED" | "ISSUER_UNAVAILABLE" | "OVERLOADED";
  readonly message: string;
}

/** Result of a verification. */
export type TokenVerdict = VerifiedToken | RefusedToken;

/** Verifies JSON Web Tokens of OIDC providers and of service accounts. */
export interface TokenVerifier {
  /**
   * Verifies a bearer token for a class in `namespace`. The result is synchronous if it needs no
   * signature check, as for a cached token. The promise never rejects.
   */
  verify(token: string, namespace: string): TokenVerdict | Promise<TokenVerdict>;
}
