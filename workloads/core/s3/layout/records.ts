// The entries that describe the store itself: marker, buckets, keys, segments and gateways. They
// are few, so their fields are stored by name, and a new optional field needs no new version.
import { type Codec, plainCodec, VERSIONS_FORMAT } from "./codec.ts";

/** Marks an index as initialized. Only a recovery and the first use of versioning change it. */
export interface StoreEntry {
  readonly id: string;
  readonly createdMs: number;
  /** Makes the marker differ from that of the lost index, which fences the work begun there. */
  readonly recoveredMs?: number;
  /**
   * Set with the first bucket that has versioning, and never reset. The marker then has a format
   * that ends the leases of older releases, and keeps them from taking new ones.
   */
  readonly hasVersions?: true;
}

/** A rule for cross-origin requests. The store does not interpret it. */
export interface StoredCorsRule {
  readonly allowedOrigins: readonly string[];
  readonly allowedMethods: readonly string[];
  readonly allowedHeaders: readonly string[];
  readonly exposeHeaders: readonly string[];
  readonly maxAgeSeconds?: number;
}

/** Enabled: a write adds a version. Suspended: it replaces only the null version. */
export type Versioning = "Enabled" | "Suspended";

/** The settings that the owner of a bucket chooses. */
export interface BucketSettings {
  /** The namespace that owns the name. */
  readonly owner: string;
  readonly cors: readonly StoredCorsRule[];
  readonly quotaBytes?: number;
  /** Objects are removed this many days after their last change. */
  readonly expiryDays?: number;
  /** If it is absent, the bucket keeps the state that it has. */
  readonly versioning?: Versioning;
  /** Versions are removed this many days after they stopped being current, as are lone markers. */
  readonly noncurrentExpiryDays?: number;
  /** Objects whose keys begin with one of these can be read without a signature. */
  readonly publicPrefixes?: readonly string[];
}

/**
 * A bucket. It is set and removed together with its `liveBucketKey`; see {@link liveValue}.
 * Objects, uploads, parts and usage of an id without that entry are garbage.
 */
export interface BucketEntry {
  readonly id: string;
  readonly createdMs: number;
  readonly settings: BucketSettings;
  /** The last `settings.versioning` that was given. A bucket never returns to having none. */
  readonly versioning?: Versioning | undefined;
}

/** A key's access to one bucket. It does not apply to a later bucket of the same name. */
export interface StoredGrant {
  readonly bucket: string;
  readonly bucketId: string;
  readonly access: "Read" | "ReadWrite";
}

/** The owner and the grants of an access key. */
export interface AccessKeyEntry {
  readonly owner: string;
  readonly grants: readonly StoredGrant[];
  /** Whether the key is denied everything that destroys a version. */
  readonly protectVersions?: boolean;
}

/**
 * The index entry of a segment. It is `creating` from before its volume exists, `open` once its id
 * is known, and `sealed` when no new commit may refer to it. Commits are conditional on the exact
 * value of the open entry, so any change of that entry seals the segment. It is `removing` before
 * it is destroyed.
 */
export interface SegmentEntry {
  readonly state: "creating" | "open" | "sealed" | "removing";
  /**
   * The gateway that created the segment. That gateway's heartbeat was stored before this entry.
   */
  readonly gateway: string;
  readonly sizeBytes: number;
  readonly createdMs: number;
  /** The id of the segment's volume; absent if the segment was never open. */
  readonly id?: string | undefined;
  /** Set on an open segment until its gateway claims it, which precedes the first append. */
  readonly spare?: true;
  readonly sealedMs?: number | undefined;
  /** The end time of the first complete scan that began after sealing and found no reference. */
  readonly unreferencedMs?: number | undefined;
}

/** The release of a spare. Its room is on its way until new segments have taken it. */
export interface ReleaseEntry {
  readonly segment: string;
  /** The size of all segments before the release. */
  readonly segmentBytes: number;
}

/** A gateway's heartbeat. A gateway that finds its heartbeat removed continues under a new id. */
export interface GatewayEntry {
  /** Grows with every heartbeat, so silence can be observed without comparing clocks. */
  readonly beat: number;
  /**
   * The segments that the gateway holds. A name is added in the batch that records the segment, so
   * any other segment of this gateway has been abandoned.
   */
  readonly segments: readonly string[];
  /** Set if the gateway last found no room for a segment, which asks the sweeper for a scan. */
  readonly short: boolean;
  /** The gateway's clock at this heartbeat. Nothing expires before all gateways' clocks agree. */
  readonly sentMs?: number | undefined;
  /** Why the gateway can take no upload; absent if it can. */
  readonly writeProblem?: string | undefined;
  /** True if its last probe reached a target. */
  readonly reachesTarget?: true | undefined;
  /** The `spec.passphraseChange` with which the gateway was started. */
  readonly passphraseChange?: string | undefined;
  /** The newest format that the gateway reads; absent if that is 1. */
  readonly format?: number;
}

/** The usage of a bucket during the sweeper's last scan. */
export interface UsageEntry {
  /** The current objects, and the size of all versions. */
  readonly objects: number;
  readonly bytes: number;
  /** The versions and delete markers besides the current objects, and their share of `bytes`. */
  readonly noncurrent?: { readonly objects: number; readonly bytes: number } | undefined;
  /** The total size of the parts of the bucket's open uploads. */
  readonly uploadBytes: number;
  /** When the scan began. For the quota, a gateway adds the bytes that it has written since. */
  readonly scannedMs: number;
}

/** The codec of the value under `STORE_KEY`. */
export const STORE: Codec<StoreEntry> = plainCodec("store", ({ hasVersions }) =>
  hasVersions ? VERSIONS_FORMAT : 1,
);
/** The codec of the value under `bucketKey`. */
export const BUCKET: Codec<BucketEntry> = plainCodec("bucket", ({ versioning }) =>
  versioning === undefined ? 1 : VERSIONS_FORMAT,
);
/** The codec of the value under `accessKeyKey`. */
export const ACCESS_KEY: Codec<AccessKeyEntry> = plainCodec("key");
/** The codec of the value under `segmentKey`. */
export const SEGMENT: Codec<SegmentEntry> = plainCodec("segment");
/** The codec of the value under `RELEASE_KEY`. */
export const RELEASE: Codec<ReleaseEntry> = plainCodec("release");
/** The codec of the value under `gatewayKey`. */
export const GATEWAY: Codec<GatewayEntry> = plainCodec("gateway");
/** The codec of the value under `usageKey`. */
export const USAGE: Codec<UsageEntry> = plainCodec("usage");
/** The value under `uploadTokenKey` and of a receipt: random text. */
export const TOKEN: Codec<string> = plainCodec("token");
/** The value under `liveBucketKey` of a bucket without versioning. */
export const LIVE: Uint8Array = TOKEN.encode("live");

/** The value under `liveBucketKey`. No write that was planned for another state can commit. */
export function liveValue(versioning: Versioning | undefined): Uint8Array {
  return versioning === undefined ? LIVE : TOKEN.encode(versioning);
}

/** The inverse of {@link liveValue}. */
export function versioningOf(live: Uint8Array): Versioning | undefined {
  const text = TOKEN.decode(live);
  return text === "Enabled" || text === "Suspended" ? text : undefined;
}

/** The entry of a segment after sealing. */
export function sealedSegment(segment: SegmentEntry, nowMs: number): SegmentEntry {
  const { gateway, sizeBytes, createdMs, id } = segment;
  return { state: "sealed", gateway, sizeBytes, createdMs, id, sealedMs: nowMs };
}
