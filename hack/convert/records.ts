// Converts the records of upstream's Package Manager. Since they hold all packages, the results are
// also checked together, by the CRD's schema and by the operator's own planning.
import { stringify } from "yaml";

import type { Note, RecordNote, StoredPackage, StoredRecord } from "#api/convert/index.ts";
import { convert, joinRecords } from "#api/convert/index.ts";
import { kubectlYaml } from "#api/convert/kubectl-yaml.ts";
import { parseSource } from "#api/convert/source.ts";
import { DEFAULT_ENVIRONMENT, type Environment, type OPackage } from "#api/oaas/v1alpha1/index.ts";
import { parseValue, type Schema } from "#cli/settings/schema.ts";
import { plan } from "#controllers/opackage/plan.ts";
import { namedEnvironments } from "#controllers/opackage/plan/placement.ts";

/** YAML documents for standard output, and lines for standard error. */
export interface Report {
  readonly documents: readonly string[];
  readonly notes: readonly string[];
  readonly isRefused: boolean;
}

const RAW_HINT = "nothing was converted: save the output of --raw, edit it, and convert that file";

/** The packages in upstream's format. Unreadable records are refused, and the rest is printed. */
export function rawReportOf(records: readonly StoredRecord[]): Report {
  const { packages, warnings, refusals } = joinRecords(records);
  return {
    documents: packages.map(({ document }) => stringify(document)),
    notes: linesOf(warnings, refusals),
    isRefused: refusals.length > 0,
  };
}

/** The packages as OPackages, or none after a refusal. `schema` is that of an OPackage's spec. */
export function convertedReportOf(records: readonly StoredRecord[], schema: Schema): Report {
  const joined = joinRecords(records);
  const warnings = [...joined.warnings];
  const refusals = [...joined.refusals];
  const objects = joined.packages.flatMap((stored) => {
    const conversion = convert(JSON.stringify(stored.document));
    warnings.push(...conversion.warnings.map((note) => recordNoteOf(stored, note)));
    refusals.push(...conversion.refusals.map((note) => recordNoteOf(stored, note)));
    return conversion.objects.filter((object) => object.kind === "OPackage");
  });
  const packages = new Map(objects.map((object) => [object.metadata.name ?? "", object]));
  for (const [name, object] of packages) {
    const noteOf = (message: string): RecordNote => ({ key: `OPackage ${name}`, message });
    const { problems, needs } = checkPackage(object, packages, schema);
    refusals.push(...problems.map(noteOf));
    warnings.push(...needs.map((need) => noteOf(`needs ${need}, which is not in the output`)));
  }
  const notes = linesOf(warnings, refusals);
  if (refusals.length > 0) return { documents: [], notes: [...notes, RAW_HINT], isRefused: true };
  const documents = objects.map(kubectlYaml);
  return { documents, notes, isRefused: false };
}

/** Plans the package as if its Environments existed in one cluster. */
function checkPackage(
  object: OPackage,
  packages: ReadonlyMap<string, OPackage>,
  schema: Schema,
): { readonly problems: readonly string[]; readonly needs: readonly string[] } {
  const problems: string[] = [];
  const refuse = (path: string, message: string): void => void problems.push(`${path}: ${message}`);
  const parsed = parseSource(JSON.stringify(object.spec));
  if ("problems" in parsed) for (const { message } of parsed.problems) refuse("spec", message);
  else for (const source of parsed.documents) parseValue(source, schema, "spec", refuse);
  // Planning relies on the schema.
  if (problems.length > 0) return { problems, needs: [] };
  const names = [...new Set(object.spec.deployments?.flatMap(namedEnvironments))];
  const environments = new Map(names.map((name) => [name, environmentOf(name)]));
  const planned = plan({
    package: object,
    packages,
    environments,
    runtimes: [],
    clusterUid: "new",
  });
  for (const { path, message } of planned.problems) refuse(path, message);
  const needs = [
    ...planned.missing.map((name) => `OPackage ${name}`),
    ...names.filter((name) => name !== DEFAULT_ENVIRONMENT).map((name) => `Environment ${name}`),
  ];
  return { problems, needs };
}

function environmentOf(name: string): Environment {
  return { apiVersion: "oaas.io/v1alpha1", kind: "Environment", metadata: { name }, spec: {} };
}

/** Maps a path in the joined document back to the record that it came from. */
function recordNoteOf({ key, deploymentKeys }: StoredPackage, note: Note): RecordNote {
  const [, index, path = note.path] = /^deployments\[(\d+)\]\.?(.*)$/s.exec(note.path) ?? [];
  const message = path === "" ? note.message : `${path}: ${note.message}`;
  return { key: deploymentKeys[Number(index)] ?? key, message };
}

function linesOf(
  warnings: readonly RecordNote[],
  refusals: readonly RecordNote[],
): readonly string[] {
  return [
    ...warnings.map(({ key, message }) => `${key}: warning: ${message}`),
    ...refusals.map(({ key, message }) => `${key}: refused: ${message}`),
  ];
}
