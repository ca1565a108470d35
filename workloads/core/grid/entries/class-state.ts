// Collects the declarations of a class about its entries (types, defaults, access, expiry and
// references) in the form in which reads and writes are checked against them.
import type { Access, FileStore, KeyType } from "#api/oaas/v1alpha1/index.ts";
import type { ClassSettings } from "#api/workload/oaas/classes/class-settings.ts";
import { MEMBERS } from "#api/workload/oaas/classes/collections.ts";
import { entryValueOfJson } from "#api/workload/oaas/classes/entry-values.ts";
import { WireWriter } from "#workloads/core/net/protobuf/index.ts";
import { compareText, type Entry } from "#workloads/core/grid/store/index.ts";

import { qualified, relatedClassesOf, type RelatedClasses } from "./references.ts";

/** Id of the one object of a Singleton class. */
export const SINGLETON_ID = "singleton";

/** The declarations of a class about the entries of its objects, derived from its settings. */
export interface ClassState {
  /** Name of the class, for messages. */
  readonly cls: string;
  /** True if the class has only one object, {@link SINGLETON_ID}. */
  readonly isSingleton: boolean;
  /** Types by which written values are checked. */
  readonly types: ReadonlyMap<string, KeyType>;
  /** Entries that every object has. */
  readonly required: ReadonlySet<string>;
  /** The default values that are read for entries that an object lacks, sorted by key. */
  readonly defaults: readonly Entry[];
  /** How long an object lives after its last write; undefined if it never expires. */
  readonly ttlMs: number | undefined;
  /** The times to live of entries after their last write, where they differ from the object's. */
  readonly entryTtls: ReadonlyMap<string, number>;
  /** The access level of each entry that is not Public. */
  readonly access: ReadonlyMap<string, Access>;
  /** The bucket for the class's File entries; undefined if the class has none. */
  readonly files: FileStore | undefined;
  /** True if the code of the class can have tables. */
  readonly hasTables: boolean;
  /** The entries that are references, with the wire id of their class. */
  readonly references: ReadonlyMap<string, string>;
  /** Present in a Collection. Its members are of the class `cls`; undefined allows any class. */
  readonly members: { readonly cls: string | undefined } | undefined;
  readonly related: RelatedClasses;
}

/** The CRDT types. The shards validate values of these types themselves while merging them. */
const MERGED: ReadonlySet<KeyType> = new Set(["Counter", "Map", "CrdtMap"]);

/** Collects the declarations of a class. Returns undefined if its entries need no checks. */
export function classStateOf(cls: string, settings: ClassSettings): ClassState | undefined {
  const { keys = [], ttlSeconds, stateType, hasTables = false } = settings;
  const isSingleton = stateType === "Singleton";
  const types = new Map<string, KeyType>();
  const required = new Set<string>();
  const defaults: Entry[] = [];
  const entryTtls = new Map<string, number>();
  const closed = new Map<string, Access>();
  for (const key of keys) {
    const { name, type = "Bytes", access = "Public" } = key;
    if (access !== "Public") closed.set(name, access);
    if (type !== "Bytes" && !MERGED.has(type)) types.set(name, type);
    if (key.required === true) required.add(name);
    const data = key.default === undefined ? undefined : entryValueOfJson(type, key.default);
    if (data !== undefined) defaults.push({ key: name, value: valData(data) });
    if (key.ttlSeconds !== undefined) entryTtls.set(name, key.ttlSeconds * 1000);
  }
  const references = new Map<string, string>();
  for (const { name, class: target, access = "Public" } of settings.references ?? []) {
    if (access !== "Public") closed.set(name, access);
    references.set(name, qualified(cls, target));
  }
  const members = stateType === "Collection" ? { cls: references.get(MEMBERS) } : undefined;
  // In a Collection, this reference only declares the class of the members. The entry with that
  // name may be the marker of the members' table.
  if (members !== undefined) references.delete(MEMBERS);
  const related = relatedClassesOf(cls, settings.relatedClasses ?? []);
  const namesObjects = references.size + related.size > 0 || members !== undefined;
  const ttlMs = ttlSeconds === undefined ? undefined : ttlSeconds * 1000;
  const said = types.size + required.size + defaults.length + entryTtls.size + closed.size;
  if (said === 0 && ttlMs === undefined && !isSingleton && !namesObjects) return undefined;
  defaults.sort((a, b) => compareText(a.key, b.key));
  return {
    cls,
    isSingleton,
    types,
    required,
    defaults,
    ttlMs,
    entryTtls,
    access: closed,
    files: [...types.values()].includes("File") ? settings.files : undefined,
    hasTables,
    references,
    members,
    related,
  };
}

/** Encodes bytes as an oprc.ValData. */
export function valData(data: Uint8Array): Uint8Array {
  return new WireWriter(data.byteLength + 8).bytes(1, data).finish();
}
