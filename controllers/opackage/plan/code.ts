// Classes that bring their code, written as everything else of a package is: a function that serves
// the methods, bindings that point to it, a deployment. The rest of the planning knows nothing of
// code, and paths below what is added here lead back to the class.

import type {
  FunctionBinding,
  FunctionSpec,
  OPackageClass,
  OPackageDeployment,
  OPackageSpec,
} from "#api/oaas/v1alpha1/index.ts";
import {
  defaultDeploymentName,
  effectiveClassRuntime,
  parseClassRef,
  wireClassId,
} from "#api/oaas/v1alpha1/index.ts";
import { LABELS, labelValue } from "#api/meta/index.ts";
import type { Problem } from "#controllers/objects/index.ts";
import { invalid } from "#controllers/objects/index.ts";

import type { ObservedPackage } from "./observed.ts";
import { packageName } from "./observed.ts";

/** Name of the function that serves the code of a class. */
export function codeFunctionName(className: string): string {
  return `${className}.code`;
}

/** The package with what its code stands for; the same object where no class has code. */
export function withCode(spec: OPackageSpec): OPackageSpec {
  const classes = spec.classes ?? [];
  if (!classes.some(({ code }) => code !== undefined)) return spec;
  const functions = spec.functions ?? [];
  const deployments = spec.deployments ?? [];
  return {
    ...spec,
    classes: classes.map((cls) => withBindings(cls, functions)),
    functions: [...functions, ...classes.flatMap(codeFunctions)],
    deployments: [...deployments, ...classes.flatMap((cls) => ownDeployment(cls, deployments))],
  };
}

/**
 * The user's path for one below an expanded package: what {@link withCode} has appended to
 * `written` belongs to the class that it stands for.
 */
export function pathInPackage(written: OPackageSpec, path: string): string {
  const match = /^spec\.(functions|deployments)\[(\d+)\](.*)$/.exec(path);
  if (match === null) return path;
  const [, list, index = "", rest = ""] = match;
  const isFunction = list === "functions";
  const appended = Number(index) - (written[isFunction ? "functions" : "deployments"]?.length ?? 0);
  const sources = (written.classes ?? []).flatMap((cls, i) =>
    (isFunction ? codeFunctions(cls) : ownDeployment(cls, written.deployments ?? [])).map(() => i),
  );
  const source = appended < 0 ? undefined : sources[appended];
  if (source === undefined) return path;
  const below = isFunction ? `.code${rest.replace(/^\.provision\.code/, "")}` : "";
  return `spec.classes[${source}]${below}`;
}

/** A binding that names a method sets how it is called; the code carries it out. */
function withBindings(cls: OPackageClass, functions: readonly FunctionSpec[]): OPackageClass {
  if (cls.code === undefined) return cls;
  const known = new Set(functions.map(({ name }) => name));
  const bindings = (cls.functions ?? []).map((binding): FunctionBinding => {
    if (binding.function !== undefined || known.has(binding.name)) return binding;
    return { ...binding, function: codeFunctionName(cls.name) };
  });
  const isAlone = (cls.parents ?? []).length === 0;
  return {
    ...cls,
    ...(bindings.length === 0 ? {} : { functions: bindings }),
    // Read, change, write is how methods work: what was written must be there for the next call.
    ...(cls.consistency === undefined && isAlone ? { consistency: "ReadYourWrites" } : {}),
  };
}

function codeFunctions({ name, code }: OPackageClass): readonly FunctionSpec[] {
  return code === undefined ? [] : [{ name: codeFunctionName(name), provision: { code } }];
}

function ownDeployment(
  { name, code }: OPackageClass,
  deployments: readonly OPackageDeployment[],
): readonly OPackageDeployment[] {
  if (code === undefined || deployments.some((one) => one.class === name)) return [];
  return [{ name: defaultDeploymentName(name), class: name }];
}

/**
 * Objects belong to a deployment: if that of a class with code got another name, written or by
 * default, the class would begin anew and its objects would be out of reach.
 */
export function renameProblems(observed: ObservedPackage): readonly Problem[] {
  const { spec } = observed.package;
  const deployments = spec.deployments ?? [];
  const withObjects = observed.runtimes.filter(
    ({ metadata, spec: runtime }) =>
      metadata.deletionTimestamp === undefined &&
      effectiveClassRuntime(runtime).collection !== undefined,
  );
  const wanted = new Set(deployments.map(({ name }) => labelValue(name)));
  return deployments.flatMap((deployment, i): readonly Problem[] => {
    const member = parseClassRef(deployment.class, packageName(observed));
    const hasCode = (spec.classes ?? []).some(
      ({ name, code }) => code !== undefined && name === member.name,
    );
    if (member.package !== packageName(observed) || !hasCode) return [];
    const id = wireClassId(member);
    const names = withObjects
      .filter((runtime) => runtime.spec.class === id)
      .map(({ metadata }) => metadata.labels?.[LABELS.instance] ?? "");
    const former = names.find((name) => !wanted.has(name));
    if (former === undefined || names.includes(labelValue(deployment.name))) return [];
    const message =
      `the objects of ${id} belong to deployment ${former}: keep this name, or delete the class ` +
      "first to begin without them";
    return [invalid(`spec.deployments[${i}].name`, message)];
  });
}
