// Rebuilds package documents from the records of oaas-rs' Package Manager. It stores a package
// without its deployments, and each deployment with its own additions: copies of the functions, a
// replica count, node ids and a status. Source: oprc-cp-storage and oprc-pm at commit 3e38ded.

import { errorMessage } from "../base/index.ts";

/** The folders below the key prefix that hold records. */
export const STORED_FOLDERS: readonly string[] = ["packages/", "deployments/"];

/** An entry of etcd. Its key is relative to the prefix, such as `packages/shop`. */
export interface StoredRecord {
  readonly key: string;
  /** Undefined if the value is not text. */
  readonly text: string | undefined;
}

/** A message about the record with this key. */
export interface RecordNote {
  readonly key: string;
  readonly message: string;
}

/** A package with its deployments, as a document for `convert`. */
export interface StoredPackage {
  readonly key: string;
  /** The keys of the document's deployments, in their order. */
  readonly deploymentKeys: readonly string[];
  readonly document: JsonObject;
}

/** The packages in the order of their records. A refusal names a record that cannot be read. */
export interface JoinedRecords {
  readonly packages: readonly StoredPackage[];
  readonly warnings: readonly RecordNote[];
  readonly refusals: readonly RecordNote[];
}

type JsonObject = Readonly<Record<string, unknown>>;
type Warn = (key: string, message: string) => void;

interface Parsed {
  readonly key: string;
  readonly value: JsonObject;
}

/** Such a key holds the name of a ClassRuntime as plain text. */
const RUNTIME_KEY = /^deployments\/.+\/clusters\/[^/]+$/;
const TIMES = ["created_at", "updated_at"];
/** The fields of a function that a deployment copies, and from which its pods are made. */
const DEPLOYED_FIELDS = ["provision_config", "config", "qos_requirement"];
/** The fields of such a copy that the function of the package has too. */
const COPIED_FIELDS = ["function_key", "description", ...DEPLOYED_FIELDS];

/** Puts each deployment into its package. Mistyped fields are kept for `convert` to refuse. */
export function joinRecords(records: readonly StoredRecord[]): JoinedRecords {
  const warnings: RecordNote[] = [];
  const refusals: RecordNote[] = [];
  const warn: Warn = (key, message) => void warnings.push({ key, message });
  const parsed = records.flatMap((record) => {
    if (RUNTIME_KEY.test(record.key)) return [];
    const result = parseRecord(record);
    if ("value" in result) return [result];
    refusals.push(result);
    return [];
  });
  const packages = parsed.filter(({ key }) => key.startsWith("packages/"));
  const deploymentsOf = new Map(packages.map(({ key }): [string, Parsed[]] => [key, []]));
  for (const deployment of parsed.filter(({ key }) => key.startsWith("deployments/"))) {
    const name = String(deployment.value["package_name"]);
    const siblings = deploymentsOf.get(`packages/${name}`);
    if (siblings === undefined) warn(deployment.key, `left out: there is no package ${name}`);
    else siblings.push(deployment);
  }
  const joined = packages.map((one) => joinPackage(one, deploymentsOf.get(one.key) ?? [], warn));
  return { packages: joined, warnings, refusals };
}

function parseRecord({ key, text }: StoredRecord): Parsed | RecordNote {
  if (text === undefined) return { key, message: "is not text in UTF-8" };
  let value: unknown;
  try {
    value = JSON.parse(text, (_name, item: unknown) => (isObject(item) ? canonical(item) : item));
  } catch (cause: unknown) {
    return { key, message: `is not JSON: ${errorMessage(cause)}` };
  }
  if (!isObject(value)) return { key, message: "is not a JSON object" };
  const isPackage = key.startsWith("packages/");
  for (const name of isPackage ? ["name"] : ["key", "package_name", "class_key"]) {
    if (typeof value[name] !== "string") return { key, message: `${name}: must be text` };
  }
  if (isPackage && key !== `packages/${String(value["name"])}`) {
    return { key, message: "name: differs from the key" };
  }
  return { key, value };
}

/** Sorts the fields, since upstream writes maps in random order, and drops the empty ones. */
function canonical(object: JsonObject): JsonObject {
  const entries = Object.entries(object).filter(
    ([, value]) => value !== null && !(isObject(value) && Object.keys(value).length === 0),
  );
  return Object.fromEntries(entries.sort(([a], [b]) => (a < b ? -1 : 1)));
}

function joinPackage(
  { key, value }: Parsed,
  deployments: readonly Parsed[],
  warn: Warn,
): StoredPackage {
  const copies = deployments.flatMap((one) => objectsOf(one.value["functions"]));
  const merged = new Set<unknown>();
  const functions = mapObjects(value["functions"], (declared) => {
    const own = copies.filter((copy) => copy["function_key"] === declared["key"]);
    const [deployed, ...others] = own.map(settingsOf);
    if (deployed === undefined) return declared;
    const name = `function ${String(declared["key"])}`;
    if (!others.every((other) => isSame(other, deployed))) {
      warn(key, `${name} is deployed with different settings: make a function for each`);
      return declared;
    }
    merged.add(declared["key"]);
    if (isSame(deployed, settingsOf(declared))) return declared;
    warn(key, `${name} is deployed with other settings, which replace those of the package`);
    return { ...without(declared, DEPLOYED_FIELDS), ...deployed };
  });
  const { metadata, classes } = value;
  for (const deployment of deployments) warnOfNewBindings(deployment, classes, warn);
  const document = {
    name: value["name"],
    ...value,
    metadata: isObject(metadata) ? without(metadata, TIMES) : metadata,
    classes: mapObjects(classes, (cls) => writtenClassOf(cls, key, warn)),
    functions,
    deployments: deployments.map((one) => writtenDeploymentOf(one, merged, warn)),
  };
  return { key, deploymentKeys: deployments.map((one) => one.key), document };
}

/** Upstream stores `persistent: false` if a class does not set it. Here that risks its data. */
function writtenClassOf(cls: JsonObject, key: string, warn: Warn): JsonObject {
  const state = cls["state_spec"];
  if (!isObject(state) || state["persistent"] !== false) return cls;
  warn(key, `class ${String(cls["key"])}: left out: persistent false, which is upstream's default`);
  return { ...cls, state_spec: without(state, ["persistent"]) };
}

/** Upstream serves only the bindings whose function the deployment lists. */
function warnOfNewBindings({ key, value }: Parsed, classes: unknown, warn: Warn): void {
  const cls = objectsOf(classes).find((one) => one["key"] === value["class_key"]);
  const deployed = new Set(objectsOf(value["functions"]).map((one) => one["function_key"]));
  for (const binding of objectsOf(cls?.["function_bindings"])) {
    if (deployed.has(binding["function_key"])) continue;
    warn(key, `binding ${String(binding["name"])} is not deployed upstream, but is served here`);
  }
}

/** Removes what upstream has added. Functions that are not `merged` into the package stay. */
function writtenDeploymentOf(
  { key, value }: Parsed,
  merged: ReadonlySet<unknown>,
  warn: Warn,
): JsonObject {
  const { odgm, functions, env_templates: templates, target_envs: targets } = value;
  const unused = Object.keys(isObject(templates) ? templates : {}).filter(
    (name) => isList(targets) && !targets.includes(name),
  );
  for (const name of unused) warn(key, `env_templates[${name}]: left out: it does not run there`);
  const isMerged = (one: unknown): boolean => isObject(one) && merged.has(one["function_key"]);
  const dropped = objectsOf(functions).filter(isMerged).flatMap(droppedFieldsOf);
  for (const field of new Set(dropped)) warn(key, `${field}: left out: it has no meaning here`);
  // The stored condition is the one that a client has sent. A deletion removes the whole record.
  if (value["condition"] === "DELETED") {
    warn(key, "condition: DELETED is ignored, as upstream does: remove the deployment to stop it");
  }
  return {
    ...without(value, ["condition", "status", ...TIMES]),
    env_templates: isObject(templates) ? without(templates, unused) : templates,
    functions: isList(functions) ? functions.filter((one) => !isMerged(one)) : functions,
    // Upstream overwrites replica_count with the number of environments, whatever the class needs.
    odgm: isObject(odgm) ? without(odgm, ["env_node_ids", "replica_count"]) : odgm,
  };
}

function droppedFieldsOf(copy: JsonObject): readonly string[] {
  const names = Object.keys(without(copy, COPIED_FIELDS));
  return names.map((name) => `function ${String(copy["function_key"])}: ${name}`);
}

function settingsOf(fn: JsonObject): JsonObject {
  return Object.fromEntries(Object.entries(fn).filter(([name]) => DEPLOYED_FIELDS.includes(name)));
}

function without(object: JsonObject, names: readonly string[]): JsonObject {
  return Object.fromEntries(Object.entries(object).filter(([name]) => !names.includes(name)));
}

/** Compares two canonical objects. */
function isSame(a: JsonObject, b: JsonObject): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}

function mapObjects(list: unknown, change: (item: JsonObject) => JsonObject): unknown {
  return isList(list) ? list.map((item) => (isObject(item) ? change(item) : item)) : list;
}

function objectsOf(list: unknown): readonly JsonObject[] {
  return isList(list) ? list.filter(isObject) : [];
}

function isList(value: unknown): value is readonly unknown[] {
  return Array.isArray(value);
}

function isObject(value: unknown): value is JsonObject {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
