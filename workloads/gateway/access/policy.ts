// A class's access policy for the guard, compiled once from its entry in the routing table.
import type { ClsRouting, Protection } from "#api/gen/oprc-route_pb.ts";
import { namespaceOfMember } from "#api/workload/oaas/classes/class-address.ts";
import type { ObjectIds } from "#api/workload/oaas/classes/object-ids.ts";
import type { Principal } from "#api/workload/oaas/access/principal.ts";
import {
  BUILT_IN_ISSUERS,
  encodePrincipal,
  principalOf,
} from "#api/workload/oaas/access/principal.ts";
import { compileRule, type RuleCheck } from "#api/workload/oaas/access/rules.ts";

/** The caller who presents an API key. */
export interface KeyHolder {
  readonly kind: "verified";
  readonly principal: Principal;
  /** The principal as the value of its header. */
  readonly header: string;
}

/** The compiled `allow` of a protected class. */
export interface ClassRules {
  readonly call: RuleCheck;
  readonly read: RuleCheck;
  readonly write: RuleCheck;
  /** The rules that replace `call`, by function name. */
  readonly functions: ReadonlyMap<string, RuleCheck>;
  /** The subset of the rules above that read `object.id`. */
  readonly perObject: ReadonlySet<RuleCheck>;
  /** Holders of the package's API keys, by the SHA-256 of the key in hexadecimal. */
  readonly apiKeys: ReadonlyMap<string, KeyHolder>;
  /** The audit log records every call. */
  readonly auditAll: boolean;
  /**
   * Two entries have the same fingerprint only if they belong to the same class and admit the same
   * calls.
   */
  readonly fingerprint: string;
}

/** A token bucket: it holds `burst` calls and gains `perSecond` calls each second. */
export interface Rate {
  readonly perSecond: number;
  readonly burst: number;
}

/** A class as the guard sees it. Nothing in it depends on where the class runs. */
export interface ClassPolicy {
  /** The class name as requests give it. */
  readonly cls: string;
  /** The class's namespace; empty if the routing table has none. */
  readonly namespace: string;
  readonly objectIds: ObjectIds;
  /** Name of the function that answers calls which name none; empty if there is none. */
  readonly defaultFunction: string;
  /** The access rules; undefined if the class is open. */
  readonly rules: ClassRules | undefined;
  /** The rate limit; undefined if there is none. */
  readonly rateLimit: Rate | undefined;
}

/** The facts of a class that determine the inputs of its rules. */
type Subject = Omit<ClassPolicy, "rules" | "rateLimit">;

/** Compiles the policy of an entry. An invalid rule refuses every call. */
export function policyOf(entry: ClsRouting): ClassPolicy {
  const { perSecond = 0, burst = 0 } = entry.rateLimit ?? {};
  const subject: Subject = {
    cls: entry.name.slice(entry.name.indexOf("/") + 1),
    namespace: entry.namespace === "" ? namespaceOfMember(entry.linkIdentity) : entry.namespace,
    objectIds: entry.exactIds === undefined ? "Folded" : "Exact",
    defaultFunction: entry.functions.find((fn) => fn.defaultRoute)?.name ?? "",
  };
  return {
    ...subject,
    rules: entry.protection && rulesOf(subject, entry, entry.protection),
    rateLimit: perSecond === 0 ? undefined : { perSecond, burst: burst === 0 ? perSecond : burst },
  };
}

/** Users and API keys have an empty namespace, which would equal that of a route without one. */
const READS_NAMESPACE = /\bobject\b.*\bnamespace\b/s;
const NO_NAMESPACE = "the rule needs object.namespace, but the route of the class has no namespace";
const READS_ID = /\bobject\s*(?:\.\s*id\b|\[\s*["']id["'])/;

function rulesOf(subject: Subject, { functions }: ClsRouting, protection: Protection): ClassRules {
  const withRule = functions.filter(({ allow }) => allow !== "");
  const { call, read, write, apiKeys } = protection;
  const ownRules = withRule.map(({ name, allow }) => [name, allow]);
  const perObject = new Set<RuleCheck>();
  const compile = (text: string): RuleCheck => {
    if (subject.namespace === "" && READS_NAMESPACE.test(text)) return () => NO_NAMESPACE;
    const check = compileRule(text);
    if (READS_ID.test(text)) perObject.add(check);
    return check;
  };
  return {
    perObject,
    call: compile(call),
    read: compile(read),
    write: compile(write),
    functions: new Map(withRule.map(({ name, allow }) => [name, compile(allow)])),
    apiKeys: new Map(apiKeys.map(({ name, sha256 }) => [sha256, holderOf(name)])),
    auditAll: protection.auditAll,
    fingerprint: JSON.stringify([subject, call, read, write, ownRules, apiKeys]),
  };
}

function holderOf(name: string): KeyHolder {
  const principal = principalOf(BUILT_IN_ISSUERS.key, name);
  return { kind: "verified", principal, header: encodePrincipal(principal) };
}
