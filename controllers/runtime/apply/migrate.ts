// Takes over the fields of former field managers. Server-side apply removes only the fields of its
// own manager, so fields that an older version wrote by update or under another manager name would
// stay forever (kubernetes#99003). The entries of the former managers are merged into ours, and the
// next apply removes the fields that are no longer desired. The idea comes from client-go's
// csaupgrade.

import type { ManagedFieldsEntry } from "kubernetes-types/meta/v1.js";

import type { Client, JsonPatchOperation } from "../client/client.ts";
import { keyOf, type Kind, type Live } from "../kinds/kind.ts";

/** The former field managers, and the manager that takes over their fields. */
export interface Migration {
  readonly from: readonly string[];
  readonly to: string;
  /** The subresource; empty for the main resource. */
  readonly subresource: string;
}

type FieldSet = Readonly<Record<string, unknown>>;

/**
 * Returns the entries with all fields of the former managers, whether updated or applied, moved
 * into the apply entry of the new manager. Returns undefined if there is nothing to take over.
 */
export function migrateEntries(
  entries: readonly ManagedFieldsEntry[],
  migration: Migration,
): readonly ManagedFieldsEntry[] | undefined {
  const within = entries.filter((one) => (one.subresource ?? "") === migration.subresource);
  const old = within.filter((one) => migration.from.includes(one.manager ?? ""));
  const [first] = old;
  if (first === undefined) return undefined;
  const own = within.find((one) => one.manager === migration.to && one.operation === "Apply");
  const base = own ?? first;
  const fields = [own, ...old].reduce<FieldSet>(
    (sum, one) => union(sum, (one?.fieldsV1 ?? {}) as FieldSet),
    {},
  );
  const joined = { ...base, manager: migration.to, operation: "Apply", fieldsV1: fields };
  return [...entries.filter((one) => one !== own && !old.includes(one)), joined];
}

/**
 * Takes over the managed fields of the object with the uid of `live`, and returns the patched
 * object, or undefined if there was nothing to do. Throws ApiError 409 if the object changes
 * between the read and the patch.
 */
export async function migrateManagedFields(
  client: Client,
  kind: Kind,
  live: Live,
  options: Migration & { readonly signal: AbortSignal },
): Promise<Live | undefined> {
  const { signal } = options;
  const key = keyOf(live);
  const now = await client.readManagedFields(kind, key, { signal });
  if (now?.uid !== live.metadata.uid) return undefined;
  const entries = migrateEntries(now.entries, options);
  if (entries === undefined) return undefined;
  const operations: readonly JsonPatchOperation[] = [
    { op: "test", path: "/metadata/uid", value: now.uid },
    // A precondition: the server refuses a resourceVersion that is not the current one.
    { op: "replace", path: "/metadata/resourceVersion", value: now.resourceVersion },
    { op: "replace", path: "/metadata/managedFields", value: entries },
  ];
  return client.jsonPatch(kind, key, operations, { fieldManager: options.to, signal });
}

function union(a: FieldSet, b: FieldSet): FieldSet {
  const sum: Record<string, unknown> = { ...a };
  for (const [step, below] of Object.entries(b)) {
    sum[step] = union((sum[step] ?? {}) as FieldSet, below as FieldSet);
  }
  return sum;
}
