// Expands classes that bring their own code into ordinary package entries: a function that serves
// the methods, bindings that point to it, and a deployment. The rest of the planning knows nothing
// about code. Paths into the added entries are mapped back to the class.

import {
  defaultDeploymentName,
  effectiveClassRuntime,
  parseClassRef,
  wireClassId,
  type FunctionBinding,
  type FunctionSpec,
  type OPackageClass,
  type OPackageDeployment,
  type OPackageSpec,
} from "#api/oaas/v1alpha1/index.ts";
import { LABELS, labelValue } from "#api/meta/index.ts";
import { invalid, type Problem } from "#controllers/objects/index.ts";

import { packageName, type ObservedPackage } from "./observed.ts";

/** Name of the function that serves the code of a class. */
export function codeFunctionName(className: string): string {
  return `${className}.code`;
}

/** The spec with the code of its classes expanded; the same object if no class has code. */
export function withCode(spec: OPackageSpec): OPackageSpec {
  const classes = spec.classes ?? [];
  if (!classes.some(({ code }) => code !== undefined)) return spec;
  const functions = spec.functions ?? [];
  const deployments = spec.deployments ?? [];
  return {
    ...spec,
    classes: classes.map((cls) => withBindings(cls, functions)),
    functions: [...functions, ...classes.flatMap(codeFunctions)],
    deployments: [...deployments, ...classes.flatMap((cls) => ownDeployment(cls, spec))],
  };
}

/**
 * Maps a path in the expanded package to the user's document. Entries that {@link withCode}
 * appended to `written` map to the class from which they came.
 */
export function pathInPackage(written: OPackageSpec, path: string): string {
  const match = /^spec\.(functions|deployments)\[(\d+)\](.*)$/.exec(path);
  if (match === null) return path;
  const [, list, index = "", rest = ""] = match;
  const isFunction = list === "functions";
  const appended = Number(index) - (written[isFunction ? "functions" : "deployments"]?.length ?? 0);
  const sources = (written.classes ?? []).flatMap((cls, i) =>
    (isFunction ? codeFunctions(cls) : ownDeployment(cls, written)).map(() => i),
  );
  const source = appended < 0 ? undefined : sources[appended];
  if (source === undefined) return path;
  const below = isFunction ? `.code${rest.replace(/^\.provision\.code/, "")}` : "";
  return `spec.classes[${source}]${below}`;
}

/**
 * Binds a class's methods to its code. A binding that names a method only sets how it is called.
 */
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
    // Methods read, change and write state, so the next call must see the previous call's writes.
    ...(cls.consistency === undefined && isAlone ? { consistency: "ReadYourWrites" } : {}),
  };
}

function codeFunctions({ name, code }: OPackageClass): readonly FunctionSpec[] {
  return code === undefined ? [] : [{ name: codeFunctionName(name), provision: { code } }];
}

function ownDeployment(cls: OPackageClass, spec: OPackageSpec): readonly OPackageDeployment[] {
  if (!lacksDeployment(cls, spec) || rivalOf(cls, spec) !== undefined) return [];
  return [{ name: defaultDeploymentName(cls.name), class: cls.name }];
}

function lacksDeployment({ name, code }: OPackageClass, spec: OPackageSpec): boolean {
  return code !== undefined && !(spec.deployments ?? []).some((one) => one.class === name);
}

/** The class whose deployment already has the default name of this class's deployment. */
function rivalOf(cls: OPackageClass, spec: OPackageSpec): string | undefined {
  const name = defaultDeploymentName(cls.name);
  const written = spec.deployments?.find((one) => one.name === name);
  if (written !== undefined) return written.class;
  const first = spec.classes?.find(
    (one) => defaultDeploymentName(one.name) === name && lacksDeployment(one, spec),
  );
  return first === cls ? undefined : first?.name;
}

/** Refuses each class with code that gets no deployment because its default name is taken. */
export function takenNameProblems(written: OPackageSpec): readonly Problem[] {
  return (written.classes ?? []).flatMap((cls, i) => {
    const rival = lacksDeployment(cls, written) ? rivalOf(cls, written) : undefined;
    if (rival === undefined) return [];
    const message =
      `no deployment names class ${cls.name}, and its default name ` +
      `${defaultDeploymentName(cls.name)} is taken for class ${rival}: list a deployment with ` +
      `class: ${cls.name}`;
    return [invalid(`spec.classes[${i}]`, message)];
  });
}

/**
 * Refuses to rename the deployment of a class with code, explicitly or through its default name.
 * Objects belong to a deployment, so the class would start empty and lose access to its objects.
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
      "first to begin without them, which erases them under deletionPolicy Delete";
    return [invalid(`spec.deployments[${i}].name`, message)];
  });
}
