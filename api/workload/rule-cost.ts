// Bounds the cost of a rule. Gateways evaluate the rules of all namespaces on one event loop, and
// the CEL library has no cost limit, so one slow rule would stall every caller.
import type { ASTNode } from "@marcbachmann/cel-js";

const LOOPS: ReadonlySet<string> = new Set(["all", "exists", "exists_one"]);

/** Each takes time linear in its arguments, and no result is much larger than they are. */
const LINEAR: ReadonlySet<string> = new Set([
  ...["has", "size", "type", "dyn", "string", "int", "uint", "double", "bool"],
  ...["startsWith", "endsWith", "contains", "indexOf", "substring", "split", "trim"],
  ...["lowerAscii", "upperAscii"],
]);

/** Why evaluating the expression could take too long; undefined if it cannot. */
export function costProblem(node: ASTNode, isInLoop = false): string | undefined {
  if (node.op === "value") return undefined;
  const name = node.op === "call" || node.op === "rcall" ? node.args[0] : undefined;
  const isLoop = name !== undefined && LOOPS.has(name);
  if (name === "matches") {
    return "matches() is not available in rules; use startsWith(), endsWith() or contains()";
  }
  if (name !== undefined && !isLoop && !LINEAR.has(name)) {
    return `${name}() is not available in rules; use ${[...LOOPS, ...LINEAR].join(", ")}`;
  }
  if (isLoop && isInLoop) return `${name}() is nested in another loop; use the operator "in"`;
  return childrenOf(node.args)
    .map((child) => costProblem(child, isInLoop || isLoop))
    .find((problem) => problem !== undefined);
}

/** The arguments of a node are a node, a name, or lists of these. */
function childrenOf(args: unknown): readonly ASTNode[] {
  if (Array.isArray(args)) return args.flatMap(childrenOf);
  return typeof args === "object" && args !== null ? [args as ASTNode] : [];
}
