// Validation of rules and caller settings, and the condition Protected, for every kind with them.

import { conditions, REASONS, type ConditionDraft } from "#api/meta/index.ts";
import type { CallerSettings, ClassBody, ResolvedClass } from "#api/oaas/v1alpha1/index.ts";
import { ruleProblem } from "#api/workload/oaas/access/rules.ts";

import { invalid, type Problem } from "../problems.ts";

/** A rule, and its path below the class. */
export interface PlacedRule {
  readonly path: string;
  readonly text: string;
}

/** A hint for messages that explains how to give a class rules. */
export const ADD_RULES = 'add allow, such as {call: "caller.namespace == object.namespace"}';

/** The consequence of a class having no rules, for messages. */
export const OPEN_TO_ALL = "everyone who reaches the gateway can call, read and write its objects";

/** Every rule of the class and of its bindings. */
export function rulesOf({ allow, functions = [] }: ClassBody): readonly PlacedRule[] {
  const rules = [
    ...(["call", "read", "write"] as const).map((key) => [`allow.${key}`, allow?.[key]] as const),
    ...functions.map((binding, i) => [`functions[${i}].allow`, binding.allow] as const),
  ];
  return rules.flatMap(([path, text]) => (text === undefined ? [] : [{ path, text }]));
}

/** The problems with the rules of a class. Paths are relative to the class. */
export function ruleProblems(cls: ClassBody): readonly Problem[] {
  return rulesOf(cls).flatMap(({ path, text }) => {
    if (cls.allow === undefined) {
      return [invalid(path, `a function's rule needs rules on its class: ${ADD_RULES}`)];
    }
    const problem = ruleProblem(text);
    if (problem === undefined) return [];
    const hint = "write a CEL condition over caller, object and request.function";
    return [invalid(path, `${problem}; ${hint}`)];
  });
}

const DEFAULT_PORT = /^(http:\/\/.+):80$|^(https:\/\/.+):443$/;

/** The problems with the caller settings below `path`. */
export function callerProblems(
  { origins = [], apiKeys = [], audit }: CallerSettings,
  path: string,
  hasRules: boolean,
): readonly Problem[] {
  const found: Problem[] = [];
  origins.forEach((origin, i) => {
    if (!DEFAULT_PORT.test(origin)) return;
    const message = `browsers omit the default port; write ${origin.replace(/:\d+$/, "")}`;
    found.push(invalid(`${path}.origins[${i}]`, message));
  });
  apiKeys.forEach((key, i) => {
    const first = apiKeys.find(({ sha256 }) => sha256 === key.sha256);
    if (first === undefined || first === key) return;
    const message = `key ${first.name} has the same hash; make another with oaas key create`;
    found.push(invalid(`${path}.apiKeys[${i}].sha256`, message));
  });
  if (hasRules) return found;
  const message = `has no effect without rules: remove it, or on each class ${ADD_RULES}`;
  if (apiKeys.length > 0) found.push(invalid(`${path}.apiKeys`, message));
  if (audit !== undefined) found.push(invalid(`${path}.audit`, message));
  return found;
}

/** The problems with the rules and caller settings in `spec.resolvedClass`. */
export function accessProblems(cls: ResolvedClass = {}): readonly Problem[] {
  const at = "spec.resolvedClass";
  return [
    ...ruleProblems(cls).map(({ path, message }) => invalid(`${at}.${path}`, message)),
    ...callerProblems(cls.callers ?? {}, `${at}.callers`, cls.allow !== undefined),
  ];
}

/** The problem of a class without rules in an Environment that requires them. */
export function rulesRequired(path: string, environment: string): Problem {
  const running = "a version that already runs is left as it is, even if it is open";
  return invalid(path, `Environment ${environment} requires rules: ${ADD_RULES}; ${running}`);
}

/** The condition Protected in one of its three states. */
export function protectedCondition(
  state: "Open" | "Pending" | "Protected",
  message: string,
): ConditionDraft {
  const status = state === "Protected" ? "True" : "False";
  return { type: conditions.PROTECTED, status, reason: REASONS[state], message };
}
