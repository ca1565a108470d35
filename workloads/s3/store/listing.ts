// Listings of objects and of uploads. A page continues after the last key that it saw, so no key
// that exists throughout is missed or repeated. The keys under a common prefix are skipped in the
// index, so a listing costs about as much as it returns.
import { cutUtf8 } from "#api/base/index.ts";
import {
  OBJECT,
  objectPrefix,
  parseUploadKey,
  UPLOAD,
  uploadPrefix,
} from "#workloads/core/s3/layout/entries.ts";

import type { Index, IndexEntry } from "../index/port.ts";
import { STORE_LIMITS } from "./object-store.ts";
import type { Bucket, Listing, ListRequest, ObjectInfo, UploadInfo } from "./object-store.ts";
import { infoOf } from "./reads.ts";
import { keyRefusal } from "./refusals.ts";

/** The source of a listing: one kind of entry in one bucket. */
interface Source<Item> {
  /** The prefix that precedes the object's key in the index. */
  readonly base: string;
  /** The suffix that follows the request's `after` in the index. */
  readonly afterSuffix: string;
  readonly markerOf: (indexKey: string) => NonNullable<Listing<Item>["next"]>;
  readonly itemOf: (key: string, entry: IndexEntry) => Item;
}

const LAST_CHARACTER = "\u{10FFFF}";
/** Longer than any key, so cutting a marker here does not change which keys are above it. */
const AFTER_BYTES_MAX = STORE_LIMITS.keyBytes + 8;
const UPLOAD_MARKER_BYTES_MAX = 64;
/** With a delimiter, the first scan has this many entries. Later ones adapt to its yield. */
const FIRST_SCAN_ENTRIES = 128;
const SCAN_GROWTH = 8;

/** See `ObjectStore.list`. */
export function listObjects(
  index: Index,
  bucket: Bucket,
  request: ListRequest,
): Promise<Listing<ObjectInfo>> {
  const base = objectPrefix(bucket.id);
  return listPage(index, request, {
    base,
    afterSuffix: "",
    markerOf: (indexKey) => ({ after: indexKey.slice(base.length) }),
    itemOf: (key, { value }) => infoOf(key, OBJECT.decode(value)),
  });
}

/** See `ObjectStore.listUploads`. */
export function listUploads(
  index: Index,
  bucket: Bucket,
  request: ListRequest,
  afterUploadId = "",
): Promise<Listing<UploadInfo>> {
  const id = cutUtf8(afterUploadId.toWellFormed(), UPLOAD_MARKER_BYTES_MAX);
  return listPage(index, request, {
    base: uploadPrefix(bucket.id),
    afterSuffix: `\0${id === "" ? LAST_CHARACTER : id}`,
    markerOf: (indexKey) => {
      const { key, uploadId } = parseUploadKey(indexKey);
      return { after: key, uploadId };
    },
    itemOf: (key, entry) => {
      const { createdMs, headers, checksum } = UPLOAD.decode(entry.value);
      return { key, uploadId: parseUploadKey(entry.key).uploadId, createdMs, headers, checksum };
    },
  });
}

async function listPage<Item>(
  index: Index,
  request: ListRequest,
  { base, afterSuffix, markerOf, itemOf }: Source<Item>,
): Promise<Listing<Item>> {
  const { prefix, delimiter } = request;
  const [items, prefixes]: [Item[], string[]] = [[], []];
  let left = Math.min(request.limit, STORE_LIMITS.pageItems);
  if (left <= 0 || (prefix !== "" && keyRefusal(prefix) !== undefined)) return { items, prefixes };
  let after = base + cutUtf8(request.after.toWellFormed(), AFTER_BYTES_MAX) + afterSuffix;
  let last: Listing<Item>["next"];
  let wanted = delimiter === "" ? Infinity : FIRST_SCAN_ENTRIES;
  for (;;) {
    const limit = Math.min(wanted, left + 1);
    const { entries, more } = await index.scan({ prefix: base + prefix, after, limit });
    const leftBefore = left;
    for (const entry of entries) {
      const marker = markerOf(entry.key);
      const common = commonPrefixOf(marker.after, request);
      after = common === undefined ? entry.key : pastPrefix(base + common, entry.key);
      if (common !== undefined && (last?.after ?? request.after).startsWith(common)) continue;
      if (left === 0) return { items, prefixes, next: last };
      if (common === undefined) items.push(itemOf(marker.after, entry));
      else prefixes.push(common);
      last = common === undefined ? marker : { after: common };
      left -= 1;
    }
    if (!more) return { items, prefixes };
    if (delimiter !== "") wanted = SCAN_GROWTH * Math.max(leftBefore - left, 1);
  }
}

function commonPrefixOf(key: string, { prefix, delimiter }: ListRequest): string | undefined {
  const at = delimiter === "" ? -1 : key.indexOf(delimiter, prefix.length);
  return at < 0 ? undefined : key.slice(0, at + delimiter.length);
}

/** Where to continue after `key` to skip all, or nearly all, other keys with its prefix. */
function pastPrefix(prefix: string, key: string): string {
  const end = prefix + LAST_CHARACTER;
  return key.startsWith(end) ? key : end;
}
