// The `allow` rules of a class: CEL over the caller and the call. The operator type-checks them
// when it plans a package, and the gateway evaluates them. Language: github.com/google/cel-spec.
import { Environment, serialize } from "@marcbachmann/cel-js";

import { errorMessage } from "../base/index.ts";
import type { Principal } from "./principal.ts";
import type { Loop } from "./rule-cost.ts";
import { costProblem, LOOP_STEPS_MAX, loopsOf } from "./rule-cost.ts";

/** What a rule can ask about. */
export interface RuleFacts {
  /** undefined: the call has no credential. */
  readonly caller: Principal | undefined;
  /** `id` is empty for listings and for calls of the class. */
  readonly object: { readonly id: string; readonly namespace: string };
  /** `function` is empty for raw state. */
  readonly request: { readonly function: string };
}

/** Returns why the rule refuses the call, or undefined if it allows it. Never throws. */
export type RuleCheck = (facts: RuleFacts) => string | undefined;

const ENVIRONMENT = new Environment({ limits: { maxAstNodes: 512, maxDepth: 32 } })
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

/** What is wrong with the text as a rule; undefined if it is valid. A claim may be the result. */
export function ruleProblem(text: string): string | undefined {
  const { valid, type, error } = ENVIRONMENT.check(text);
  if (!valid) return firstLine(error);
  if (type !== "bool" && type !== "dyn") return `its type is ${type ?? "unknown"}, not bool`;
  return costProblem(ENVIRONMENT.parse(text).ast);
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
  const evaluate = ENVIRONMENT.parse(text);
  const loops = loopsOf(evaluate.ast).map(stepCounter);
  return (facts) => {
    if (facts.caller === undefined) return "it needs a credential";
    const steps = loops.reduce((sum, count) => sum + count(facts), 0);
    if (steps > LOOP_STEPS_MAX) {
      return `its loops would take too many steps: ${steps}, and the limit is ${LOOP_STEPS_MAX}`;
    }
    try {
      return evaluate(facts) === true ? undefined : "it is false";
    } catch (cause: unknown) {
      return `it failed: ${firstLine(cause)}`;
    }
  };
}

/** Counts the steps of a loop before it runs, because the library cannot interrupt one. */
function stepCounter({ range, steps }: Loop): (facts: RuleFacts) => number {
  const size = ENVIRONMENT.parse(`size(${serialize(range)})`);
  return (facts) => {
    try {
      return Number(size(facts)) * steps;
    } catch {
      // The loop fails in the same way before its first step, and the rule reports that.
      return 0;
    }
  };
}

/** The library's further lines only mark the position. */
function firstLine(cause: unknown): string {
  return errorMessage(cause).split("\n", 1)[0] ?? "";
}
