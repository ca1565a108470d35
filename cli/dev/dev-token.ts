// The tokens of `--as`. They are unsigned and name any caller, so only `callers.ts` reads them,
// which `oaas dev` passes to its own gateway. The image of a cluster's gateway does not contain it.
import type { Principal } from "#api/workload/oaas/access/principal.ts";
import {
  BUILT_IN_ISSUERS,
  encodePrincipal,
  PRINCIPAL_BYTES_MAX,
  principalOf,
} from "#api/workload/oaas/access/principal.ts";

import { Problem } from "../problem.ts";

/** A token is this prefix and the value of the principal header in base64url. */
export const DEV_TOKEN_PREFIX = "dev.as.";

/** The token for ISSUER:SUBJECT or "anonymous", with claims as NAME=VALUE. Throws Problem. */
export function devTokenOf(caller: string, claims: readonly string[]): string {
  if (caller === "anonymous" && claims.length > 0) {
    throw new Problem("an anonymous caller has no claims", "leave out --claim");
  }
  return tokenOfCaller(caller, Object.fromEntries(claims.map(claimOf)));
}

/** The token for ISSUER:SUBJECT with these claims, or for "anonymous". Throws Problem. */
export function tokenOfCaller(caller: string, claims: Readonly<Record<string, unknown>>): string {
  const header = encodePrincipal(caller === "anonymous" ? undefined : callerOf(caller, claims));
  if (header.length > PRINCIPAL_BYTES_MAX) {
    throw new Problem(`the caller exceeds ${PRINCIPAL_BYTES_MAX} bytes`, "shorten the claims");
  }
  return DEV_TOKEN_PREFIX + Buffer.from(header).toString("base64url");
}

function callerOf(id: string, claims: Readonly<Record<string, unknown>>): Principal {
  const [, issuer, subject] = /^([a-z0-9.-]+):(.+)$/s.exec(id) ?? [];
  if (issuer === undefined || subject === undefined) {
    const advice = "write ISSUER:SUBJECT, as in login:alice, or anonymous";
    throw new Problem(`"${id}" names no caller`, advice);
  }
  return principalOf(issuer, subject, {
    namespace: namespaceOf(issuer, subject),
    claims,
  });
}

function namespaceOf(issuer: string, subject: string): string {
  if (issuer === BUILT_IN_ISSUERS.class) return /^([^/]+)\//.exec(subject)?.[1] ?? "";
  if (issuer !== BUILT_IN_ISSUERS.kubernetes) return "";
  return /^system:serviceaccount:([^:]+):/.exec(subject)?.[1] ?? "";
}

/** A value that is not JSON is text. */
function claimOf(text: string): readonly [string, unknown] {
  const at = text.indexOf("=");
  if (at < 1) throw new Problem(`"${text}" is not a claim`, "write NAME=VALUE, as in role=admin");
  const [name, value] = [text.slice(0, at), text.slice(at + 1)];
  try {
    return [name, JSON.parse(value)];
  } catch {
    return [name, value];
  }
}
