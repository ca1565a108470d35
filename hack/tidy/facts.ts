// Reads one TypeScript file into the facts that the rules need: one walk over its syntax tree, no
// types, so that the whole repository takes a second or two.
import ts from "typescript";

import type {
  FileFacts,
  FunctionFact,
  ImportFact,
  Located,
  SyntaxFacts,
  ValueFact,
} from "./model.ts";
import { matchesWording } from "./rules/messages.ts";

/** Returns the facts about a file. If the text does not parse, they cover the readable part. */
export function readFacts(path: string, text: string): FileFacts {
  const lines = text.split("\n");
  if (!/\.tsx?$/.test(path)) return { path, lines };
  return { path, lines, syntax: readSyntax(path, text) };
}

interface Collected {
  readonly imports: ImportFact[];
  readonly startedFiles: string[];
  readonly functions: FunctionFact[];
  readonly texts: Located[];
  readonly accesses: Located[];
  readonly wordingMatches: Located[];
  readonly clockReads: number[];
  readonly asyncLines: number[];
}

function readSyntax(path: string, text: string): SyntaxFacts {
  const file = ts.createSourceFile(path, text, ts.ScriptTarget.ES2023, true);
  const collected: Collected = {
    imports: [],
    startedFiles: [],
    functions: [],
    texts: [],
    accesses: [],
    wordingMatches: [],
    clockReads: [],
    asyncLines: [],
  };
  visit(file, file, collected);
  return {
    ...collected,
    mutableGlobals: mutableGlobalsOf(file),
    defaultExports: defaultExportsOf(file),
    exportedValues: exportedValuesOf(file),
    undocumentedExports: undocumentedExportsOf(file),
    comments: commentsOf(file, text),
    hasHeader: /^(#![^\n]*\n)?\s*\/[/*]/.test(text) || hasHeaderOnExport(file),
  };
}

function visit(node: ts.Node, file: ts.SourceFile, collected: Collected): void {
  collectImport(node, file, collected.imports);
  collectFunction(node, file, collected);
  if (ts.isPropertyAccessExpression(node) && ts.isIdentifier(node.expression)) {
    const text = `${node.expression.text}.${node.name.text}`;
    collected.accesses.push({ text, line: lineOf(file, node) });
  }
  if (ts.isStringLiteralLike(node) && !isSpecifier(node)) {
    const name = /([\w.-]+\.ts)$/.exec(node.text)?.[1];
    if (name !== undefined) collected.startedFiles.push(name);
  }
  collectText(node, file, collected.texts);
  if (matchesWording(node)) {
    const text = node.getText(file).split("\n", 1).join("");
    collected.wordingMatches.push({ text, line: lineOf(file, node) });
  }
  if (isClockRead(node)) collected.clockReads.push(lineOf(file, node));
  if (ts.isAwaitExpression(node)) collected.asyncLines.push(lineOf(file, node));
  ts.forEachChild(node, (child) => {
    visit(child, file, collected);
  });
}

function collectImport(node: ts.Node, file: ts.SourceFile, imports: ImportFact[]): void {
  const add = (specifier: ts.Node | undefined, isTypeOnly: boolean): void => {
    if (specifier === undefined || !ts.isStringLiteral(specifier)) return;
    imports.push({ specifier: specifier.text, line: lineOf(file, node), isTypeOnly });
  };
  if (ts.isImportDeclaration(node)) {
    add(node.moduleSpecifier, isTypeOnlyImport(node.importClause));
  } else if (ts.isExportDeclaration(node)) {
    add(node.moduleSpecifier, node.isTypeOnly);
  } else if (ts.isCallExpression(node) && node.expression.kind === ts.SyntaxKind.ImportKeyword) {
    add(node.arguments[0], false);
  } else if (ts.isImportTypeNode(node) && ts.isLiteralTypeNode(node.argument)) {
    add(node.argument.literal, true);
  }
}

/** Collects string literals. Parts joined by `+` count as one text, and values become "...". */
function collectText(node: ts.Node, file: ts.SourceFile, texts: Located[]): void {
  if (ts.isSourceFile(node) || isSum(node.parent) || ts.isLiteralTypeNode(node.parent)) return;
  if (isSpecifier(node)) return;
  const text = textOf(node);
  if (text !== undefined) texts.push({ text, line: lineOf(file, node) });
}

function textOf(node: ts.Node): string | undefined {
  if (ts.isStringLiteralLike(node)) return node.text;
  if (ts.isTemplateExpression(node)) {
    return node.head.text + node.templateSpans.map(({ literal }) => `...${literal.text}`).join("");
  }
  if (!isSum(node)) return undefined;
  const [left, right] = [textOf(node.left), textOf(node.right)];
  return left === undefined && right === undefined ? undefined : (left ?? "...") + (right ?? "...");
}

function isSum(node: ts.Node | undefined): node is ts.BinaryExpression {
  if (node === undefined || !ts.isBinaryExpression(node)) return false;
  return node.operatorToken.kind === ts.SyntaxKind.PlusToken;
}

function isSpecifier(node: ts.Node): boolean {
  return ts.isImportDeclaration(node.parent) || ts.isExportDeclaration(node.parent);
}

function isTypeOnlyImport(clause: ts.ImportClause | undefined): boolean {
  if (clause === undefined) return false;
  if (clause.isTypeOnly) return true;
  const bindings = clause.namedBindings;
  if (clause.name !== undefined || bindings === undefined) return false;
  if (!ts.isNamedImports(bindings) || bindings.elements.length === 0) return false;
  return bindings.elements.every((element) => element.isTypeOnly);
}

function collectFunction(node: ts.Node, file: ts.SourceFile, collected: Collected): void {
  if (!ts.isFunctionLike(node)) return;
  if (hasModifier(node, ts.SyntaxKind.AsyncKeyword)) collected.asyncLines.push(lineOf(file, node));
  const body = (node as ts.FunctionLikeDeclaration).body;
  if (body === undefined) return;
  const line = lineOf(file, node);
  const endLine = file.getLineAndCharacterOfPosition(node.getEnd()).line + 1;
  collected.functions.push({ name: functionName(node), line, lineCount: endLine - line + 1 });
}

function functionName(node: ts.SignatureDeclaration): string {
  if (node.name !== undefined) return node.name.getText();
  const parent = node.parent;
  return ts.isVariableDeclaration(parent) ? parent.name.getText() : "an anonymous function";
}

function isClockRead(node: ts.Node): boolean {
  return (
    ts.isNewExpression(node) &&
    ts.isIdentifier(node.expression) &&
    node.expression.text === "Date" &&
    (node.arguments ?? []).length === 0
  );
}

function mutableGlobalsOf(file: ts.SourceFile): readonly Located[] {
  return file.statements.filter(ts.isVariableStatement).flatMap((statement) => {
    if ((statement.declarationList.flags & ts.NodeFlags.Const) !== 0) return [];
    if (hasModifier(statement, ts.SyntaxKind.DeclareKeyword)) return [];
    const names = statement.declarationList.declarations.map((one) => one.name.getText());
    return [{ text: names.join(", "), line: lineOf(file, statement) }];
  });
}

function defaultExportsOf(file: ts.SourceFile): readonly number[] {
  return file.statements
    .filter(
      (statement) =>
        ts.isExportAssignment(statement) || hasModifier(statement, ts.SyntaxKind.DefaultKeyword),
    )
    .map((statement) => lineOf(file, statement));
}

function undocumentedExportsOf(file: ts.SourceFile): readonly Located[] {
  const seen = new Set<string>();
  return file.statements.flatMap((statement) => {
    if (!hasModifier(statement, ts.SyntaxKind.ExportKeyword)) return [];
    const name = declaredName(statement);
    // A further overload, or the value beside a type of the same name, needs no second doc.
    if (seen.has(name) || ts.getJSDocCommentsAndTags(statement).length > 0) {
      seen.add(name);
      return [];
    }
    return [{ text: name, line: lineOf(file, statement) }];
  });
}

/** An export has a doc comment of several lines, or the only exported class or function has one. */
function hasHeaderOnExport(file: ts.SourceFile): boolean {
  const exported = file.statements.filter((one) => hasModifier(one, ts.SyntaxKind.ExportKeyword));
  const docOf = (one: ts.Node): string => ts.getJSDocCommentsAndTags(one)[0]?.getText(file) ?? "";
  const main = exported.filter(
    (one) => ts.isClassDeclaration(one) || ts.isFunctionDeclaration(one),
  );
  if (main.length === 1 && main.every((one) => docOf(one) !== "")) return true;
  return exported.some((one) => docOf(one).includes("\n"));
}

function exportedValuesOf(file: ts.SourceFile): readonly ValueFact[] {
  return file.statements.flatMap((statement) => {
    const isValue =
      ts.isFunctionDeclaration(statement) ||
      ts.isClassDeclaration(statement) ||
      ts.isVariableStatement(statement);
    if (!isValue || !hasModifier(statement, ts.SyntaxKind.ExportKeyword)) return [];
    const declaration = statement.getText(file);
    return [{ name: declaredName(statement), line: lineOf(file, statement), declaration }];
  });
}

function declaredName(statement: ts.Statement): string {
  if (ts.isVariableStatement(statement)) {
    return statement.declarationList.declarations[0]?.name.getText() ?? "";
  }
  const named = statement as ts.Statement & { readonly name?: ts.Node };
  return named.name?.getText() ?? "";
}

/** Outside of literals, `//` and `/*` always begin a comment. Visiting each token is slower. */
function commentsOf(file: ts.SourceFile, text: string): readonly Located[] {
  const comments: Located[] = [];
  let start = 0;
  const searchUntil = (end: number): void => {
    for (const { 0: comment, index } of text.slice(start, end).matchAll(/\/\/.*|\/\*[^]*?\*\//g)) {
      const line = file.getLineAndCharacterOfPosition(start + index).line + 1;
      comments.push({ text: comment, line });
    }
  };
  const walk = (node: ts.Node): void => {
    if (ts.isLiteralExpression(node) || ts.isTemplateLiteralToken(node)) {
      searchUntil(node.getStart(file));
      start = node.end;
    }
    ts.forEachChild(node, walk);
  };
  walk(file);
  searchUntil(text.length);
  return comments;
}

function hasModifier(node: ts.Node, kind: ts.SyntaxKind): boolean {
  if (!ts.canHaveModifiers(node)) return false;
  return (ts.getModifiers(node) ?? []).some((modifier) => modifier.kind === kind);
}

function lineOf(file: ts.SourceFile, node: ts.Node): number {
  return file.getLineAndCharacterOfPosition(node.getStart(file)).line + 1;
}
