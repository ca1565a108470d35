// Decides when a collection switches to a newer format of stored calls. The switch rules out a
// rollback, so existing data switches only if its spec asks for it and every member supports it.
import type { CollectionFunction, CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import {
  CALL_FORMAT,
  callFormatOf,
  FIRST_CALL_FORMAT,
} from "#api/workload/oaas/calls/call-format.ts";

import type { MemberSeen, Observed } from "./observed.ts";

/** The format that the spec asks for, or else the operator; undefined if neither does. */
export function askedCallFormat({ collection, deferNewFormats }: Observed): number | undefined {
  return collection.spec.callFormat ?? (deferNewFormats === true ? FIRST_CALL_FORMAT : undefined);
}

/**
 * The `callFormat` of the next generation. `asked` has the `spec.callFormat` of every site, with
 * undefined where it is unset or unknown.
 */
export function planCallFormat(
  current: CollectionSpec | undefined,
  asked: readonly (number | undefined)[],
  members: ReadonlyMap<number, MemberSeen>,
): number {
  const kept = current?.callFormat ?? 0;
  const unasked = current === undefined ? CALL_FORMAT : kept;
  const isHeard = (current?.members ?? []).every(
    ({ ordinal }) => members.get(ordinal)?.kind === "known",
  );
  const supported = [...members.values()].flatMap((seen) =>
    seen.kind === "known" ? [callFormatOf(seen.status)] : [],
  );
  const format = Math.min(CALL_FORMAT, ...asked.map((one) => one ?? unasked), ...supported);
  return isHeard && format > Math.max(kept, FIRST_CALL_FORMAT) ? format : kept;
}

/**
 * Removes the fields that the generation's call format lacks. An older meta group would consider a
 * proposal that differs only in those fields equal to its current generation, and never commit it.
 */
export function withinCallFormat(spec: CollectionSpec): CollectionSpec {
  const format = callFormatOf(spec);
  if (format >= CALL_FORMAT) return spec;
  const inSecond = (fn: CollectionFunction): CollectionFunction => ({
    ...fn,
    interruptible: false,
  });
  const inFirst = (fn: CollectionFunction): CollectionFunction => ({
    ...inSecond(fn),
    method: false,
    hold: false,
    attempts: 0,
    workflow: false,
    codeRevision: "",
    http: [],
  });
  const plain = format === FIRST_CALL_FORMAT ? inFirst : inSecond;
  const sites = spec.sites.map((site) => ({ ...site, functions: site.functions.map(plain) }));
  return { ...spec, functions: spec.functions.map(plain), sites };
}
