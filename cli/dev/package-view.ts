// The folder of `oaas dev` as an OPackage, which is how the console shows it.
import { apiVersionOf, REASONS, type Condition } from "#api/meta/index.ts";
import type { DeploymentStatus, OPackageSpec, OPackageStatus } from "#api/oaas/v1alpha1/index.ts";
import { OPACKAGE } from "#api/oaas/v1alpha1/index.ts";
import { classPath } from "#api/workload/oaas/classes/class-address.ts";
import { withCode } from "#controllers/opackage/plan/code.ts";

import type { Resource } from "../console/protocol.ts";
import { rulesOf } from "../rules/file.ts";
import { DEV_NAMESPACE } from "./callers.ts";
import type { DevRules } from "./route.ts";

/** The classes, rules and errors of `oaas dev` at one moment. */
export interface FolderState {
  /** Wire ids, "package.Class". */
  readonly classes: readonly string[];
  readonly rules: DevRules;
  /** Errors of the class files and the rules, as they were printed. */
  readonly problems: readonly string[];
}

/** An OPackage that no API server stores. */
export interface PackageView extends Resource {
  readonly spec: OPackageSpec;
  readonly status: OPackageStatus;
}

/** `since` is the time at which the folder last became ready or stopped being so. */
export function renderPackage(name: string, state: FolderState, since: string): PackageView {
  const { rules } = state;
  const names = state.classes.map((id) => id.slice(id.lastIndexOf(".") + 1)).sort();
  const classes = names.map((cls) => ({
    ...(typeof rules === "object" ? rulesOf(rules, cls) : { name: cls }),
    code: {},
  }));
  const { deployments = [] } = withCode({ classes });
  return {
    apiVersion: apiVersionOf(OPACKAGE),
    kind: OPACKAGE.kind,
    metadata: { name, namespace: DEV_NAMESPACE },
    spec: { classes, deployments },
    status: {
      conditions: [{ type: "Ready", lastTransitionTime: since, ...readinessOf(state) }],
      classes: names.map((cls) => ({ name: cls })),
      deployments: deployments.map((deployment): DeploymentStatus => ({
        name: deployment.name,
        condition: "Running",
        address: classPath(`${name}.${deployment.class}`),
        replicas: 1,
        partitions: 1,
        shardType: "Basic",
      })),
    },
  };
}

function readinessOf(state: FolderState): Pick<Condition, "status" | "reason" | "message"> {
  if (state.problems.length > 0) {
    return { status: "False", reason: REASONS.Invalid, message: state.problems.join("\n") };
  }
  return state.classes.length === 0
    ? { status: "True", reason: REASONS.NothingDeployed, message: "the folder has no class yet" }
    : { status: "True", reason: REASONS.Available, message: "oaas dev serves all classes" };
}
