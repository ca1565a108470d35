// Declaration of the Issuer controller for the framework.

import { FIELD_MANAGERS } from "#api/meta/index.ts";
import type { Issuer } from "#api/oaas/v1alpha1/index.ts";
import { defineController, type AnyController } from "#controllers/runtime/index.ts";

import { ISSUER_SERVED } from "./fields.ts";
import { ISSUERS, observe } from "./observe.ts";
import { plan, requeueAfterMs, type IssuerPlan, type ObservedIssuer } from "./plan.ts";
import type { IssuerPort } from "./port.ts";
import { render } from "./render.ts";
import { computeStatus, type IssuerFields } from "./status.ts";

/** The controller of Issuer. */
export function issuerController(port: IssuerPort): AnyController {
  return defineController<
    Issuer,
    ObservedIssuer,
    IssuerPlan,
    IssuerFields,
    never,
    IssuerPort,
    undefined
  >({
    name: "issuer",
    kind: ISSUERS,
    fieldManager: FIELD_MANAGERS.issuer,
    children: [],
    permissions: [],
    served: ISSUER_SERVED,
    port,
    defaults: undefined,
    observe,
    plan,
    render,
    keepsReady: true,
    computeStatus,
    requeueAfterMs,
  });
}
