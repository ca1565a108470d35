// The rules of a package as a whole. Calls within a package skip the rules, so one open class would
// give access to all others. Therefore either every class has rules or none has.

import { wireClassId } from "#api/oaas/v1alpha1/index.ts";
import type { Problem } from "#controllers/objects/index.ts";
import {
  ADD_RULES,
  callerProblems,
  invalid,
  ruleProblems,
  rulesRequired,
} from "#controllers/objects/index.ts";

import type { DeploymentPlan } from "./deployments.ts";
import { packageName, type ObservedPackage } from "./observed.ts";
import type { Resolution } from "./resolve.ts";

/** A class that the package declares or deploys, and the field at which it lacks rules. */
interface PlacedClass {
  readonly resolution: Resolution;
  readonly path: string;
}

/** The problems with the rules of the package's own `classes` and of those that it deploys. */
export function packageRuleProblems(
  observed: ObservedPackage,
  classes: readonly Resolution[],
  deployments: readonly DeploymentPlan[],
): readonly Problem[] {
  const { spec } = observed.package;
  const isOwn = ({ member }: Resolution): boolean => member.package === packageName(observed);
  const ownPath = ({ member }: Resolution): string =>
    `spec.classes[${spec.classes?.findIndex(({ name }) => name === member.name) ?? 0}].allow`;
  const deployed = deployments.flatMap(({ resolution, path, ...plan }) => {
    if (resolution === undefined) return [];
    return [
      { ...plan, resolution, path: isOwn(resolution) ? ownPath(resolution) : `${path}.class` },
    ];
  });
  const all: readonly PlacedClass[] = [
    ...classes.map((resolution) => ({ resolution, path: ownPath(resolution) })),
    ...deployed.filter(({ resolution }) => !isOwn(resolution)),
  ];
  // A class that cannot be resolved yet may inherit rules.
  const isComplete =
    classes.length === (spec.classes ?? []).length && deployed.length === deployments.length;
  const required = deployed
    .filter((one) => !hasRules(one) && !one.disabled)
    .flatMap(({ path, runtimes }) =>
      runtimes
        .filter(({ place }) => observed.environments.get(place.name)?.spec.requireRules === true)
        .map(({ place }) => rulesRequired(path, place.name)),
    );
  const found = [
    ...all.flatMap(problemsOfClass),
    ...mixedProblems(all),
    ...callerProblems(spec, "spec", !isComplete || all.some(hasRules)),
    ...required,
  ];
  // A fault in a parent is found again in each class that inherits it.
  return [...new Map(found.map((one) => [`${one.path} ${one.message}`, one])).values()];
}

function hasRules({ resolution }: PlacedClass): boolean {
  return resolution.resolved.allow !== undefined;
}

/** The problems with a class's rules, at the fields where they are written or inherited. */
function problemsOfClass({ resolution, path: fallback }: PlacedClass): readonly Problem[] {
  return ruleProblems(resolution.resolved).map(({ path, message }) => {
    const [below, at] = resolution.paths.find(([one]) => path.startsWith(`${one}.`)) ?? [];
    const isHere = below !== undefined && at !== undefined && !/\.(parents|class)$/.test(at);
    if (isHere) return invalid(at + path.slice(below.length), message);
    return invalid(at ?? fallback, `${path} of ${wireClassId(resolution.member)}: ${message}`);
  });
}

function mixedProblems(all: readonly PlacedClass[]): readonly Problem[] {
  const first = all.find(hasRules);
  if (first === undefined) return [];
  const why = `${wireClassId(first.resolution.member)} has rules, so every class needs them`;
  return all
    .filter((one) => !hasRules(one))
    .map(({ resolution, path }) =>
      invalid(path, `${why}: on ${wireClassId(resolution.member)}, ${ADD_RULES}`),
    );
}
