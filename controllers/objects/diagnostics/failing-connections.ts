// The condition ConnectionsFailing.
import { conditions, REASONS, type ConditionDraft } from "#api/meta/index.ts";

/** Ends every message about a failing connection. */
export const CONNECTION_ADVICE =
  "check that the NetworkPolicies of the namespace allow it (docs/runbooks/connection-failed.md)";

/** The condition, which describes the first of these failures; none without a failure. */
export function connectionsFailing(failures: readonly string[]): readonly ConditionDraft[] {
  const [first, ...others] = failures;
  if (first === undefined) return [];
  const more = others.length === 0 ? "" : `, and ${others.length} more`;
  const message = `${first}${more}: ${CONNECTION_ADVICE}`;
  const type = conditions.CONNECTIONS_FAILING;
  return [{ type, status: "True", reason: REASONS.ConnectionFailed, message }];
}
