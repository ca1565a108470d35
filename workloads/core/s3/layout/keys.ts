// The keys of the index. A letter names the kind of entry, so one scan reads one kind. Objects and
// uploads lie under their bucket's id, so a bucket whose name is reused shows nothing old.

/** The key prefix of each kind of entry. */
export const PREFIX = {
  bucket: "b/",
  gateway: "g/",
  stack: "h/",
  accessKey: "k/",
  liveBucket: "l/",
  usage: "n/",
  object: "o/",
  part: "p/",
  receipt: "r/",
  segment: "s/",
  uploadToken: "t/",
  upload: "u/",
  version: "v/",
  partOwner: "w/",
} as const;

/** The marker of an initialized index. */
export const STORE_KEY = "m/store";
/** With the passphrase, it gives the store's keys. Set before the first encrypted segment. */
export const KEY_CHECK_KEY = "m/key-check";
/**
 * This key is set while compaction finds no room for a segment. No other segment is created
 * meanwhile.
 */
export const RESERVE_WANTED_KEY = "sweeper/reserve-wanted";
/**
 * The journal sets this key while it trades its reserve volume for new ones. No segment is created
 * meanwhile, not even for compaction.
 */
export const JOURNAL_ROOM_KEY = "journal/room-wanted";
/** The latest release of a spare segment. Removing the entry is always safe. */
export const RELEASE_KEY = "m/release";

/** The number of hexadecimal digits in a bucket's id. */
export const BUCKET_ID_LENGTH = 16;
/** Hexadecimal digits in an upload's id, and in that of any other set of parts. */
export const UPLOAD_ID_LENGTH = 32;

const PART_NUMBER_LENGTH = 5;
const NAME_START = PREFIX.object.length + BUCKET_ID_LENGTH + 1;

/** The index key of a bucket's settings. */
export const bucketKey = (name: string): string => PREFIX.bucket + name;
/**
 * The key of a marker that exists as long as the bucket does and changes only with its versioning,
 * so that commits can be conditional on it.
 */
export const liveBucketKey = (bucketId: string): string => PREFIX.liveBucket + bucketId;
/** The index key of a bucket's usage. */
export const usageKey = (bucketId: string): string => PREFIX.usage + bucketId;
/** The index key of an access key's grants. */
export const accessKeyKey = (accessKeyId: string): string => PREFIX.accessKey + accessKeyId;
/** The index key of a segment's state. */
export const segmentKey = (name: string): string => PREFIX.segment + name;
/** The index key of a gateway's heartbeat. */
export const gatewayKey = (gatewayId: string): string => PREFIX.gateway + gatewayId;
/** The key prefix of a gateway's receipts. Removing a receipt is always safe. */
export const receiptPrefix = (gatewayId: string): string => `${PREFIX.receipt}${gatewayId}/`;
/** The receipt of one lane of a gateway's commits. */
export const receiptKey = (gatewayId: string, lane: number): string =>
  `${receiptPrefix(gatewayId)}${lane}`;

/** The key prefix of a bucket's objects. */
export const objectPrefix = (bucketId: string): string => `${PREFIX.object}${bucketId}/`;
/** The index key of an object. */
export const objectKey = (bucketId: string, key: string): string => objectPrefix(bucketId) + key;

/** Splits an index key from {@link objectKey} into the bucket id and the object's key. */
export function parseObjectKey(indexKey: string): { bucketId: string; key: string } {
  return {
    bucketId: indexKey.slice(PREFIX.object.length, NAME_START - 1),
    key: indexKey.slice(NAME_START),
  };
}

/** The key prefix of a bucket's open uploads. */
export const uploadPrefix = (bucketId: string): string => `${PREFIX.upload}${bucketId}/`;

/**
 * Returns the index key of an open upload. No object's key contains NUL, so uploads sort by key and
 * then by id.
 */
export function uploadKey(bucketId: string, key: string, uploadId: string): string {
  return `${uploadPrefix(bucketId)}${key}\0${uploadId}`;
}

/** The inverse of {@link uploadKey}. */
export function parseUploadKey(indexKey: string): {
  bucketId: string;
  key: string;
  uploadId: string;
} {
  return {
    bucketId: indexKey.slice(PREFIX.upload.length, NAME_START - 1),
    key: indexKey.slice(NAME_START, -UPLOAD_ID_LENGTH - 1),
    uploadId: indexKey.slice(-UPLOAD_ID_LENGTH),
  };
}

/** The token that every part of an upload rewrites. It is set and removed with the upload. */
export const uploadTokenKey = (uploadId: string): string => PREFIX.uploadToken + uploadId;

/** The key prefix of a set of parts. */
export const partPrefix = (uploadId: string): string => `${PREFIX.part}${uploadId}/`;

/** Returns the index key of a part. The keys of one set of parts sort by part number. */
export function partKey(uploadId: string, number: number): string {
  return partPrefix(uploadId) + String(number).padStart(PART_NUMBER_LENGTH, "0");
}

/** The inverse of {@link partKey}. */
export function parsePartKey(indexKey: string): { uploadId: string; number: number } {
  return {
    uploadId: indexKey.slice(PREFIX.part.length, -PART_NUMBER_LENGTH - 1),
    number: Number(indexKey.slice(-PART_NUMBER_LENGTH)),
  };
}
