// S3Bucket: a bucket of an S3Store, owned by one namespace.

import type {
  DnsLabel,
  Int32,
  Int64,
  KubeResource,
  Quantity,
  StatusBase,
  Time,
} from "../../meta/index.ts";

import type { S3UsageStatus } from "./s3-store.ts";

/**
 * A bucket with the name of this object. Within a store, the first namespace that asks for a name
 * owns it until the bucket's data is deleted.
 *
 * @crd {
 *   group: "rawstor.io",
 *   version: "v1alpha1",
 *   plural: "s3buckets",
 *   singular: "s3bucket",
 *   categories: ["rawstor"],
 *   scope: "Namespaced",
 * }
 * @printcolumns [
 *   {name: "Store", type: "string", jsonPath: ".spec.store"},
 *   {name: "Ready", condition: "Ready"},
 *   {name: "Reason", condition: "Ready", field: "reason"},
 *   {name: "Objects", type: "integer", jsonPath: ".status.usage.objects"},
 *   {name: "Size", type: "string", jsonPath: ".status.usage.size"},
 *   {name: "Scanned", type: "date", jsonPath: ".status.lastScanAt"},
 *   {name: "Endpoint", type: "string", jsonPath: ".status.endpoint", priority: 1},
 *   {name: "Message", condition: "Ready", field: "message", priority: 1},
 *   {name: "Age", type: "date", jsonPath: ".metadata.creationTimestamp"}
 * ]
 * @x-kubernetes-validations [
 *   {
 *     rule: "self.metadata.name.size() >= 3 && self.metadata.name.size() <= 63",
 *     message: "metadata.name: the name of a bucket has 3 to 63 characters",
 *   },
 *   {
 *     rule: "!self.metadata.name.matches('^[0-9]+([.][0-9]+){3}$')",
 *     message: "metadata.name: the name of a bucket must not look like an IP address",
 *   },
 * ]
 * @immutable [
 *   {
 *     field: "spec.store", once: "status.id",
 *     mend: "copy the objects into a bucket of the other store",
 *   },
 * ]
 */
export interface S3Bucket extends KubeResource<S3BucketSpec, S3BucketStatus> {
  readonly apiVersion: "rawstor.io/v1alpha1";
  readonly kind: "S3Bucket";
}

/**
 * Store and settings of a bucket.
 */
export interface S3BucketSpec {
  /** Name of the S3Store. Immutable once status.id is set. */
  readonly store: DnsLabel;
  /**
   * Which web pages may call the bucket. The first matching rule applies. Default: none may.
   *
   * @maxItems 16
   * @x-kubernetes-list-type atomic
   */
  readonly cors?: readonly S3CorsRule[];
  /**
   * Objects whose keys begin with one of these can be read without a signature, if the S3Store
   * has allowPublicReads. Nothing can be listed or written that way. Default: none.
   *
   * @maxItems 16
   * @x-kubernetes-list-type set
   */
  readonly publicPrefixes?: readonly S3KeyPrefix[];
  /**
   * Uploads are refused once the objects, with all their versions, are this large. Usage comes from
   * the store's hourly scan, so the bucket can grow beyond it in between. Default: no limit.
   */
  readonly quota?: Quantity;
  /**
   * Objects are deleted this many days after they were written; with versioning, they get a delete
   * marker. Default: never.
   *
   * @minimum 1
   * @maximum 36500
   */
  readonly expiryDays?: Int32;
  /**
   * Enabled: a write or delete keeps the previous object as a version. Suspended: it replaces the
   * version null and keeps the others. Without the field, the bucket keeps the state that it has.
   * Once a bucket has had versioning, its store cannot return to a release without it. Default:
   * off.
   */
  readonly versioning?: S3Versioning;
  /**
   * A version is deleted for good this many days after it was replaced or deleted, and a delete
   * marker of that age once it hides no version. Needs versioning. Default: never.
   *
   * @minimum 1
   * @maximum 36500
   */
  readonly noncurrentExpiryDays?: Int32;
  /**
   * Retain: when this object is deleted, the bucket stays with its objects and settings, for a
   * later S3Bucket of this name and namespace. Delete: all objects are deleted; if the store is
   * down or gone, once it is back. Default Retain.
   */
  readonly deletionPolicy?: "Retain" | "Delete";
  /**
   * The page of damaged objects that `status.damage` shows; beyond the end, the last. Default 1.
   *
   * @minimum 1
   */
  readonly damagePage?: Int32;
}

/** The versioning of a bucket, as in S3. */
export type S3Versioning = "Enabled" | "Suspended";

/**
 * The beginning of object keys, such as images/. The empty string matches every key.
 *
 * @maxLength 1024
 */
export type S3KeyPrefix = string;

/** A rule of CORS, as in S3. */
export interface S3CorsRule {
  /**
   * Origins such as https://shop.example.com, each with at most one wildcard *.
   *
   * @minItems 1
   * @maxItems 16
   * @x-kubernetes-list-type set
   */
  readonly allowedOrigins: readonly S3CorsText[];
  /**
   * Methods that they may use.
   *
   * @minItems 1
   * @maxItems 5
   * @x-kubernetes-list-type set
   */
  readonly allowedMethods: readonly S3CorsMethod[];
  /**
   * Request headers that they may send, each with at most one wildcard *.
   *
   * @maxItems 16
   * @x-kubernetes-list-type set
   */
  readonly allowedHeaders?: readonly S3CorsText[];
  /**
   * Response headers that they may read, such as ETag.
   *
   * @maxItems 16
   * @x-kubernetes-list-type set
   */
  readonly exposeHeaders?: readonly S3CorsText[];
  /**
   * How long a browser may cache the answer to a preflight request.
   *
   * @maximum 86400
   */
  readonly maxAgeSeconds?: Int32;
}

/**
 * A method of HTTP.
 *
 * @anyCase
 */
export type S3CorsMethod = "GET" | "HEAD" | "PUT" | "POST" | "DELETE";

/**
 * An origin or the name of a header, with at most one wildcard.
 *
 * @pattern ^[-A-Za-z0-9_.:/\[\]]*\*?[-A-Za-z0-9_.:/\[\]]*$
 * @minLength 1
 * @maxLength 256
 */
export type S3CorsText = string;

/** Observed state. Conditions: Ready, Redundant. */
export interface S3BucketStatus extends StatusBase {
  /**
   * Address of the store inside the cluster.
   *
   * @maxLength 256
   */
  readonly endpoint?: string;
  /**
   * Tells this bucket from earlier ones of the same name.
   *
   * @maxLength 64
   */
  readonly id?: string;
  /** The versioning that the store applies; absent if the bucket has never had any. */
  readonly versioning?: S3Versioning;
  /** Its current objects at the store's last scan. The bytes include old versions. */
  readonly usage?: S3UsageStatus;
  /** Its old versions and delete markers at that scan; absent if there were none. */
  readonly noncurrent?: S3UsageStatus;
  /** When that scan began. `usage` may lack all later changes. */
  readonly lastScanAt?: Time;
  /** Its objects that cannot be read; absent if none is known. */
  readonly damage?: S3BucketDamage;
}

/** The objects of a bucket that cannot be read, in the order of their keys. */
export interface S3BucketDamage {
  /** Their number. */
  readonly objects: Int64;
  /** When the search for them began. An object that was replaced since may be sound. */
  readonly checkedAt?: Time;
  /** The page in `items`, which `spec.damagePage` chooses. */
  readonly page: Int32;
  /** Number of pages. */
  readonly pages: Int32;
  /**
   * The objects of that page.
   *
   * @maxItems 500
   * @x-kubernetes-list-type atomic
   */
  readonly items: readonly S3DamagedObject[];
}

/** An object that cannot be read as a whole. */
export interface S3DamagedObject {
  /**
   * Its key.
   *
   * @maxLength 1024
   */
  readonly key: string;
  /**
   * Its version; absent for an object from before versioning. Versions are listed after those.
   *
   * @maxLength 64
   */
  readonly versionId?: string;
  /**
   * Corrupt: some bytes are damaged in every current copy. Missing: a segment does not exist.
   * Unavailable: targets are down, and the object returns with them.
   */
  readonly cause: "Corrupt" | "Missing" | "Unavailable";
}
