// Events for conditions that report trouble while they are true.
import type { ConditionDraft } from "#api/meta/index.ts";

/** A Warning Event, in the shape of the framework's EventDraft. */
export interface Warning {
  readonly type: "Warning";
  readonly reason: string;
  readonly message: string;
}

/** One warning for each of these conditions that the stored status does not have yet. */
export function warningsOf(
  troubles: readonly ConditionDraft[],
  stored: readonly ConditionDraft[] = [],
): readonly Warning[] {
  return troubles
    .filter(({ type }) => !stored.some((one) => one.type === type && one.status === "True"))
    .map(({ reason, message }) => ({ type: "Warning", reason, message }));
}
