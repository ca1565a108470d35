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
  if (name === "split" && isInLoop)
    return "split() is inside a loop; use startsWith() or contains()";
  const range = rangeOf(node);
  if (range !== undefined && !isPlainRange(range)) {
    return `${name}() must loop over a field, the split() of a field, or a list of literals`;
  }
  return childrenOf(node.args)
    .map((child) => costProblem(child, isInLoop || (isLoop && child !== range)))
    .find((problem) => problem !== undefined);
}

/** Most nodes that the loops of a rule may evaluate for one call. */
export const LOOP_STEPS_MAX = 5_000;

/** A loop of a rule. How often it runs depends on the call. */
export interface Loop {
  /** The list or map that it loops over. */
  readonly range: ASTNode;
  /** Nodes that it evaluates for each item. */
  readonly steps: number;
}

/** The loops of an expression without a {@link costProblem}. */
export function loopsOf(node: ASTNode): readonly Loop[] {
  if (node.op === "value") return [];
  const range = rangeOf(node);
  if (range === undefined) return childrenOf(node.args).flatMap(loopsOf);
  // The call and the name of its variable are not evaluated for each item.
  return [{ range, steps: sizeOf(node) - sizeOf(range) - 2 }];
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

function sizeOf(node: ASTNode): number {
  if (node.op === "value") return 1;
  return childrenOf(node.args).reduce((sum, child) => sum + sizeOf(child), 1);
}

/** The arguments of a node are a node, a name, or lists of these. */
function childrenOf(args: unknown): readonly ASTNode[] {
  if (Array.isArray(args)) return args.flatMap(childrenOf);
  return typeof args === "object" && args !== null ? [args as ASTNode] : [];
}
