// Whether a durable call keeps its object between attempts: a setting of the package, which each
// method can override.
import type { MethodStatus } from "./method.ts";

/** Hold: other writing calls wait for a durable call. Interleave: they run between its attempts. */
export type DurableCalls = "Hold" | "Interleave";

/** A warning names at most this many methods. */
const NAMED_MAX = 3;

/** Whether calls of this method keep their object. An unset `durableCalls` means Interleave. */
export function effectiveHold(
  { durable, hold, workflow }: MethodStatus,
  durableCalls: DurableCalls | undefined,
): boolean {
  return durable === true && workflow !== true && (hold ?? durableCalls === "Hold");
}

/**
 * The warning for durable methods that interleave only by default; undefined if there
 * are none. `document` names where the setting belongs.
 */
export function durableCallsWarning(
  classes: readonly { readonly name: string; readonly methods: readonly MethodStatus[] }[],
  durableCalls: DurableCalls | undefined,
  document: string,
): string | undefined {
  const undecided = classes.flatMap(({ name, methods }) =>
    methods
      .filter(({ durable, workflow }) => durable === true && workflow !== true)
      .filter(({ hold }) => (hold ?? durableCalls) === undefined)
      .map((method) => `${name}.${method.name}`),
  );
  const names = [...new Set(undecided)].sort();
  if (names.length === 0) return undefined;
  const more = names.length > NAMED_MAX ? ` and ${names.length - NAMED_MAX} more` : "";
  return (
    `other calls can change an object between the attempts of ` +
    `${names.slice(0, NAMED_MAX).join(", ")}${more}, so a payment can be made twice or left ` +
    `half done; add "durableCalls: Hold" under spec in ${document}, or "durableCalls: ` +
    `Interleave" if a durable method waits for another call of its object`
  );
}
