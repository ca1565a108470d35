// Declaration of the Environment controller for the framework.

import { FIELD_MANAGERS } from "#api/meta/index.ts";
import { NEEDS_SITES_FLAG, type Environment } from "#api/oaas/v1alpha1/index.ts";
import type { AnyController } from "#controllers/runtime/index.ts";
import { defineController, KINDS, refuseFields, watch } from "#controllers/runtime/index.ts";

import { ENVIRONMENT_SERVED, ENVIRONMENT_SITE_FIELDS, ENVIRONMENT_UNSERVED } from "./fields.ts";
import {
  allEnvironments,
  environmentOf,
  ENVIRONMENTS,
  isCountChanged,
  observe,
  PLATFORM_SELECTOR,
  RUNTIMES,
  withPeerAddress,
} from "./observe.ts";
import type { EnvironmentDefaults, EnvironmentPlan, ObservedEnvironment } from "./plan.ts";
import { plan } from "./plan.ts";
import type { RotationPort, SitesPort } from "./port.ts";
import { render } from "./render.ts";
import { computeStatus, type EnvironmentFields } from "./status.ts";

/** The controller of Environment. Without `sites` it refuses the fields for other clusters. */
export function environmentController(
  defaults: EnvironmentDefaults,
  sites?: SitesPort,
  rotation?: RotationPort,
): AnyController {
  const controller = defineController<
    Environment,
    ObservedEnvironment,
    EnvironmentPlan,
    EnvironmentFields,
    never,
    SitesPort | undefined,
    EnvironmentDefaults
  >({
    name: "environment",
    kind: ENVIRONMENTS,
    fieldManager: FIELD_MANAGERS.environment,
    children: [],
    watches: [
      watch({ kind: KINDS.Node, wakes: allEnvironments }),
      watch({ kind: ENVIRONMENTS, wakes: withPeerAddress }),
      watch({ kind: RUNTIMES, wakes: environmentOf }),
      watch({
        kind: KINDS.Deployment,
        labelSelector: PLATFORM_SELECTOR,
        wakes: allEnvironments,
        matters: isCountChanged,
      }),
    ],
    permissions: [],
    served: ENVIRONMENT_SERVED,
    unserved: ENVIRONMENT_UNSERVED,
    sources: [sites, rotation].filter((source) => source !== undefined),
    port: sites,
    defaults,
    observe: (key, reader, port) => observe(key, reader, port, rotation),
    plan,
    render,
    keepsReady: true,
    computeStatus,
  });
  if (sites !== undefined) return controller;
  return refuseFields(controller, ENVIRONMENT_SITE_FIELDS, NEEDS_SITES_FLAG);
}
