// Sets up ts-json-schema-generator, which turns types into JSON schemas. It is extended by the
// types of Kubernetes, and where it would lose tags: in NonNullable, `T["a"]` and inheritance.

import * as generator from "ts-json-schema-generator";
import ts from "typescript";

import { assert } from "#api/base/index.ts";

import { agreedSettings } from "./inheritance.ts";
import { builtInParser } from "./kubernetes/parser.ts";
import type { Schema } from "./schema.ts";
import type { Definitions } from "./structural.ts";
import { SCHEMA_TAGS } from "./tag-values.ts";

const CONFIG: generator.CompletedConfig = {
  ...generator.DEFAULT_CONFIG,
  expose: "all",
  topRef: true,
  jsDoc: "extended",
  sortProps: true,
  encodeRefs: true,
  functions: "fail",
  extraTags: Object.keys(SCHEMA_TAGS),
};

/** JSON schemas of type declarations of one program. */
export class SchemaSource {
  readonly #generator: generator.SchemaGenerator;

  constructor(program: ts.Program) {
    const parser = generator.createParser(program, CONFIG, (chain) => {
      assert(chain instanceof generator.ChainNodeParser, "the generator has no chain of parsers");
      chain.addNodeParser(builtInParser(program.getTypeChecker(), chain));
      chain.addNodeParser(NON_NULLABLE);
    });
    const formatter = generator.createFormatter(CONFIG, (chain, rest) => {
      chain.addTypeFormatter(inheriting(new ObjectFormatter(rest)));
      chain.addTypeFormatter(inheriting(new generator.IntersectionTypeFormatter(rest)));
    });
    this.#generator = new generator.SchemaGenerator(program, parser, formatter, CONFIG);
  }

  definitionsOf(node: ts.Node): Definitions {
    const { definitions } = this.#generator.createSchemaFromNodes([node]);
    // The generator returns plain JSON Schema, which the structural compiler reads key by key.
    return (definitions ?? {}) as Definitions;
  }
}

/** The generator reads `NonNullable<T>` as `T & {}`, which fails for lists. */
const NON_NULLABLE: generator.SubNodeParser = {
  supportsNode: (node) => ts.isTypeAliasDeclaration(node) && node.name.text === "NonNullable",
  createType(_node, context) {
    const [type] = context.getArguments();
    assert(type !== undefined, "NonNullable without an argument");
    const isValue = (one: generator.BaseType): boolean =>
      !(one instanceof generator.UndefinedType || one instanceof generator.NullType);
    return generator.preserveAnnotation(type, generator.narrowType(type, isValue));
  },
};

/** For `a?: T["b"]`, the generator would keep the tags of `a` and lose those of `b`. */
class ObjectFormatter extends generator.ObjectTypeFormatter {
  protected override prepareObjectProperty(
    member: generator.ObjectProperty,
  ): generator.ObjectProperty {
    const type = withMergedTags(member.getType());
    return super.prepareObjectProperty(
      new generator.ObjectProperty(member.getName(), type, member.isRequired()),
    );
  }
}

function withMergedTags(type: generator.BaseType): generator.BaseType {
  if (!(type instanceof generator.AnnotatedType)) return type;
  const inner = withMergedTags(type.getType());
  if (!(inner instanceof generator.AnnotatedType)) return type;
  const tags = { ...inner.getAnnotations(), ...type.getAnnotations() };
  return new generator.AnnotatedType(
    inner.getType(),
    tags,
    type.isNullable() || inner.isNullable(),
  );
}

/** Adds `inherited` to the schema of a derived type or an intersection: the tags of its bases. */
function inheriting(formatter: generator.SubTypeFormatter): generator.SubTypeFormatter {
  return {
    supportsType: (type) => formatter.supportsType(type),
    getChildren: (type) => formatter.getChildren(type),
    getDefinition(type) {
      const inherited = tagsOf(type);
      return { ...agreedSettings(inherited), ...formatter.getDefinition(type), inherited };
    },
  };
}

function tagsOf(type: generator.BaseType): readonly Schema[] {
  if (type instanceof generator.AnnotatedType)
    return [...tagsOf(type.getType()), type.getAnnotations()];
  if (type instanceof generator.ObjectType) return type.getBaseTypes().flatMap(tagsOf);
  if (type instanceof generator.IntersectionType) return type.getTypes().flatMap(tagsOf);
  const isNamed = type instanceof generator.DefinitionType || type instanceof generator.AliasType;
  return isNamed ? tagsOf(type.getType()) : [];
}
