// The condition CallsFailing, from the counts that the leader of each partition reports. It names a
// function, an error code or steps, but no error text, which the rules of the class protect.
import type { CallHealth } from "#api/gen/oaas-admin_pb.ts";
import { conditions, REASONS, type ConditionDraft } from "#api/meta/index.ts";
import { counted, failingCallsOf } from "#controllers/objects/index.ts";

import type { Observed } from "../plan/observed.ts";

/** The name of a send's target comes from the class's code, so its length is bounded here. */
const EXAMPLE_LENGTH_MAX = 120;

/**
 * The condition, if calls are paused or keep failing, do not fit the code, left dead letters, or
 * are shed. Unless every partition serves (`isComplete`), an earlier condition becomes Unknown
 * instead of ending. It stays as it is while a new leader has not counted yet.
 */
export function callsConditions(
  { collection, members }: Pick<Observed, "collection" | "members">,
  isComplete: boolean,
): readonly ConditionDraft[] {
  const type = conditions.CALLS_FAILING;
  const cls = collection.spec.collection;
  const shards = [...members.values()].flatMap((member) =>
    member.kind === "known" ? member.status.shards : [],
  );
  const reports = shards.flatMap(({ calls }) => calls ?? []);
  if (reports.some(({ paused }) => paused > 0)) {
    const command = `oaas calls resume ${cls} -n ${collection.metadata.namespace}`;
    const message = `a restore has paused the stored calls of ${cls}: "${command}" starts them`;
    return [{ type, status: "True", reason: REASONS.CallsPaused, message }];
  }
  const mismatches = reports.reduce((sum, one) => sum + one.mismatches, 0);
  if (mismatches > 0) {
    // The count grows during a pass, and would rewrite the status of three objects each time.
    const [mismatch] = reports.flatMap((one) => one.exampleMismatch || []).sort();
    const which = mismatches === 1 ? "a waiting workflow" : "waiting workflows";
    const counts = countsOf(reports);
    const others = counts && `; it has ${counts}`;
    const message = `the code of ${cls} does not fit ${which}: ${mismatch}${others}`;
    return [{ type, status: "True", reason: REASONS.CodeChanged, message }];
  }
  const example =
    reports.find(({ failing }) => failing > 0) ?? reports.find((one) => one.deadLetters > 0);
  const overload = overloadOf(members, cls);
  if (example === undefined) {
    if (overload !== undefined)
      return [{ type, status: "True", reason: REASONS.Overloaded, message: overload }];
    const earlier = failingCallsOf(collection);
    if (earlier === undefined) return [];
    if (isComplete) {
      const isCounted = shards.every(({ leader, calls }) => !leader || calls !== undefined);
      const { status, reason, message } = earlier;
      return isCounted ? [] : [{ type, status, reason, message }];
    }
    const message = `${cls} had failing calls, and not all of its partitions report now`;
    return [{ type, status: "Unknown", reason: REASONS.Unreachable, message }];
  }
  const reason = example.failing > 0 ? REASONS.Retrying : REASONS.DeadLetters;
  const code = example.exampleCode === "" ? "" : ` (${example.exampleCode})`;
  const call = `${example.exampleFunction}${code}`.slice(0, EXAMPLE_LENGTH_MAX);
  const command = `oaas calls list ${cls} -n ${collection.metadata.namespace} --state failing,dead`;
  // `oaas calls` refuses a class on Mst shards.
  const source = collection.spec.shardType === "Mst" ? "the logs of its data pods" : `"${command}"`;
  const failures = `${cls} has ${countsOf(reports)}, such as ${call}: see ${source}`;
  if (overload === undefined) return [{ type, status: "True", reason, message: failures }];
  // A dead letter can stay for weeks, and must not hide what is wrong now.
  const first = reason === REASONS.DeadLetters ? REASONS.Overloaded : reason;
  return [{ type, status: "True", reason: first, message: `${overload}; ${failures}` }];
}

function overloadOf(members: Observed["members"], cls: string): string | undefined {
  const [name] = [...members.values()]
    .flatMap((member) => (member.kind === "known" ? member.status.overloaded : []))
    .flatMap((one) => (one.collection === cls ? one.function : []))
    .sort();
  if (name === undefined) return undefined;
  const example = name.slice(0, EXAMPLE_LENGTH_MAX);
  return `calls of ${cls}, such as ${example}, wait for a pod or an object until they are given up`;
}

function countsOf(reports: readonly CallHealth[]): string {
  const failing = reports.reduce((sum, one) => sum + one.failing, 0);
  const dead = reports.reduce((sum, one) => sum + one.deadLetters, 0);
  // The example follows, and it is a failing call if there is one.
  return [
    ...(dead > 0 ? [counted(dead, "dead letter")] : []),
    ...(failing > 0 ? [counted(failing, "failing call")] : []),
  ].join(" and ");
}
