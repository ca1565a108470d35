// Predicts the result of a write for a dry run, without an API server. The prediction includes
// neither defaulting nor admission, and does not track which field manager owns a field.

import { isRecord } from "#api/base/index.ts";

import { elementKey, isAtomicMap, isSet, listKeys } from "../apply/list-keys.ts";
import { differences, exactDifferences } from "../apply/match.ts";
import type { KubeObject, Live } from "../kinds/kind.ts";
import type { PlannedField } from "./types.ts";

/**
 * Predicts `live` after a server-side apply of `desired`. Unlike a real apply, it keeps fields that
 * were applied earlier and are missing from `desired`.
 */
export function predictApply(live: KubeObject, desired: KubeObject): KubeObject {
  return merge(live, desired, "") as KubeObject;
}

/**
 * Predicts a write to an object whose whole `spec` has a single owner. The spec is replaced,
 * metadata is merged, status is kept, and the generation rises if the spec changes.
 */
export function predictSpecReplacement(
  live: Live | undefined,
  desired: KubeObject,
  now: Date,
): KubeObject {
  const { spec } = desired as { readonly spec?: unknown };
  const metadata = merge(live?.metadata ?? {}, desired.metadata, "metadata");
  const before = live as { readonly spec?: unknown; readonly status?: unknown } | undefined;
  const same = before !== undefined && exactDifferences(spec ?? {}, before.spec ?? {}).length === 0;
  const generation = (live?.metadata.generation ?? 0) + (same ? 0 : 1);
  const creationTimestamp = live?.metadata.creationTimestamp ?? now.toISOString();
  const object = {
    ...desired,
    metadata: { ...(metadata as KubeObject["metadata"]), generation, creationTimestamp },
    ...(before?.status === undefined ? {} : { status: before.status }),
  };
  return object;
}

/**
 * Lists the fields in which `after` differs from `before`, sorted by path. With `isSpecOwned`,
 * fields removed from `spec` are listed too. The values of a Secret's fields are omitted.
 */
export function changedFields(
  before: KubeObject,
  after: KubeObject,
  isSpecOwned: boolean,
): readonly PlannedField[] {
  const found = differences(withoutServerFields(after), before).filter(
    ({ path }) => !(isSpecOwned && /^spec(\.|\[|$)/.test(path)),
  );
  const specs = isSpecOwned ? exactDifferences(specOf(after) ?? {}, specOf(before) ?? {}) : [];
  const all = [
    ...found,
    ...specs.map((one) => ({ ...one, path: `spec${pathSeparator(one.path)}${one.path}` })),
  ];
  const secret = after.kind === "Secret";
  return all
    .map(({ path, live, want }) => ({
      path,
      ...(live === "" || secret ? {} : { from: live }),
      ...(want === "" || secret ? {} : { to: want }),
    }))
    .sort((a, b) => (a.path < b.path ? -1 : a.path > b.path ? 1 : 0));
}

function pathSeparator(path: string): string {
  return path === "" || path.startsWith("[") ? "" : ".";
}

function specOf(object: KubeObject): unknown {
  return (object as { readonly spec?: unknown }).spec;
}

/** Removes status and the metadata that the API server maintains, which a plan does not show. */
function withoutServerFields(object: KubeObject): object {
  const { status: _status, ...rest } = object as KubeObject & { readonly status?: unknown };
  const {
    uid: _uid,
    resourceVersion: _version,
    generation: _generation,
    creationTimestamp: _created,
    managedFields: _managers,
    ...metadata
  } = object.metadata;
  return { ...rest, metadata };
}

function merge(live: unknown, desired: unknown, field: string): unknown {
  if (desired === undefined) return live;
  if (Array.isArray(desired))
    return Array.isArray(live) ? mergeLists(live, desired, field) : desired;
  if (!isRecord(desired) || !isRecord(live) || isAtomicMap(field, desired)) return desired;
  const result: Record<string, unknown> = { ...live };
  for (const [key, value] of Object.entries(desired)) result[key] = merge(live[key], value, key);
  return result;
}

function mergeLists(
  live: readonly unknown[],
  desired: readonly unknown[],
  field: string,
): readonly unknown[] {
  if (isSet(field)) return [...new Set([...live, ...desired])];
  const keys = listKeys(field, desired[0]);
  if (keys === undefined) return desired;
  const wanted = new Map(desired.map((item) => [elementKey(item, keys), item]));
  const known = new Set(live.map((item) => elementKey(item, keys)));
  return [
    ...live.map((item) => merge(item, wanted.get(elementKey(item, keys)), "")),
    ...desired.filter((item) => !known.has(elementKey(item, keys))),
  ];
}
