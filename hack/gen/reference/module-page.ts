// Lays out the reference of a module on one page. TypeDoc's Markdown plugin renders the signatures,
// types and comments. The headings are made here, so that each has an anchor of its own that stays
// the same when another export is added.

import type {
  Application,
  Comment,
  DeclarationReflection,
  ProjectReflection,
  Reflection,
  SignatureReflection,
} from "typedoc";
import { ReflectionKind } from "typedoc";
import {
  MarkdownPageEvent,
  MarkdownTheme,
  MarkdownThemeContext,
  ModuleRouter,
} from "typedoc-plugin-markdown";

import { anchorOf } from "#hack/docs-site/markdown.ts";

import { page, table } from "./markdown.ts";

/** A module that gets a page. */
export interface ModulePage {
  /** The name that users import. */
  readonly name: string;
  /** The entry point, relative to the repository. */
  readonly entry: string;
  /** The first paragraph, in Markdown. */
  readonly introduction: string;
  /** True if only exports need a description, because members repeat the names of Kubernetes. */
  readonly allowsBareMembers?: boolean;
  /** Leaves out what its classes inherit, because another page describes their base class. */
  readonly omitsInherited?: boolean;
}

/** The kinds of exports, in the order of the page. */
const GROUPS = [
  { kind: ReflectionKind.Class, keyword: "class", title: "Classes" },
  { kind: ReflectionKind.Function, keyword: "function", title: "Functions" },
  { kind: ReflectionKind.Variable, keyword: "const", title: "Constants" },
  { kind: ReflectionKind.Namespace, keyword: "namespace", title: "Namespaces" },
  { kind: ReflectionKind.Interface, keyword: "interface", title: "Interfaces" },
  { kind: ReflectionKind.TypeAlias, keyword: "type", title: "Types" },
] as const;

/** Links lead to the headings of this page. */
class PageContext extends MarkdownThemeContext {
  override urlTo(reflection: Reflection): string {
    const { parent } = reflection;
    // A property is a row in the table of its owner.
    const isRow = reflection.kindOf(ReflectionKind.Property) && parent !== undefined;
    return `#${anchorOf(headingOf(isRow ? parent : reflection))}`;
  }
}

/** The page of a module that TypeDoc has converted. */
export function renderModulePage(
  app: Application,
  project: ProjectReflection,
  { name, entry, introduction }: ModulePage,
): string {
  const router = new ModuleRouter(app);
  router.buildPages(project);
  app.renderer.router = router;
  const event = new MarkdownPageEvent(project);
  const context = new PageContext(new MarkdownTheme(app.renderer), event, app.options);
  const groups = GROUPS.map(({ kind, title }) => {
    const exports = project.getChildrenByKind(kind);
    return { title, exports: exports.toSorted((a, b) => a.name.localeCompare(b.name, "en")) };
  }).filter(({ exports }) => exports.length > 0);
  const contents = groups.map(({ title, exports }) => {
    const links = exports.map((one) => `[\`${one.name}\`](${context.urlTo(one)})`);
    return `- **${title}:** ${links.join(", ")}`;
  });
  return page(`The module ${name}`, `the comments of ${entry}`, [
    introduction,
    contents.join("\n"),
    ...groups.flatMap(({ exports }) => exports.flatMap((one) => exportOf(context, one))),
  ]);
}

/** The members of an export that the page shows: all but a constructor without parameters. */
export function membersOf(declaration: DeclarationReflection): readonly DeclarationReflection[] {
  return (declaration.children ?? []).filter(
    (member) =>
      !member.kindOf(ReflectionKind.Constructor) ||
      member.getNonIndexSignatures().some(({ parameters = [] }) => parameters.length > 0),
  );
}

function headingOf(reflection: Reflection): string {
  const owner = reflection.parent?.name ?? "";
  if (reflection.kindOf(ReflectionKind.Constructor)) return `new ${owner}()`;
  if (reflection.kindOf(ReflectionKind.Method)) return `${owner}.${reflection.name}()`;
  if (reflection.parent?.kindOf(ReflectionKind.Namespace) === true)
    return `${owner}.${reflection.name}`;
  const group = GROUPS.find(({ kind }) => reflection.kindOf(kind));
  return `${group === undefined ? `${owner}.` : `${group.keyword} `}${reflection.name}`;
}

function exportOf(context: PageContext, declaration: DeclarationReflection): readonly string[] {
  const members = membersOf(declaration);
  const isProperty = (member: Reflection): boolean => member.kindOf(ReflectionKind.Property);
  const rows = members.filter(isProperty).map((property) => rowOf(context, property));
  return [
    `## ${headingOf(declaration)}`,
    ...bodyOf(context, declaration),
    table(["Property", "Type", "Description"], rows),
    ...(declaration.indexSignatures ?? []).flatMap((one) => indexSignatureOf(context, one)),
    ...members
      .filter((member) => !isProperty(member))
      .flatMap((member) => [`### ${headingOf(member)}`, ...bodyOf(context, member)]),
  ];
}

function bodyOf(context: PageContext, declaration: DeclarationReflection): readonly string[] {
  const { partials } = context;
  const { comment, getSignature, signatures = [] } = declaration;
  if (getSignature !== undefined) {
    const title = `> **${declaration.name}**: ${partials.someType(getSignature.type)}`;
    return [title, commentOf(context, getSignature.comment)];
  }
  if (signatures.length > 0) {
    return signatures.flatMap((signature) => [
      partials.signatureTitle(signature),
      commentOf(context, signature.comment ?? comment),
    ]);
  }
  const hasFields = declaration.kindOf([ReflectionKind.ClassOrInterface, ReflectionKind.Namespace]);
  return [hasFields ? "" : partials.declarationTitle(declaration), commentOf(context, comment)];
}

function rowOf(context: PageContext, property: DeclarationReflection): readonly string[] {
  const cells = [context.partials.someType(property.type), commentOf(context, property.comment)];
  return [
    `\`${property.name}${property.flags.isOptional ? "?" : ""}\``,
    // The plugin escapes the bars of unions, which `table` does too.
    ...cells.map((cell) => cell.replaceAll("\\|", "|").replaceAll(/\s+/g, " ")),
  ];
}

/**
 * The SDK declares `this.step` and similar members as `[name: Key<"step">]`, so that a subclass may
 * replace them. The page shows such a member as a property.
 */
function indexSignatureOf(context: PageContext, signature: SignatureReflection): readonly string[] {
  const key = String(signature.parameters?.[0]?.type);
  const name = /^Key<"(\w+)">$/.exec(key)?.[1] ?? `[${key}]`;
  return [
    `### ${signature.parent.name}.${name}`,
    `> **${name}**: ${context.partials.someType(signature.type)}`,
    commentOf(context, signature.comment),
  ];
}

function commentOf(context: PageContext, comment: Comment | undefined): string {
  if (comment === undefined) return "";
  return context.partials
    .comment(comment)
    .replaceAll(/\n{3,}/g, "\n\n")
    .trim();
}
