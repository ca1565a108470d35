// The served fields of the three S3 kinds. Any other set field is refused as Unsupported.

/** The supported fields of S3Store, relative to spec and sorted. */
export const STORE_SERVED: readonly string[] = [
  "allowPublicReads",
  "allowedNamespaces",
  "domains",
  "index",
  "passphraseChange",
  "policy",
  "reclaimDelaySeconds",
  "replicas",
  "resources",
  "tls",
];

/** Served fields of S3Bucket. */
export const BUCKET_SERVED: readonly string[] = [
  "cors",
  "damagePage",
  "deletionPolicy",
  "expiryDays",
  "noncurrentExpiryDays",
  "publicPrefixes",
  "quota",
  "store",
  "versioning",
];

/** Served fields of S3Key. */
export const KEY_SERVED: readonly string[] = ["buckets", "protectVersions", "store"];
