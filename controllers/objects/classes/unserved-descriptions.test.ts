// `kubectl explain` must not describe a refused field or value as if it worked. The descriptions in
// the generated CRDs are compared with the controllers' tables of served fields.

import { readFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, it } from "@jest/globals";
import { parse } from "yaml";

import * as runtime from "#controllers/class-runtime/fields.ts";
import * as environment from "#controllers/environment/fields.ts";
import * as issuer from "#controllers/issuer/fields.ts";
import * as backup from "#controllers/odgm-backup/fields.ts";
import * as collection from "#controllers/odgm-collection/fields.ts";
import * as opackage from "#controllers/opackage/fields.ts";
import * as target from "#controllers/ost-target/fields.ts";
import * as volume from "#controllers/rawstor-volume/fields.ts";
import * as s3 from "#controllers/s3/fields.ts";

import type { Problem } from "../index.ts";

interface Schema {
  readonly description?: string;
  readonly enum?: readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
}

interface Field {
  /** As in the tables of served fields: `classes[].keys[].type`. */
  readonly path: string;
  readonly schema: Schema;
}

function readSpecFields(crdName: string): readonly Field[] {
  const file = join(import.meta.dirname, "..", "..", "..", "crds", `${crdName}.yaml`);
  const crd = parse(readFileSync(file, "utf8")) as {
    readonly spec: {
      readonly versions: readonly { readonly schema: { readonly openAPIV3Schema: Schema } }[];
    };
  };
  const spec = crd.spec.versions[0]?.schema.openAPIV3Schema.properties?.["spec"];
  if (spec === undefined) throw new Error(`${crdName} has no schema of spec`);
  return fieldsBelow(spec, "");
}

function fieldsBelow({ items, properties = {} }: Schema, parent: string): readonly Field[] {
  if (items !== undefined) return fieldsBelow(items, `${parent}[]`);
  return Object.entries(properties).flatMap(([name, schema]) => {
    const path = parent === "" ? name : `${parent}.${name}`;
    return [{ path, schema }, ...fieldsBelow(schema, path)];
  });
}

function contains(outer: string, inner: string): boolean {
  return inner === outer || inner.startsWith(`${outer}.`) || inner.startsWith(`${outer}[`);
}

/** A spec that sets only this field, and `name` and `mode`, on which other checks depend. */
function specWith(path: string, value: unknown): unknown {
  return path.split(".").reduceRight((inner, step) => {
    const field = step.endsWith("[]") ? { [step.slice(0, -2)]: [inner] } : { [step]: inner };
    return { name: "get", mode: "Enforce", ...field };
  }, value);
}

describe.each([
  ["OPackage", "opackages.oaas.io", opackage.OPACKAGE_SERVED],
  ["ClassRuntime", "classruntimes.oaas.io", runtime.CLASS_RUNTIME_SERVED],
  ["Environment", "environments.oaas.io", environment.ENVIRONMENT_SERVED],
  ["Issuer", "issuers.oaas.io", issuer.ISSUER_SERVED],
  ["OdgmCollection", "odgmcollections.oaas.io", collection.served],
  ["OdgmBackup", "odgmbackups.oaas.io", backup.BACKUP_SERVED],
  ["OdgmRestore", "odgmrestores.oaas.io", backup.RESTORE_SERVED],
  ["OstTarget", "osttargets.rawstor.io", target.served],
  ["RawstorVolume", "rawstorvolumes.rawstor.io", volume.served],
  ["S3Store", "s3stores.rawstor.io", s3.STORE_SERVED],
  ["S3Bucket", "s3buckets.rawstor.io", s3.BUCKET_SERVED],
  ["S3Key", "s3keys.rawstor.io", s3.KEY_SERVED],
])("the CRD of %s", (kind, crdName, served) => {
  it("describes exactly the refused fields as not supported", () => {
    const fields = readSpecFields(crdName);
    const outermost = (some: readonly Field[]): readonly string[] =>
      some
        .map(({ path }) => path)
        .filter((path) => !some.some((other) => other.path !== path && contains(other.path, path)));
    const refused = fields.filter(
      ({ path }) => !served.some((entry) => contains(entry, path) || contains(path, entry)),
    );
    const marker = new RegExp(`Not supported (yet|in ${kind}):`);
    const described = fields.filter(({ schema }) => marker.test(schema.description ?? ""));
    expect(outermost(described)).toEqual(outermost(refused));
  });
});

/**
 * The description must give a reason after the colon. Saying that the field stalls the object is no
 * reason, because every unsupported field does.
 */
const WITH_REASON = /not supported( yet| (in|on|with) [^:.]+)?: (?!setting it)(\S+ ){4,}/i;

describe.each(["opackages", "classruntimes", "odgmcollections", "environments"])("%s", (plural) => {
  it("gives a reason for every field and value that it describes as not supported", () => {
    const withoutReason = readSpecFields(`${plural}.oaas.io`).flatMap(({ path, schema }) =>
      (schema.description ?? "")
        .split(". ")
        .filter((sentence) => /Not supported|not supported (yet|in|on|with)\b/.test(sentence))
        .filter((sentence) => !WITH_REASON.test(sentence))
        .map((sentence) => `${path}: ${sentence}`),
    );
    expect(withoutReason).toEqual([]);
  });
});

describe.each<[string, (spec: never) => readonly Problem[], boolean]>([
  // Whether a type of key is served depends on the shard type, which planning chooses later.
  ["opackages.oaas.io", opackage.unsupportedValues, false],
  ["classruntimes.oaas.io", runtime.unsupportedValues, true],
])("the CRD %s", (crdName, unsupportedValues, refusesSome) => {
  it("names each refused enum value in a sentence that states the restriction", () => {
    const refused = readSpecFields(crdName).flatMap(({ path, schema }) => {
      const isRefused = (value: string): boolean => {
        const spec = specWith(path, schema.items === undefined ? value : [value]);
        const at = `spec.${path.replaceAll("[]", "[0]")}`;
        return unsupportedValues(spec as never).some((problem) => contains(at, problem.path));
      };
      const sentences = (schema.description ?? "").split(". ");
      const restrictions = sentences
        .filter((sentence) => /not supported|need/.test(sentence))
        .join();
      return ((schema.items ?? schema).enum ?? [])
        .filter(isRefused)
        .map((value) => ({ path, value, isDescribed: restrictions.includes(value) }));
    });
    expect(refused.length > 0).toBe(refusesSome);
    expect(refused.filter(({ isDescribed }) => !isDescribed)).toEqual([]);
  });
});
