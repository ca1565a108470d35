// Which functions of a class a caller sees in the OpenAPI document of its package. Pure.
import type { Principal } from "#api/workload/oaas/access/principal.ts";
import type { RuleCheck } from "#api/workload/oaas/access/rules.ts";

import type { ClassRoute, FunctionTarget } from "../routing/class-route.ts";

/** A class, and those of its functions that one caller may see. */
export interface ClassView {
  readonly route: ClassRoute;
  readonly functions: readonly FunctionTarget[];
}

/**
 * The Public functions that the caller may call, or all Public ones if it may list the objects.
 * Undefined if it may do neither. A document concerns no object, so the rule of a function that
 * reads `object.id` cannot be decided; every authenticated caller sees such a function.
 */
export function viewOf(route: ClassRoute, caller: Principal | undefined): ClassView | undefined {
  const { rules, namespace } = route;
  const offered = [...route.functions.values()].filter(({ access }) => access === "Public");
  const admits = (rule: RuleCheck, fn: string): boolean =>
    rule({ caller, object: { id: "", namespace }, request: { function: fn } }) === undefined;
  if (rules === undefined || admits(rules.read, "")) return { route, functions: offered };
  const functions = offered.filter(({ name }) => {
    const rule = rules.functions.get(name) ?? rules.call;
    return admits(rule, name) || (caller !== undefined && rules.perObject.has(rule));
  });
  return functions.length === 0 ? undefined : { route, functions };
}
