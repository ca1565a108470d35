// `oaas deploy`: applies the classes of a folder as one OPackage. The API server merges it with the
// fields of other managers, so that environment, triggers and the like may be written elsewhere.
import { setTimeout as delay } from "node:timers/promises";

import type { KubeConfig, KubernetesObject, V1Pod } from "@kubernetes/client-node";
import {
  ApiException,
  CoreV1Api,
  CustomObjectsApi,
  KubernetesObjectApi,
  PatchStrategy,
} from "@kubernetes/client-node";

import { kubectlYaml } from "#api/convert/kubectl-yaml.ts";
import { ANNOTATIONS, conditions, LABELS, labelValue } from "#api/meta/index.ts";
import { durableCallsWarning, type ClassCode, type CodeImage } from "#api/oaas/v1alpha1/index.ts";
import type { BundlePartConfigMap } from "#api/workload/oaas/classes/bundle.ts";
import type { CodeMethod } from "#api/workload/oaas/classes/code.ts";
import { CHECK_CONTAINER } from "#controllers/class-runtime/plan/reports.ts";
import { codeFunctionName } from "#controllers/opackage/plan/code.ts";

import type { PackedBundle } from "../bundle/parts.ts";
import { command } from "../command.ts";
import { refuseRenaming, renameWarnings } from "../generated-names.ts";
import { Problem } from "../problem.ts";
import { entryProblems, entryWarnings } from "../rules/entries.ts";
import { RULES_FILE, RULES_GUIDE, rulesOf } from "../rules/file.ts";
import type { ProjectRules } from "../rules/parse.ts";
import { SETTINGS_FILE } from "../settings/file.ts";
import { mergeSpec } from "../settings/merge.ts";
import type { Settings } from "../settings/parse.ts";
import { withAttempts } from "./attempts.ts";
import { applyParts, FIELD_MANAGER, placedParts, removeUnusedParts } from "./bundle-parts.ts";
import { clusterProblem } from "./connection.ts";
import { erasuresOf, refuseHalfRenames, runningDeployments, type Erasure } from "./deployments.ts";
import { extraRules, managersOf, removalOf } from "./extra-rules.ts";
import { keptWarnings } from "./kept-fields.ts";
import { guardMigrations } from "./migrations.ts";
import { conditionWith, OAAS_API, type PackageObject } from "./package-object.ts";
import { noticesOf, stageOf, stalledProblem, timeoutProblem, type Stage } from "./progress.ts";

export type { PackageObject } from "./package-object.ts";

const RESOURCE = { ...OAAS_API, plural: "opackages" } as const;
const API_VERSION = `${RESOURCE.group}/${RESOURCE.version}`;
const POLL_MS = 500;
const ENDING = "pods with the previous version are ending";

/** A class with its source. */
export interface PackagedClass {
  readonly name: string;
  readonly source: string;
  /** Sent instead of the source, for a class with imports. */
  readonly bundle?: PackedBundle;
  /** Sent instead of the source, for a class whose bundle is in an image. */
  readonly image?: CodeImage;
  readonly methods: readonly CodeMethod[];
  /** The length of its list of migrations. Default 0. */
  readonly migrations?: number;
}

/** The package as it is applied. Without `rules`, it has no caller settings. */
export function packageOf(
  name: string,
  namespace: string | undefined,
  classes: readonly PackagedClass[],
  rules: ProjectRules | undefined,
  { metadata, spec = {} }: Settings = {},
): PackageObject {
  const own = classes.map((cls) => ({
    ...(rules === undefined ? { name: cls.name } : rulesOf(rules, cls.name)),
    code: codeOf(cls),
  }));
  return {
    apiVersion: API_VERSION,
    kind: "OPackage",
    metadata: { name, ...(namespace === undefined ? {} : { namespace }), ...metadata },
    spec: mergeSpec({ ...rules, classes: own }, spec),
  };
}

function codeOf({ source, bundle, image }: PackagedClass): ClassCode {
  if (image !== undefined) return { image };
  return bundle === undefined ? { source } : { bundle: bundle.reference };
}

/** Warnings about the entries of the classes. Throws Problem for an unknown class or method. */
export function checkEntries(
  rules: ProjectRules,
  classes: readonly PackagedClass[],
): readonly string[] {
  const problems = entryProblems(rules, classes, true);
  if (problems.length > 0) throw new Problem(problems.join("\n"), "correct or remove the entry");
  return entryWarnings(rules, classes);
}

/** The warning for a package without rules; undefined if it has rules. */
export function openWarning(found: PackageObject): string | undefined {
  if (hasRules(found)) return undefined;
  return (
    `package ${found.metadata?.name} is open: everyone who reaches the gateway can call it and ` +
    `read, write and delete its objects; to close it, add ${RULES_FILE} (${RULES_GUIDE})`
  );
}

/** The warning for durable methods of a package without `durableCalls`; undefined if none. */
export function interleaveWarning(
  { spec }: PackageObject,
  classes: readonly PackagedClass[],
): string | undefined {
  return durableCallsWarning(classes, spec?.durableCalls, SETTINGS_FILE);
}

function hasRules({ spec }: PackageObject): boolean {
  return spec?.classes?.some(({ allow }) => allow !== undefined) ?? false;
}

/** The package as YAML for `kubectl apply -f -` or Git, after the parts of its bundles. */
export function packageText(
  document: PackageObject,
  classes: readonly PackagedClass[] = [],
): string {
  return [...placedParts(partsOf(classes), document), document].map(kubectlYaml).join("---\n");
}

function partsOf(classes: readonly PackagedClass[]): readonly BundlePartConfigMap[] {
  return classes.flatMap(({ bundle }) => bundle?.parts ?? []);
}

/** How to deploy a package. */
export interface DeployOptions {
  readonly classes: readonly PackagedClass[];
  readonly timeoutMs: number;
  /**
   * Takes over fields of other managers, removes the rules that they have added, and applies
   * classes that would lose access to their objects.
   */
  readonly force: boolean;
  /** The package may lose its rules. */
  readonly open: boolean;
  /** Is called once for each stage of progress while the deploy waits. */
  readonly tell: (line: string) => void;
  /** Receives removed classes, fields that others keep, and notices about the package's data. */
  readonly warn?: (line: string) => void;
  /** Is asked before objects are erased. Without it, they are erased after a warning. */
  readonly confirm?: ((question: string) => Promise<boolean>) | undefined;
  /** Runs before an existing package is changed, and throws Problem to prevent that. */
  readonly check?: () => Promise<void>;
}

/** The live package, if any, and the result of a dry run of the apply. */
interface Change {
  readonly before: PackageObject | undefined;
  readonly preview: PackageObject;
}

function headerOf(document: PackageObject): PackageObject & { metadata: { name: string } } {
  return { ...document, metadata: { ...document.metadata, name: document.metadata?.name ?? "" } };
}

/** Throws Problem if the live package has rules or caller settings that the document lacks. */
function refuseExtraRules(live: PackageObject, document: PackageObject): void {
  const lines = extraRules(live.spec ?? {}, document.spec ?? {}).map(
    (extra) => `\n  ${extra.name}, managed by ${managersOf(live, extra).join(", ") || "(none)"}`,
  );
  if (lines.length === 0) return;
  const what = hasRules(document) ? `that ${RULES_FILE} does not have` : "despite --open";
  throw new Problem(
    `package ${document.metadata?.name} would keep fields ${what}:${lines.join("")}`,
    `remove them with --force, or add them to ${RULES_FILE}`,
  );
}

/** A warning for each class that `after` lacks, and for each other one whose objects are erased. */
function removalWarnings(
  before: PackageObject | undefined,
  after: PackageObject,
  erasures: readonly Erasure[],
): readonly string[] {
  const isKept = (name: string): boolean =>
    after.spec?.classes?.some((cls) => cls.name === name && cls.code !== undefined) ?? false;
  const removed = (before?.spec?.classes ?? [])
    .filter(({ name, code }) => code !== undefined && !isKept(name))
    .map(({ name }) => `${before?.metadata?.name}.${name}`);
  return [...new Set([...removed, ...erasures.map(({ cls }) => cls)])].map((id) => {
    const erasure = erasures.find(({ cls }) => cls === id);
    if (erasure?.leaves !== undefined) {
      return (
        `${id} leaves environment ${erasure.leaves}, so its objects there are deleted ` +
        "(deletionPolicy Delete); they are copied first only if the class has several sites"
      );
    }
    const what = removed.includes(id)
      ? `class ${id} is not in this folder, so it is removed`
      : `the deployment of ${id} is removed`;
    const objects = erasure === undefined ? "kept" : "deleted (deletionPolicy Delete)";
    return `${what}; its objects are ${objects}`;
  });
}

/** Warns of removed classes. Throws Problem if objects would be lost against the user's will. */
async function guardObjects(
  config: KubeConfig,
  { before, preview }: Change,
  { force, warn, confirm }: DeployOptions,
): Promise<void> {
  const [old, next] = [before?.spec?.classes ?? [], preview.spec?.classes ?? []];
  const running = await runningDeployments(config, before);
  if (!force) {
    refuseRenaming(old, next);
    refuseHalfRenames(running, preview);
  }
  const erasures = erasuresOf(running, preview);
  for (const warning of removalWarnings(before, preview, erasures)) warn?.(warning);
  for (const warning of renameWarnings(old, next)) warn?.(warning);
  const erased = erasures.map(({ cls }) => cls);
  if (erased.length === 0 || confirm === undefined) return;
  if (await confirm(`Erase all objects of ${erased.join(", ")}? This cannot be undone.`)) return;
  throw new Problem(
    "nothing was deployed",
    "undo the change, or first deploy the class with deletionPolicy Retain",
  );
}

/** Throws Problem if `preview`, the result of a dry run, has other rules than the user wants. */
function refuseRuleChanges(
  document: PackageObject,
  { before, preview }: Change,
  { force, open }: DeployOptions,
): void {
  if (open || hasRules(document)) {
    if (!force) refuseExtraRules(preview, document);
    return;
  }
  // Rules that another field manager has written survive the apply.
  if (before !== undefined && hasRules(before) && !hasRules(preview)) {
    throw new Problem(
      `package ${document.metadata?.name} has rules in the cluster, and this would remove them`,
      `restore ${RULES_FILE}, or open the package to every caller with --open`,
    );
  }
}

/**
 * Applies the parts of the bundles, then the package, and returns it as it is stored. A package
 * that is refused changes no part.
 */
async function applyPackage(
  config: KubeConfig,
  api: KubernetesObjectApi,
  document: PackageObject,
  options: DeployOptions,
): Promise<PackageObject> {
  const { force, open } = options;
  const header = headerOf(document);
  const before: PackageObject | undefined = await api.read(header).catch((cause: unknown) => {
    if (cause instanceof ApiException && cause.code === 404) return undefined;
    throw cause;
  });
  const guarded = guardMigrations(document, before?.status?.classes ?? [], options);
  const sent = withAttempts(guarded, before);
  const apply = (dryRun?: "All"): Promise<PackageObject> =>
    api.patch(sent, undefined, dryRun, FIELD_MANAGER, force, PatchStrategy.ServerSideApply);
  const preview = await apply("All");
  refuseRuleChanges(document, { before, preview }, options);
  await guardObjects(config, { before, preview }, options);
  if (before !== undefined) await options.check?.();
  const parts = partsOf(options.classes);
  await applyParts(api, parts, before ?? document);
  const applied = await apply();
  // A new package has a uid only now.
  if (applied.metadata?.uid !== before?.metadata?.uid) await applyParts(api, parts, applied);
  await removeUnusedParts(config, before, applied);
  const removesRules = force && (open || hasRules(document));
  const stored = removesRules ? await removeExtraRules(config, applied, document) : applied;
  for (const warning of keptWarnings(before, stored)) options.warn?.(warning);
  return stored;
}

/** Removes the rules that the document lacks, and returns the package as it is stored. */
async function removeExtraRules(
  config: KubeConfig,
  applied: PackageObject,
  document: PackageObject,
): Promise<PackageObject> {
  const extras = extraRules(applied.spec ?? {}, document.spec ?? {});
  if (extras.length === 0) return applied;
  const { name, namespace = "default" } = headerOf(document).metadata;
  const body = removalOf(applied, extras);
  return (await config
    .makeApiClient(CustomObjectsApi)
    .patchNamespacedCustomObject({ ...RESOURCE, namespace, name, body })) as PackageObject;
}

/**
 * Applies the package, waits until it is served, and returns it with the fields of other managers.
 * Throws a Problem that names the obstacle otherwise.
 */
export async function deploy(
  config: KubeConfig,
  document: PackageObject,
  options: DeployOptions,
): Promise<PackageObject> {
  const api = KubernetesObjectApi.makeApiClient(config);
  const failed = (cause: unknown): never => {
    throw clusterProblem(config, cause);
  };
  const header = headerOf(document);
  const applied = await applyPackage(config, api, document, options).catch(failed);
  const generation = applied.metadata?.generation ?? 0;
  const endMs = performance.now() + options.timeoutMs;
  const printed = new Set<string>();
  const isNew = ({ key }: Stage): boolean => !printed.has(key) && Boolean(printed.add(key));
  for (;;) {
    const found: PackageObject = await api.read(header).catch(failed);
    // Another manager may write while this waits.
    if (options.open || hasRules(document)) refuseExtraRules(found, document);
    // A status about an earlier spec says nothing about this deploy.
    const seen = (found.status?.observedGeneration ?? 0) >= generation ? found : header;
    const isReady = conditionWith(seen, conditions.READY, "True") !== undefined;
    const isServed = isReady && !(await isOldCodeCalled(config, document, options.classes));
    const stalled = conditionWith(seen, conditions.STALLED, "True");
    const isOver = isServed || stalled !== undefined || performance.now() > endMs;
    // Retained data that stalls the package is reported once, as the error.
    const notices = noticesOf(seen, isOver).filter(({ key }) => key !== stalled?.reason);
    for (const { text } of notices.filter(isNew)) options.warn?.(text);
    if (isServed) return found;
    if (stalled !== undefined) throw stalledProblem(found, stalled);
    const stage = isReady ? { key: ENDING, text: ENDING } : stageOf(seen);
    if (isOver) throw timeoutProblem(seen, stage, options.timeoutMs);
    if (isNew(stage)) options.tell(stage.text);
    await delay(POLL_MS);
  }
}

/** Whether a pod with other code exists. Calls may reach it until it ends. */
async function isOldCodeCalled(
  config: KubeConfig,
  { metadata }: KubernetesObject,
  classes: readonly PackagedClass[],
): Promise<boolean> {
  const versions = new Map(
    classes.map(({ name, source, bundle, image }) => [
      labelValue(codeFunctionName(name)),
      (image ?? bundle?.reference)?.sha256 ?? source,
    ]),
  );
  const pods = await config
    .makeApiClient(CoreV1Api)
    .listNamespacedPod({
      namespace: metadata?.namespace ?? "default",
      labelSelector: `${LABELS.package}=${labelValue(metadata?.name ?? "")}`,
    })
    .catch((cause: unknown) => {
      throw clusterProblem(config, cause);
    });
  return pods.items.some((pod) => {
    const version = versionOf(pod);
    const wanted = versions.get(pod.metadata?.labels?.[LABELS.function] ?? "");
    return version !== undefined && wanted !== undefined && version !== wanted;
  });
}

/** The source that a pod runs, or the digest of its bundle. */
function versionOf({ metadata, spec }: V1Pod): string | undefined {
  const args = spec?.initContainers?.find(({ name }) => name === CHECK_CONTAINER)?.args ?? [];
  const at = args.indexOf("--bundle");
  return at === -1 ? metadata?.annotations?.[ANNOTATIONS.classSource] : args[at + 1];
}

/** How to call the classes, with the options that chose where they were deployed. */
export function afterDeploy(
  names: readonly string[],
  { context, namespace }: { readonly context?: string; readonly namespace?: string },
): readonly string[] {
  const flags = [
    context === undefined ? "--cluster" : `--context ${context}`,
    ...(namespace === undefined ? [] : [`-n ${namespace}`]),
  ].join(" ");
  return names.map((name) => `${name} is served: ${command(`invoke ${flags} ${name}/ID METHOD`)}`);
}
