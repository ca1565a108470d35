// Status of an Issuer. It holds no time of the check, so an unchanged provider causes no write.

import { conditions as types, REASONS, type ConditionDraft } from "#api/meta/index.ts";
import type { IssuerStatus } from "#api/oaas/v1alpha1/index.ts";

import type { IssuerPlan, ObservedIssuer } from "./plan.ts";

/** Status fields besides conditions and observedGeneration. */
export type IssuerFields = Omit<IssuerStatus, "observedGeneration" | "conditions">;

/** Computes the fields and conditions of an Issuer's status. */
export function computeStatus(
  { issuer }: ObservedIssuer,
  plan: IssuerPlan,
  outcome: { readonly kind: string },
): { readonly fields: IssuerFields; readonly conditions: readonly ConditionDraft[] } {
  const { metadata, spec, status } = issuer;
  const accepted = outcome.kind === "applied" ? metadata.generation : status?.acceptedGeneration;
  const fields = accepted === undefined ? {} : { acceptedGeneration: accepted };
  const type = types.READY;
  if (plan.kind !== "ready") {
    const { reason, message } = plan;
    return { fields, conditions: [{ type, status: "False", reason, message }] };
  }
  const where = spec.namespaces.includes("*") ? "all namespaces" : spec.namespaces.join(", ");
  const which = spec.audienceClaim === undefined ? "for" : `whose ${spec.audienceClaim} is`;
  const message = `tokens ${which} ${spec.audiences.join(" or ")} are accepted in ${where}`;
  return {
    fields: { ...fields, keys: plan.keys },
    conditions: [{ type, status: "True", reason: REASONS.Available, message }],
  };
}
