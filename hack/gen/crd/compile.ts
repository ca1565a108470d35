// Compiles the TypeScript types of kinds to CustomResourceDefinitions. A kind is an interface with
// `@crd`; the types of its members `spec` and `status` are the schemas. The compiler works on the
// files of any project.

import ts from "typescript";

import { errorMessage } from "#api/base/index.ts";

import type { Check } from "./checks.ts";
import { crdDocument } from "./document.ts";
import type {
  ColumnTag,
  ConversionService,
  CrdParts,
  CrdTag,
  DocumentMetadata,
} from "./document.ts";
import { builtInNameOf } from "./kubernetes/parser.ts";
import { createTypeProgram, diagnosticText, ownFiles, positionIn } from "./program.ts";
import type { ProgramOptions } from "./program.ts";
import { ruleList, rulesOf } from "./rules.ts";
import type { Schema } from "./schema.ts";
import { SchemaSource } from "./schema-source.ts";
import { descriptionOf, Sources } from "./source.ts";
import { StructuralCompiler, type StructuralOptions } from "./structural.ts";
import { structuralProblems } from "./structural-rules.ts";
import { tagsOf } from "./tags.ts";

/** The sources to compile and the compiler's options. */
export interface CompileOptions {
  /**
   * One entry per TypeScript program. Type names must be unique within a program, so versions of a
   * kind that reuse type names need separate programs.
   */
  readonly programs: readonly ProgramOptions[];
  /** Labels and annotations added to every CRD. */
  readonly metadata?: DocumentMetadata;
  /** The Service of the webhook. Required if a kind has `conversion: "Webhook"`. */
  readonly conversionService?: ConversionService;
  /** Refuses members without a description; default false. */
  readonly requireDescriptions?: boolean;
  /** The maximum length of a description in characters; unlimited if absent. */
  readonly descriptionMax?: number;
  /** Computes further `@check` entries for the spec of a kind, from its compiled schema. */
  readonly specChecks?: (kind: string, spec: Schema) => readonly Check[];
}

/** A compiled CRD. */
export interface CompiledCrd {
  /** `<plural>.<group>` */
  readonly name: string;
  readonly document: Schema;
}

/**
 * The CRDs of all kinds of the programs, sorted by name. Throws an error whose message lists every
 * problem with the file and line of its source.
 */
export function compileCrds(options: CompileOptions): readonly CompiledCrd[] {
  const problems: string[] = [];
  const attempt = <T>(run: () => T): T | undefined => {
    try {
      return run();
    } catch (cause) {
      problems.push(messageOf(cause));
      return undefined;
    }
  };
  const parts = options.programs.flatMap(
    (program) => attempt(() => compileProgram(program, options, attempt)) ?? [],
  );
  const byName = new Map<string, CrdParts[]>();
  // A kind is in several programs if one file imports another.
  for (const part of new Map(parts.map((one) => [one.where, one])).values()) {
    const name = `${part.crd.plural}.${part.crd.group}`;
    byName.set(name, [...(byName.get(name) ?? []), part]);
  }
  const compiled = [...byName.keys()].sort().flatMap((name) => {
    const versions = byName.get(name) ?? [];
    const document = attempt(() =>
      checked(crdDocument(versions, options.metadata ?? {}, options.conversionService), versions),
    );
    return document === undefined ? [] : [{ name, document }];
  });
  if (problems.length > 0) throw new Error([...new Set(problems)].join("\n"));
  return compiled;
}

/** Checks a compiled CRD against the API server's rules, and names the line of its kind. */
function checked(document: Schema, [first]: readonly CrdParts[]): Schema {
  const problems = structuralProblems(document).map((problem) => `${first?.where}: ${problem}`);
  if (problems.length > 0) throw new Error(problems.join("\n"));
  return document;
}

function compileProgram(
  given: ProgramOptions,
  options: CompileOptions,
  attempt: <T>(run: () => T) => T | undefined,
): readonly CrdParts[] {
  const program = createTypeProgram(given);
  const files = ownFiles(program);
  const all = new Sources(files);
  const lint = all.lint();
  if (lint.length > 0) throw new Error(lint.join("\n"));
  const kinds = all.kinds();
  if (kinds.length === 0) throw new Error(`${given.files.join(", ")}: no interface has @crd`);
  const schemas = new SchemaSource(program);
  const structural: StructuralOptions = {
    requireDescriptions: options.requireDescriptions ?? false,
    ...(options.descriptionMax === undefined ? {} : { descriptionMax: options.descriptionMax }),
  };
  return kinds.flatMap((kind) => {
    // Versions in different files may use the same type names, so the kind's own file comes first.
    const sources = new Sources([kind.getSourceFile(), ...files]);
    const part = attempt(() =>
      compileKind({ kind, program, sources, schemas, structural }, options),
    );
    return part === undefined ? [] : [part];
  });
}

function messageOf(cause: unknown): string {
  // Errors of the schema generator carry their source position in a diagnostic.
  const diagnostic = (cause as { readonly diagnostic?: ts.Diagnostic }).diagnostic;
  const text = diagnostic === undefined ? errorMessage(cause) : diagnosticText(diagnostic);
  return text.replace(/Unknown node of kind "(\w+)"/, "$1 has no schema");
}

interface KindInput {
  readonly kind: ts.InterfaceDeclaration;
  readonly program: ts.Program;
  readonly sources: Sources;
  readonly schemas: SchemaSource;
  readonly structural: StructuralOptions;
}

const ROOT_MEMBERS = ["apiVersion", "kind", "metadata", "spec", "status"];

function compileKind(input: KindInput, { specChecks }: CompileOptions): CrdParts {
  const { kind, sources, schemas, structural } = input;
  const where = positionIn(kind.getSourceFile(), kind.getStart());
  const tags = tagsOf(kind);
  const spec = memberType(input, "spec");
  if (spec === undefined) {
    throw new Error(`${where}: ${kind.name.text} has no member spec`);
  }
  refuseOtherMembers(input, where);
  const status = memberType(input, "status");
  const problems: string[] = [];
  const compile = (member: RootMember, path: "spec" | "status"): Schema => {
    try {
      const definitions = schemas.definitionsOf(member.declaration);
      const compiler = new StructuralCompiler(definitions, sources, structural);
      return compiler.compile(
        builtInNameOf(member.declaration) ?? member.declaration.name.text,
        path,
      );
    } catch (cause) {
      const message = messageOf(cause);
      // Some errors of the schema generator have no source position, so add that of the kind.
      problems.push(/^\S+:[0-9]+: /.test(message) ? message : `${where}: ${path}: ${message}`);
      return {};
    }
  };
  const crd = tags.get("crd") as CrdTag;
  const name = crd.kind ?? kind.name.text;
  const specSchema = compile(spec, "spec");
  const rules = rulesOf(Object.fromEntries(tags), { properties: { spec: specSchema } }, true);
  problems.push(...rules.problems.map((problem) => `${where}: ${problem}`));
  const parts: CrdParts = {
    kind: name,
    description: descriptionOf(kind),
    crd,
    columns: (tags.get("printcolumns") as readonly ColumnTag[] | undefined) ?? [],
    scale: tags.get("scale") as Schema | undefined,
    selectable: (tags.get("selectable") as readonly string[] | undefined) ?? [],
    rules: rules.rules,
    spec: withChecks(specSchema, specChecks?.(name, specSchema) ?? []),
    isSpecRequired: !spec.isOptional,
    status: status === undefined ? undefined : compile(status, "status"),
    where,
  };
  if (problems.length > 0) throw new Error(problems.join("\n"));
  return parts;
}

function withChecks(schema: Schema, checks: readonly Check[]): Schema {
  const { rules, problems } = rulesOf({ check: checks }, schema, true);
  if (problems.length > 0) throw new Error(problems.join("\n"));
  if (rules.length === 0) return schema;
  return { ...schema, "x-kubernetes-validations": [...ruleList(schema), ...rules] };
}

interface RootMember {
  readonly declaration: ts.InterfaceDeclaration | ts.TypeAliasDeclaration;
  readonly isOptional: boolean;
}

/** Returns the named type of a member of the kind. The member may be inherited. */
function memberType({ kind, program }: KindInput, name: string): RootMember | undefined {
  const checker = program.getTypeChecker();
  const member = checker.getTypeAtLocation(kind).getProperty(name);
  if (member === undefined) return undefined;
  const isOptional = (member.flags & ts.SymbolFlags.Optional) !== 0;
  const type = checker.getNonNullableType(checker.getTypeOfSymbol(member));
  const declarations = (type.aliasSymbol ?? type.getSymbol())?.declarations ?? [];
  const declaration = declarations.find(
    (one) => ts.isInterfaceDeclaration(one) || ts.isTypeAliasDeclaration(one),
  );
  const isPlain = declaration?.typeParameters === undefined;
  if (declaration !== undefined && isPlain) return { declaration, isOptional };
  const at = member.declarations?.find((one) => one.parent === kind) ?? kind;
  const where = positionIn(at.getSourceFile(), at.getStart());
  throw new Error(
    `${where}: the type of ${name} needs a name of its own: an interface or a type alias without ` +
      "type parameters",
  );
}

/**
 * Refuses root members outside `ROOT_MEMBERS`. The API server allows more, but the status
 * subresource and pruning work only with these.
 */
function refuseOtherMembers({ kind, program }: KindInput, where: string): void {
  const checker = program.getTypeChecker();
  const type = checker.getTypeAtLocation(kind);
  if (checker.getIndexInfosOfType(type).length > 0) {
    throw new Error(`${where}: additionalProperties must not be used at the root of a kind`);
  }
  const others = type.getProperties().filter((member) => !ROOT_MEMBERS.includes(member.name));
  if (others.length === 0) return;
  const lines = others.map((member) => {
    const at = member.declarations?.[0] ?? kind;
    const line = positionIn(at.getSourceFile(), at.getStart());
    return `${line}: ${member.name}: a kind has no members but ${ROOT_MEMBERS.join(", ")}`;
  });
  throw new Error(lines.join("\n"));
}
