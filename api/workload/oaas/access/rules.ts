// The `allow` rules of a class: CEL over the caller and the call. The operator type-checks them
// when it plans a package, and the gateway evaluates them. Language: github.com/google/cel-spec.
import { Environment } from "@marcbachmann/cel-js";

import { checkExpression, PARSER_LIMITS } from "../expression/check.ts";
import { compileExpression } from "../expression/evaluate.ts";
import type { Principal } from "./principal.ts";
import { costProblem } from "./rule-cost.ts";

/** The variables that a rule can use. */
export interface RuleFacts {
  /** undefined: the call has no credential. */
  readonly caller: Principal | undefined;
  /**
   * `id` is empty for listings and for calls of the class. Without it, a rule passes only if it
   * does so for every object.
   */
  readonly object: { readonly id?: string; readonly namespace: string };
  /** `function` is empty for raw state. */
  readonly request: { readonly function: string };
}

/** Returns why the rule refuses the call, or undefined if it allows it. Never throws. */
export type RuleCheck = (facts: RuleFacts) => string | undefined;

const ENVIRONMENT = new Environment({ limits: PARSER_LIMITS })
  .registerVariable({
    name: "caller",
    schema: {
      id: "string",
      issuer: "string",
      subject: "string",
      namespace: "string",
      claims: "map<string, dyn>",
    },
  })
  .registerVariable({ name: "object", schema: { id: "string", namespace: "string" } })
  .registerVariable({ name: "request", schema: { function: "string" } });

/** Whether the rule admits everyone, including callers without a credential. */
export function isPublicRule(text: string): boolean {
  return text.trim() === "true";
}

/** Validates a rule, and returns its problem or undefined. A rule may evaluate to a claim. */
export function ruleProblem(text: string): string | undefined {
  const checked = checkExpression(ENVIRONMENT, text);
  if (checked.kind === "invalid") return checked.problem;
  const { type, ast } = checked;
  return type === "bool" || type === "dyn" ? costProblem(ast) : `its type is ${type}, not bool`;
}

/**
 * Compiles a rule for many calls. An empty or invalid rule refuses every call. An evaluation error,
 * such as a claim that the token lacks, refuses that call.
 */
export function compileRule(text: string): RuleCheck {
  if (isPublicRule(text)) return () => undefined;
  if (text === "") return () => "it is not set";
  const problem = ruleProblem(text);
  if (problem !== undefined) return () => `it is invalid: ${problem}`;
  const evaluate = compileExpression(ENVIRONMENT, text);
  return (facts) => {
    if (facts.caller === undefined) return "it needs a credential";
    const result = evaluate(facts);
    if (result.kind === "failed") return `it failed: ${result.problem}`;
    return result.value === true ? undefined : "it is false";
  };
}
