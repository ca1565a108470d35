// Upstream's package: OPackage of Java (camelCase, UPPER_CASE) and of oaas-rs (snake_case).

import type {
  OPackage,
  OPackageClass,
  OPackageDeployment,
  OPackageSpec,
} from "../oaas/v1alpha1/index.ts";

import { withClassOptions } from "./class-options.ts";
import { convertClass, type PackageContext } from "./classes.ts";
import { convertDeployment } from "./deployments.ts";
import { convertFunction } from "./functions.ts";
import { dnsLabel, leaveObserved, nonEmpty, present } from "./parts.ts";
import type { Field, Fields } from "./reader.ts";
import { entryOf } from "./source.ts";

/** The package that the Java platform always provides and that documents never declare. */
const BUILTIN = "builtin";

/** Converts one package; undefined after a refusal. */
export function convertPackage(fields: Fields): OPackage | undefined {
  // The name is part of every wire id, so it must not change on the way.
  const name = dnsLabel(fields.get("name"), "the name of a package");
  if (name === undefined) return undefined;
  const required = fields.get("required", "dependencies")?.items() ?? [];
  const dependencies = required.flatMap((item) => dnsLabel(item, "the name of a package") ?? []);
  const functionFields = fields.get("functions")?.items() ?? [];
  unique(functionFields, ["key", "name", "_key"]);
  const context: PackageContext = {
    packageName: name,
    functions: new Set(functionNames(functionFields)),
    dependencies: new Set([...dependencies, BUILTIN]),
  };
  const classFields = fields.get("classes")?.items() ?? [];
  unique(classFields, ["key", "name", "_key"]);
  const converted = classFields.flatMap((item) => convertClass(item, context) ?? []);
  const classes = converted.map((one) => one.spec);
  const deploymentFields = fields.get("deployments")?.items() ?? [];
  const declared = deploymentFields.flatMap((item) => convertDeployment(item, context) ?? []);
  const deployments = converted.reduce(withClassOptions, declared);
  const onKnative = knativeFunctions(classes, deployments);
  const functions = functionFields.flatMap(
    (item) => convertFunction(item, name, (key) => onKnative.has(key)) ?? [],
  );
  if (usesBuiltin(classes) && !dependencies.includes(BUILTIN)) {
    dependencies.push(BUILTIN);
    fields.field.warn(
      "needs package builtin: apply config/samples/builtin.yaml, which has the functions new, " +
        "get, update and delete",
    );
  }
  const [first] = classes;
  if (first !== undefined && deployments.length === 0) {
    const example = `deployments: [{name: ${first.name.toLowerCase()}, class: ${first.name}}]`;
    fields.field.warn(`has no deployments, so nothing of it runs: add some, such as ${example}`);
  }
  const disabled = fields.get("disabled")?.boolean();
  const about = aboutOf(fields.get("metadata"));
  const spec = present<OPackageSpec>({
    version: fields.get("version")?.text(),
    description: about?.description ?? fields.get("description")?.text(),
    author: about?.author,
    tags: about?.tags,
    dependencies: nonEmpty(dependencies.map((dependency) => ({ name: dependency }))),
    state: disabled === true ? "Disabled" : undefined,
    classes: nonEmpty(classes),
    functions: nonEmpty(functions),
    deployments: nonEmpty(deployments),
  });
  fields.done();
  return { apiVersion: "oaas.io/v1alpha1", kind: "OPackage", metadata: { name }, spec };
}

/** The functions of the classes that have the template Knative in some environment. */
function knativeFunctions(
  classes: readonly OPackageClass[],
  deployments: readonly OPackageDeployment[],
): ReadonlySet<string> {
  const onKnative = deployments.filter(({ members = [] }) =>
    members.some(({ template }) => template === "Knative"),
  );
  const names = new Set(onKnative.map((deployment) => deployment.class));
  const bindings = classes.flatMap(({ name, functions = [] }) =>
    names.has(name) ? functions : [],
  );
  return new Set(bindings.map((binding) => binding.function ?? binding.name));
}

/** True if a class refers to the Java platform's `builtin` package. */
function usesBuiltin(classes: readonly OPackageClass[]): boolean {
  return classes.some(
    ({ parents = [], functions = [] }) =>
      parents.some((parent) => parent.startsWith(`${BUILTIN}.`)) ||
      functions.some((binding) => binding.function?.startsWith(`${BUILTIN}/`)),
  );
}

type About = Pick<OPackageSpec, "description" | "author" | "tags">;

function aboutOf(field: Field | undefined): About | undefined {
  const fields = field?.fields();
  if (fields === undefined) return undefined;
  const about = present<About>({
    description: fields.get("description")?.text(),
    author: fields.get("author")?.text(),
    tags: nonEmpty([...new Set(fields.get("tags")?.texts() ?? [])]),
  });
  leaveObserved(fields, "created_at", "updated_at", "createdAt", "updatedAt");
  fields.done();
  return about;
}

function functionNames(fields: readonly Field[]): readonly string[] {
  return fields.flatMap((field) => nameOf(field, ["key", "name", "_key"]) ?? []);
}

/** Refuses a second item of the same name: upstream lets the last one win. */
function unique(fields: readonly Field[], names: readonly string[]): void {
  const seen = new Set<string>();
  for (const field of fields) {
    const name = nameOf(field, names);
    if (name === undefined) continue;
    if (seen.has(name)) field.refuse(`${JSON.stringify(name)} is there twice`);
    seen.add(name);
  }
}

function nameOf(field: Field, names: readonly string[]): string | undefined {
  if (field.source.kind !== "map") return undefined;
  for (const name of names) {
    const source = entryOf(field.source.entries, name);
    if (source?.kind === "scalar" && source.type !== "null") return source.text;
  }
  return undefined;
}
