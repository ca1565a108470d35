// The deletion of a package. The garbage collector removes what is in this cluster. The finalizer
// waits for the packages that depend on it, erases the data under Delete, and deletes what is in
// other clusters.

import { ANNOTATIONS, LABELS, REASONS } from "#api/meta/index.ts";
import { GIVE_UP_ANNOTATION } from "#api/oaas/v1alpha1/index.ts";
import { keptDataEvents, type Erasure } from "#controllers/objects/index.ts";

import { callsOf, type PackageCall } from "./calls.ts";
import { mayErase, planDeletion } from "./erasure.ts";
import { dependentsOf, usesRemotes, type ObservedPackage } from "./observed.ts";
import { planRemote } from "./remote.ts";
import { remoteRuntimesOf } from "./remote-record.ts";
import { awaitsPolicy, whyPolicyWaits } from "./retention.ts";

const GIVE_UP = `annotate an Environment that is lost with ${GIVE_UP_ANNOTATION}`;
const ABANDON = `leave the objects behind with ${ANNOTATIONS.abandonOaas}=true`;

/** Whether a deleted package's finalizer can be removed, or what it still waits for. */
export type Ending =
  | { readonly kind: "done"; readonly events?: ReturnType<typeof keptDataEvents> }
  | {
      readonly kind: "waiting";
      readonly reason: string;
      readonly message: string;
      /** The message of the condition Ready. */
      readonly told: string;
      readonly calls: readonly PackageCall[];
      /** The erasure in this cluster, while it lasts. */
      readonly erasure?: Erasure | undefined;
    };

/** True if others depend on the package, or it may have data to erase or objects elsewhere. */
export function needsFinalizer(observed: ObservedPackage): boolean {
  return dependentsOf(observed).length > 0 || mayErase(observed) || usesRemotes(observed);
}

/** The next step for a package that is being deleted. */
export function planEnding(observed: ObservedPackage): Ending {
  const users = dependentsOf(observed);
  if (users.length > 0) {
    const message = `packages depend on it: ${users.join(", ")}`;
    const told = `served until these packages no longer depend on it: ${users.join(", ")}`;
    return { kind: "waiting", reason: REASONS.InUse, message, told, calls: [] };
  }
  if (usesRemotes(observed) && observed.isLocalOnly !== true && isOrphaning(observed)) {
    return { kind: "done" };
  }
  const erasure = planDeletion(observed);
  const { writes, progress } = erasure;
  const calls = planRemote(observed, []);
  const held = remoteRuntimesOf(observed, []).map(({ environment }) => environment);
  const left = [...new Set([...held, ...calls.map(({ cluster }) => cluster)])];
  const work = {
    calls: callsOf(observed, writes, calls),
    erasure: progress === undefined ? undefined : erasure,
  };
  if (left.length === 0) {
    const events = keptDataEvents(observed.package, observed.stamped ?? []);
    if (progress === undefined) return { kind: "done", events };
    return {
      kind: "waiting",
      reason: REASONS.Deleting,
      message: progress,
      told: progress,
      ...work,
    };
  }
  const away = left.flatMap((name) => {
    const { problem, runtimes = [] } = observed.remotes?.get(name) ?? {};
    if (problem !== undefined) return [`${name} (${problem.message})`];
    const waiting = runtimes.find((one) => awaitsPolicy(observed, name, one));
    return waiting === undefined ? [] : [`${name} (${whyPolicyWaits(observed, name, waiting)})`];
  });
  // Giving up a cluster revokes it for every class, so suggest that only for an unreachable one.
  const isAnySilent = left.some((name) => observed.remotes?.get(name)?.problem !== undefined);
  const waysOut = isAnySilent ? `${GIVE_UP}, or ${ABANDON}` : `otherwise ${ABANDON}`;
  const message =
    away.length === 0
      ? `deleting its objects in ${left.join(", ")}`
      : `waiting to delete its objects in ${away.join(", ")}; ${waysOut}`;
  const reason = away.length === 0 ? REASONS.Deleting : REASONS.Unreachable;
  return { kind: "waiting", reason, message, told: message, ...work };
}

/**
 * True for a deletion with `--cascade=orphan`. The garbage collector releases the children in this
 * cluster before it removes the finalizer `orphan`, which a pass may never see. The anchor is a
 * child that exists before any write to another cluster. A package that was never applied has none,
 * so it leaves the objects of an earlier package alone.
 */
function isOrphaning(observed: ObservedPackage): boolean {
  const { anchor, package: found } = observed;
  if (anchor === "Released" || found.metadata.finalizers?.includes("orphan") === true) return true;
  if (anchor === "Missing" && found.status?.acceptedGeneration === undefined) return true;
  const local = observed.runtimes.filter(
    ({ metadata }) => metadata.labels?.[LABELS.remotePackage] === undefined,
  );
  return [...(observed.groups ?? []), ...local].some(
    ({ metadata }) => (metadata.ownerReferences ?? []).length === 0,
  );
}
