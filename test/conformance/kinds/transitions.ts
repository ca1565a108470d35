// Immutable fields: for each, the base document, two values, and whether unset means one of them.

/** The status from which on the fields of these kinds are held. */
export const ALLOCATED: Readonly<Record<string, object>> = {
  OstTarget: { incarnation: "first" },
  RawstorVolume: { volumeId: "first", sizeBytes: 2 ** 30 },
  S3Bucket: { id: "first" },
  S3Store: { endpoint: "first" },
};

/** One immutable field. */
export interface HeldField {
  readonly kind:
    | "Environment"
    | "ClassRuntime"
    | "OdgmCollection"
    | "OstTarget"
    | "RawstorVolume"
    | "S3Store"
    | "S3Bucket"
    | "S3Key";
  /** Dotted path below spec, as the message must name it. */
  readonly field: string;
  readonly base: object;
  /** A spec that sets the field, and a spec with a different value. */
  readonly set: object;
  readonly other: object;
  /**
   * The spec with the meaning of the unset field written out. Omit it if that meaning cannot be
   * written.
   */
  readonly written?: object;
  /** Spec with the one value that `written` may change to, and that cannot change back. */
  readonly oneWay?: object;
  /** True for a required field: it cannot be unset. */
  readonly required?: boolean;
}

const runtime = { class: "shop.Cart" };
const collection = { collection: "shop.Cart" };
const disk = { nodeName: "node-1", path: "/var/lib/rawstor/disks/a" };
const claim = { nodeName: "node-1", volumeClaimTemplate: { size: "1Gi" } };
const volume = { size: "1Gi" };
const buckets = [{ name: "photos", access: "Read" }];
const id = "0195f6c2-7a1e-7c3d-9b40-5e2f10a4c6d8";

/** Every immutable field. */
export const heldFields: readonly HeldField[] = [
  {
    kind: "Environment",
    field: "kubeconfigSecretRef",
    base: {},
    set: { kubeconfigSecretRef: { name: "a" } },
    other: {},
  },
  {
    kind: "ClassRuntime",
    field: "class",
    base: runtime,
    set: runtime,
    other: { class: "shop.Order" },
    required: true,
  },
  {
    kind: "ClassRuntime",
    field: "environment",
    base: runtime,
    set: { ...runtime, environment: "edge" },
    other: { ...runtime, environment: "cloud" },
    written: { ...runtime, environment: "default" },
  },
  {
    kind: "ClassRuntime",
    field: "collection.partitioning",
    base: runtime,
    set: { ...runtime, collection: { partitioning: "Explicit" } },
    other: { ...runtime, collection: { partitioning: "Hashed" } },
    written: { ...runtime, resolvedClass: { partitioning: "Hashed" } },
  },
  {
    kind: "ClassRuntime",
    field: "collection.shardType",
    base: runtime,
    set: { ...runtime, collection: { shardType: "Mst" } },
    other: { ...runtime, collection: { shardType: "Raft" } },
    written: { ...runtime, collection: { shardType: "Basic" } },
    oneWay: { ...runtime, collection: { shardType: "Raft", replicas: 3 } },
  },
  {
    kind: "ClassRuntime",
    field: "collection.grid",
    base: runtime,
    set: { ...runtime, collection: { grid: "a" } },
    other: { ...runtime, collection: { grid: "b" } },
  },
  {
    kind: "OdgmCollection",
    field: "grid",
    base: collection,
    set: { ...collection, grid: "a" },
    other: { ...collection, grid: "b" },
  },
  {
    kind: "OdgmCollection",
    field: "gridOf",
    base: collection,
    set: { ...collection, gridOf: "shop" },
    other: { ...collection, gridOf: "bank" },
  },
  {
    kind: "OdgmCollection",
    field: "collection",
    base: collection,
    set: collection,
    other: { collection: "shop.Order" },
    required: true,
  },
  {
    kind: "OdgmCollection",
    field: "partitioning",
    base: collection,
    set: { ...collection, partitioning: "Explicit" },
    other: { ...collection, partitioning: "Hashed" },
    written: { ...collection, partitioning: "Hashed" },
  },
  {
    kind: "OdgmCollection",
    field: "shardType",
    base: collection,
    set: { ...collection, shardType: "Mst" },
    other: { ...collection, shardType: "Raft" },
    written: { ...collection, shardType: "Basic" },
    oneWay: { ...collection, shardType: "Raft", replicas: 3 },
  },
  {
    kind: "OdgmCollection",
    field: "storage.provider",
    base: { ...collection, resolvedClass: { persistent: false } },
    set: { ...collection, resolvedClass: { persistent: false }, storage: { provider: "Memory" } },
    other: { ...collection, resolvedClass: { persistent: false }, storage: { provider: "Volume" } },
    written: {
      ...collection,
      resolvedClass: { persistent: false },
      storage: { provider: "Volume" },
    },
  },
  {
    kind: "OstTarget",
    field: "nodeName",
    base: disk,
    set: disk,
    other: { ...disk, nodeName: "node-2" },
    required: true,
  },
  {
    kind: "OstTarget",
    field: "path",
    base: disk,
    set: disk,
    other: { ...disk, path: "/var/lib/rawstor/disks/b" },
    required: true,
  },
  {
    kind: "OstTarget",
    field: "device",
    base: { nodeName: "node-1", device: "/dev/disk/by-id/a" },
    set: { nodeName: "node-1", device: "/dev/disk/by-id/a" },
    other: { nodeName: "node-1", device: "/dev/disk/by-id/b" },
    required: true,
  },
  {
    kind: "OstTarget",
    field: "volumeClaimTemplate.storageClassName",
    base: claim,
    set: { nodeName: "node-1", volumeClaimTemplate: { size: "1Gi", storageClassName: "a" } },
    other: { nodeName: "node-1", volumeClaimTemplate: { size: "1Gi", storageClassName: "b" } },
  },
  {
    kind: "RawstorVolume",
    field: "mode",
    base: volume,
    set: { ...volume, mode: "Immutable" },
    other: { ...volume, mode: "Mutable" },
    written: { ...volume, mode: "Mutable" },
  },
  {
    kind: "RawstorVolume",
    field: "volumeId",
    base: volume,
    set: { ...volume, volumeId: id },
    other: { ...volume, volumeId: id.replace("8", "9") },
  },
  {
    kind: "RawstorVolume",
    field: "policy.chunkSize",
    base: volume,
    set: { ...volume, policy: { chunkSize: "64Mi" } },
    other: { ...volume, policy: { chunkSize: "1Mi" } },
    written: { ...volume, policy: { chunkSize: "Whole" } },
  },
  {
    kind: "RawstorVolume",
    field: "policy.distribution.targets",
    base: { ...volume, policy: { chunkSize: "4Mi" } },
    set: { ...volume, policy: { chunkSize: "4Mi", distribution: { targets: 4 } } },
    other: { ...volume, policy: { chunkSize: "4Mi", distribution: { targets: 6 } } },
    written: { ...volume, policy: { chunkSize: "4Mi", distribution: { targets: 0 } } },
  },
  {
    kind: "RawstorVolume",
    field: "policy.checksum",
    base: volume,
    set: { ...volume, policy: { checksum: "None" } },
    other: { ...volume, policy: { checksum: "Xxh3" } },
    written: { ...volume, policy: { checksum: "Xxh3" } },
  },
  {
    kind: "RawstorVolume",
    field: "policy.compression",
    base: { ...volume, mode: "Immutable" },
    set: { ...volume, mode: "Immutable", policy: { compression: "Lz4" } },
    other: { ...volume, mode: "Immutable", policy: { compression: "Zstd" } },
    written: { ...volume, mode: "Immutable", policy: { compression: "None" } },
  },
  {
    kind: "RawstorVolume",
    field: "policy.encryption.secretRef.name",
    base: volume,
    set: { ...volume, policy: { encryption: { secretRef: { name: "a" } } } },
    other: { ...volume, policy: { encryption: { secretRef: { name: "b" } } } },
  },
  {
    kind: "RawstorVolume",
    field: "source.volume",
    base: volume,
    set: { ...volume, source: { volume: "a" } },
    other: { ...volume, source: { volume: "b" } },
  },
  {
    kind: "OdgmCollection",
    field: "private",
    base: { ...collection, shardType: "Raft" },
    set: { ...collection, shardType: "Raft", private: true },
    other: { ...collection, shardType: "Raft", private: false },
    written: { ...collection, shardType: "Raft", private: false },
  },
  {
    kind: "S3Store",
    field: "policy.encryption.secretRef.name",
    base: {},
    set: { policy: { encryption: { secretRef: { name: "a" } } } },
    other: { policy: { encryption: { secretRef: { name: "b" } } } },
  },
  {
    kind: "S3Store",
    field: "policy.encryption.secretRef.key",
    base: { policy: { encryption: { secretRef: { name: "a" } } } },
    set: { policy: { encryption: { secretRef: { name: "a", key: "a" } } } },
    other: { policy: { encryption: { secretRef: { name: "a", key: "b" } } } },
  },
  {
    kind: "S3Bucket",
    field: "store",
    base: { store: "a" },
    set: { store: "a" },
    other: { store: "b" },
    required: true,
  },
  {
    kind: "S3Key",
    field: "store",
    base: { store: "a", buckets },
    set: { store: "a", buckets },
    other: { store: "b", buckets },
    required: true,
  },
];

/** A quantity that may only grow. */
export interface GrowingField {
  readonly kind: "OstTarget" | "RawstorVolume";
  readonly field: string;
  /** Specs in order of increasing size, with the quantity in different spellings. */
  readonly small: object;
  readonly large: object;
}

/** Every field that only grows. */
export const growingFields: readonly GrowingField[] = [
  {
    kind: "OstTarget",
    field: "volumeClaimTemplate.size",
    small: { nodeName: "node-1", volumeClaimTemplate: { size: 1000000000 } },
    large: { nodeName: "node-1", volumeClaimTemplate: { size: "1Gi" } },
  },
  {
    kind: "RawstorVolume",
    field: "size",
    small: { size: "1000Mi" },
    large: { size: "1Gi" },
  },
];
