// Reads the text of oaas.yaml: a partial OPackage with the settings that the classes and the rules
// file do not give.
import { nearestName } from "#api/base/index.ts";
import { parseSource, type Source } from "#api/convert/source.ts";
import { parseSchedule, type OPackageSpec } from "#api/oaas/v1alpha1/index.ts";

import { plainTextOf } from "../plain-text.ts";
import { RULES_FILE } from "../rules/file.ts";
import { parseValue, type Refuse, type Schema } from "./schema.ts";

const TEXT: Schema = { type: "string" };
const TEXTS: Schema = { type: "object", additionalProperties: TEXT };
const IN_RULES = `belongs in ${RULES_FILE}, where "oaas dev" enforces it too`;

/** The content of the settings file. */
export interface Settings {
  readonly metadata?: {
    readonly name?: string;
    readonly namespace?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  readonly spec?: OPackageSpec;
}

/** The facts from the rest of the project against which the settings are checked. */
export interface SettingsContext {
  readonly packageName: string;
  /** Names of all classes of the folder; undefined if they are not all known. */
  readonly classes: readonly string[] | undefined;
}

/** Result of {@link parseSettings}. Each problem is "LINE: PATH: MESSAGE". */
export type SettingsResult =
  | { readonly kind: "ok"; readonly settings: Settings }
  | { readonly kind: "invalid"; readonly problems: readonly string[] };

/** `spec` is the schema of an OPackage's spec. */
export function parseSettings(
  written: string,
  spec: Schema,
  context: SettingsContext,
): SettingsResult {
  const text = plainTextOf(written);
  if (text.includes("\0")) return invalid(["1: the file is not UTF-8 text"]);
  const parsed = parseSource(text);
  if ("problems" in parsed) {
    return invalid(parsed.problems.map(({ line, message }) => `${line}: ${message}`));
  }
  const [document, second] = parsed.documents;
  if (document === undefined) return { kind: "ok", settings: {} };
  if (second !== undefined) return invalid([`${second.line}: the file must hold one document`]);
  const problems: string[] = [];
  const refuse: Refuse = (path, message) => {
    problems.push(
      `${lineOf(text, document, path)}: ${path === "" ? "the file" : `${path}:`} ${message}`,
    );
  };
  const settings = parseValue(document, documentSchema(spec), "", refuse) as Settings;
  if (problems.length === 0) refuseConflicts(settings, context, refuse);
  return problems.length === 0 ? { kind: "ok", settings } : invalid(problems);
}

function invalid(problems: readonly string[]): SettingsResult {
  return { kind: "invalid", problems };
}

function documentSchema(spec: Schema): Schema {
  const metadata = { name: TEXT, namespace: TEXT, labels: TEXTS, annotations: TEXTS };
  return {
    type: "object",
    properties: {
      apiVersion: { type: "string", enum: ["oaas.io/v1alpha1"] },
      kind: { type: "string", enum: ["OPackage"] },
      metadata: { type: "object", properties: metadata },
      spec,
    },
  };
}

/** Refuses fields that another file of the project, or the command line, already sets. */
function refuseConflicts(
  { metadata = {}, spec = {} }: Settings,
  { packageName, classes }: SettingsContext,
  refuse: Refuse,
): void {
  const refuseSet = <T>(
    of: T,
    path: string,
    names: readonly (keyof T & string)[],
    why: string,
  ): void => {
    for (const name of names) if (of[name] !== undefined) refuse(`${path}.${name}`, why);
  };
  const refuseUnknown = (name: string, path: string): void => {
    if (classes === undefined || classes.includes(name)) return;
    const nearest = nearestName(name, classes);
    const hint = nearest === undefined ? "" : `; did you mean ${nearest}?`;
    refuse(path, `this folder has no class ${name}${hint}`);
  };
  if ((metadata.name ?? packageName) !== packageName) {
    refuse("metadata.name", `conflicts with package.json, which names the package ${packageName}`);
  }
  refuseSet(metadata, "metadata", ["namespace"], "is chosen with -n or by the kubeconfig");
  refuseSet(spec, "spec", ["apiKeys", "origins", "rateLimit", "audit"], IN_RULES);
  for (const [index, cls] of (spec.classes ?? []).entries()) {
    const path = `spec.classes[${index}]`;
    refuseUnknown(cls.name, `${path}.name`);
    const fromFile = `conflicts with the file of class ${cls.name}, which "oaas deploy" sends`;
    refuseSet(cls.code ?? {}, `${path}.code`, ["source", "bundle", "configMapKeyRef"], fromFile);
    refuseSet(cls.code ?? {}, `${path}.code`, ["image"], 'is set by "oaas deploy --image"');
    refuseSet(cls, path, ["allow"], IN_RULES);
    for (const [at, { schedule }] of (cls.timers ?? []).entries()) {
      if (schedule === undefined || parseSchedule(schedule) !== undefined) continue;
      const fix = "give minute, hour, day, month and weekday, in UTC";
      refuse(`${path}.timers[${at}].schedule`, `is never due: ${fix}`);
    }
    for (const [at, binding] of (cls.functions ?? []).entries()) {
      refuseSet(binding, `${path}.functions[${at}]`, ["allow"], IN_RULES);
    }
  }
  for (const [index, { class: name }] of (spec.deployments ?? []).entries()) {
    if (!name.includes(".")) refuseUnknown(name, `spec.deployments[${index}].class`);
  }
}

/** The line of the field at a path, or of its nearest parent in the text. */
function lineOf(text: string, document: Source, path: string): number {
  const lines = text.split("\n");
  let [source, line] = [document, document.line];
  for (const step of path.match(/[^.[\]]+/g) ?? []) {
    const isList = source.kind === "list";
    const child = childOf(source, step);
    if (child === undefined) break;
    // A map or list may begin below its key.
    const keyAt = lines.findLastIndex((one, at) => at < child.line && one.includes(`${step}:`));
    line = isList || keyAt + 1 < source.line ? child.line : keyAt + 1;
    source = child;
  }
  return line;
}

function childOf(source: Source, step: string): Source | undefined {
  if (source.kind === "list") return source.items[Number(step)];
  return source.kind === "map" ? source.entries.get(step) : undefined;
}
