// Declaration of the OPackage controller for the framework.

import { ANNOTATIONS, FIELD_MANAGERS, FINALIZERS } from "#api/meta/index.ts";
import type { OPackage } from "#api/oaas/v1alpha1/index.ts";
import type { AnyController } from "#controllers/runtime/index.ts";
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
import { plan, type PackagePlan } from "./plan.ts";
import type { ObservedPackage } from "./plan/observed.ts";
import { needsFinalizer, planEnding } from "./plan/ending.ts";
import { explainRefusal } from "./plan/field-origins.ts";
import type { RemoteCall } from "./plan/remote.ts";
import type { SitePort, SiteSettings } from "./port.ts";
import { openSitePort, READS_SOURCES, writeRemote } from "./port.ts";
import { renderChildren } from "./render.ts";
import { computeStatus, type OPackageFields } from "./status.ts";

/** A package that others use may keep serving for this long after its deletion was asked for. */
const IN_USE_MS_MAX = 24 * 60 * 60 * 1000;

/** The controller of OPackage. Without `remotes`, all sites are in this cluster. */
export function opackageController(sites: SiteSettings): AnyController {
  const isLocalOnly = sites.remotes === undefined;
  const port = openSitePort(sites);
  return defineController<
    OPackage,
    ObservedPackage,
    PackagePlan,
    OPackageFields,
    RemoteCall,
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
      ...(isLocalOnly ? [] : SOURCE_WATCHES),
    ],
    indexes: [
      index({ kind: PACKAGES, name: DEPENDENCY_INDEX, values: dependencyKeys }),
      index({ kind: PACKAGES, name: NAMING_INDEX, values: namingKeys }),
    ],
    sources: [port.remote],
    permissions: isLocalOnly ? [] : [READS_SOURCES],
    served: OPACKAGE_SERVED,
    unserved: OPACKAGE_UNSERVED,
    statusRecords: ["remoteRuntimes"],
    port,
    defaults: undefined,
    observe: (key, reader) => {
      const observed = observe(key, reader);
      return observed && withAnchor(withSites(observed, reader, port), reader, port);
    },
    plan,
    render: renderChildren,
    explain: (_observed, decided, refusal) =>
      explainRefusal(decided.deployments, refusal, decided.grids),
    calls: ({ calls }) => calls,
    keepsReady: true,
    act: writeRemote,
    computeStatus,
    finalizer: {
      name: FINALIZERS.opackage,
      needed: needsFinalizer,
      finalize: planEnding,
      timeoutMs: IN_USE_MS_MAX,
      escapeAnnotation: ANNOTATIONS.abandonOaas,
    },
  });
}
