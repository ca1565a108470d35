// Identifies the caller of a protected class: by a class's credential, else by an API key or token.
// A call with none of them is anonymous. An invalid credential is refused.
import { hash } from "node:crypto";

import type { Principal } from "#api/workload/oaas/access/principal.ts";
import {
  ANONYMOUS,
  API_KEY_PREFIX,
  classPrincipal,
  encodePrincipal,
  OBJECT_TRIGGER,
  parsePrincipal,
  PRINCIPAL_HEADER,
} from "#api/workload/oaas/access/principal.ts";
import { packageOf } from "#workloads/core/grid/call-metadata/index.ts";

import type { RefusedToken, TokenVerifier } from "../identity/tokens.ts";
import type { Caller } from "../routing/find-class.ts";
import type { ClassPolicy } from "./policy.ts";

/** The caller of a call. */
export interface Identity {
  /** `inside`: a class of the same package and namespace. `class`: any other class. */
  readonly kind: "inside" | "class" | "verified" | "anonymous";
  /** The caller, or for an inside call the original caller. Undefined if it is anonymous. */
  readonly principal: Principal | undefined;
  /** The principal as the value of its header. */
  readonly header: string;
  /** When the token expires, in milliseconds since the Unix epoch. */
  readonly expiresAtMs?: number;
}

/** The credentials that a request presents. */
export interface Presented {
  /** The class that `x-oprc-caller` names; undefined without that header. */
  readonly caller: Caller | undefined;
  /** A header of the request, by its lower-case name. */
  readonly header: (name: string) => string | undefined;
}

/** Result of {@link authenticate}. Only its replacement in `oaas dev` denies access. */
export type Authenticated =
  | Identity
  | RefusedToken
  | { readonly kind: "refused"; readonly reason: "ACCESS_DENIED"; readonly message: string };

const NOBODY: Identity = { kind: "anonymous", principal: undefined, header: ANONYMOUS };
const BEARER = /^bearer +/i;
const PRINTABLE = /^[ -~]+$/;

/** Identifies the caller. Synchronous unless a token's signature must be checked. */
export function authenticate(
  policy: ClassPolicy,
  { caller, header }: Presented,
  tokens: TokenVerifier | undefined,
): Authenticated | Promise<Authenticated> {
  if (caller !== undefined) return classIdentity(policy, caller, header);
  const authorization = header("authorization");
  if (authorization === undefined) return NOBODY;
  const scheme = BEARER.exec(authorization)?.[0];
  if (scheme === undefined) return refused('Authorization must be "Bearer" and a token or API key');
  const token = authorization.slice(scheme.length);
  if (token.startsWith(API_KEY_PREFIX)) {
    const known = policy.rules?.apiKeys.get(hash("sha256", token));
    return known ?? refused("the package has no such API key");
  }
  return tokens?.verify(token, policy.namespace) ?? refused("this gateway accepts only API keys");
}

/** Whether a class of the same package and namespace calls. */
export function isFromPackage(policy: ClassPolicy, caller: Caller | undefined): boolean {
  if (caller?.isTrusted !== true || caller.namespace !== policy.namespace) return false;
  return packageOf(caller.cls) === packageOf(policy.cls);
}

function classIdentity(
  policy: ClassPolicy,
  caller: Caller,
  header: Presented["header"],
): Authenticated {
  const isInside = isFromPackage(policy, caller);
  // A credential that names no namespace was issued while the package was open.
  const isValid = isInside ? caller.isUnscoped !== true : caller.namespace !== "";
  if (!caller.isTrusted || !isValid) return refused("x-oprc-caller is invalid or has expired");
  const given = header(PRINCIPAL_HEADER);
  if (given === OBJECT_TRIGGER) {
    if (isInside) return { ...NOBODY, kind: "inside" };
    // A call from a class keeps the event's depth. That holds only for a class with rules, because
    // any client can store a trigger in an open class.
    return caller.hasRules === true ? { ...NOBODY, kind: "class" } : NOBODY;
  }
  if (isInside && given !== undefined && PRINTABLE.test(given)) {
    const parsed = parsePrincipal(given);
    if (parsed.kind === "ok") return { kind: "inside", principal: parsed.principal, header: given };
  }
  const principal = classPrincipal(caller.namespace, caller.cls);
  return { kind: isInside ? "inside" : "class", principal, header: encodePrincipal(principal) };
}

function refused(message: string): RefusedToken {
  return { kind: "refused", reason: "UNAUTHENTICATED", message };
}
