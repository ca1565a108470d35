// The condition SpecWarning of a collection.
import { REASONS, type ConditionDraft, type FieldProblem } from "#api/meta/index.ts";
import { effectiveOdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { FIRST_CALL_FORMAT, SECOND_CALL_FORMAT } from "#api/workload/oaas/calls/call-format.ts";
import { optionWarnings, specWarning, strongMstWarnings } from "#controllers/objects/index.ts";

import type { Observed } from "../plan/observed.ts";

/** The condition, if the spec has settings that fail, have no effect, or a member ignores. */
export function collectionWarning(
  observed: Observed,
  callFormat?: number,
): readonly ConditionDraft[] {
  const { spec } = observed.collection;
  const { shardType } = effectiveOdgmCollection(spec);
  return specWarning([
    ...strongMstWarnings(spec.resolvedClass, spec),
    ...uncheckedVariables(observed),
    ...(callFormat === FIRST_CALL_FORMAT ? idleDurableOptions(observed) : []),
    ...optionWarnings(spec.options, "spec.options", shardType),
  ]);
}

function idleDurableOptions({ collection }: Observed): readonly FieldProblem[] {
  const { routes = [] } = collection.spec;
  const at = routes.findIndex(
    (one) => one.hold === true || one.attempts !== undefined || one.workflow === true,
  );
  const options = routes[at]?.workflow === true ? "workflows" : "hold and attempts";
  const message =
    `${options} have no effect until spec.callFormat is at least ${SECOND_CALL_FORMAT} ` +
    "and all data pods are upgraded";
  return at < 0 ? [] : [{ reason: REASONS.NoEffect, path: `spec.routes[${at}]`, message }];
}

function uncheckedVariables({ collection, members }: Observed): readonly FieldProblem[] {
  const { routes = [] } = collection.spec;
  const at = routes.findIndex(({ requiredVariables = [] }) => requiredVariables.length > 0);
  const [ordinal] =
    [...members].find(([, seen]) => seen.kind === "known" && !seen.status.checksVariables) ?? [];
  if (at < 0 || ordinal === undefined) return [];
  const message = `member ${ordinal} runs an image that does not check required variables`;
  return [{ reason: REASONS.NoEffect, path: `spec.routes[${at}].requiredVariables`, message }];
}
