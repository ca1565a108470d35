// Reads the source files of kinds: their descriptions, the positions of members, and
// JSDoc that the schema generator would silently drop. ts-json-schema-generator ignores a comment
// on the line of the opening brace, and every tag that it does not know.

import ts from "typescript";

import { positionIn } from "./program.ts";
import { isKind, tagProblems } from "./tags.ts";

/** A type that has a name of its own. */
type Declaration = ts.InterfaceDeclaration | ts.TypeAliasDeclaration;

/** Interfaces and type aliases of some files, by name. */
export class Sources {
  readonly #declarations = new Map<string, Declaration>();
  readonly #files: readonly ts.SourceFile[];

  constructor(files: readonly ts.SourceFile[]) {
    this.#files = files;
    for (const file of files) {
      for (const declaration of declarationsOf(file)) {
        if (!this.#declarations.has(declaration.name.text)) {
          this.#declarations.set(declaration.name.text, declaration);
        }
      }
    }
  }

  /** True if these files declare a type of this name. */
  has(type: string): boolean {
    return this.#declarations.has(baseName(type));
  }

  /**
   * Returns `path:line` of a type, or of the nested member that `trail` leads to, following the
   * trail as far as possible. Returns the type's name if these files do not declare it.
   */
  locate(type: string, trail: readonly string[] = []): string {
    const node = this.#find(type, trail);
    return node === undefined ? type : positionIn(node.getSourceFile(), node.getStart());
  }

  /** True if the source of this type or member carries the tag. */
  isTagged(type: string, trail: readonly string[], tag: string): boolean {
    const node = this.#find(type, trail);
    return node !== undefined && ts.getJSDocTags(node).some((one) => one.tagName.text === tag);
  }

  /** True if the member is written as a bigint. */
  isBigint(type: string, trail: readonly string[]): boolean {
    const node = this.#find(type, trail);
    if (node === undefined || !("type" in node)) return false;
    return (node.type as ts.Node | undefined)?.kind === ts.SyntaxKind.BigIntKeyword;
  }

  /** Interfaces that carry `@crd`, in the order of the files and of their lines. */
  kinds(): readonly ts.InterfaceDeclaration[] {
    return this.#files.flatMap((file) =>
      declarationsOf(file)
        .filter((declaration) => ts.isInterfaceDeclaration(declaration))
        .filter(isKind),
    );
  }

  /** Finds documentation and constraints that the schema generator would silently drop. */
  lint(): readonly string[] {
    return this.#files.flatMap((file) =>
      declarationsOf(file).flatMap((declaration) => [
        ...droppedComments(file, declaration),
        ...tagProblems(declaration),
      ]),
    );
  }

  #find(type: string, trail: readonly string[]): ts.Node | undefined {
    const declaration = this.#declarations.get(baseName(type));
    if (declaration === undefined) return undefined;
    let found: ts.Node = declaration;
    for (const name of trail) {
      const next = this.#memberOf(found, name, 0);
      if (next === undefined) return found;
      found = next;
    }
    return found;
  }

  /** Finds a member by name, looking through aliases, member types, list items and base types. */
  #memberOf(node: ts.Node, name: string, depth: number): ts.Node | undefined {
    if (depth > DEPTH_MAX) return undefined;
    const further = (next: ts.Node | undefined): ts.Node | undefined =>
      next === undefined ? undefined : this.#memberOf(next, name, depth + 1);
    if (ts.isInterfaceDeclaration(node) || ts.isTypeLiteralNode(node)) {
      const own = node.members.find((member) => member.name?.getText() === name);
      if (own !== undefined || ts.isTypeLiteralNode(node)) return own;
      const bases = (node.heritageClauses ?? []).flatMap((clause) => [...clause.types]);
      return firstOf(bases, (base) => further(this.#declarations.get(base.expression.getText())));
    }
    if (ts.isTypeAliasDeclaration(node) || ts.isPropertySignature(node)) return further(node.type);
    if (ts.isTypeOperatorNode(node) || ts.isParenthesizedTypeNode(node)) return further(node.type);
    if (ts.isArrayTypeNode(node)) return further(node.elementType);
    if (ts.isIntersectionTypeNode(node) || ts.isUnionTypeNode(node)) {
      return firstOf([...node.types], further);
    }
    if (!ts.isTypeReferenceNode(node)) return undefined;
    const named = this.#declarations.get(node.typeName.getText());
    return further(named) ?? firstOf([...(node.typeArguments ?? [])], further);
  }
}

const DEPTH_MAX = 16;

function firstOf<T, R>(items: readonly T[], find: (item: T) => R | undefined): R | undefined {
  for (const item of items) {
    const found = find(item);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Removes type arguments: `List<Item>` becomes `List`. */
function baseName(type: string): string {
  return type.replace(/<.*$/s, "");
}

function declarationsOf(file: ts.SourceFile): readonly Declaration[] {
  const isType = (node: ts.Statement): node is Declaration =>
    ts.isInterfaceDeclaration(node) || ts.isTypeAliasDeclaration(node);
  return file.statements.filter(isType);
}

/** The description of an interface on one line. */
export function descriptionOf(declaration: ts.InterfaceDeclaration): string {
  const texts = ts
    .getJSDocCommentsAndTags(declaration)
    .filter((node) => ts.isJSDoc(node))
    .map((node) => ts.getTextOfJSDocComment(node.comment) ?? "");
  return texts.join(" ").replace(/\s+/g, " ").trim();
}

/** Every JSDoc comment inside a type must belong to one of its members. */
function droppedComments(file: ts.SourceFile, declaration: Declaration): readonly string[] {
  const attached: ts.Node[] = [];
  const visit = (node: ts.Node): void => {
    attached.push(...ts.getJSDocCommentsAndTags(node).filter((doc) => ts.isJSDoc(doc)));
    ts.forEachChild(node, visit);
  };
  visit(declaration);
  const problems: string[] = [];
  const text = file.text.slice(declaration.pos, declaration.end);
  for (const match of text.matchAll(/\/\*\*(?!\/)/g)) {
    const at = declaration.pos + match.index;
    if (attached.some((doc) => doc.getStart() <= at && at < doc.end)) continue;
    problems.push(
      `${positionIn(file, at)}: this JSDoc belongs to no declaration and would vanish; ` +
        "put it on a line of its own above the member",
    );
  }
  return problems;
}
