// What the guard needs to know of a class, compiled once from its entry in the routing table.
import type { ClsRouting, Protection } from "#api/gen/oprc-route_pb.ts";
import { namespaceOfMember } from "#api/workload/class-address.ts";
import type { ObjectIds } from "#api/workload/object-ids.ts";
import type { RuleCheck } from "#api/workload/rules.ts";
import { compileRule } from "#api/workload/rules.ts";

/** The compiled `allow` of a protected class. */
export interface ClassRules {
  readonly call: RuleCheck;
  readonly read: RuleCheck;
  readonly write: RuleCheck;
  /** The rules that replace `call`, by function name. */
  readonly functions: ReadonlyMap<string, RuleCheck>;
  /** Names of the package's API keys, by their SHA-256 in hexadecimal. */
  readonly apiKeys: ReadonlyMap<string, string>;
  /** The audit log records every call. */
  readonly auditAll: boolean;
}

/** A token bucket: it holds `burst` calls and gains `perSecond` calls each second. */
export interface Rate {
  readonly perSecond: number;
  readonly burst: number;
}

/** A class as the guard sees it. Nothing in it depends on where the class runs. */
export interface ClassPolicy {
  /** As requests name it. */
  readonly cls: string;
  /** Empty where the table does not say it. */
  readonly namespace: string;
  readonly objectIds: ObjectIds;
  /** Name of the function that answers calls which name none; empty if there is none. */
  readonly defaultFunction: string;
  /** undefined: the class is open. */
  readonly rules: ClassRules | undefined;
  /** undefined: no limit. */
  readonly rateLimit: Rate | undefined;
}

/** Compiles the policy of an entry. An invalid rule refuses every call. */
export function policyOf(entry: ClsRouting): ClassPolicy {
  const { perSecond = 0, burst = 0 } = entry.rateLimit ?? {};
  return {
    cls: entry.name.slice(entry.name.indexOf("/") + 1),
    namespace: entry.namespace === "" ? namespaceOfMember(entry.linkIdentity) : entry.namespace,
    objectIds: entry.exactIds === undefined ? "Folded" : "Exact",
    defaultFunction: entry.functions.find((fn) => fn.defaultRoute)?.name ?? "",
    rules: entry.protection && rulesOf(entry, entry.protection),
    rateLimit: perSecond === 0 ? undefined : { perSecond, burst: burst === 0 ? perSecond : burst },
  };
}

function rulesOf({ functions }: ClsRouting, protection: Protection): ClassRules {
  const withRule = functions.filter(({ allow }) => allow !== "");
  return {
    call: compileRule(protection.call),
    read: compileRule(protection.read),
    write: compileRule(protection.write),
    functions: new Map(withRule.map(({ name, allow }) => [name, compileRule(allow)])),
    apiKeys: new Map(protection.apiKeys.map(({ name, sha256 }) => [sha256, name])),
    auditAll: protection.auditAll,
  };
}
