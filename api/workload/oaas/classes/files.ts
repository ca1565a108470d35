// Entries of type File. Such an entry holds the name of a blob, as a JSON string, or null. The blob
// lies in the bucket of the class, and the data pods sign the URLs that lead to it.
//
//   f1-OWNER-TIME-ENTRY-RANDOM     all parts in hexadecimal
//
// OWNER tells which collection has issued the name, TIME when, and ENTRY for which entry of which
// object. A name needs no signature: with any part changed, it names a blob that does not exist.
import { parseQuantity } from "#api/meta/index.ts";
import type { ClassBody, FileStore } from "#api/oaas/v1alpha1/index.ts";

/** How long a presigned URL can be used to begin a request. */
export const FILE_URL_SECONDS = 900;

/** How long after it was issued a name can be written to its entry. */
export const FILE_COMMIT_MS = 3_600_000;

/** The largest body that S3 takes in one PUT. */
export const FILE_BYTES_MAX = 5 * 1024 ** 3;

const DEFAULT_FILE_BYTES_MAX = 100 * 1024 ** 2;
const NANO = 1_000_000_000n;

/** Hexadecimal digits of the parts of a name. */
export const BLOB_DIGITS = { owner: 12, time: 10, entry: 32, random: 32 } as const;

const BLOB_NAME = /^f1-([0-9a-f]{12})-([0-9a-f]{10})-([0-9a-f]{32})-([0-9a-f]{32})$/;

/** The parts of a blob's name. */
export interface BlobName {
  readonly owner: string;
  /** Rounded down to seconds. */
  readonly issuedAtMs: number;
  readonly entry: string;
  readonly random: string;
}

/** Formats the name of a blob. */
export function encodeBlobName({ owner, issuedAtMs, entry, random }: BlobName): string {
  const time = Math.floor(issuedAtMs / 1000).toString(16);
  return `f1-${owner}-${time.padStart(BLOB_DIGITS.time, "0")}-${entry}-${random}`;
}

/** Parses a blob name; undefined if the text is invalid or in a newer format. */
export function parseBlobName(text: string): BlobName | undefined {
  const [, owner, time = "", entry = "", random = ""] = BLOB_NAME.exec(text) ?? [];
  if (owner === undefined) return undefined;
  return { owner, issuedAtMs: Number.parseInt(time, 16) * 1000, entry, random };
}

/** The blob name in an entry's JSON; undefined for any other value, including null. */
export function blobNameIn(json: string): string | undefined {
  const name = json.slice(1, -1);
  return json === `"${name}"` && BLOB_NAME.test(name) ? name : undefined;
}

/** All blob names that occur anywhere in the text. */
export function blobNamesIn(text: string): readonly string[] {
  return text.match(new RegExp(BLOB_NAME.source.slice(1, -1), "g")) ?? [];
}

/** The prefix of the keys of a class's blobs in the bucket. */
export function blobPrefixOf({ folder }: Pick<FileStore, "folder">, cls: string): string {
  return folder === undefined ? `${cls}/` : `${folder}/${cls}/`;
}

/** The size of the largest file; NaN if `maxSize` is no quantity. */
export function fileBytesMaxOf({ maxSize }: Pick<FileStore, "maxSize">): number {
  if (maxSize === undefined) return DEFAULT_FILE_BYTES_MAX;
  const parsed = parseQuantity(maxSize);
  return parsed === undefined ? Number.NaN : Number(parsed.nano / NANO);
}

/** The store of a class that has a File key; undefined for any other class. */
export function fileStoreOf(cls: ClassBody | undefined): FileStore | undefined {
  return cls?.keys?.some(({ type }) => type === "File") === true ? cls.files : undefined;
}
