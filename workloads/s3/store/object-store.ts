// The interface that the HTTP front calls. Operations on one key are linearizable across gateways.
// Client errors are returned as a `Refusal`; failures of the store are thrown as `StoreError`.
import { PlatformError } from "#api/base/index.ts";
import type {
  AccessKeyEntry,
  BucketSettings,
  ChecksumType,
  ObjectHeaders,
  ObjectTags,
  StoredChecksum,
  Versioning,
} from "#workloads/core/s3/layout/entries.ts";

/** Input past one of these limits is refused. */
export const STORE_LIMITS = {
  /** A key is 1 to this many bytes of UTF-8, without NUL. */
  keyBytes: 1024,
  /** Maximum size of one PUT or one part. */
  bodyBytes: 5 * 2 ** 30,
  /** The minimum size of every part of a completed upload except the last. */
  partBytesMin: 5 * 2 ** 20,
  parts: 10_000,
  /** The total size of the names and values of an object's stored headers. */
  headerBytes: 8192,
  /**
   * The maximum number of items in one page of a listing. A greater limit is reduced to this one.
   */
  pageItems: 1000,
} as const;

/** A request that changed nothing. `refused` is the code of S3's error. */
export interface Refusal {
  readonly refused:
    | "NoSuchBucket"
    | "NoSuchKey"
    | "NoSuchVersion"
    | "MethodNotAllowed"
    | "AccessDenied"
    | "NoSuchUpload"
    | "PreconditionFailed"
    | "InvalidArgument"
    | "KeyTooLongError"
    | "MetadataTooLarge"
    | "EntityTooLarge"
    | "EntityTooSmall"
    | "InvalidPart"
    | "InvalidPartOrder"
    | "QuotaExceeded";
  readonly message: string;
}

/**
 * - UNINITIALIZED: the index is empty and waits to be initialized or restored.
 * - UNAVAILABLE: the index or the disks do not answer, or the request lost too many races.
 * - OUTCOME_UNKNOWN: as UNAVAILABLE, but the write may have taken effect or may still do so.
 * - FULL: the disks or the index have no room.
 * - GONE: the version that was being read has been replaced or deleted, and its bytes with it.
 * - DAMAGED: no copy of a chunk can be read, or an entry cannot be decoded.
 */
export type StoreErrorCode =
  | "UNINITIALIZED"
  | "UNAVAILABLE"
  | "OUTCOME_UNKNOWN"
  | "FULL"
  | "GONE"
  | "DAMAGED";

/** A failure of the store. */
export class StoreError extends PlatformError {
  override readonly name = "StoreError";
  readonly code: StoreErrorCode;

  constructor(code: StoreErrorCode, message: string, cause?: unknown) {
    super(message, { cause, retry: { kind: code === "DAMAGED" ? "never" : "backoff" } });
    this.code = code;
  }
}

/** A bucket as `getBucket` found it. */
export interface Bucket {
  readonly name: string;
  readonly id: string;
  readonly createdMs: number;
  readonly settings: BucketSettings;
  /** It may be outdated. A write then follows the state that the bucket has at its commit. */
  readonly versioning?: Versioning | undefined;
  /** Set by the front for a caller whose writes are refused if they would destroy a version. */
  readonly protectVersions?: boolean | undefined;
}

/** The digests that the front computes from a body. The store compares ETags as text. */
export interface Digests {
  readonly etag: string;
  readonly checksum?: StoredChecksum | undefined;
}

/** The bytes of an object or a part. */
export interface Body {
  /**
   * Pieces of any length, which must not change once yielded. If it throws, the store commits
   * nothing and rethrows that error. After a refusal it may be unread or partly read.
   */
  readonly bytes: AsyncIterable<Uint8Array>;
  /** The announced length, if any. It lets the store refuse before it reads. */
  readonly sizeBytes?: number | undefined;
  /** Called once, after the last piece and before the commit. It may throw, like `bytes`. */
  readonly digests: () => Digests;
  /** Called before each attempt to commit. If it throws, the store rethrows that error. */
  readonly beforeCommit?: () => void;
}

/** Conditions of a write, checked atomically with it. Each is an ETag or `*`. */
export interface WriteConditions {
  /** Refuses with NoSuchKey if there is no object, except in a delete. */
  readonly ifMatch?: string | undefined;
  readonly ifNoneMatch?: string | undefined;
}

/** What a PUT stores besides its body, and its conditions. */
export interface PutOptions {
  readonly headers: ObjectHeaders;
  readonly tags?: ObjectTags | undefined;
  readonly conditions?: WriteConditions | undefined;
}

/** One version of an object. */
export interface ObjectInfo extends Digests {
  readonly key: string;
  /** Absent in a plain listing, and for an object from before versioning. */
  readonly versionId?: string | undefined;
  readonly sizeBytes: number;
  readonly modifiedMs: number;
  readonly headers: ObjectHeaders;
  readonly tags?: ObjectTags | undefined;
}

/** An object or a delete marker in a listing of versions. */
export interface VersionInfo {
  readonly key: string;
  readonly versionId: string;
  readonly isLatest: boolean;
  readonly modifiedMs: number;
  /** Absent for a delete marker. */
  readonly object?: ObjectInfo | undefined;
}

/** What a delete names. With `versionId` it removes that version for good. */
export interface Deletion {
  readonly key: string;
  readonly versionId?: string | undefined;
  readonly ifMatch?: string | undefined;
}

/** The delete marker that a delete has added, or the version that it has removed. */
export interface Deleted {
  readonly versionId: string;
  readonly isMarker: boolean;
}

/** A version that can be read. It holds no resources. */
export interface OpenObject {
  readonly info: ObjectInfo;
  /** Distinguishes the bytes of this version from those of all other versions. */
  readonly version: string;
  /** The parts in order, or undefined if the object was not made by a multipart upload. */
  parts(): readonly { readonly number: number; readonly sizeBytes: number }[] | undefined;
  /** This version's bytes from `start` up to, not including, `end`; both are within its size. */
  read(start: number, end: number): AsyncIterable<Uint8Array>;
}

/** A request for a page of keys. An empty string means that the field is not set. */
export interface ListRequest {
  readonly prefix: string;
  readonly delimiter: string;
  /** Lists only the keys and common prefixes that sort after this text. */
  readonly after: string;
  /** The maximum number of items and common prefixes together. It may be 0. */
  readonly limit: number;
}

/** A page of a listing, in the order of UTF-8 bytes. */
export interface Listing<Item> {
  readonly items: readonly Item[];
  readonly prefixes: readonly string[];
  /**
   * The position of the next page, if there is one: the last key or prefix, and the id if that is
   * an upload or a version.
   */
  readonly next?:
    | {
        readonly after: string;
        readonly uploadId?: string | undefined;
        readonly versionId?: string | undefined;
      }
    | undefined;
}

/** Identifies a multipart upload. */
export interface UploadRef {
  readonly key: string;
  readonly uploadId: string;
}

/** The settings that are fixed when an upload starts. */
export interface UploadSettings {
  readonly headers: ObjectHeaders;
  readonly tags?: ObjectTags | undefined;
  readonly checksum?: { readonly algorithm: string; readonly type: ChecksumType } | undefined;
}

/** An open upload. */
export interface UploadInfo extends UploadRef, UploadSettings {
  readonly createdMs: number;
}

/** A part of an open upload. */
export interface PartInfo extends Digests {
  readonly number: number;
  readonly sizeBytes: number;
  readonly modifiedMs: number;
}

/** A request to complete a multipart upload. */
export interface CompleteRequest {
  /** The parts, in ascending order of their numbers. */
  readonly parts: readonly { readonly number: number; readonly etag: string }[];
  readonly conditions?: WriteConditions | undefined;
  /**
   * The object's digests, from exactly the parts that it will consist of. It is called again if a
   * part changes meanwhile. If it throws, the store commits nothing and rethrows that error.
   */
  readonly finish: (parts: readonly PartInfo[], upload: UploadInfo) => Digests;
}

/** The objects of a store. Every method may throw {@link StoreError}. */
export interface ObjectStore {
  /** Whether the bytes of objects are encrypted on the disks. */
  isEncrypted(): boolean;
  /** Sees a revocation after at most `lookupTtlMs`, and a new key at once. */
  getKey(accessKeyId: string): Promise<AccessKeyEntry | undefined>;
  /**
   * Sees changes as quickly as {@link getKey}. A write to a bucket that is deleted meanwhile is
   * refused.
   */
  getBucket(name: string): Promise<Bucket | undefined>;

  /** Resolves when the chunks are durable and the index has committed. */
  put(bucket: Bucket, key: string, body: Body, options: PutOptions): Promise<ObjectInfo | Refusal>;
  /** The current object or the one with this id, for GET, HEAD and the source of a copy. */
  open(bucket: Bucket, key: string, versionId?: string): Promise<OpenObject | undefined>;
  /** The delete marker that is current or has this id, which explains why `open` found nothing. */
  findMarker(bucket: Bucket, key: string, versionId?: string): Promise<VersionInfo | undefined>;
  /**
   * A copy onto itself: new headers and a new time, the same bytes. If `source` has been replaced
   * or deleted meanwhile, the copy counts as having happened just before that. Without `tags`, the
   * object keeps its own. Throws UNAVAILABLE if the bucket has versioning, which needs a `put`.
   */
  replaceHeaders(
    bucket: Bucket,
    source: OpenObject,
    headers: ObjectHeaders,
    conditions?: WriteConditions,
    tags?: ObjectTags,
  ): Promise<ObjectInfo | Refusal>;
  /** Replaces the tags of the current object or of the one with this id, and keeps its time. */
  replaceTags(
    bucket: Bucket,
    key: string,
    tags: ObjectTags,
    versionId?: string,
  ): Promise<ObjectInfo | Refusal>;
  /**
   * Deleting an absent key or version succeeds, also with `ifMatch`. It works on full disks. A full
   * index refuses a delete that adds a marker or makes another version current.
   */
  delete(
    bucket: Bucket,
    key: string,
    conditions?: WriteConditions,
    versionId?: string,
  ): Promise<Deleted | Refusal | undefined>;
  /** One result for each key, in order. The keys are not deleted at one instant. */
  deleteMany(
    bucket: Bucket,
    keys: readonly Deletion[],
  ): Promise<readonly (Deleted | Refusal | undefined)[]>;
  /**
   * Lists versions by key, then newest first. With `afterVersionId`, older versions of the key
   * `after` are included. The pages contain once every version that existed throughout.
   */
  listVersions(
    bucket: Bucket,
    request: ListRequest,
    afterVersionId?: string,
  ): Promise<Listing<VersionInfo>>;
  /** Lists objects. The pages contain once every key that existed throughout the listing. */
  list(bucket: Bucket, request: ListRequest): Promise<Listing<ObjectInfo>>;

  createUpload(
    bucket: Bucket,
    key: string,
    settings: UploadSettings,
  ): Promise<UploadInfo | Refusal>;
  getUpload(bucket: Bucket, upload: UploadRef): Promise<UploadInfo | undefined>;
  /** Replaces a part of the same number. */
  putPart(
    bucket: Bucket,
    upload: UploadRef,
    number: number,
    body: Body,
  ): Promise<PartInfo | Refusal>;
  /** Completes an upload. A repeated call succeeds as long as the object that it created exists. */
  complete(
    bucket: Bucket,
    upload: UploadRef,
    request: CompleteRequest,
  ): Promise<ObjectInfo | Refusal>;
  abort(bucket: Bucket, upload: UploadRef): Promise<Refusal | undefined>;
  /** The parts with numbers above `after`. */
  listParts(
    bucket: Bucket,
    upload: UploadRef,
    page: { readonly after: number; readonly limit: number },
  ): Promise<
    | { readonly upload: UploadInfo; readonly parts: readonly PartInfo[]; readonly more: boolean }
    | Refusal
  >;
  /**
   * Lists uploads by key, then by age. With `afterUploadId`, later uploads of the key `after` are
   * included.
   */
  listUploads(
    bucket: Bucket,
    request: ListRequest,
    afterUploadId?: string,
  ): Promise<Listing<UploadInfo>>;
}
