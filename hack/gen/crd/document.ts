// Builds a CustomResourceDefinition from the spec and status schemas of one or more versions.

import { compareVersions } from "./compare.ts";
import type { Schema } from "./schema.ts";

/** The `@crd` tag of a kind. */
export interface CrdTag {
  readonly group: string;
  readonly version: string;
  readonly plural: string;
  readonly singular: string;
  readonly scope: "Namespaced" | "Cluster";
  readonly shortNames?: readonly string[];
  readonly categories?: readonly string[];
  /** The kind's name, by default that of the interface. Set it if there are several versions. */
  readonly kind?: string;
  /** Whether the API server serves this version. Defaults to true. */
  readonly served?: boolean;
  /** Whether this is the storage version. Defaults to true; all other versions must set false. */
  readonly storage?: boolean;
  /** Marks the version as deprecated. A string is the warning that clients receive. */
  readonly deprecated?: boolean | string;
  /** How versions are converted; one version says it for all. None needs equal fields. */
  readonly conversion?: "None" | "Webhook";
}

/** The Service that answers conversions, on port 443 at `/convert`. */
export interface ConversionService {
  readonly namespace: string;
  readonly name: string;
}

/** One entry of `@printcolumns`: a JSON path, or a field of a condition (`status` by default). */
export interface ColumnTag {
  readonly name: string;
  readonly type?: string;
  readonly jsonPath?: string;
  readonly condition?: string;
  readonly field?: "status" | "reason" | "message";
  readonly priority?: number;
  readonly format?: string;
  readonly description?: string;
}

/** Everything that one version of a CRD is made of. */
export interface CrdParts {
  readonly kind: string;
  readonly description: string;
  readonly crd: CrdTag;
  readonly columns: readonly ColumnTag[];
  readonly scale: Schema | undefined;
  readonly selectable: readonly string[];
  readonly rules: readonly Schema[];
  readonly spec: Schema;
  readonly isSpecRequired: boolean;
  /** Undefined if the kind has no status, and therefore no status subresource. */
  readonly status: Schema | undefined;
  /** `file:line` of the kind, for messages. */
  readonly where: string;
}

/** The labels and annotations added to every CRD. */
export interface DocumentMetadata {
  readonly annotations?: Readonly<Record<string, string>>;
  readonly labels?: Readonly<Record<string, string>>;
}

/**
 * The whole document; its name is `<plural>.<group>`. `versions` are all of one group and plural.
 * Throws an error that lists every problem with the line of its version.
 */
export function crdDocument(
  versions: readonly CrdParts[],
  metadata: DocumentMetadata,
  service?: ConversionService,
): Schema {
  const problems = [...versions.flatMap(tagProblems), ...versionProblems(versions)];
  const [first] = versions;
  if (problems.length > 0 || first === undefined) throw new Error(problems.join("\n"));
  const { crd } = first;
  const schemas = [...versions].sort(byPriority).map(versionOf);
  const converted = versions.find((version) => version.crd.conversion === "Webhook");
  if (converted === undefined) refuseLosses(schemas, first.where);
  const conversion = converted === undefined ? { strategy: "None" } : webhookOf(converted, service);
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: {
      name: `${crd.plural}.${crd.group}`,
      ...(metadata.annotations === undefined ? {} : { annotations: metadata.annotations }),
      ...(metadata.labels === undefined ? {} : { labels: metadata.labels }),
    },
    spec: {
      group: crd.group,
      scope: crd.scope,
      names: {
        kind: first.kind,
        listKind: `${first.kind}List`,
        plural: crd.plural,
        singular: crd.singular,
        ...(crd.shortNames === undefined ? {} : { shortNames: crd.shortNames }),
        ...(crd.categories === undefined ? {} : { categories: crd.categories }),
      },
      ...(schemas.length > 1 || converted !== undefined ? { conversion } : {}),
      versions: schemas,
    },
  };
}

/** The CRD has no `caBundle`, because the operator sets it when it has its certificate. */
function webhookOf({ where }: CrdParts, service: ConversionService | undefined): Schema {
  if (service === undefined) {
    throw new Error(`${where}: conversion Webhook needs --conversion-service NAMESPACE/NAME`);
  }
  const clientConfig = { service: { ...service, port: 443, path: "/convert" } };
  return { strategy: "Webhook", webhook: { conversionReviewVersions: ["v1"], clientConfig } };
}

function tagProblems({ crd, where, scale, status }: CrdParts): readonly string[] {
  const problems: string[] = [];
  if (!/^[a-z0-9-]+(\.[a-z0-9-]+)+$/.test(crd.group)) {
    problems.push(`group ${crd.group} is no domain with a dot`);
  }
  if (!/^v[1-9][0-9]*((alpha|beta)[1-9][0-9]*)?$/.test(crd.version)) {
    problems.push(`version ${crd.version} is not like v1, v1beta1 or v1alpha1`);
  }
  if (crd.plural !== crd.plural.toLowerCase() || crd.singular !== crd.singular.toLowerCase()) {
    problems.push("plural and singular are lower-case");
  }
  if (scale !== undefined && status === undefined) {
    problems.push("@scale needs a status: the replicas that are there are read from it");
  }
  return problems.map((problem) => `${where}: ${problem}`);
}

function versionProblems(versions: readonly CrdParts[]): readonly string[] {
  const [first] = versions;
  if (first === undefined) return ["a CRD needs a version"];
  const problems: string[] = [];
  const shared = ({ kind, crd }: CrdParts): string =>
    JSON.stringify([kind, crd.scope, crd.singular, crd.shortNames, crd.categories]);
  for (const [index, version] of versions.entries()) {
    if (shared(version) !== shared(first)) {
      problems.push(
        `${version.where}: kind, scope and names are those of the whole CRD and must be as in ` +
          first.where,
      );
    }
    if (versions.findIndex((other) => other.crd.version === version.crd.version) !== index) {
      problems.push(`${version.where}: version ${version.crd.version} is there twice`);
    }
  }
  if (new Set(versions.flatMap(({ crd }) => crd.conversion ?? [])).size > 1) {
    problems.push(`${first.where}: the versions name both conversion None and Webhook; choose one`);
  }
  const stored = versions.filter(({ crd }) => crd.storage !== false);
  if (stored.length !== 1) {
    const names = stored.length === 0 ? "none" : stored.map(({ crd }) => crd.version).join(", ");
    problems.push(
      `${first.where}: exactly one version is stored, not ${names}; the others say storage: false`,
    );
  }
  return problems;
}

/**
 * Refuses versions whose fields differ, because conversion None prunes a version's unknown fields.
 */
function refuseLosses(versions: readonly Schema[], where: string): void {
  const [stored] = versions.filter((version) => version["storage"] === true);
  if (stored === undefined) return;
  const problems = versions
    .filter((version) => version !== stored)
    .flatMap((version) => [
      ...compareVersions(stored, version),
      ...compareVersions(version, stored),
    ])
    .filter(({ change }) => change === "FieldRemoved" || change === "TypeChanged")
    .map(({ path, change }) => {
      const field = path.replace(/^[^.]+\./, "");
      const what = change === "FieldRemoved" ? "is not in every version" : "changes its type";
      return (
        `${where}: ${field} ${what}: without conversion: "Webhook" in @crd, its ` +
        "values would be pruned or refused"
      );
    });
  if (problems.length > 0) throw new Error([...new Set(problems)].join("\n"));
}

/** Orders versions as the API server does: stable before beta before alpha, newest first. */
function byPriority(a: CrdParts, b: CrdParts): number {
  const key = ({ crd }: CrdParts): readonly [number, number, number] => {
    const parsed = /^v(\d+)(?:(alpha|beta)(\d+))?$/.exec(crd.version);
    const stage = parsed?.[2] === undefined ? 2 : parsed[2] === "beta" ? 1 : 0;
    return [stage, Number(parsed?.[1]), Number(parsed?.[3] ?? 0)];
  };
  const [left, right] = [key(a), key(b)];
  return right[0] - left[0] || right[1] - left[1] || right[2] - left[2];
}

function versionOf(parts: CrdParts): Schema {
  const { crd } = parts;
  const warning = typeof crd.deprecated === "string" ? { deprecationWarning: crd.deprecated } : {};
  return {
    name: crd.version,
    served: crd.served ?? true,
    storage: crd.storage ?? true,
    ...(crd.deprecated === undefined || crd.deprecated === false
      ? {}
      : { deprecated: true, ...warning }),
    schema: { openAPIV3Schema: rootSchema(parts) },
    ...(parts.status === undefined
      ? {}
      : {
          subresources: {
            status: {},
            ...(parts.scale === undefined ? {} : { scale: parts.scale }),
          },
        }),
    ...(parts.columns.length === 0 ? {} : { additionalPrinterColumns: parts.columns.map(column) }),
    ...(parts.selectable.length === 0
      ? {}
      : { selectableFields: parts.selectable.map((jsonPath) => ({ jsonPath })) }),
  };
}

function rootSchema(parts: CrdParts): Schema {
  return {
    type: "object",
    ...(parts.description === "" ? {} : { description: parts.description }),
    ...(parts.isSpecRequired ? { required: ["spec"] } : {}),
    properties: {
      apiVersion: { type: "string" },
      kind: { type: "string" },
      metadata: { type: "object" },
      spec: parts.spec,
      ...(parts.status === undefined ? {} : { status: withStart(parts.status) }),
    },
    ...(parts.rules.length === 0 ? {} : { "x-kubernetes-validations": parts.rules }),
  };
}

/**
 * Defaults `observedGeneration` to -1, so a new object is in progress until a controller writes.
 */
function withStart(status: Schema): Schema {
  const properties = (status["properties"] ?? {}) as Readonly<Record<string, Schema>>;
  const minimum = properties["observedGeneration"]?.["minimum"];
  const takes = typeof minimum === "number" && minimum <= -1;
  return takes ? { ...status, default: { observedGeneration: -1 } } : status;
}

function column(tag: ColumnTag): Schema {
  const jsonPath =
    tag.condition === undefined
      ? tag.jsonPath
      : `.status.conditions[?(@.type=="${tag.condition}")].${tag.field ?? "status"}`;
  return {
    name: tag.name,
    type: tag.type ?? "string",
    ...(tag.priority === undefined ? {} : { priority: tag.priority }),
    ...(tag.format === undefined ? {} : { format: tag.format }),
    ...(tag.description === undefined ? {} : { description: tag.description }),
    jsonPath,
  };
}
