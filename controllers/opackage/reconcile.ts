// Declaration of the OPackage controller for the framework.

import { ANNOTATIONS, FIELD_MANAGERS, FINALIZERS } from "#api/meta/index.ts";
import type { OPackage } from "#api/oaas/v1alpha1/index.ts";
import { ERASURE_PERMISSIONS, KEEPS_ALL_DATA } from "#controllers/erasure/port.ts";
import { DATA_KEPT, erasurePollMs } from "#controllers/objects/index.ts";
import type { AnyController, EventDraft, Finalizer, Reader } from "#controllers/runtime/index.ts";
import { defineController, index, KINDS, watch } from "#controllers/runtime/index.ts";

import { OPACKAGE_SERVED, OPACKAGE_UNSERVED } from "./fields.ts";
import {
  allPackages,
  COLLECTIONS,
  declaringPackages,
  DEPENDENCY_INDEX,
  dependencyKeys,
  ENVIRONMENTS,
  NAMING_INDEX,
  namingKeys,
  observe,
  PACKAGES,
  relatedPackages,
  RUNTIMES,
} from "./observe.ts";
import { GROUPS, SOURCE_WATCHES, withAnchor, withSites } from "./observe-sites.ts";
import { withTraces } from "./observe-traces.ts";
import { plan, type PackagePlan } from "./plan.ts";
import { callsOf, planUpkeep, type PackageCall } from "./plan/calls.ts";
import { keptMessage, removedRuntimes } from "./plan/erasure.ts";
import { dependentsOf, type ObservedPackage } from "./plan/observed.ts";
import { needsFinalizer, planEnding } from "./plan/ending.ts";
import { explainRefusal } from "./plan/field-origins.ts";
import type { SitePort, SiteSettings } from "./port.ts";
import { openSitePort, READS_SOURCES, writeRemote } from "./port.ts";
import { renderChildren } from "./render.ts";
import { computeStatus, type OPackageFields } from "./status.ts";

/** A package that others use may keep serving for this long after its deletion was asked for. */
const IN_USE_MS_MAX = 24 * 60 * 60 * 1000;

const FINALIZER: Finalizer<ObservedPackage, PackageCall, undefined> = {
  name: FINALIZERS.opackage,
  needed: needsFinalizer,
  finalize(observed, now) {
    const ending = planEnding(observed);
    if (ending.kind === "done" || ending.erasure === undefined) return ending;
    return { ...ending, requeueAfterMs: erasurePollMs(ending.erasure, now) };
  },
  timeoutMs: IN_USE_MS_MAX,
  escapeAnnotation: ANNOTATIONS.abandonOaas,
};

type PlanWithCalls = PackagePlan & { readonly allCalls: readonly PackageCall[] };

/** The controller of OPackage. Without `remotes`, all sites are in this cluster. */
export function opackageController(sites: SiteSettings): AnyController {
  const isLocalOnly = sites.remotes === undefined;
  const port = openSitePort(sites);
  return defineController<
    OPackage,
    ObservedPackage,
    PlanWithCalls,
    OPackageFields,
    PackageCall,
    SitePort,
    undefined
  >({
    name: "opackage",
    kind: PACKAGES,
    fieldManager: FIELD_MANAGERS.opackage,
    children: [
      { kind: RUNTIMES, dryRun: true },
      { kind: COLLECTIONS, dryRun: true },
      { kind: GROUPS, dryRun: true },
      ...(isLocalOnly ? [] : [{ kind: KINDS.ConfigMap }]),
    ],
    watches: [
      watch({ kind: ENVIRONMENTS, wakes: allPackages }),
      watch({ kind: PACKAGES, wakes: relatedPackages }),
      watch({ kind: RUNTIMES, wakes: declaringPackages }),
      // An erasure waits until the cache of the collections' controller has lost them.
      watch({ kind: COLLECTIONS }),
      watch({ kind: KINDS.PersistentVolume }),
      ...(isLocalOnly ? [] : SOURCE_WATCHES),
    ],
    indexes: [
      index({ kind: PACKAGES, name: DEPENDENCY_INDEX, values: dependencyKeys }),
      index({ kind: PACKAGES, name: NAMING_INDEX, values: namingKeys }),
    ],
    sources: [port.remote],
    permissions: [...ERASURE_PERMISSIONS, ...(isLocalOnly ? [] : [READS_SOURCES])],
    served: OPACKAGE_SERVED,
    unserved: OPACKAGE_UNSERVED,
    statusRecords: ["erasable", "remoteRuntimes"],
    port,
    defaults: undefined,
    async observe(key, reader) {
      const found = observe(key, reader);
      if (found === undefined) return undefined;
      const placed = await withAnchor(withSites(found, reader, port), reader, port);
      const traced = await withTraces(placed, sites.erasure ?? KEEPS_ALL_DATA, reader);
      return withData(traced, reader, port);
    },
    plan(observed) {
      const decided = plan(observed);
      return { ...decided, allCalls: callsOf(observed, decided.removal.writes, decided.calls) };
    },
    render: renderChildren,
    explain: (_observed, decided, refusal) =>
      explainRefusal(decided.deployments, refusal, decided.grids),
    calls: ({ allCalls }) => allCalls,
    urgentCalls: planUpkeep,
    keepsReady: true,
    act,
    events: (observed, decided, { kind }) =>
      kind === "applied" ? keptEvents(observed, decided) : [],
    requeueAfterMs: (_observed, { removal, halt }, now) =>
      removal.progress === undefined || halt !== undefined
        ? undefined
        : erasurePollMs(removal, now),
    computeStatus,
    finalizer: FINALIZER,
  });
}

/** Adds the package's data if some of it may have to be erased now. */
async function withData(
  observed: ObservedPackage,
  reader: Reader,
  { settings: { erasure = KEEPS_ALL_DATA } }: SitePort,
): Promise<ObservedPackage> {
  const { namespace = "", uid = "", deletionTimestamp } = observed.package.metadata;
  const isDue =
    deletionTimestamp === undefined
      ? removedRuntimes(observed).length > 0
      : dependentsOf(observed).length === 0;
  return isDue ? { ...observed, stamped: await erasure.observe(namespace, uid, reader) } : observed;
}

async function act(
  calls: readonly PackageCall[],
  port: SitePort,
  signal: AbortSignal,
): Promise<void> {
  const { erasure = KEEPS_ALL_DATA } = port.settings;
  const remote = calls.filter((call) => "cluster" in call);
  const local = calls.filter((call) => "kind" in call);
  if ((await erasure.write(local, signal)) && remote.length > 0) {
    await writeRemote(remote, port, signal);
  }
}

function keptEvents(observed: ObservedPackage, { removal }: PackagePlan): readonly EventDraft[] {
  return removal.kept.map((key) => ({
    type: "Normal",
    reason: DATA_KEPT,
    message: keptMessage(observed, key),
  }));
}
