// Listings of objects, versions and uploads. A page continues after the last key that it saw, so no
// key that exists throughout is missed or repeated. The keys under a common prefix are skipped in the
// index, so a listing costs about as much as it returns.
import { cutUtf8 } from "#api/base/index.ts";
import {
  NULL_VERSION,
  nullVersionOf,
  OBJECT,
  objectPrefix,
  oldestSlot,
  parseObjectKey,
  parseUploadKey,
  parseVersionKey,
  UPLOAD,
  uploadPrefix,
  VERSION,
  versionKey,
  versionPrefix,
} from "#workloads/core/s3/layout/entries.ts";

import type { Index, IndexEntry, IndexPage, IndexScan } from "../index/port.ts";
import { STORE_LIMITS } from "./object-store.ts";
import type {
  Bucket,
  Listing,
  ListRequest,
  ObjectInfo,
  UploadInfo,
  VersionInfo,
} from "./object-store.ts";
import { infoOf, versionInfoOf } from "./reads.ts";
import { keyRefusal } from "./refusals.ts";
import { readNullSlot } from "./versions.ts";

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

/** See `ObjectStore.listVersions`. The position of a page names a slot, also for a null version. */
export async function listVersions(
  index: Index,
  { id: bucketId }: Bucket,
  request: ListRequest,
  afterVersionId?: string,
): Promise<Listing<VersionInfo>> {
  let slot = keyRefusal(request.after) === undefined ? afterVersionId : undefined;
  if (slot === NULL_VERSION) slot = await readNullSlot(index, { bucketId, key: request.after });
  return listPage({ scan: (scan) => scanVersions(index, bucketId, scan) }, request, {
    base: versionPrefix(bucketId),
    afterSuffix: `\0${slot ?? LAST_CHARACTER}`,
    markerOf: (indexKey) => {
      const { key: after, slot: versionId } = parseVersionKey(indexKey);
      return { after, versionId };
    },
    itemOf: (key, entry) =>
      versionInfoOf(key, parseVersionKey(entry.key).slot, VERSION.decode(entry.value)),
  });
}

/**
 * Scans versions as if the objects from before versioning had moved among them. Objects are read
 * first, so one that moves meanwhile is not missed.
 */
async function scanVersions(index: Index, bucketId: string, scan: IndexScan): Promise<IndexPage> {
  const { prefix, limit } = scan;
  const inObjects = (key: string): string =>
    objectPrefix(bucketId) + (key.slice(versionPrefix(bucketId).length).split("\0")[0] ?? "");
  for (let { after = "" } = scan; ;) {
    const objects = await index.scan({ prefix: inObjects(prefix), after: inObjects(after), limit });
    const versions = await index.scan({ prefix, after, limit });
    const moved = new Set(versions.entries.map(({ key }) => inObjects(key)));
    const plain = objects.entries.flatMap(({ key, value }) => {
      const object = moved.has(key) ? undefined : OBJECT.decode(value);
      if (object === undefined || object.slot !== undefined) return [];
      const slotKey = versionKey(bucketId, parseObjectKey(key).key, oldestSlot(object));
      return { key: slotKey, value: VERSION.encode(nullVersionOf(object)) };
    });
    // The page ends where the first of the two scans has ended.
    const lastObject = parseObjectKey(objects.entries.at(-1)?.key ?? "").key;
    const [end] = [
      ...(objects.more ? [versionKey(bucketId, lastObject, LAST_CHARACTER)] : []),
      ...(versions.more ? versions.entries.slice(-1).map(({ key }) => key) : []),
    ].sort(compareKeys);
    const entries = [...plain, ...versions.entries]
      .filter(({ key }) => end === undefined || compareKeys(key, end) <= 0)
      .sort((a, b) => compareKeys(a.key, b.key));
    if (end === undefined || entries.length > 0) return { entries, more: end !== undefined };
    after = end;
  }
}

function compareKeys(a: string, b: string): number {
  return Buffer.compare(Buffer.from(a), Buffer.from(b));
}

async function listPage<Item>(
  index: Pick<Index, "scan">,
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
