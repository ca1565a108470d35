// Which rules a route carries. They come from the spec and not from the committed generation, so a
// stricter rule or a revoked key reaches the gateways even while the members are down. Pure.
import { create } from "@bufbuild/protobuf";

import type { ClsRouting, FunctionRoute } from "#api/gen/oprc-route_pb.ts";
import {
  ClsRoutingSchema,
  ExactIdsSchema,
  FunctionRouteSchema,
  ProtectionSchema,
} from "#api/gen/oprc-route_pb.ts";
import { accessOf, type ClassAccess } from "#api/workload/oaas/access/class-access.ts";

import { isValidAccess, type WantedAccess } from "./routed.ts";

/**
 * The route with its rules, and switched on or off. `before` is the entry that the class had. Its
 * rules stay if the wanted ones are invalid, or if their removal has not been accepted.
 */
export function withAccess(
  route: ClsRouting,
  wanted: WantedAccess,
  disabled: boolean,
  before: ClsRouting | undefined,
): ClsRouting {
  const written = accessOf(wanted.resolvedClass);
  const isOpening = before?.protection !== undefined && written.protection === undefined;
  const isRefused = (isOpening && !wanted.mayOpen) || !isValidAccess(wanted);
  const kept = isRefused ? before : undefined;
  const { protection, origins, rateLimit } = kept ?? written;
  const isProtected = protection !== undefined;
  // Gateways that know neither Exact ids nor rules read only the outer flag, and those that know
  // only Exact ids read the second. Each answers 503 for a class that it would serve wrongly.
  return create(ClsRoutingSchema, {
    ...route,
    functions: isProtected
      ? withRules(route.functions, kept?.functions ?? [], written, wanted)
      : withoutRules(route.functions, wanted),
    disabled: disabled || isProtected || route.exactIds !== undefined,
    exactIds: route.exactIds && create(ExactIdsSchema, { disabled: disabled || isProtected }),
    protection: protection && create(ProtectionSchema, { ...protection, disabled }),
    origins,
    rateLimit,
  });
}

/** The route, disabled for gateways of every version. */
export function switchedOff(route: ClsRouting): ClsRouting {
  const { exactIds, protection } = route;
  return create(ClsRoutingSchema, {
    ...route,
    disabled: true,
    exactIds: exactIds && create(ExactIdsSchema, { disabled: true }),
    protection: protection && create(ProtectionSchema, { ...protection, disabled: true }),
  });
}

function withoutRules(functions: readonly FunctionRoute[], wanted: WantedAccess): FunctionRoute[] {
  return functions.map((fn) => {
    const external = fn.external || wanted.functions.get(fn.name)?.isExternalWhenOpen === true;
    return create(FunctionRouteSchema, { ...fn, allow: "", external });
  });
}

/**
 * Gives each function its kept rule, or else the written one. The functions of an entry may be
 * outdated: one that the spec has dropped is disabled, and one with a rule that the entry lacks is
 * added as disabled, so that neither falls back to the rule of the class.
 */
function withRules(
  functions: readonly FunctionRoute[],
  kept: readonly FunctionRoute[],
  written: ClassAccess,
  { functions: wanted }: WantedAccess,
): FunctionRoute[] {
  const rules = [...kept, ...written.functions];
  const isExternal = (name: string): boolean =>
    wanted.get(name)?.external === true || kept.some((fn) => fn.name === name && fn.external);
  const ruleOf = (name: string): string => rules.find((one) => one.name === name)?.allow ?? "";
  const missing = [...wanted.keys()].filter(
    (name) => ruleOf(name) !== "" && !functions.some((fn) => fn.name === name),
  );
  return [
    ...functions.map((fn) =>
      create(FunctionRouteSchema, {
        ...fn,
        allow: ruleOf(fn.name),
        external: fn.external || isExternal(fn.name),
        disabled: fn.disabled || !wanted.has(fn.name),
      }),
    ),
    ...missing.map((name) =>
      create(FunctionRouteSchema, { name, allow: ruleOf(name), disabled: true }),
    ),
  ];
}
