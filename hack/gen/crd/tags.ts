// Reads the tags of kinds, and finds tags that would not reach the CRD: unknown, malformed or
// repeated ones, and those in a place that the compiler does not read.

import ts from "typescript";

import { positionIn } from "./program.ts";
import { KIND_TAGS, parseTag, RULE_TAGS, SETTING_TAGS } from "./tag-values.ts";

/** Tags that are meant for readers of the source. They do not appear in a schema. */
const READER_TAGS: ReadonlySet<string> = new Set([
  "author",
  "deprecated",
  "example",
  "experimental",
  "internal",
  "packageDocumentation",
  "public",
  "remarks",
  "see",
  "since",
  "template",
  "todo",
]);

/** True for an interface with `@crd`. */
export function isKind(node: ts.Node): boolean {
  return (
    ts.isInterfaceDeclaration(node) && settingsOf(node).some((tag) => tag.tagName.text === "crd")
  );
}

/** The values of a kind's tags. They are valid if {@link tagProblems} has found nothing. */
export function tagsOf(kind: ts.InterfaceDeclaration): ReadonlyMap<string, unknown> {
  return new Map(settingsOf(kind).map((tag) => [tag.tagName.text, parseTag(tag, true).value]));
}

/** The problems of all tags on and inside a node, each with the file and line of its tag. */
export function tagProblems(node: ts.Node): readonly string[] {
  const problems = settingsOf(node).flatMap((tag) => {
    const where = positionIn(node.getSourceFile(), tag.getStart());
    const lost = whyLost(tag, node);
    if (lost !== undefined) return [`${where}: @${tag.tagName.text} ${lost}`];
    return parseTag(tag, isKind(node)).problems.map((problem) => `${where}: ${problem}`);
  });
  ts.forEachChild(node, (child) => void problems.push(...tagProblems(child)));
  return problems;
}

function settingsOf(node: ts.Node): readonly ts.JSDocTag[] {
  return ts
    .getJSDocTags(node)
    .filter((tag) => tag.parent.parent === node && !READER_TAGS.has(tag.tagName.text));
}

function whyLost(tag: ts.JSDocTag, node: ts.Node): string | undefined {
  const name = tag.tagName.text;
  if (!SETTING_TAGS.has(name)) return "is not a tag of the compiler";
  if (name in KIND_TAGS && !isKind(node)) return "works only on an interface with @crd";
  if (isKind(node.parent) || (isKind(node) && !(name in KIND_TAGS || name in RULE_TAGS))) {
    return "has no effect here; move it to the type of spec or status";
  }
  const last = settingsOf(node).findLast((other) => other.tagName.text === name);
  const [text, lastText] = [tag, last].map((one) => ts.getTextOfJSDocComment(one?.comment)?.trim());
  return text === lastText ? undefined : `would be replaced by the next @${name}; write one tag`;
}
