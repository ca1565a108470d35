// Deliberate bugs in corrections, status and upkeep, for the simulation of this folder.
import type { CollectionCall } from "#controllers/odgm-collection/plan/calls.ts";
import type { Sabotage } from "#controllers/runtime/testing/index.ts";

import { broken, type Bug } from "../bugs.ts";

function withoutCalls(kind: CollectionCall["kind"]): Sabotage {
  return broken("odgm-collection", (spec) => ({
    calls: (plan) =>
      (spec.calls?.(plan) ?? []).filter(
        (one) => (one as { call: CollectionCall }).call.kind !== kind,
      ),
  }));
}

/** The bugs, each with the violation that it must cause. */
export const CORRECTION_BUGS: readonly Bug[] = [
  {
    name: "keeps a wrong claim template",
    caughtBy: "liveness",
    saying: "OPackage shop does not settle",
    sabotage: withoutCalls("delete-set"),
  },
  {
    name: "keeps a claim that never binds",
    caughtBy: "liveness",
    saying: "OPackage shop does not settle",
    sabotage: withoutCalls("delete-claim"),
  },
  {
    name: "lists a deployment twice",
    caughtBy: "status-accepted",
    saying: "duplicate entries",
    sabotage: broken("opackage", (spec) => ({
      computeStatus(observed, plan, outcome, now) {
        const draft = spec.computeStatus(observed, plan, outcome, now);
        const { deployments = [] } = draft.fields as { deployments?: readonly object[] };
        return {
          ...draft,
          fields: { ...draft.fields, deployments: [...deployments, ...deployments] },
        };
      },
    })),
  },
  {
    name: "leaves halted functions with the old CA",
    caughtBy: "liveness",
    saying: "halted functions lack the new CA",
    sabotage: broken("class-runtime", () => ({ urgentCalls: () => [] })),
  },
  {
    name: "leaves halted data pods with the old CA",
    caughtBy: "liveness",
    saying: "halted data pods lack the new CA",
    sabotage: broken("odgm-collection", () => ({ urgentCalls: () => [] })),
  },
  {
    name: "sleeps while the certificate of halted data pods expires",
    caughtBy: "liveness",
    saying: "is not renewed",
    sabotage: broken("odgm-collection", () => ({ urgentAfterMs: () => undefined })),
  },
];
