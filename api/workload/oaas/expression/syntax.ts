// Walks the syntax tree of a CEL expression.
import type { ASTNode } from "@marcbachmann/cel-js";

/** The direct operands of a node, in the order of the text. A receiver is the first. */
export function operandsOf(node: ASTNode): readonly ASTNode[] {
  return node.op === "value" ? [] : nodesIn(node.args);
}

/** The name of the function or macro that the node calls; undefined if it is no call. */
export function calledName(node: ASTNode): string | undefined {
  return node.op === "call" || node.op === "rcall" ? node.args[0] : undefined;
}

/** The arguments of a node are a node, a name, or lists of these. */
function nodesIn(args: unknown): readonly ASTNode[] {
  if (Array.isArray(args)) return args.flatMap(nodesIn);
  return typeof args === "object" && args !== null ? [args as ASTNode] : [];
}
