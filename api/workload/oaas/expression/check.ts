// Type-checks a CEL expression from an untrusted author. The library spells out and caches every
// type that it meets, and each `.map(a, {a: a})` doubles the length of one. So the size of the
// types is bounded from the syntax first.
import type { ASTNode, Environment } from "@marcbachmann/cel-js";

import { errorMessage } from "../../../base/index.ts";
import { calledName, operandsOf } from "./syntax.ts";

/** Limits of the parser, for rules and conditions. */
export const PARSER_LIMITS = { maxAstNodes: 512, maxDepth: 32 } as const;

/** Most lists, maps and scalars in one type: `map<string, list<int>>` has four. */
const TYPE_SIZE_MAX = 64;
/** No variable, field or result of a function has a larger type than `map<string, string>`. */
const GIVEN_TYPE_SIZE = 3;
/** Macros whose first argument names a variable. */
const BINDING_MACROS = new Set(["all", "exists", "exists_one", "filter", "map", "bind"]);

/** Result of {@link checkExpression}. */
export type CheckResult =
  | { readonly kind: "ok"; readonly ast: ASTNode; readonly type: string }
  | { readonly kind: "invalid"; readonly problem: string };

/** Parses and type-checks the text. Never throws. */
export function checkExpression(environment: Environment, text: string): CheckResult {
  try {
    const { ast, check } = environment.parse(text);
    if (typeSize(ast, new Map()) > TYPE_SIZE_MAX) {
      return { kind: "invalid", problem: "its lists and maps are nested too deeply" };
    }
    const { valid, type = "unknown", error } = check();
    return valid ? { kind: "ok", ast, type } : { kind: "invalid", problem: summaryOf(error) };
  } catch (cause: unknown) {
    return { kind: "invalid", problem: summaryOf(cause) };
  }
}

/** The first line of an error of the library. Its other lines only mark the position. */
export function summaryOf(cause: unknown): string {
  return errorMessage(cause).split("\n", 1)[0] ?? "";
}

/** An upper bound on the size of the type of the node, and of each node below it. */
function typeSize(node: ASTNode, variables: ReadonlyMap<string, number>): number {
  const largest = (nodes: readonly ASTNode[], scope = variables): number =>
    Math.max(1, ...nodes.map((one) => typeSize(one, scope)));
  if (node.op === "value") return 1;
  if (node.op === "id") return variables.get(node.args) ?? GIVEN_TYPE_SIZE;
  if (node.op === "list") return 1 + largest(node.args);
  if (node.op === "map") {
    return 1 + largest(node.args.map(([key]) => key)) + largest(node.args.map(([, one]) => one));
  }
  const name = calledName(node) ?? "";
  const [receiver, variable, ...rest] = operandsOf(node);
  if (receiver === undefined || variable?.op !== "id" || !BINDING_MACROS.has(name)) {
    return Math.max(GIVEN_TYPE_SIZE, largest(operandsOf(node)));
  }
  const [source, body] =
    name === "bind" ? [[receiver, ...rest.slice(0, 1)], rest.slice(1)] : [[receiver], rest];
  const bound = largest(source);
  return Math.max(bound, 1 + largest(body, new Map(variables).set(variable.args, bound)));
}
