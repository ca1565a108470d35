// Teaches the schema generator the package kubernetes-types. Its declarations give the structure,
// so that Pick, Omit and inheritance work. markers.json adds what TypeScript cannot express.
// Descriptions are left out: with them, a CRD with one pod template exceeds the 256 KiB that
// `kubectl apply` accepts.

import {
  AliasType,
  AnnotatedType,
  AnyType,
  DefinitionType,
  InterfaceAndClassNodeParser,
} from "ts-json-schema-generator";
import type { BaseType, NodeParser, SubNodeParser } from "ts-json-schema-generator";
import ts from "typescript";

import type { Schema } from "../schema.ts";
import markers from "./markers.json" with { type: "json" };

type Declaration = ts.InterfaceDeclaration | ts.TypeAliasDeclaration;

const MARKERS: Readonly<Record<string, Schema>> = markers;

/** A name such as `core/v1.Container`, or undefined if the node is no type of kubernetes-types. */
export function builtInNameOf(node: ts.Node): string | undefined {
  if (!ts.isInterfaceDeclaration(node) && !ts.isTypeAliasDeclaration(node)) return undefined;
  const module = /.*\/kubernetes-types\/(.+)\.d\.ts$/.exec(node.getSourceFile().fileName)?.[1];
  return module === undefined ? undefined : `${module}.${node.name.text}`;
}

/** The parser of these types. It marks their schemas `builtIn`, and gives other nodes to `rest`. */
export function builtInParser(checker: ts.TypeChecker, rest: NodeParser): SubNodeParser {
  const marked = (type: BaseType, name: string): BaseType =>
    new AnnotatedType(type, { ...MARKERS[name], builtIn: true }, false);
  return {
    supportsNode: (node) => builtInNameOf(node) !== undefined,
    createType(node: Declaration, context) {
      const name = builtInNameOf(node) ?? node.name.text;
      const named = (type: BaseType): BaseType =>
        new DefinitionType(name, marked(new AliasType(name, type), name));
      if (MARKERS[name]?.["x-kubernetes-preserve-unknown-fields"] === true)
        return named(new AnyType());
      if (ts.isTypeAliasDeclaration(node)) return named(rest.createType(node.type, context));
      const members: NodeParser = {
        createType(type) {
          const member = ts.isPropertySignature(type.parent) ? type.parent.name.getText() : "";
          return marked(rest.createType(type, context), `${name}.${member}`);
        },
      };
      return named(
        new InterfaceAndClassNodeParser(checker, members, false).createType(node, context),
      );
    },
  };
}
