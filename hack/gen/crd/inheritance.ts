// Passes the tags of base types on to derived types and intersections. Rules add up instead; see
// rules.ts.

import { isDeepStrictEqual } from "node:util";

import { asList, asSchema, type Schema } from "./schema.ts";
import { RULE_TAGS, SETTING_TAGS } from "./tag-values.ts";

/** The settings to which the bases give only one value. */
export function agreedSettings(bases: readonly Schema[]): Schema {
  const all = settingsOf(bases);
  return Object.fromEntries(
    all.filter(([tag, value]) =>
      all.every(([other, its]) => other !== tag || isDeepStrictEqual(its, value)),
    ),
  );
}

/** Reports each setting of a base that has neither reached the type nor been replaced there. */
export function inheritanceProblems(schema: Schema): readonly string[] {
  const tags = new Set(settingsOf(asList(schema["inherited"]).map(asSchema)).map(([tag]) => tag));
  return [...tags]
    .filter((tag) => !(tag in schema))
    .map((tag) => `@${tag} of a base type would be lost; write the value that applies here`);
}

/** The tags that are not rules, each with its value. */
export function settingsOf(bases: readonly Schema[]): readonly (readonly [string, unknown])[] {
  return bases
    .flatMap((tags) => Object.entries(tags))
    .filter(([tag]) => SETTING_TAGS.has(tag) && !(tag in RULE_TAGS));
}
