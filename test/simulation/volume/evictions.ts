import type { FaultWorld } from "./faults.ts";

/**
 * Checks that maintenance never lowers the number of current copies: a copy may be left out only if
 * it retires or its target has failed. Returns the violations, which grow as time passes. They mean
 * nothing once the map has been restored from a backup, which may list a stale copy as current.
 */
export function watchEvictions({
  maps,
  targets,
}: Pick<FaultWorld, "maps" | "targets">): readonly string[] {
  const violations: string[] = [];
  maps.onLeftOut = ({ target, state, retiring }) => {
    const hasFailed = targets.some((one) => one.name === target && one.hasFailed);
    if (state !== "Current" || retiring === true || hasFailed) return;
    violations.push(`eviction: the copy on ${target} was left out, but its target has not failed`);
  };
  return violations;
}
