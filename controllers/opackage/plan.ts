// Plans the next step of a package: validates it as a whole, resolves its classes and plans each
// deployment. A plan is complete even when it is refused, so that the status can still report the
// running deployments.

import { REASONS, type FieldProblem } from "#api/meta/index.ts";
import type { OPackage } from "#api/oaas/v1alpha1/index.ts";
import { refusalOf, type Halt, type Problem } from "#controllers/objects/index.ts";

import { unsupportedValues } from "./fields.ts";
import { pathInPackage, renameProblems, takenNameProblems, withCode } from "./plan/code.ts";
import type { DeploymentPlan } from "./plan/deployments.ts";
import { planRemoval, type Removal } from "./plan/erasure.ts";
import { gridProblems, planGrids, planSharedDeployments, type GridPlan } from "./plan/grids.ts";
import { lineageOf } from "./plan/lineage.ts";
import { knownPackages, packageName, type ObservedPackage } from "./plan/observed.ts";
import { planRemote, type RemoteCall } from "./plan/remote.ts";
import { vanishedProblems } from "./plan/remote-record.ts";
import { resolveClass, type Resolution } from "./plan/resolve.ts";
import { packageRuleProblems } from "./plan/rules.ts";
import { abandonedSiteProblems } from "./plan/site-problems.ts";
import { callWarnings } from "./plan/unknown-calls.ts";
import { validatePackage } from "./plan/validate.ts";

/** The decisions of one pass over a package. `halt` is the reason to touch nothing, if any. */
export interface PackagePlan {
  readonly halt: Halt | undefined;
  /** All problems of the package, in document order where possible. */
  readonly problems: readonly Problem[];
  /** Macro steps, triggers and timers that call nothing. They do not stop the package. */
  readonly callWarnings: readonly FieldProblem[];
  /** Dependencies that do not exist yet. */
  readonly missing: readonly string[];
  /** Classes of the package that could be resolved, in their order. */
  readonly classes: readonly Resolution[];
  readonly deployments: readonly DeploymentPlan[];
  readonly grids: readonly GridPlan[];
  /** The writes to other clusters; none while there is a `halt`. */
  readonly calls: readonly RemoteCall[];
  readonly removal: Removal;
}

/** Validates the package, resolves its classes and plans each deployment. */
export function plan(seen: ObservedPackage): PackagePlan {
  const written = seen.package.spec;
  const observed = withCodeOf(seen);
  const { spec } = observed.package;
  const pathOf = (path: string): string => pathInPackage(written, path);
  const { problems: found, missing } = validatePackage(observed);
  const deployments = planSharedDeployments(observed).map((deployment) => ({
    ...deployment,
    path: pathOf(deployment.path),
    functions: deployment.functions.map((fn) => ({ ...fn, path: fn.path && pathOf(fn.path) })),
  }));
  const classes = resolvedClasses(observed);
  const problems = [
    ...found,
    ...deployments.flatMap((deployment) => deployment.problems),
    ...takenNameProblems(written),
    ...gridProblems(observed, deployments),
    ...renameProblems(observed),
    ...abandonedSiteProblems(observed),
    ...vanishedProblems(observed),
    ...packageRuleProblems(observed, classes, deployments),
    ...unsupportedValues(spec),
  ].map((problem) => ({ ...problem, path: pathOf(problem.path) }));
  const halt = haltOf(problems, missing, spec.suspend === true);
  const grids = planGrids(observed, deployments);
  return {
    halt,
    problems,
    callWarnings: callWarnings(observed, deployments),
    missing,
    classes,
    deployments,
    grids,
    removal: planRemoval(seen, deployments, grids),
    calls: halt === undefined ? planRemote(seen, deployments) : [],
  };
}

/** The observation with the code of every package expanded into functions and bindings. */
function withCodeOf(seen: ObservedPackage): ObservedPackage {
  const expand = (found: OPackage): OPackage => ({ ...found, spec: withCode(found.spec) });
  return {
    ...seen,
    package: expand(seen.package),
    packages: new Map([...seen.packages].map(([name, found]) => [name, expand(found)])),
  };
}

function haltOf(
  problems: readonly Problem[],
  missing: readonly string[],
  suspended: boolean,
): PackagePlan["halt"] {
  const refusal = refusalOf(problems);
  if (refusal !== undefined) return { kind: "refused", ...refusal };
  if (missing.length > 0) {
    const message = `spec.dependencies: waiting for ${missing.join(", ")}`;
    return { kind: "held", reason: REASONS.WaitingForDependency, message };
  }
  if (suspended) {
    return { kind: "held", reason: REASONS.Suspended, message: "spec.suspend is set" };
  }
  return undefined;
}

function resolvedClasses(observed: ObservedPackage): readonly Resolution[] {
  const packages = knownPackages(observed);
  const own = packageName(observed);
  return (observed.package.spec.classes ?? []).flatMap((body, index): readonly Resolution[] => {
    const lineage = lineageOf(packages, { package: own, name: body.name, body, index });
    if (lineage.kind !== "ok") return [];
    const [self, ...rest] = lineage.classes;
    if (self === undefined) return [];
    const elsewhere = `spec.classes[${index}].parents`;
    return [resolveClass([self, ...rest], { ownPackage: own, elsewhere })];
  });
}
