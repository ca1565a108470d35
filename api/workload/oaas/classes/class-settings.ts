// The settings of a class as a generation carries them: JSON in `resolvedClassJson` of its
// CollectionSpec. The operator encodes them, and data pods and restore Jobs parse them.
import type { ResolvedClass } from "../../../oaas/v1alpha1/index.ts";

/**
 * The settings of a class in a generation. The operator that wrote them may be of another release,
 * so any field may be missing, and there may be unknown fields and unknown values of enumerations.
 */
export type ClassSettings = ResolvedClass;

/**
 * Encodes the settings with their keys in the given order. The text is part of the digest of a
 * generation, so any change of the encoding gives every collection a new generation.
 */
export function encodeClassSettings(settings: ClassSettings | undefined): string {
  return JSON.stringify(settings ?? {});
}

/**
 * Returns the settings in the text, or undefined if it is not a JSON object. An empty text means a
 * class without settings. The fields are not validated, and no defaults are added.
 */
export function parseClassSettings(json: string): ClassSettings | undefined {
  if (json === "") return {};
  let value: unknown;
  try {
    value = JSON.parse(json);
  } catch {
    return undefined;
  }
  return typeof value === "object" && value !== null && !Array.isArray(value) ? value : undefined;
}

/**
 * Whether the class has rules, given the result of {@link parseClassSettings}. Unreadable settings
 * count as rules, and so does an `allow` field of any value, so that neither opens a class.
 */
export function hasAllowRules(settings: ClassSettings | undefined): boolean {
  return settings === undefined || "allow" in settings;
}
