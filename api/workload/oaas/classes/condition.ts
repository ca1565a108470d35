// The condition of a binding: CEL over a call, type-checked when a package is planned and evaluated
// before the function is called. Language: github.com/google/cel-spec.
import { Environment } from "@marcbachmann/cel-js";

import { checkExpression, PARSER_LIMITS } from "../expression/check.ts";
import { compileExpression } from "../expression/evaluate.ts";

/** The variables that a condition can use. */
export interface CallFacts {
  readonly request: {
    /** Name of the binding. */
    readonly function: string;
    /** Options of the request, with the defaults of the binding. */
    readonly options: Readonly<Record<string, string>>;
  };
  readonly object: {
    /** Empty for calls of the class. */
    readonly id: string;
  };
}

/** Returns why the call is refused, or undefined if it is allowed. */
export type Condition = (call: CallFacts) => string | undefined;

/**
 * Conditions are type-checked when they are parsed, so an unknown name is found before any call.
 */
const ENVIRONMENT = new Environment({ limits: PARSER_LIMITS })
  .registerVariable({
    name: "request",
    schema: { function: "string", options: "map<string, string>" },
  })
  .registerVariable({ name: "object", schema: { id: "string" } });

/** Validates a condition, and returns its problem or undefined. */
export function conditionProblem(text: string): string | undefined {
  const checked = checkExpression(ENVIRONMENT, text);
  if (checked.kind === "invalid") return checked.problem;
  return checked.type === "bool" ? undefined : `it is ${checked.type}, not true or false`;
}

/**
 * Compiles a condition for many calls. An invalid condition refuses every call. An evaluation that
 * fails, such as on a missing option, or that exceeds its budget of steps refuses that call.
 */
export function readCondition(text: string): Condition {
  const problem = conditionProblem(text);
  if (problem !== undefined) return () => problem;
  const evaluate = compileExpression(ENVIRONMENT, text);
  return (call) => {
    const result = evaluate(call);
    if (result.kind === "failed") return result.problem;
    return result.value === true ? undefined : "it is false";
  };
}
