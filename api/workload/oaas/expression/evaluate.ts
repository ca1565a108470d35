// Evaluates a CEL expression within a budget of steps. A gateway evaluates the rules and conditions
// of all namespaces on one event loop, so one slow expression would stall every caller.
//
// The library has no cost limit and cannot override a built-in function. This file therefore wraps
// the `evaluate` method of each syntax node, which is not part of the library's declared interface.
import type { ASTNode, Environment } from "@marcbachmann/cel-js";

import { assert } from "../../../base/index.ts";
import { summaryOf } from "./check.ts";
import { Patterns } from "./patterns.ts";
import { Budget, CALL_STEPS, NODE_STEPS, STEPS_MAX } from "./steps.ts";
import { calledName, operandsOf } from "./syntax.ts";

/** The value of an expression, or why it has none. */
export type Evaluation =
  | { readonly kind: "value"; readonly value: unknown }
  | { readonly kind: "failed"; readonly problem: string };

type Evaluate = (evaluator: Evaluator, node: unknown, context: unknown) => unknown;

/** The library's evaluator. */
interface Evaluator {
  readonly run: (node: ASTNode, context: unknown) => unknown;
}

/** A syntax node as the library's evaluator sees it. */
interface EvaluatedNode {
  evaluate: Evaluate;
  readonly meta: {
    readonly evaluate: Evaluate;
    /** The expansion of a loop or a constant. */
    readonly alternate?: ASTNode;
    /** Set for `has` and `cel.bind`. */
    readonly macro?: { readonly evaluate: Evaluate };
  };
}

/** The budget and compiled patterns that the nodes of one expression share. */
interface Run {
  readonly budget: Budget;
  readonly patterns: Patterns;
}

/** Methods of strings whose version in the library does not follow the CEL specification. */
const STRING_METHODS = new Map<string, (run: Run, text: string, argument: string) => unknown>([
  ["lowerAscii", (_, text) => text.replace(/[A-Z]+/g, (letters) => letters.toLowerCase())],
  ["upperAscii", (_, text) => text.replace(/[a-z]+/g, (letters) => letters.toUpperCase())],
  ["matches", ({ patterns, budget }, text, pattern) => patterns.matches(text, pattern, budget)],
]);

const TOO_COSTLY: Evaluation = {
  kind: "failed",
  problem: `it takes more than ${STEPS_MAX} steps; simplify it, or pass shorter values`,
};

/** Compiles a text that `checkExpression` has accepted. The returned function never throws. */
export function compileExpression(
  environment: Environment,
  text: string,
): (variables: object) => Evaluation {
  const evaluate = environment.parse(text);
  // The type check completes the expansion of macros and constants.
  assert(evaluate.check().valid, "the expression was checked");
  const run = { budget: new Budget(), patterns: new Patterns() };
  meter(evaluate.ast, run, () => undefined);
  return (variables) => {
    try {
      const value: unknown = evaluate(variables);
      // `||`, `&&` and loops can absorb the error of an exhausted budget.
      return run.budget.isExhausted ? TOO_COSTLY : { kind: "value", value };
    } catch (cause: unknown) {
      return run.budget.isExhausted ? TOO_COSTLY : { kind: "failed", problem: summaryOf(cause) };
    } finally {
      run.budget.reset();
      run.patterns.endEvaluation();
    }
  };
}

/** Makes the node and its operands spend steps. `onValue` sees each value before it is used. */
function meter(node: ASTNode, run: Run, onValue: (value: unknown) => void): void {
  const { budget } = run;
  const operands = operandsOf(node);
  const callSteps = CALL_STEPS.get(calledName(node) ?? "");
  // Looking up one field or item takes the same time in a container of any size.
  const isLookup = node.op === "." || node.op === "[]";
  const values: unknown[] = [];
  let missing = 0;
  operands.forEach((operand, at) => {
    meter(operand, run, (value) => {
      if (!isLookup || at > 0) budget.spendOnValue(value);
      if (callSteps === undefined) return;
      values[at] = value;
      missing -= 1;
      if (missing === 0) budget.spend(callSteps(values.splice(0)));
    });
  });
  const evaluate = withStringMethods(node, run);
  (node as unknown as EvaluatedNode).evaluate = (evaluator, self, context) => {
    budget.spend(NODE_STEPS);
    missing = operands.length;
    try {
      const value = evaluate(evaluator, self, context);
      onValue(value);
      return value;
    } catch (cause: unknown) {
      budget.spendOnError(cause);
      throw cause;
    }
  };
}

function withStringMethods(node: ASTNode, run: Run): Evaluate {
  const name = calledName(node) ?? "";
  const method = STRING_METHODS.get(name);
  if (method === undefined) return libraryEvaluation(node);
  const operands = operandsOf(node);
  return (evaluator, _, context) => {
    const [text, argument = ""] = operands.map((operand) => evaluator.run(operand, context));
    if (typeof text === "string" && typeof argument === "string") {
      return method(run, text, argument);
    }
    throw new TypeError(`${name}() needs a string`);
  };
}

function libraryEvaluation(node: ASTNode): Evaluate {
  const { alternate, macro, evaluate } = (node as unknown as EvaluatedNode).meta;
  if (alternate !== undefined) return (evaluator, _, context) => evaluator.run(alternate, context);
  if (macro !== undefined)
    return (evaluator, _, context) => macro.evaluate(evaluator, macro, context);
  return evaluate;
}
