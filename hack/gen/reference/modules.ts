// Reads the exports of entry points with TypeDoc, and refuses those that lack a description.
// Members with the tag `@internal` are left out of the reference.

import { join } from "node:path";

import type {
  Context,
  DeclarationReflection,
  ProjectReflection,
  Reflection,
  SignatureReflection,
} from "typedoc";
import { Application, Comment, Converter, OptionDefaults, ReflectionKind } from "typedoc";
import { load, type PluginOptions } from "typedoc-plugin-markdown";
import ts from "typescript";

import { SETTING_TAGS } from "../crd/tag-values.ts";
import { repositoryRoot } from "../generator.ts";
import { membersOf, renderModulePage, type ModulePage } from "./module-page.ts";

const COMPILER_OPTIONS: ts.CompilerOptions = {
  target: ts.ScriptTarget.ES2023,
  module: ts.ModuleKind.NodeNext,
  lib: ["lib.es2024.d.ts"],
  strict: true,
  exactOptionalPropertyTypes: true,
  allowImportingTsExtensions: true,
  noEmit: true,
};

const CRD_TAGS = [...SETTING_TAGS.keys()].map((name) => `@${name}` as const);

const PLUGIN_OPTIONS: Partial<PluginOptions> = {
  expandObjects: true,
  expandParameters: true,
  useHTMLEncodedBrackets: true,
};

/**
 * The Markdown of each page, in the same order. `types` names the global declarations that the
 * sources need. Throws with every export or member that has no description or a broken link.
 */
export async function renderModulePages(
  pages: readonly ModulePage[],
  types: readonly string[] = ["node"],
): Promise<readonly string[]> {
  const app = await Application.bootstrapWithPlugins(
    {
      plugin: [load],
      logLevel: "Warn",
      readme: "none",
      sort: ["source-order"],
      disableSources: true,
      // A `@pattern` such as `[a-z](-[a-z])` looks like a link to a file.
      validation: { invalidPath: false },
      excludeExternals: true,
      excludeInternal: true,
      // TypeDoc also reads the types of private fields, which lead to generated code.
      blockTags: [...OptionDefaults.blockTags, "@generated", ...CRD_TAGS],
      excludeTags: [...OptionDefaults.excludeTags, ...CRD_TAGS.filter((tag) => tag !== "@default")],
      ...PLUGIN_OPTIONS,
    },
    [],
  );
  app.converter.on(Converter.EVENT_CREATE_SIGNATURE, useDeclaredType);
  const program = ts.createProgram(
    pages.map(({ entry }) => join(repositoryRoot, entry)),
    { ...COMPILER_OPTIONS, types: [...types] },
  );
  const modules = pages.map((page) => {
    const sourceFile = program.getSourceFile(join(repositoryRoot, page.entry));
    if (sourceFile === undefined) throw new Error(`${page.entry} does not exist`);
    const project = app.converter.convert([{ displayName: page.name, program, sourceFile }]);
    if (page.omitsInherited === true) removeInherited(project);
    return { page, project };
  });
  const problems = modules.flatMap(({ page, project }) =>
    problemsOf(project, page).map((problem) => `${page.entry}: ${problem}`),
  );
  if (problems.length > 0) throw new Error(problems.join("\n"));
  if (app.logger.hasErrors() || app.logger.hasWarnings()) {
    throw new Error("TypeDoc has reported the problems above");
  }
  return modules.map(({ page, project }) => renderModulePage(app, project, page));
}

/**
 * Shows the result type of a signature as it is written, because the compiler resolves aliases such
 * as `Caller`. The members that a subclass may replace, such as `this.step`, have a conditional
 * type, whose second branch is the one that methods see.
 */
function useDeclaredType(context: Context, signature: SignatureReflection, node?: ts.Node): void {
  if (node === undefined || !ts.isFunctionLike(node) || node.type === undefined) return;
  const { type } = node;
  const isReplaceable = ts.isIndexSignatureDeclaration(node) && ts.isConditionalTypeNode(type);
  const shown = isReplaceable ? type.falseType : type;
  signature.type = context.converter.convertType(context.withScope(signature), shown);
}

function removeInherited(project: ProjectReflection): void {
  for (const one of project.getChildrenByKind(ReflectionKind.Class)) {
    const inherited = (one.children ?? []).filter(({ inheritedFrom }) => inheritedFrom);
    // The only index signatures of classes are those of OaaSObject.
    for (const member of [...inherited, ...(one.indexSignatures ?? [])]) {
      project.removeReflection(member);
    }
  }
}

function problemsOf(project: ProjectReflection, page: ModulePage): readonly string[] {
  const declarations = (project.children ?? []).flatMap((one) =>
    page.allowsBareMembers === true ? [one] : [one, ...membersOf(one)],
  );
  return declarations.flatMap(commentedPartsOf).flatMap((part) => {
    const name = part.getFriendlyFullName();
    const comment = part.comment ?? commentOfFunction(part);
    // A type uses `@remarks` for a description that should not appear in CRDs.
    const summary = [...(comment?.summary ?? []), ...(comment?.getTag("@remarks")?.content ?? [])];
    if (Comment.combineDisplayParts(summary).trim() === "") return [`${name} has no description`];
    return summary
      .filter((text) => text.kind === "inline-tag" && !isResolved(text.target))
      .map(({ text }) => `${name} links to ${text}, which is not exported`);
  });
}

/** The reflections that carry the comments of a declaration: its signatures, or itself. */
function commentedPartsOf(declaration: DeclarationReflection): readonly Reflection[] {
  const signatures = declaration.getNonIndexSignatures();
  const own = signatures.length > 0 ? signatures : [declaration];
  return [...own, ...(declaration.indexSignatures ?? [])];
}

function commentOfFunction(part: Reflection): Comment | undefined {
  return part.kindOf(ReflectionKind.CallSignature) ? part.parent?.comment : undefined;
}

function isResolved(target: unknown): boolean {
  return typeof target === "object" && target !== null && "id" in target;
}
