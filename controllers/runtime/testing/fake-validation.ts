// The part of the API server's validation that catches mistakes in a controller: the syntax of
// labels and selectors, immutable fields, fields that a kind does not have, and the values of a
// status. Types, the bounds of a spec, and CEL stay with the real server.
import type { KindId } from "#api/meta/index.ts";

import { compileSelector, type LabelMatcher } from "../client/paths.ts";
import { KINDS } from "../kinds/builtin.ts";
import { kindId } from "../kinds/kind.ts";
import { isLabelValue, isQualifiedName } from "../kinds/label-syntax.ts";
import { duplicateKeys, statusCauses, type Schema } from "./fake-status-validation.ts";
import type { Stored } from "./fake-storage.ts";
import { sameJson, type Json } from "./json.ts";
import { StatusError } from "./status-error.ts";

interface Crd {
  readonly spec: {
    readonly group: string;
    readonly names: { readonly plural: string };
    readonly versions: readonly {
      readonly name: string;
      readonly subresources?: { readonly status?: object };
      readonly schema: { readonly openAPIV3Schema: Schema };
    }[];
  };
}

const IMMUTABLE: ReadonlyMap<string, string> = new Map([
  [kindId(KINDS.Job), "template"],
  [kindId(KINDS.Deployment), "selector"],
  [kindId(KINDS.StatefulSet), "volumeClaimTemplates"],
]);

const WITHOUT_STATUS = [
  KINDS.ClusterRole,
  KINDS.ClusterRoleBinding,
  KINDS.ConfigMap,
  KINDS.EndpointSlice,
  KINDS.Event,
  KINDS.Lease,
  KINDS.NetworkPolicy,
  KINDS.PriorityClass,
  KINDS.Role,
  KINDS.RoleBinding,
  KINDS.Secret,
  KINDS.ServiceAccount,
  KINDS.StorageClass,
];
const WITHOUT_GENERATION_IN_STATUS = [
  KINDS.CronJob,
  KINDS.Ingress,
  KINDS.Job,
  KINDS.Namespace,
  KINDS.Node,
  KINDS.PersistentVolume,
  KINDS.PersistentVolumeClaim,
  KINDS.Service,
];
const WITHOUT_GENERATION_IN_CONDITIONS = [
  KINDS.DaemonSet,
  KINDS.Deployment,
  KINDS.HorizontalPodAutoscaler,
  KINDS.ReplicaSet,
  KINDS.StatefulSet,
];
const RESOURCE_FIELDS: ReadonlySet<string> = new Set(["apiVersion", "kind", "metadata"]);

/**
 * Knows the fields of the custom kinds whose CRDs it is given. Of built-in kinds it knows only
 * whether they have room for the status that the framework writes.
 */
export class FakeSchemas {
  readonly #schemas = new Map<string, Schema>();
  readonly #withoutStatus = new Set(WITHOUT_STATUS.map(kindId));

  constructor(crds: readonly object[] = []) {
    const lacking = anyFields({ observedGeneration: false });
    for (const kind of WITHOUT_GENERATION_IN_STATUS) {
      this.#schemas.set(kindId(kind), anyFields({ status: lacking }));
    }
    const status = anyFields({ conditions: { items: lacking } });
    for (const kind of WITHOUT_GENERATION_IN_CONDITIONS) {
      this.#schemas.set(kindId(kind), anyFields({ status }));
    }
    for (const [at, { spec }] of (crds as readonly Partial<Crd>[]).entries()) {
      if (spec?.versions === undefined) {
        throw new TypeError(`crds[${at}] is not a parsed CustomResourceDefinition`);
      }
      for (const { name, schema, subresources } of spec.versions) {
        const id = `${spec.names.plural}.${name}.${spec.group}`;
        this.#schemas.set(id, {
          ...schema.openAPIV3Schema,
          "x-kubernetes-embedded-resource": true,
        });
        if (subresources?.status === undefined) this.#withoutStatus.add(id);
      }
    }
  }

  /** Throws the server's answer to an apply with a field that the kind lacks, or a bad status. */
  checkApply(kind: KindId, subresource: string, body: unknown): void {
    if (subresource === "status" && this.#withoutStatus.has(kindId(kind))) {
      throw new StatusError(
        404,
        "NotFound",
        "the server could not find the requested resource",
        {},
      );
    }
    const schema = this.#schemas.get(kindId(kind));
    const path = undeclaredPath(body, schema ?? true);
    if (path !== undefined) throw untypedPatch([`${path}: field not declared in schema`]);
    const ofStatus = schema?.properties?.["status"];
    if (subresource !== "status" || typeof ofStatus !== "object") return;
    const { status, metadata } = body as Stored["object"];
    const twice = duplicateKeys(status, ofStatus);
    if (twice.length > 0) throw untypedPatch(twice);
    const causes = statusCauses(status, ofStatus);
    if (causes.length === 0) return;
    const told = causes.map(({ field, message }) => `${field}: ${message}`).join(", ");
    const message = `${kind.kind}.${kind.group} "${metadata.name}" is invalid: ${told}`;
    const details = { name: metadata.name, group: kind.group, kind: kind.kind, causes };
    throw new StatusError(422, "Invalid", message, details);
  }
}

function untypedPatch(errors: readonly string[]): StatusError {
  const told = (errors.length === 1 ? errors : ["errors:", ...errors]).join("\n  ");
  return new StatusError(500, "", `failed to create typed patch object: ${told}`);
}

function anyFields(properties: NonNullable<Schema["properties"]>): Schema {
  return { properties, additionalProperties: true };
}

/** The path of the first field that the schema lacks, such as `.status.conditions`. */
function undeclaredPath(value: unknown, schema: Schema | boolean): string | undefined {
  if (schema === false) return "";
  if (schema === true || typeof value !== "object" || value === null) return undefined;
  const isList = Array.isArray(value);
  for (const [name, part] of Object.entries(value)) {
    const below = undeclaredPath(part, isList ? (schema.items ?? true) : fieldOf(schema, name));
    if (below !== undefined) return isList ? `[${name}]${below}` : `.${name}${below}`;
  }
  return undefined;
}

function fieldOf(schema: Schema, name: string): Schema | boolean {
  if (schema["x-kubernetes-embedded-resource"] === true && RESOURCE_FIELDS.has(name)) return true;
  const isOpen = schema["x-kubernetes-preserve-unknown-fields"] === true;
  return schema.properties?.[name] ?? schema.additionalProperties ?? isOpen;
}

/** The first field for which the server would refuse to replace `old` with `object`. */
export function invalidField(
  kind: KindId,
  object: Stored["object"],
  old: Stored["object"] | undefined,
): { readonly field: string; readonly message: string } | undefined {
  const { labels = {}, annotations = {}, finalizers = [] } = object.metadata;
  const malformed = {
    labels:
      Object.keys(labels).find((key) => !isQualifiedName(key)) ??
      Object.values(labels).find((value) => !isLabelValue(value)),
    annotations: Object.keys(annotations).find((key) => !isQualifiedName(key.toLowerCase())),
    finalizers: finalizers.find((name) => !isQualifiedName(name)),
  };
  for (const [name, text] of Object.entries(malformed)) {
    if (text === undefined) continue;
    const rule = "at most 63 letters, digits, '-', '_' or '.'; a key may have a DNS prefix";
    return { field: `metadata.${name}`, message: `Invalid value: "${text}": must be ${rule}` };
  }
  const name = IMMUTABLE.get(kindId(kind));
  if (name === undefined || old === undefined) return undefined;
  const [before, after] = [old, object].map((one) => one["spec"] as Json | undefined);
  // Parts of a suspended Job's template may change.
  if (before?.["suspend"] === true || sameJson(before?.[name], after?.[name])) return undefined;
  return { field: `spec.${name}`, message: "Invalid value: field is immutable" };
}

/** Compiles a label selector, or throws the server's answer to an invalid one. */
export function parseSelector(selector: string): LabelMatcher {
  const refusal = (why: string): StatusError =>
    new StatusError(400, "BadRequest", `unable to parse requirement: ${why}`);
  for (const term of selector.split(/,(?![^(]*\))/)) {
    const [key, ...values] = term.match(/[^\s!=(),]+/g) ?? [];
    if (key === undefined || (isQualifiedName(key) && values.every(isLabelValue))) continue;
    throw refusal(`invalid label key or value in "${term}"`);
  }
  try {
    return compileSelector(selector);
  } catch (cause) {
    throw refusal(String(cause));
  }
}
