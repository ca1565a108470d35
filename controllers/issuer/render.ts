// An Issuer has no children. The operator sends it to the gateways with the routes.

import type { IssuerPlan, ObservedIssuer } from "./plan.ts";

/** Returns no children, or the reason why the Issuer is refused. */
export function render(
  _observed: ObservedIssuer,
  plan: IssuerPlan,
): readonly [] | { readonly refused: { readonly reason: string; readonly message: string } } {
  return plan.kind === "refused" ? { refused: { reason: plan.reason, message: plan.message } } : [];
}
