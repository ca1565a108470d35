// The list of fields that a schema has and its controller refuses: those that the kind's table in
// `fields.ts` does not cover. The reason comes from the field's description.

import { CLASS_RUNTIME_SERVED } from "#controllers/class-runtime/fields.ts";
import { ENVIRONMENT_SERVED } from "#controllers/environment/fields.ts";
import { ISSUER_SERVED } from "#controllers/issuer/fields.ts";
import { BACKUP_SERVED, RESTORE_SERVED } from "#controllers/odgm-backup/fields.ts";
import { served as COLLECTION_SERVED, GROUP_SERVED } from "#controllers/odgm-collection/fields.ts";
import { OPACKAGE_SERVED } from "#controllers/opackage/fields.ts";
import { served as TARGET_SERVED } from "#controllers/ost-target/fields.ts";
import { served as VOLUME_SERVED } from "#controllers/rawstor-volume/fields.ts";
import { BUCKET_SERVED, KEY_SERVED, STORE_SERVED } from "#controllers/s3/fields.ts";

import { asList, asSchema, type Schema } from "../crd/schema.ts";
import { page, prose, table } from "./markdown.ts";

const SUPPORTED: Readonly<Record<string, readonly string[]>> = {
  ClassRuntime: CLASS_RUNTIME_SERVED,
  Environment: ENVIRONMENT_SERVED,
  Issuer: ISSUER_SERVED,
  OdgmBackup: BACKUP_SERVED,
  OdgmCollection: COLLECTION_SERVED,
  OdgmGroup: GROUP_SERVED,
  OdgmRestore: RESTORE_SERVED,
  OPackage: OPACKAGE_SERVED,
  OstTarget: TARGET_SERVED,
  RawstorVolume: VOLUME_SERVED,
  S3Bucket: BUCKET_SERVED,
  S3Key: KEY_SERVED,
  S3Store: STORE_SERVED,
};

/** Only the operator and mds write this kind, so no controller refuses its fields. */
const WITHOUT_TABLE = "RawstorMap";

const INTRODUCTION =
  "The schemas have these fields, but the operators do not implement them. An object that sets " +
  "one is refused: by the API server, or with the condition `Stalled` and the reason " +
  "`Unsupported`. Its pods keep running with the last accepted spec. Some values and " +
  "combinations of other fields are refused in the same way, with a message that names them.";

/** A field that is not supported. */
export interface UnsupportedField {
  /** Below `spec`, in the notation of the tables. */
  readonly path: string;
  readonly description: string;
}

/** The page for these CustomResourceDefinitions. Throws if a kind has no table here. */
export function renderUnsupportedPage(crds: readonly Schema[]): string {
  const rows = crds.flatMap((crd) => {
    const { names, versions } = asSchema(crd["spec"]);
    const kind = String(asSchema(names)["kind"]);
    if (kind === WITHOUT_TABLE) return [];
    const supported = SUPPORTED[kind];
    if (supported === undefined) throw new Error(`add the table of ${kind} to unsupported.ts`);
    const stored = asList(versions)
      .map(asSchema)
      .find((version) => version["storage"] === true);
    const root = asSchema(asSchema(stored?.["schema"])["openAPIV3Schema"]);
    const spec = asSchema(asSchema(root["properties"])["spec"]);
    return unsupportedFieldsOf(spec, supported).map(({ path, description }) => [
      `[${kind}](kinds/${kind.toLowerCase()}.md)`,
      `\`spec.${path}\``,
      prose(description),
    ]);
  });
  return page("Unsupported fields", "crds/ and controllers/*/fields.ts", [
    INTRODUCTION,
    table(["Kind", "Field", "Description"], rows),
  ]);
}

/** The highest fields of `schema` of which the table supports no part. */
export function unsupportedFieldsOf(
  schema: Schema,
  supported: readonly string[],
  prefix = "",
): readonly UnsupportedField[] {
  return Object.entries(asSchema(schema["properties"])).flatMap(([name, value]) => {
    const field = asSchema(value);
    const path = prefix + name;
    if (supported.includes(path)) return [];
    const isList = field["type"] === "array";
    const below = isList ? `${path}[].` : `${path}.`;
    if (!supported.some((entry) => entry.startsWith(below))) {
      return [{ path, description: String(field["description"]) }];
    }
    return unsupportedFieldsOf(isList ? asSchema(field["items"]) : field, supported, below);
  });
}
