// The file oaas.yaml of a project: `oaas deploy` applies it, `oaas dev` checks it, and `oaas init`
// lists each new class in it.
import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { isMap, isScalar, isSeq, parseDocument, type Document } from "yaml";

import { errorMessage } from "#api/base/index.ts";
import {
  defaultDeploymentName,
  type OPackageDeployment,
  type OPackageSpec,
} from "#api/oaas/v1alpha1/index.ts";
import { RUNNER_ENV } from "#api/workload/oaas/programs/runner.ts";
import { CODE_REQUESTS } from "#controllers/class-runtime/plan/goals/requests.ts";

import { Problem } from "../problem.ts";
import type { Project } from "../project.ts";
import { parseSettings, type Settings } from "./parse.ts";
import { loadSpecSchema, type Schema } from "./schema.ts";

/** Name of the file in the project's folder. */
export const SETTINGS_FILE = "oaas.yaml";

const SIMILAR_FILE = /^oaas\.ya?ml$/i;
const FIRST_GRID = "data";
const EDITION = 2;
const ONE_COPY = " A single copy of the data. With three nodes, set 3 and add shardType: Raft.";
/**
 * The limit ends a call that allocates without end before it harms the node. Without the request,
 * Kubernetes would reserve the whole limit.
 */
const RESOURCES = { requests: { memory: CODE_REQUESTS.memory }, limits: { memory: "512Mi" } };
/** Without this, a loop in a step blocks the other calls for longer than their clients retry. */
const ENV = [{ name: RUNNER_ENV.blockSecondsMax, value: "30" }];

const TEMPLATE = `\
# Settings that "oaas deploy" adds to the OPackage of this folder. Classes with the same grid share
# data pods. The name and the grid of a deployment cannot be changed once it is deployed.
apiVersion: oaas.io/v1alpha1
kind: OPackage
spec:
  # The cluster refuses a package that leaves out a risky choice, such as those below.
  edition: ${EDITION}
  # A durable call keeps its object until it ends.
  durableCalls: Hold
`;

let schema: Promise<Schema> | undefined;

/**
 * The valid settings of a project; undefined if it has no such file. `classes` are all classes of
 * the folder, if they are known. Throws Problem.
 */
export async function readSettings(
  { folder, packageName }: Project,
  classes: readonly string[] | undefined,
): Promise<Settings | undefined> {
  const text = await readText(folder);
  if (text === undefined) return undefined;
  const parsed = parseSettings(text, await (schema ??= loadSpecSchema()), { packageName, classes });
  if (parsed.kind === "ok") return parsed.settings;
  const message = parsed.problems.map((problem) => `${SETTINGS_FILE}:${problem}`).join("\n");
  throw new Problem(message, 'correct the file; "kubectl explain opackage.spec" lists the fields');
}

/**
 * A warning for each class that lacks a deployment, if it would get data pods of its own only for
 * that reason, or if the edition needs one.
 */
export function deploymentWarnings(
  settings: Settings | undefined,
  classes: readonly string[],
): readonly string[] {
  const spec = settings?.spec ?? {};
  return classes.flatMap((name) => {
    const deployment = missingDeployment(spec, name);
    if (deployment === undefined) return [];
    const entry = Object.entries(deployment).map(([key, value]) => `${key}: ${String(value)}`);
    const effect = needsDeployments(spec)
      ? `which edition ${spec.edition} needs;`
      : "so it gets data pods of its own; to share them,";
    return [
      `${SETTINGS_FILE} has no deployment of class ${name}, ${effect} ` +
        `add { ${entry.join(", ")} } before its first deploy`,
    ];
  });
}

/** The spec in the file; undefined for a fault, which the notes report. */
export async function writtenSpec(project: Project): Promise<OPackageSpec | undefined> {
  try {
    return (await readSettings(project, undefined))?.spec ?? {};
  } catch (cause: unknown) {
    if (cause instanceof Problem) return undefined;
    throw cause;
  }
}

/** The notes and warnings that `oaas dev` prints about the settings file. */
export async function settingsNotes(
  project: Project,
  classes: readonly string[] | undefined,
): Promise<readonly string[]> {
  try {
    const settings = await readSettings(project, classes);
    if (settings === undefined) return [];
    const warnings = deploymentWarnings(settings, classes ?? []).map((text) => `warning: ${text}`);
    const keys = settings.spec?.classes?.flatMap((cls) => cls.keys ?? []) ?? [];
    const timers = settings.spec?.classes?.flatMap((cls) => cls.timers ?? []) ?? [];
    const local = [
      ...(keys.some(({ type }) => type === "File") ? ["its File keys"] : []),
      ...(settings.spec?.durableCalls === undefined ? [] : ["durableCalls"]),
      ...(timers.length === 0 ? [] : ["its timers"]),
    ];
    const but = local.length === 0 ? "" : `, except for ${local.join(" and ")}`;
    return [`${SETTINGS_FILE}: valid; its settings apply only in a cluster${but}`, ...warnings];
  } catch (cause: unknown) {
    if (!(cause instanceof Problem)) throw cause;
    return [`${cause.message}\n  the package cannot be deployed until the file is corrected`];
  }
}

/**
 * Puts a new class into the project's grid, gives it its limits, and keeps the comments of the
 * file. Only the first class starts the file. Returns whether it was written. Throws Problem.
 */
export async function addClassSettings(
  project: Project,
  name: string,
  isFirst: boolean,
): Promise<boolean> {
  const settings = await readSettings(project, undefined);
  if (settings === undefined && !isFirst) return false;
  const deployment =
    settings === undefined
      ? missingDeployment({ edition: EDITION }, name, FIRST_GRID)
      : missingDeployment(settings.spec ?? {}, name);
  const isListed = settings?.spec?.classes?.some((one) => one.name === name) ?? false;
  if (deployment === undefined && isListed) return false;
  const text = (await readText(project.folder)) ?? TEMPLATE;
  const document = parseDocument(text.replaceAll("\r\n", "\n"));
  if (deployment !== undefined) append(document, "deployments", nodeOf(document, deployment));
  const resources = document.createNode(RESOURCES, { flow: true });
  const env = document.createNode(ENV, { flow: true });
  if (!isListed) append(document, "classes", { name, code: { resources, env } });
  const lineEnd = text.includes("\r\n") ? "\r\n" : "\n";
  const changed = document.toString({ lineWidth: 0 }).replaceAll("\n", lineEnd);
  await writeFile(join(project.folder, SETTINGS_FILE), changed);
  return true;
}

function append(document: Document, list: keyof OPackageSpec, entry: object): void {
  const entries = document.getIn(["spec", list]);
  if (isSeq(entries)) entries.add(document.createNode(entry));
  else if (isMap(document.get("spec")))
    document.setIn(["spec", list], document.createNode([entry]));
  else document.set("spec", document.createNode({ [list]: [entry] }));
}

function nodeOf(document: Document, deployment: OPackageDeployment): object {
  const node = document.createNode(deployment);
  const replicas: unknown = node.get("replicas", true);
  if (isScalar(replicas) && replicas.value === 1) replicas.comment = ONE_COPY;
  return node;
}

function needsDeployments({ edition = 1 }: OPackageSpec): boolean {
  return edition >= 2;
}

/**
 * The deployment that the file should get for a class, under the name that the operator would give
 * it. Undefined if the file has one, or if the operator's own would be the same.
 */
function missingDeployment(
  spec: OPackageSpec,
  name: string,
  grid = spec.deployments?.find((one) => one.grid !== undefined)?.grid,
): OPackageDeployment | undefined {
  const isDeployed = spec.deployments?.some((one) => one.class === name) ?? false;
  if (isDeployed || (grid === undefined && !needsDeployments(spec))) return undefined;
  const entry = { name: defaultDeploymentName(name), class: name };
  if (grid === undefined) return { ...entry, replicas: 1 };
  if (!needsDeployments(spec)) return { ...entry, grid };
  // The classes of a grid must agree in their shard type, which edition 2 has written down.
  const { shardType, replicas = 1 } = spec.deployments?.find((one) => one.grid === grid) ?? {};
  return { ...entry, grid, ...(shardType === undefined ? {} : { shardType }), replicas };
}

async function readText(folder: string): Promise<string | undefined> {
  const found = (await readdir(folder)).filter((name) => SIMILAR_FILE.test(name));
  const misnamed = found.find((name) => name !== SETTINGS_FILE);
  if (misnamed !== undefined) {
    throw new Problem(
      `${misnamed}: settings are read only from ${SETTINGS_FILE}`,
      "rename the file",
    );
  }
  if (found.length === 0) return undefined;
  return await readFile(join(folder, SETTINGS_FILE), "utf8").catch((cause: unknown) => {
    throw new Problem(`${SETTINGS_FILE}: ${errorMessage(cause)}`, "make the file readable", {
      cause,
    });
  });
}
