// How `oaas dev` identifies callers. Its gateway and object grid share one process, so a secret in
// memory replaces the certificates of a cluster, and the tokens of `--as` replace the issuers.
import { createHmac, randomBytes } from "node:crypto";

import {
  BUILT_IN_ISSUERS,
  encodePrincipal,
  parsePrincipal,
  principalOf,
} from "#api/workload/oaas/access/principal.ts";
import { authenticate, type Authenticated } from "#workloads/gateway/access/authenticate.ts";
import { TOKEN_EXPIRED } from "#workloads/gateway/access/outside-call.ts";
import type { RefusedToken } from "#workloads/gateway/identity/tokens.ts";
import type { Embedding } from "#workloads/gateway/program.ts";
import type { Callers } from "#workloads/odgm/invoke/function-call.ts";

import { command } from "../command.ts";
import { LOOPBACK_HOST } from "../console/guard.ts";
import { RULES_FILE } from "../rules/file.ts";
import { DEV_TOKEN_PREFIX } from "./dev-token.ts";

/** The namespace of all classes in `oaas dev`. */
export const DEV_NAMESPACE = "default";

/** The caller of a request without a token. */
export const DEFAULT_ACCOUNT = principalOf(
  BUILT_IN_ISSUERS.kubernetes,
  `system:serviceaccount:${DEV_NAMESPACE}:default`,
  { namespace: DEV_NAMESPACE },
);
const DEFAULT_HEADER = encodePrincipal(DEFAULT_ACCOUNT);
const DEV_BEARER = `Bearer ${DEV_TOKEN_PREFIX}`;
const UNVERIFIED: RefusedToken = {
  kind: "refused",
  reason: "UNAUTHENTICATED",
  message: "oaas dev has no issuers: use an API key, or choose a caller with --as",
};
const EXPIRED: RefusedToken = {
  kind: "refused",
  reason: "UNAUTHENTICATED",
  message: TOKEN_EXPIRED.message,
};
const MALFORMED_EXPIRY: RefusedToken = {
  kind: "refused",
  reason: "UNAUTHENTICATED",
  message: 'the claim "exp" of the token must be a number of seconds since 1970',
};
const INVALID_RULES: Authenticated = {
  kind: "refused",
  reason: "ACCESS_DENIED",
  message: `${RULES_FILE} is invalid, so all calls are refused; oaas dev has printed the error`,
};

/** Credentials of classes, "package.Class/MAC". They are valid until the process ends. */
export function classCredentials(): Callers {
  const secret = randomBytes(32);
  // Every call presents a credential several times, so each is signed only once.
  const issued = new Map<string, string>();
  const sign = (cls: string): string =>
    `${cls}/${createHmac("sha256", secret).update(cls).digest("base64url")}`;
  return {
    namespace: DEV_NAMESPACE,
    issue: (cls) => {
      const credential = issued.get(cls) ?? sign(cls);
      issued.set(cls, credential);
      return credential;
    },
    callerOf: (text) => {
      const [cls = ""] = text.split("/");
      return text === issued.get(cls) ? cls : undefined;
    },
  };
}

/**
 * Returns the gateway's way to identify callers: classes by these credentials, and outside callers.
 */
export function gatewayCallers(
  credentials: Callers,
  hasInvalidRules: () => boolean,
): Embedding["callers"] {
  return {
    credentialOf: (cls) => credentials.issue(cls),
    callerOf: (text) => {
      const cls = credentials.callerOf(text);
      return cls === undefined ? undefined : { cls, namespace: DEV_NAMESPACE, isTrusted: true };
    },
    authenticate: (policy, presented) => {
      const isClass = presented.caller !== undefined;
      if (!isClass && hasInvalidRules()) return INVALID_RULES;
      const chosen = isClass ? undefined : devCallerOf(presented.header("authorization"));
      return chosen ?? authenticate(policy, presented, { verify: () => UNVERIFIED });
    },
  };
}

/**
 * Refuses names other than those of this machine and the `allowed` ones. A web page could otherwise
 * point its own name at 127.0.0.1 (DNS rebinding) and call as any user.
 */
export function hostCheck(allowed: readonly string[]): Embedding["hostProblem"] {
  const names = new Set(allowed.map((name) => name.toLowerCase()));
  return (given) => {
    const host = given.toLowerCase();
    const name = host.replace(/:\d*$/, "");
    if (LOOPBACK_HOST.test(host) || names.has(name) || names.has(host)) return undefined;
    const advice = command(`dev --allow-host ${name}`);
    return `oaas dev answers only at localhost; if this name is yours, start it with: ${advice}`;
  };
}

/** The caller of a request without a token or with one of `--as`; undefined for all others. */
function devCallerOf(authorization: string | undefined): Authenticated | undefined {
  if (authorization === undefined) {
    return { kind: "verified", principal: DEFAULT_ACCOUNT, header: DEFAULT_HEADER };
  }
  if (!authorization.startsWith(DEV_BEARER)) return undefined;
  const text = Buffer.from(authorization.slice(DEV_BEARER.length), "base64url").toString("utf8");
  const parsed = parsePrincipal(text);
  if (parsed.kind === "invalid") return UNVERIFIED;
  const { principal } = parsed;
  const kind = principal === undefined ? "anonymous" : "verified";
  const { exp = Infinity } = principal?.claims ?? {};
  if (typeof exp !== "number") return MALFORMED_EXPIRY;
  const expiresAtMs = exp * 1000;
  if (Date.now() >= expiresAtMs) return EXPIRED;
  return { kind, principal, header: encodePrincipal(principal), expiresAtMs };
}
