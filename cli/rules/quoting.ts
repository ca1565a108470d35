// Finds rules that YAML does not pass on as they are written. For example, it reads the "!" of
// `call: ! x` as a tag, which inverts the rule.
import { isAlias, isNode, isScalar, LineCounter, parseAllDocuments, Scalar, visit } from "yaml";
import type { Document, Node } from "yaml";

import type { SyntaxProblem } from "#api/convert/source.ts";
import { ruleProblem } from "#api/workload/oaas/access/rules.ts";

const ADVICE = "put the rule in quotes ('...')";
const RULE_LINE = /\b(call|read|write)\s*:|\ballow\s*:\s*[^\s{#]/i;
const CEL_STRING = /"(\\.|[^"\\])*"|'(\\.|[^'\\])*'/g;

/** Syntax errors of the text. A line with a rule gets only its first one, with the usual remedy. */
export function withQuotingAdvice(
  text: string,
  problems: readonly SyntaxProblem[],
): readonly SyntaxProblem[] {
  const lines = text.split("\n");
  return problems.flatMap(({ line, message }, index) => {
    if (!RULE_LINE.test(lines[line - 1] ?? "")) return [{ line, message }];
    const isFirst = problems.findIndex((other) => other.line === line) === index;
    return isFirst ? [{ line, message: `${message}; ${ADVICE}` }] : [];
  });
}

/** The rules of a valid YAML document that would lose a part of their text. */
export function misreadRules(text: string): readonly SyntaxProblem[] {
  const lineCounter = new LineCounter();
  // Empty documents may stand before the one with the rules.
  const documents: readonly Document[] = parseAllDocuments(text, { lineCounter });
  const problems: SyntaxProblem[] = [];
  for (const document of documents)
    visit(document, {
      Pair: (_key, { key, value }) => {
        if (!isScalar(key) || !isNode(value)) return;
        const name = String(key.value).toLowerCase();
        const isRule =
          ["call", "read", "write"].includes(name) || (name === "allow" && isScalar(value));
        const loss = isRule ? lossOf(value, document, text) : undefined;
        if (loss === undefined) return;
        problems.push({ line: lineCounter.linePos(value.range?.[0] ?? 0).line, message: loss });
      },
    });
  return problems;
}

function lossOf(node: Node, document: Document, text: string): string | undefined {
  const reads = (what: string): string => `YAML reads ${what}; ${ADVICE}`;
  if (isAlias(node)) {
    return node.resolve(document) === undefined ? reads(`*${node.source} as an alias`) : undefined;
  }
  if (node.tag !== undefined) return reads('the "!" at the start of the rule as a tag');
  // No rule starts with "&" and a word, so such an anchor is meant as one.
  if (node.anchor !== undefined && !/^[\w-]+$/.test(node.anchor)) {
    return reads(`&${node.anchor} as an anchor`);
  }
  if (!isScalar(node)) return reads("the rule as a map or a list");
  if (typeof node.value !== "string" || node.type === Scalar.BLOCK_LITERAL) return undefined;
  // In a rule, "#" can stand only in a string, so a rule that is cut there is invalid.
  const isCut = node.type === Scalar.PLAIN && typeof node.comment === "string";
  if (isCut && ruleProblem(node.value) !== undefined && /["']/.test(withoutStrings(node.value))) {
    return reads('" #" as the start of a comment');
  }
  const isFolded = text.slice(node.range?.[0], node.range?.[1]).trim().includes("\n");
  if (isFolded && withoutStrings(node.value).includes("//")) {
    return 'YAML joins the lines of the rule, so "//" hides the rest; write it as a "|" block';
  }
  return undefined;
}

function withoutStrings(rule: string): string {
  return rule.replaceAll(CEL_STRING, "");
}
