// Converts an object between two versions of its kind, by way of the hub.
import { errorMessage, isRecord } from "#api/base/index.ts";
import { apiVersionOf } from "#api/meta/index.ts";

import type { Conversion } from "./define.ts";
import { contentOf, metadataOf, type Document } from "./documents.ts";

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
    const what = `${conversion.hub.kind} ${JSON.stringify(metadataOf(object)["name"] ?? "")}`;
    throw new Error(
      `cannot convert ${what} from ${from} to ${apiVersion}: ${errorMessage(cause)}`,
      { cause },
    );
  }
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
