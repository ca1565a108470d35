// Converts an object between two versions of its kind, by way of the hub.
import { errorMessage, isRecord } from "#api/base/index.ts";
import { apiVersionOf } from "#api/meta/index.ts";

import type { Conversion } from "./define.ts";
import { computePatch, contentOf, isHollow, metadataOf, type Document } from "./documents.ts";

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
 * Like {@link convert}, but also throws if the way back lacks a field. Any write through the other
 * version, even of a label, would delete that field for good.
 */
export function convertWhole(
  conversion: Conversion,
  object: Document,
  apiVersion: string,
): Document {
  const original = copyOf(object);
  const result = convert(conversion, object, apiVersion);
  const back = copyOf(convert(conversion, copyOf(result), String(original["apiVersion"])));
  const lost = computePatch(contentOf(back), contentOf(original)).find(
    ({ op, value }) => op === "add" && value !== null && !isHollow(value),
  );
  if (lost === undefined) return result;
  const fix = "convert that field in both directions, or keep it in an annotation";
  throw new Error(`${refusalOf(original, apiVersion)}: it would lose ${lost.path}; ${fix}`);
}

function copyOf(object: Document): Document {
  return JSON.parse(JSON.stringify(object)) as Document;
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
  // The API server lets a conversion change no other metadata.
  for (const key of ["labels", "annotations"]) {
    if (key in metadataOf(result)) metadata[key] = metadataOf(result)[key];
  }
  const apiVersion = direction === "toHub" ? apiVersionOf(hub) : spokeVersion;
  return { apiVersion, kind: hub.kind, metadata, ...contentOf(result) };
}
