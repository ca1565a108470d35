// Converts an object between two versions of its kind, by way of the hub.
import { errorMessage, isRecord } from "#api/base/index.ts";
import { apiVersionOf } from "#api/meta/index.ts";

import type { Conversion } from "./define.ts";
import {
  computePatch,
  contentOf,
  isHollow,
  metadataOf,
  parseExactly,
  type Document,
} from "./documents.ts";

/** The API server lets a conversion change no other metadata. */
const METADATA_MAPS = ["labels", "annotations"];

/**
 * Returns the object in the version `apiVersion`. The user's functions may change `object`. Throws
 * if one of them does, or if a version is unknown.
 */
export function convert(conversion: Conversion, object: Document, apiVersion: string): Document {
  const from = String(object["apiVersion"]);
  if (from === apiVersion) return object;
  try {
    return cross(conversion, "fromHub", apiVersion, cross(conversion, "toHub", from, object));
  } catch (cause: unknown) {
    throw new Error(`${refusalOf(object, apiVersion)}: ${errorMessage(cause)}`, { cause });
  }
}

/**
 * Like {@link convert}, but also throws if the way back lacks or changes a value, label or
 * annotation. Any write through the other version would store that damage for good.
 */
export function convertWhole(
  conversion: Conversion,
  object: Document,
  apiVersion: string,
): Document {
  const original = comparableOf(object);
  const result = convert(conversion, object, apiVersion);
  const copy = parseExactly(JSON.stringify(result)) as Document;
  const back = comparableOf(convert(conversion, copy, String(original["apiVersion"])));
  const [damage] = computeDamage(contentOf(original), contentOf(back));
  const refusal = (what: string, fix: string): Error =>
    new Error(`${refusalOf(original, apiVersion)}: it would ${what}; ${fix}`);
  if (damage !== undefined) {
    throw refusal(
      damage,
      "convert that field exactly in both directions, or keep it in an annotation",
    );
  }
  for (const key of METADATA_MAPS) {
    const [entry] = computeEntryDamage(key, original, result, back);
    if (entry !== undefined) throw refusal(entry, `return all ${key} of the object with your own`);
  }
  return result;
}

/**
 * Describes the damage to the labels or the annotations. An entry that carries a field may be stale
 * in the version that has the field, so the conversion may overwrite it or set it to undefined, and
 * the way back may remove it. A way back that removes too much is refused when it is really taken.
 */
function computeEntryDamage(
  key: string,
  original: Document,
  result: Document,
  back: Document,
): readonly string[] {
  const mapOf = (object: Document): Document => {
    const map = metadataOf(object)[key];
    return isRecord(map) ? map : {};
  };
  const [there, after] = [mapOf(result), mapOf(back)];
  const mustReturn = Object.entries(mapOf(original)).filter(([name, value]) => {
    if (!Object.hasOwn(there, name)) return true;
    return Object.hasOwn(after, name) && (there[name] ?? value) === value;
  });
  return computeDamage(Object.fromEntries(mustReturn), after, `/metadata/${key}`);
}

/**
 * Describes the values that a round trip lost or changed. The parts of objects that server-side
 * apply converts have nulls and empty maps for fields that were cut out, so those are no values. An
 * added field, such as a default, destroys nothing.
 */
function computeDamage(original: unknown, back: unknown, root = ""): readonly string[] {
  return computePatch(back, original, root)
    .filter(({ op, value }) => op !== "remove" && value !== null && !isHollow(value))
    .map(({ op, path }) => `${op === "add" ? "lose" : "change"} ${path}`);
}

/** A copy as it would be sent. Long integers become bigints, so that every digit counts. */
function comparableOf(object: Document): Document {
  const text = JSON.stringify(object);
  const exact = (_key: string, value: unknown, context?: { readonly source?: string }): unknown =>
    /^-?\d{16,}$/.test(context?.source ?? "") ? BigInt(context?.source ?? "") : value;
  return JSON.parse(text, /[:,[]-?\d{16}/.test(text) ? exact : undefined) as Document;
}

function refusalOf(object: Document, apiVersion: string): string {
  const { namespace, name } = metadataOf(object);
  const key = JSON.stringify([namespace, name].filter(Boolean).join("/"));
  const from = String(object["apiVersion"]);
  return `cannot convert ${String(object["kind"])} ${key} from ${from} to ${apiVersion}`;
}

function cross(
  { hub, spokes }: Conversion,
  direction: "toHub" | "fromHub",
  spokeVersion: string,
  object: Document,
): Document {
  if (spokeVersion === apiVersionOf(hub)) return object;
  const spoke = spokes.find(({ kind }) => apiVersionOf(kind) === spokeVersion);
  if (spoke === undefined) throw new Error(`add a spoke for ${spokeVersion}`);
  const metadata = { ...metadataOf(object) };
  const result = spoke[direction](object);
  if (!isRecord(result) || result instanceof Promise) {
    throw new TypeError(`${direction} must return an object`);
  }
  for (const key of METADATA_MAPS) {
    if (key in metadataOf(result)) metadata[key] = metadataOf(result)[key];
  }
  const apiVersion = direction === "toHub" ? apiVersionOf(hub) : spokeVersion;
  return { apiVersion, kind: hub.kind, metadata, ...contentOf(result) };
}
