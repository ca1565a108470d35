// The identity record of a collection, which identifies the stores that belong to it. A store is
// formatted only after the intent has been recorded, and the resulting incarnation is recorded too.
// So an empty or foreign store is never mistaken for the real one, even if a program restarts in
// between.
import type { IdentityRecord, MemberRecord } from "./observed.ts";

const INTENT = "intent";
const EVACUATED = "evacuated";

const FIELDS: readonly string[] = ["identity", "collection", "objectIds", "site"];

/** The record as data of a ConfigMap: its fields, and the keys member-<ordinal>. */
export function encodeIdentity(record: IdentityRecord): Readonly<Record<string, string>> {
  const members = [...record.members].map(([ordinal, member]): [string, string] => [
    `member-${ordinal}`,
    member.kind === "formatted" ? member.incarnation : member.kind,
  ]);
  return {
    identity: record.identity,
    collection: record.collection,
    // Older operators refuse a record with one of these keys, and so leave the collection alone.
    ...(record.objectIds === undefined ? {} : { objectIds: record.objectIds }),
    ...(record.site === undefined ? {} : { site: String(record.site) }),
    ...Object.fromEntries(members),
  };
}

/**
 * The record of a class of a grid, which has no stores. Older operators refuse the key `grid`, so
 * they start no empty data pods for the class after their CRDs have dropped `spec.grid`.
 */
export function encodeClassIdentity(
  owner: string,
  { collection, grid = "" }: { readonly collection: string; readonly grid?: string },
): Readonly<Record<string, string>> {
  return { identity: owner, collection, grid };
}

/** The owner in the record of a class of a grid; undefined for any other record. */
export function parseClassOwner(
  data: Readonly<Record<string, string>> | undefined,
): string | undefined {
  return data?.["grid"] === undefined ? undefined : data["identity"];
}

/**
 * Parses the data of a ConfigMap. Returns the reason in `malformed` if it is not a valid record.
 */
export function parseIdentity(
  data: Readonly<Record<string, string>> | undefined,
): IdentityRecord | { readonly malformed: string } {
  const identity = data?.["identity"];
  const collection = data?.["collection"];
  if (identity === undefined || identity === "") return { malformed: "key identity is missing" };
  if (collection === undefined) return { malformed: "key collection is missing" };
  const grid = data?.["grid"];
  if (grid !== undefined) {
    return { malformed: `key grid says that the objects are in OdgmCollection ${grid}` };
  }
  const objectIds = data?.["objectIds"];
  if (objectIds !== undefined && objectIds !== "Exact") {
    return { malformed: `key objectIds is "${objectIds}"; it must be Exact or absent` };
  }
  const site = data?.["site"];
  if (site !== undefined && !/^\d{1,4}$/.test(site)) {
    return { malformed: `key site is "${site}"; it must be a number or absent` };
  }
  const members = new Map<number, MemberRecord>();
  for (const [key, value] of Object.entries(data ?? {})) {
    if (FIELDS.includes(key)) continue;
    const ordinal = /^member-(\d{1,6})$/.exec(key)?.[1];
    if (ordinal === undefined || value === "") return { malformed: `key ${key} is unknown` };
    members.set(Number(ordinal), parseMember(value));
  }
  return {
    identity,
    collection,
    ...(objectIds === undefined ? {} : { objectIds }),
    ...(site === undefined ? {} : { site: Number(site) }),
    members,
  };
}

/** Returns the record with this site number, or without one for a collection outside a group. */
export function withSite(record: IdentityRecord, site: number | undefined): IdentityRecord {
  const { site: _before, ...rest } = record;
  return site === undefined ? rest : { ...rest, site };
}

function parseMember(value: string): MemberRecord {
  if (value === INTENT || value === EVACUATED) return { kind: value };
  return { kind: "formatted", incarnation: value };
}
