// Plans one deployment: its resolved class, its functions, its placement, the shape of its data,
// and every problem that blocks it.

import {
  effectiveClass,
  effectiveOdgmGroup,
  functionScale,
  parseClassRef,
  wireClassId,
  type ClassRuntime,
  type FunctionSpec,
  type OPackageDeployment,
  type OPackageSpec,
  type RelatedClass,
  type SiteOrders,
} from "#api/oaas/v1alpha1/index.ts";
import { LABELS, labelValue } from "#api/meta/index.ts";
import type { Problem } from "#controllers/objects/index.ts";
import { defaultRoutes, fileProblems, invalid, present } from "#controllers/objects/index.ts";

import { codeFunctionName } from "./code.ts";
import { planData, shardTypeFor, type DataPlan } from "./data.ts";
import { planGroup, runtimeTargetsOf, type GroupPlan } from "./group.ts";
import { declaredClass, lineageOf, type DeclaredClass } from "./lineage.ts";
import { knownPackages, packageName, type ObservedPackage } from "./observed.ts";
import type { Placement } from "./placement.ts";
import { RELATED_CLASSES_MAX, relatedClassesOf } from "./related.ts";
import { resolveClass, type Resolution } from "./resolve.ts";
import { withShardLimit } from "./shards.ts";
import {
  displacedProblems,
  siteProblems,
  strandedProblems,
  undrainableProblems,
} from "./site-problems.ts";
import { planSites, sitesInputOf, type Site, type SitesPlan } from "./sites.ts";
import { classReference, findFunction, scopeOf } from "./validate.ts";

/** A function of a deployment under the name that its runtimes know it by. */
export interface DeployedFunction {
  readonly spec: FunctionSpec;
  /** Path in the user's document; undefined for one of another package. */
  readonly path: string | undefined;
}

/** The plan of one runtime: one deployment in one environment. */
export interface RuntimeTarget extends Placement {
  readonly name: string;
  /**
   * The decisions of the OdgmGroup for this site. Without them, a group's runtime is not changed.
   */
  readonly orders?: SiteOrders | undefined;
}

/** The plan of one deployment. It may be incomplete if `problems` is not empty. */
export interface DeploymentPlan {
  readonly deployment: OPackageDeployment;
  readonly path: string;
  /** The wire id of the class. */
  readonly class: string;
  readonly resolution: Resolution | undefined;
  readonly functions: readonly DeployedFunction[];
  /** The classes that the deployed class refers to or creates. */
  readonly related: readonly RelatedClass[];
  readonly runtimes: readonly RuntimeTarget[];
  /** The deployment's sites, including those that were given up or have left. */
  readonly sites: readonly Site[];
  /** Set if the deployment has, or has had, several sites. */
  readonly group: GroupPlan | undefined;
  readonly data: DataPlan | undefined;
  /** True if the class or the whole package is disabled. */
  readonly disabled: boolean;
  /** The reason why a part of the deployment is not placed yet. */
  readonly pending: string | undefined;
  readonly why: readonly string[];
  readonly problems: readonly Problem[];
}

/** Plans all deployments of the package, in their order. */
export function planDeployments(observed: ObservedPackage): readonly DeploymentPlan[] {
  const deployments = observed.package.spec.deployments ?? [];
  const plans = deployments.map((deployment, i) => planDeployment(observed, deployment, i));
  return plans.map((plan, i) => ({
    ...plan,
    problems: [...plan.problems, ...claimProblems(plan, plans.slice(0, i))],
  }));
}

/** The existing runtimes of a deployment that are not being deleted, found by their label. */
export function runtimesOf(
  observed: ObservedPackage,
  deploymentName: string,
): readonly ClassRuntime[] {
  const wanted = labelValue(deploymentName);
  return observed.runtimes.filter(
    (runtime) =>
      runtime.metadata.labels?.[LABELS.instance] === wanted &&
      runtime.metadata.deletionTimestamp === undefined,
  );
}

function planDeployment(
  observed: ObservedPackage,
  deployment: OPackageDeployment,
  index: number,
): DeploymentPlan {
  const path = `spec.deployments[${index}]`;
  const packages = knownPackages(observed);
  const own = packageName(observed);
  const member = parseClassRef(deployment.class, own);
  const declared = declaredClass(packages, member);
  const existing = runtimesOf(observed, deployment.name);
  const resolution = declared && resolve(packages, declared, { ownPackage: own, path });
  const { consistency } = effectiveClass(resolution?.resolved ?? {});
  const spreadType = deployment.shardType ?? shardTypeFor(consistency, 2);
  const placed = planSites(observed, deployment, existing, spreadType);
  const bound = resolution === undefined ? [] : deployedFunctions(packages, resolution, own);
  const code = declared && codeOf(packages, declared, own);
  const isBound = bound.some(({ spec }) => spec.name === code?.spec.name);
  const functions = code === undefined || isBound ? bound : [...bound, code];
  const specs = functions.map(({ spec }) => spec);
  const related = relatedClassesOf(packages, member.package, resolution?.resolved ?? {}, specs);
  const subject = { deployment, path, hasCode: code !== undefined };
  const planned = resolution && dataOf(observed, subject, resolution, placed);
  const data = planned && withShardLimit(planned, deployment, path);
  const content = { class: wireClassId(member), resolution, functions: specs, related, data };
  const group = planGroup(observed, deployment, placed, content);
  const runtimes = runtimeTargetsOf(placed, group);
  return {
    deployment,
    path,
    class: wireClassId(member),
    resolution,
    functions,
    related,
    runtimes,
    sites: placed.sites,
    group,
    data,
    disabled: observed.package.spec.state === "Disabled" || declared?.body.state === "Disabled",
    pending: placed.pending,
    why: [...placed.why, ...(data?.why ?? [])],
    problems: [
      ...classReference(scopeOf(observed), member, `${path}.class`),
      ...(declared === undefined ? [] : lineageProblems(packages, declared, path)),
      ...(resolution === undefined ? [] : resolvedProblems(resolution, path, declared)),
      ...(resolution === undefined ? [] : resolvedFileProblems(resolution, path)),
      ...functionProblems(packages, deployment, functions, resolution, path),
      ...(declared === undefined
        ? []
        : classChangeProblems(deployment, content.class, runtimes, path)),
      ...relatedProblems(related, path),
      ...displacedProblems(observed, existing, path),
      ...strandedProblems({ deployment, path }, existing, placed.places),
      ...undrainableProblems({ deployment, path }, existing, placed.places),
      ...siteProblems(observed, { deployment, path, data }, placed),
      ...(data?.problems ?? []),
    ],
  };
}

function resolve(
  packages: ReadonlyMap<string, OPackageSpec>,
  declared: DeclaredClass,
  view: { readonly ownPackage: string; readonly path: string },
): Resolution | undefined {
  const lineage = lineageOf(packages, declared);
  if (lineage.kind !== "ok") return undefined;
  const [self, ...rest] = lineage.classes;
  if (self === undefined) return undefined;
  const elsewhere =
    declared.package === view.ownPackage
      ? `spec.classes[${declared.index}].parents`
      : `${view.path}.class`;
  return resolveClass([self, ...rest], { ownPackage: view.ownPackage, elsewhere });
}

/**
 * Reports a missing ancestor. A broken class of another package is reported at the reference to it.
 */
function lineageProblems(
  packages: ReadonlyMap<string, OPackageSpec>,
  declared: DeclaredClass,
  path: string,
): readonly Problem[] {
  const lineage = lineageOf(packages, declared);
  if (lineage.kind !== "unknown") return [];
  const id = wireClassId(declared);
  if (lineage.from === id) return []; // Reported at spec.classes[].parents.
  const message = `${id} cannot be resolved: ${lineage.from} inherits from ${lineage.missing}`;
  return [invalid(`${path}.class`, `${message}, which does not exist`)];
}

/** The API server refuses this change of a ClassRuntime too, but with advice about that object. */
function classChangeProblems(
  { name }: OPackageDeployment,
  wanted: string,
  runtimes: readonly RuntimeTarget[],
  path: string,
): readonly Problem[] {
  const running = runtimes.flatMap(({ existing }) => existing?.spec.class ?? []);
  const former = running.find((cls) => cls !== wanted);
  if (former === undefined) return [];
  const message =
    `deployment ${name} runs ${former}, and its class cannot change: undo this, or deploy ` +
    `${wanted} under another name, where it starts empty; removing ${name} erases its objects ` +
    "under deletionPolicy Delete";
  return [invalid(`${path}.class`, message)];
}

/** Finds violations that arise only through inheritance, although each class is valid alone. */
function resolvedProblems(
  resolution: Resolution,
  path: string,
  declared: DeclaredClass | undefined,
): readonly Problem[] {
  if ((declared?.body.parents ?? []).length === 0) return [];
  const { consistency, persistent, storage } = effectiveClass(resolution.resolved);
  const found: Problem[] = [];
  const at = (field: string): string => new Map(resolution.paths).get(field) ?? `${path}.class`;
  if (consistency === "Strong" && !persistent) {
    const message = "after inheritance: consistency Strong needs persistent true";
    found.push(invalid(at("persistent"), message));
  }
  if (storage.provider === "Memory" && persistent) {
    const message = "after inheritance: storage.provider Memory needs persistent false";
    found.push(invalid(at("storage"), message));
  }
  const functions = resolution.resolved.functions ?? [];
  if (functions.length > BINDINGS_MAX) {
    const message = `after inheritance it has ${functions.length} functions`;
    found.push(invalid(at("functions[0]"), `${message}; at most ${BINDINGS_MAX}`));
  }
  const defaults = defaultRoutes(functions).map(({ name }) => name);
  if (defaults.length > 1) {
    const message = `after inheritance it has the default functions ${defaults.join(" and ")}`;
    const field = `functions[${functions.findIndex(({ name }) => name === defaults[0])}]`;
    found.push(invalid(at(field), `${message}; override all but one without defaultRoute`));
  }
  return found;
}

const BINDINGS_MAX = 64;

/** A class may inherit its File keys, its bucket, or both. */
function resolvedFileProblems({ resolved, paths }: Resolution, path: string): readonly Problem[] {
  return fileProblems(resolved, (field, below) => {
    const at = new Map(paths).get(field) ?? `${path}.class`;
    return at.endsWith(".parents") || at.endsWith(".class") ? at : at + below;
  });
}

function relatedProblems({ length }: readonly RelatedClass[], path: string): readonly Problem[] {
  if (length <= RELATED_CLASSES_MAX) return [];
  const message = `its references and outputs allow ${length} classes, with their subclasses`;
  return [invalid(`${path}.class`, `${message}; at most ${RELATED_CLASSES_MAX}`)];
}

function deployedFunctions(
  packages: ReadonlyMap<string, OPackageSpec>,
  resolution: Resolution,
  own: string,
): readonly DeployedFunction[] {
  return resolution.functions.flatMap((member): readonly DeployedFunction[] => {
    const spec = findFunction(packages, member);
    if (spec === undefined) return []; // Reported at the binding.
    const index = packages.get(member.package)?.functions?.indexOf(spec) ?? -1;
    const path = member.package === own ? `spec.functions[${index}]` : undefined;
    const outputClass =
      spec.outputClass && wireClassId(parseClassRef(spec.outputClass, member.package));
    return [{ spec: present({ ...spec, name: member.alias, outputClass }), path }];
  });
}

/** The function that serves the nearest code among a class and what it inherits from. */
function codeOf(
  packages: ReadonlyMap<string, OPackageSpec>,
  declared: DeclaredClass,
  own: string,
): DeployedFunction | undefined {
  const lineage = lineageOf(packages, declared);
  const cls =
    lineage.kind === "ok" ? lineage.classes.find(({ body }) => body.code !== undefined) : undefined;
  if (cls === undefined) return undefined;
  const member = { package: cls.package, name: codeFunctionName(cls.name) };
  const spec = findFunction(packages, member);
  if (spec === undefined) return undefined;
  const index = packages.get(cls.package)?.functions?.indexOf(spec) ?? -1;
  return { spec, path: cls.package === own ? `spec.functions[${index}]` : undefined };
}

function functionProblems(
  packages: ReadonlyMap<string, OPackageSpec>,
  deployment: OPackageDeployment,
  functions: readonly DeployedFunction[],
  resolution: Resolution | undefined,
  path: string,
): readonly Problem[] {
  const found: Problem[] = [];
  for (const binding of resolution?.resolved.functions ?? []) {
    const member = resolution?.functions.find((fn) => fn.alias === binding.function);
    const spec = member && findFunction(packages, member);
    if (spec?.type !== "Logical") continue;
    const message =
      `binding ${binding.name} is the Logical function ${spec.name}, which runs nowhere; ` +
      `deploy a subclass that binds it`;
    found.push(invalid(`${path}.class`, message));
  }
  const limit = deployment.constraints?.maxReplicas;
  for (const { spec, path: functionPath } of functions) {
    const { min } = functionScale(spec);
    if (limit === undefined || min === undefined || min <= limit) continue;
    const message = `${limit} is below scale.min ${min} of ${functionPath ?? spec.name}`;
    found.push(invalid(`${path}.constraints.maxReplicas`, message));
  }
  const names = new Set(functions.map((fn) => fn.spec.name));
  (deployment.members ?? []).forEach((member, m) => {
    for (const list of ["disabledFunctions", "standbyFunctions"] as const) {
      (member[list] ?? []).forEach((name, i) => {
        if (resolution === undefined || names.has(name)) return;
        const field = `${path}.members[${m}].${list}[${i}]`;
        found.push(invalid(field, `class ${deployment.class} has no function ${name}`));
      });
    }
  });
  return found;
}

function dataOf(
  observed: ObservedPackage,
  subject: Pick<DeploymentPlan, "deployment" | "path"> & { readonly hasCode: boolean },
  resolution: Resolution,
  sites: SitesPlan,
): DataPlan {
  const { deployment, path, hasCode } = subject;
  const { functions = [] } = resolution.resolved;
  const { consistency, partitioning } = effectiveClass(resolution.resolved);
  const active = sites.sites.filter(({ state }) => state === "Active");
  const home = active[0];
  const runtime = home?.existing ?? runtimesOf(observed, deployment.name)[0];
  const group = sites.group?.spec;
  const retained = home && observed.retained?.get(home.name);
  return planData({
    deployment,
    path,
    consistency,
    consistencyPath: new Map(resolution.paths).get("consistency") ?? `${path}.class`,
    availability: Math.min(1, ...active.map(({ place }) => place.availability)),
    observedAvailability: home?.place.observedAvailability,
    nodes: home?.place.nodes,
    retainedReplicas: retained?.replicasMax,
    retainedPartitions: retained?.partitions,
    hasMethods: hasCode || functions.some(({ stateless }) => stateless !== true),
    isExplicit: partitioning === "Explicit",
    memory: group === undefined ? runtime?.spec.collection : effectiveOdgmGroup(group),
    plannedRps: runtime?.spec.requirements?.throughputRps,
    applied: runtime?.status?.nfr?.applied,
    sites: sites.isGrouped ? sitesInputOf(sites) : undefined,
    awaitsSite: sites.awaitsSite,
  });
}

/** Refuses a second deployment of the same class, since a class is served once per environment. */
function claimProblems(
  plan: DeploymentPlan,
  before: readonly DeploymentPlan[],
): readonly Problem[] {
  const rival = before.find((other) => other.class === plan.class);
  if (rival === undefined || rival.deployment.name === plan.deployment.name) return [];
  const message = `class ${plan.class} is deployed already by ${rival.path}`;
  return [invalid(`${plan.path}.class`, message)];
}
