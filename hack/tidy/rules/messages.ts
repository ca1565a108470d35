// Refuses product code that decides from the wording of a message, because a rewording would then
// change retries or placement without failing a build. Errors carry typed details instead, and one
// module reads the texts that have none. Source: docs/design/protocols.md, "Errors".
//
// The rule has no types, so it goes by names and patterns. It finds a search in a value that is
// named like a message, and a search for a phrase in any value.
import ts from "typescript";

import type { FileFacts, Finding } from "../model.ts";
import { isTestOnly, placeOf } from "./layers.ts";

const READER = "api/workload/older-texts.ts";
const MESSAGE_NAME =
  /(message|messageOf|why|trouble|failure|refusal|problem|error|cause|reason|details)$/i;
const PHRASE = /\b[a-z]{2,} (a )?[a-z]{2}/;
const TEXT_SEARCH =
  /^(includes|startsWith|endsWith|match|matchAll|search|indexOf|lastIndexOf|split)$/;
const PATTERN_SEARCH = /^(test|exec)$/;

/** The searches in messages, except in tests, tools, examples and the module that reads texts. */
export function checkMessages(files: readonly FileFacts[]): readonly Finding[] {
  return files.flatMap(({ path, syntax }) => {
    const layer = placeOf(path)?.layer;
    if (path === READER || isTestOnly(path) || layer === "6 tools" || layer === "5 example")
      return [];
    return (syntax?.wordingMatches ?? []).map(({ text, line }): Finding => {
      const message = `${text} depends on wording; read typed details, or parse it in ${READER}`;
      return { rule: "messages", path, line, message };
    });
  });
}

/** Whether this node searches or compares the wording of a message. */
export function matchesWording(node: ts.Node): boolean {
  if (ts.isCaseClause(node)) return isPhrase(node.expression);
  if (ts.isBinaryExpression(node)) {
    const { left, right, operatorToken } = node;
    const isEquality = /^[!=]==$/.test(ts.tokenToString(operatorToken.kind) ?? "");
    return isEquality && (isCompared(left, right) || isCompared(right, left));
  }
  if (!ts.isCallExpression(node) || !ts.isPropertyAccessExpression(node.expression)) return false;
  const { expression: receiver, name } = node.expression;
  const [argument] = node.arguments;
  if (argument === undefined) return false;
  if (PATTERN_SEARCH.test(name.text)) return isSearched(argument, receiver);
  return TEXT_SEARCH.test(name.text) && isSearched(receiver, argument);
}

/** A search for line breaks or for another message works in any wording. */
function isSearched(text: ts.Expression, pattern: ts.Expression): boolean {
  if (isPhrase(pattern)) return true;
  if (isMessage(pattern)) return isConstant(pattern);
  return isMessage(text) && pattern.getText() !== '"\\n"';
}

function isCompared(text: ts.Expression, other: ts.Expression): boolean {
  const isMade =
    ts.isCallExpression(other) && ts.isIdentifier(other.expression) && !isMessage(other);
  const isFixed = isConstant(other) || isMade;
  return isPhrase(other) || (isFixed && /(message|why)$/i.test(nameOf(text)));
}

function isMessage(node: ts.Expression): boolean {
  return MESSAGE_NAME.test(nameOf(node));
}

function isConstant(node: ts.Expression): boolean {
  return /^[A-Z][A-Z_]+$/.test(nameOf(node));
}

/** The name of a value. A part or another spelling of a text has the name of that text. */
function nameOf(node: ts.Expression): string {
  if (ts.isIdentifier(node)) return node.text;
  if (ts.isPropertyAccessExpression(node)) return node.name.text;
  if (ts.isParenthesizedExpression(node)) return nameOf(node.expression);
  if (ts.isBinaryExpression(node)) return nameOf(node.left);
  if (!ts.isCallExpression(node)) return "";
  const {
    expression: callee,
    arguments: [argument],
  } = node;
  if (nameOf(callee) === "String" && argument !== undefined) return nameOf(argument);
  const isDerived = /^(slice|trim|toLowerCase|toString)$/.test(nameOf(callee));
  return nameOf(isDerived && ts.isPropertyAccessExpression(callee) ? callee.expression : callee);
}

/** Whether this is a literal with several words, or a constant of the same file that holds one. */
function isPhrase(node: ts.Expression): boolean {
  const value = ts.isIdentifier(node) && isConstant(node) ? valueOf(node) : node;
  if (value === undefined) return false;
  if (ts.isNewExpression(value)) return value.arguments?.some(isPhrase) === true;
  const isLiteral = ts.isLiteralExpression(value) || ts.isTemplateExpression(value);
  return isLiteral && PHRASE.test(value.getText());
}

function valueOf(constant: ts.Identifier): ts.Expression | undefined {
  return constant
    .getSourceFile()
    .statements.filter(ts.isVariableStatement)
    .flatMap(({ declarationList }) => [...declarationList.declarations])
    .find(({ name }) => name.getText() === constant.text)?.initializer;
}
