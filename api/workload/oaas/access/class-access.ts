// The rules and caller settings of a class as its route carries them, and the report in which a
// gateway tells the operator which rules it holds: JSON on the health port. The report has only
// digests, so it reveals no namespace, class or rule.
import { create } from "@bufbuild/protobuf";

import { isTextList } from "#api/base/index.ts";

import { utf8Encode } from "../../../base/index.ts";
import { ProtectionSchema, RateLimitSchema, type ClsRouting } from "../../../gen/oprc-route_pb.ts";
import { sha256Hex } from "../../../meta/index.ts";
import type { ResolvedClass } from "../../../oaas/v1alpha1/index.ts";

/** Answers a {@link RulesReport}, or 503 until the gateway has a routing table. */
export const RULES_PATH = "/rules";

/** The rules that one gateway enforces, and the classes that it routes. */
export interface RulesReport {
  /** The {@link rulesDigest} of each protected class. */
  readonly digests: readonly string[];
  /** The {@link routeDigest} of each enabled class. Older gateways do not report it. */
  readonly routes?: readonly string[];
}

/** The parts of a route that decide who may call. */
export interface ClassAccess extends Pick<ClsRouting, "protection" | "origins" | "rateLimit"> {
  /** An empty `allow` means that the function has no rule of its own. */
  readonly functions: readonly { readonly name: string; readonly allow: string }[];
}

/** The rules and caller settings that the route of this class must carry. */
export function accessOf({ allow, callers = {}, functions = [] }: ResolvedClass = {}): ClassAccess {
  const { origins = [], apiKeys = [], rateLimit, audit } = callers;
  const protection = { ...allow, apiKeys: [...apiKeys], auditAll: audit === "All" };
  return {
    protection: allow && create(ProtectionSchema, protection),
    origins: [...origins],
    rateLimit: rateLimit && create(RateLimitSchema, { burst: rateLimit.perSecond, ...rateLimit }),
    functions: functions.map(({ name, allow: rule = "" }) => ({ name, allow: rule })),
  };
}

/**
 * A digest that changes with every rule, key and caller setting of the class. Undefined if the
 * class has no rules.
 */
export function rulesDigest(
  namespace: string,
  cls: string,
  { protection, origins, rateLimit, functions }: ClassAccess,
): string | undefined {
  if (protection === undefined) return undefined;
  const { call, read, write, apiKeys, auditAll } = protection;
  const withRule = functions.filter(({ allow }) => allow !== "");
  const parts = [
    [namespace, cls, call, read, write, auditAll, rateLimit?.perSecond, rateLimit?.burst],
    withRule.map(({ name, allow }) => `${name} ${allow}`).toSorted(),
    apiKeys.map(({ name, sha256 }) => `${name} ${sha256}`).toSorted(),
    origins.toSorted(),
  ];
  return sha256Hex(utf8Encode(JSON.stringify(parts))).slice(0, 32);
}

/** Identifies a class in a report. `cls` may have its namespace as a prefix. */
export function routeDigest(namespace: string, cls: string): string {
  return sha256Hex(utf8Encode(`${namespace}/${cls.replace(/^.*\//, "")}`)).slice(0, 32);
}

/** Parses a report from a JSON value; undefined if it is malformed. */
export function parseRulesReport(value: unknown): RulesReport | undefined {
  const { digests, routes } = (value ?? {}) as Readonly<Record<string, unknown>>;
  if (!isTextList(digests)) return undefined;
  if (routes === undefined) return { digests };
  return isTextList(routes) ? { digests, routes } : undefined;
}
