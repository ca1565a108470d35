// The entries of a bucket with versioning. Each version has an entry of its own, whose key never
// changes. The entry under `objectKey` is then only a summary of the current object, and is absent
// behind a delete marker, so reads and plain listings never meet old versions.
import { type Codec, packedCodec, plainCodec, VERSIONS_FORMAT } from "./codec.ts";
import { parseObjectKey, PREFIX } from "./keys.ts";
import { type ObjectEntry, type PackedObject, packObject, unpackObject } from "./objects.ts";

/** The id of the version that a write makes while versioning is off or suspended. */
export const NULL_VERSION = "null";

/** An object or a delete marker. */
export interface VersionEntry {
  /** Whether its id is {@link NULL_VERSION}. The id of any other version is its slot. */
  readonly isNull: boolean;
  readonly modifiedMs: number;
  /** When it stopped being current. Absent exactly in the newest version of a key. */
  readonly replacedMs?: number | undefined;
  /** Absent in a delete marker. */
  readonly object?: ObjectEntry | undefined;
}

/**
 * Exists while a key has entries of versions. It changes with the newest of them, so a commit that
 * is conditional on it knows that no version was added.
 */
export interface StackEntry {
  /** The slot of the newest version. */
  readonly top: string;
  /** The slot of the last null version, which may have been deleted since. */
  readonly nullSlot?: string | undefined;
}

type PackedVersion = readonly [
  isNull: boolean,
  modifiedMs: number,
  replacedMs: number | null,
  object: PackedObject | null,
];

/** The codec of the value under {@link versionKey}. */
export const VERSION: Codec<VersionEntry> = packedCodec<VersionEntry, PackedVersion>(
  "version",
  ({ isNull, modifiedMs, replacedMs, object }) => [
    isNull,
    modifiedMs,
    replacedMs ?? null,
    object === undefined ? null : packObject(object),
  ],
  ([isNull, modifiedMs, replacedMs, object]) => ({
    isNull,
    modifiedMs,
    replacedMs: replacedMs ?? undefined,
    object: object === null ? undefined : unpackObject(object),
  }),
  () => VERSIONS_FORMAT,
);

/** The codec of the value under {@link stackKey}. */
export const STACK: Codec<StackEntry> = plainCodec("stack", () => VERSIONS_FORMAT);
/** The value under {@link partOwnerKey}: the slot of the version that consists of the parts. */
export const PART_OWNER: Codec<string> = plainCodec("part owner", () => VERSIONS_FORMAT);

const RANK_LENGTH = 12;
const OLDEST_RANK = "f".repeat(RANK_LENGTH);
const SLOT = /^[0-9a-f]{28}$/u;

/**
 * A slot orders the versions of a key, newest first, without a clock: it has a rank that counts
 * down, and 16 random digits, so that the id of a deleted version never returns.
 */
export function slotAbove(top: string | undefined, random: string): string {
  const rank = parseInt((top ?? OLDEST_RANK).slice(0, RANK_LENGTH), 16) - 1;
  return rank.toString(16).padStart(RANK_LENGTH, "0") + random;
}

/** The slot to which an object from before versioning moves when it stops being current. */
export const oldestSlot = ({ version }: ObjectEntry): string => OLDEST_RANK + version;

/** An object from before versioning, as the null version that it is. */
export function nullVersionOf(object: ObjectEntry): VersionEntry {
  return { isNull: true, modifiedMs: object.modifiedMs, object };
}

/** Whether a version can have this id. */
export const isVersionId = (id: string): boolean => id === NULL_VERSION || SLOT.test(id);

/** The id that clients know a version by. */
export const versionIdOf = (slot: string, { isNull }: VersionEntry): string =>
  isNull ? NULL_VERSION : slot;

/** The key prefix of a bucket's versions. */
export const versionPrefix = (bucketId: string): string => `${PREFIX.version}${bucketId}/`;

/** The index key of a version. With an empty slot, it is the prefix of the key's versions. */
export function versionKey(bucketId: string, key: string, slot: string): string {
  return `${versionPrefix(bucketId)}${key}\0${slot}`;
}

/** The inverse of {@link versionKey}. */
export function parseVersionKey(indexKey: string): { bucketId: string; key: string; slot: string } {
  const end = indexKey.lastIndexOf("\0");
  const { bucketId, key } = parseObjectKey(indexKey.slice(0, end));
  return { bucketId, key, slot: indexKey.slice(end + 1) };
}

/** The index key of a {@link StackEntry}. `parseObjectKey` splits it. */
export const stackKey = (bucketId: string, key: string): string =>
  `${PREFIX.stack}${bucketId}/${key}`;

/** Leads from a set of parts to its version. It is set and removed with that version. */
export const partOwnerKey = (uploadId: string): string => PREFIX.partOwner + uploadId;
