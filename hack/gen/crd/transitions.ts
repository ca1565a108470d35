// Turns `@immutable` and `@growonly` on an interface into CEL rules on that interface. A rule on
// the field itself would allow unset -> A -> unset -> B, because transition rules do not run when a
// value is added or removed. The rule on the parent therefore compares the new value or default
// with the old value or default, and names the field.

import type { Schema } from "./schema.ts";

/** A field whose changes are restricted on update. */
export interface HeldField {
  /** Dotted path below the tagged interface. */
  readonly field: string;
  /** Fallback paths, tried in this order, whose value is used when `field` is unset. */
  readonly or?: readonly string[];
  /** The value assumed for an unset field. Omit it only for a required field. */
  readonly default?: string | number | boolean;
  /** A dotted path. The field may change freely while the stored object has no value there. */
  readonly once?: string;
  /** Advice for the user, added to the rule's message. */
  readonly mend?: string;
}

/** A field that cannot change, or only in one way. */
export interface ImmutableField extends HeldField {
  /** The one change of a string that is allowed. */
  readonly except?: { readonly from: string; readonly to: string };
}

/** The rules of `@immutable`. */
export function immutableRules(fields: readonly ImmutableField[]): readonly Schema[] {
  return fields.map((held) => {
    const { field, except } = held;
    const [now, before] = [valueOf(held, "self"), valueOf(held, "oldSelf")];
    const allowed = except && ` || (${before} == '${except.from}' && ${now} == '${except.to}')`;
    const limit = except && `can only change from ${except.from} to ${except.to}`;
    return {
      rule: `${untilSet(held)}${now} == ${before}${allowed ?? ""}`,
      message: `${field} ${limit ?? "is immutable"}${adviceOf(held)}`,
      fieldPath: `.${field}`,
    };
  });
}

/** A quantity that may only grow. */
export interface GrowingField extends HeldField {
  /** A CEL expression over `self`. The field may shrink when it is true. */
  readonly unless?: string;
}

/** The rules of `@growonly`, for fields that are quantities. */
export function growOnlyRules(fields: readonly GrowingField[]): readonly Schema[] {
  return fields.map((held) => ({
    rule:
      untilSet(held) +
      (held.unless === undefined ? "" : `(${held.unless}) || `) +
      `quantity(string(${valueOf(held, "self")}))` +
      `.compareTo(quantity(string(${valueOf(held, "oldSelf")}))) >= 0`,
    message: `${held.field} cannot shrink${adviceOf(held)}`,
    fieldPath: `.${held.field}`,
  }));
}

function untilSet({ once }: HeldField): string {
  return once === undefined ? "" : `!(${presenceOf(once, "oldSelf")}) || `;
}

function presenceOf(path: string, self: string): string {
  const parts = path.split(".");
  return parts.map((_, at) => `has(${[self, ...parts.slice(0, at + 1)].join(".")})`).join(" && ");
}

function adviceOf({ mend }: HeldField): string {
  return mend === undefined ? "" : `: ${mend}`;
}

/**
 * Returns the CEL expression `has(a) && has(a.b) ? a.b : <next>`, which ends in the default. It
 * uses ternaries because they preserve CEL's size estimates.
 */
function valueOf(held: HeldField, self: string): string {
  if (held.default === undefined) return `${self}.${held.field}`;
  const paths = [held.field, ...(held.or ?? [])];
  const fallback = JSON.stringify(held.default).replaceAll('"', "'");
  return paths.reduceRight(
    (otherwise, path) => `(${presenceOf(path, self)} ? ${self}.${path} : ${otherwise})`,
    fallback,
  );
}
