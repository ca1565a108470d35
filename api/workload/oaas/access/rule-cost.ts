// Restricts rules to cheap operations, so that an author learns of a costly rule when it is
// deployed and not from refused calls. `../expression/evaluate.ts` bounds the cost of each call.
import type { ASTNode } from "@marcbachmann/cel-js";

import { calledName, operandsOf } from "../expression/syntax.ts";

const LOOPS: ReadonlySet<string> = new Set(["all", "exists", "exists_one"]);

/** Functions that take time linear in their arguments and whose results are not much larger. */
const LINEAR: ReadonlySet<string> = new Set([
  ...["has", "size", "type", "dyn", "string", "int", "uint", "double", "bool"],
  ...["startsWith", "endsWith", "contains", "indexOf", "substring", "split", "trim"],
  ...["lowerAscii", "upperAscii"],
]);

/** Why evaluating the expression could take too long; undefined if it cannot. */
export function costProblem(node: ASTNode, isInLoop = false): string | undefined {
  const name = calledName(node);
  const isLoop = name !== undefined && LOOPS.has(name);
  if (name === "matches") {
    return "matches() is not available in rules; use startsWith(), endsWith() or contains()";
  }
  if (name !== undefined && !isLoop && !LINEAR.has(name)) {
    return `${name}() is not available in rules; use ${[...LOOPS, ...LINEAR].join(", ")}`;
  }
  if (isLoop && isInLoop) return `${name}() is nested in another loop; use the operator "in"`;
  if (name === "split" && isInLoop)
    return "split() is inside a loop; use startsWith() or contains()";
  const range = rangeOf(node);
  if (range !== undefined && !isPlainRange(range)) {
    return `${name}() must loop over a field, the split() of a field, or a list of literals`;
  }
  return operandsOf(node)
    .map((child) => costProblem(child, isInLoop || (isLoop && child !== range)))
    .find((problem) => problem !== undefined);
}

function rangeOf(node: ASTNode): ASTNode | undefined {
  return node.op === "rcall" && LOOPS.has(node.args[0]) ? node.args[1] : undefined;
}

/** Whether the value is cheap to compute, and no larger than one field or the rule's text. */
function isPlainRange(node: ASTNode): boolean {
  const isLiteral = ({ op }: ASTNode): boolean => op === "value";
  if (node.op === "list") return node.args.every(isLiteral);
  if (node.op === ".") return isPlainRange(node.args[0]);
  if (node.op === "[]") return isPlainRange(node.args[0]) && isLiteral(node.args[1]);
  if (node.op === "rcall") return isPlainRange(node.args[1]) && node.args[2].every(isLiteral);
  return node.op === "id";
}
