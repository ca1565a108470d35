// Takes apart and compares the JSON of kube objects whose type is not known.
import { isDeepStrictEqual } from "node:util";

import { isRecord, parseJson } from "#api/base/index.ts";

import type { JsonPatchOperation } from "../client/client.ts";

/** A kube object, or a part of one. */
export type Document = Readonly<Record<string, unknown>>;

/** The object's metadata; empty if it has none. */
export function metadataOf({ metadata }: Document): Document {
  return isRecord(metadata) ? metadata : {};
}

/** Everything but the object's type and metadata. */
export function contentOf(object: Document): Document {
  const { apiVersion: _version, kind: _kind, metadata: _metadata, ...content } = object;
  return content;
}

/** Whether a value is a map without any content, as converting absent fields leaves it. */
export function isHollow(value: unknown): boolean {
  return isRecord(value) && Object.values(value).every(isHollow);
}

/** The JSON patch (RFC 6902) that turns one JSON value into another. */
export function computePatch(
  before: unknown,
  after: unknown,
  path = "",
): readonly JsonPatchOperation[] {
  if (isDeepStrictEqual(before, after)) return [];
  if (before === undefined) return [{ op: "add", path, value: after }];
  if (after === undefined) return [{ op: "remove", path }];
  if (Array.isArray(before) && Array.isArray(after) && before.length <= after.length) {
    return after.flatMap((item, at) => computePatch(before[at], item, `${path}/${at}`));
  }
  if (!isRecord(before) || !isRecord(after)) return [{ op: "replace", path, value: after }];
  const [old, next] = [new Map(Object.entries(before)), new Map(Object.entries(after))];
  return [...new Set([...old.keys(), ...next.keys()])].flatMap((key) => {
    const step = key.replaceAll("~", "~0").replaceAll("/", "~1");
    return computePatch(old.get(key), next.get(key), `${path}/${step}`);
  });
}

/**
 * Parses JSON so that a conversion which copies an int64 does not round it. An integer beyond 2^53
 * becomes a Number object that is written back with its original digits.
 */
export function parseExactly(text: string): unknown {
  const rounded = parseJson(text);
  if (rounded === undefined || !/[:,[]\s*-?\d{16}/.test(text)) return rounded;
  const { rawJSON } = JSON as JSON & { readonly rawJSON: (source: unknown) => unknown };
  return JSON.parse(text, (_key, value: unknown, context?: { readonly source: string }) =>
    typeof value === "number" && Math.abs(value) > Number.MAX_SAFE_INTEGER
      ? Object.assign(value, { toJSON: () => rawJSON(context?.source) })
      : value,
  );
}
