// Invalid stores, buckets and keys, which the API server must refuse.
import type { Refusal } from "./row.ts";

const target = { claim: { name: "backups" } };
const store = "main";
const rule = { allowedOrigins: ["*"], allowedMethods: ["GET"] };
const photos = { name: "photos", access: "Read" };

/** Invalid documents of S3 stores. */
export const s3StoreRefusals: readonly Refusal[] = [
  { name: "no gateway", spec: { replicas: 0 }, field: "spec.replicas" },
  { name: "TLS without a Secret", spec: { tls: {} }, field: "spec.tls.secretRef" },
  { name: "a URL as a domain", spec: { domains: ["https://a"] }, field: "spec.domains[0]" },
  { name: "a short delay", spec: { reclaimDelaySeconds: 59 }, field: "spec.reclaimDelaySeconds" },
  {
    name: "an unknown compression",
    spec: { policy: { compression: "Lz4" } },
    field: "spec.policy.compression",
  },
  {
    name: "more required copies than the default has",
    spec: { policy: { redundancy: { minCopies: 4 } } },
    field: "spec.policy.redundancy.minCopies",
    says: "must not be above copies",
  },
  {
    name: "encryption without a Secret",
    spec: { policy: { encryption: {} } },
    field: "spec.policy.encryption.secretRef",
  },
  { name: "a size that is none", spec: { index: { size: "1 GB" } }, field: "spec.index.size" },
  {
    name: "backups without a target",
    spec: { index: { backup: {} } },
    field: "spec.index.backup.target",
  },
  {
    name: "a schedule in words",
    spec: { index: { backup: { target, schedule: "hourly" } } },
    field: "spec.index.backup.schedule",
  },
  {
    name: "a restore without a source",
    spec: { index: { restore: { from: "Backup" } } },
    field: "spec.index.restore",
    says: "needs restore.source, or backup",
  },
  {
    name: "a restore from the journal at a time",
    spec: { index: { restore: { from: "Journal", at: "2030-01-01T00:00:00Z" } } },
    field: "spec.index.restore.from",
    says: "select a backup",
  },
  {
    name: "a journal for a restore from a backup",
    spec: { index: { restore: { journal: "0123abcd", source: { claim: { name: "backups" } } } } },
    field: "spec.index.restore.journal",
    says: "needs from: Journal",
  },
];

/** Invalid documents of S3 buckets. */
export const s3BucketRefusals: readonly Refusal[] = [
  { name: "no store", spec: {}, field: "spec.store" },
  { name: "a URL as the store", spec: { store: "http://main" }, field: "spec.store" },
  { name: "a quota that is none", spec: { store, quota: "1 GB" }, field: "spec.quota" },
  { name: "versioning as a flag", spec: { store, versioning: true }, field: "spec.versioning" },
  { name: "expiry at once", spec: { store, expiryDays: 0 }, field: "spec.expiryDays" },
  {
    name: "an unknown policy",
    spec: { store, deletionPolicy: "Keep" },
    field: "spec.deletionPolicy",
  },
  {
    name: "a rule without origins",
    spec: { store, cors: [{ ...rule, allowedOrigins: [] }] },
    field: "spec.cors[0].allowedOrigins",
  },
  {
    name: "two wildcards in an origin",
    spec: { store, cors: [{ ...rule, allowedOrigins: ["https://*.*.example.com"] }] },
    field: "spec.cors[0].allowedOrigins[0]",
  },
  {
    name: "an unknown method",
    spec: { store, cors: [{ ...rule, allowedMethods: ["PATCH"] }] },
    field: "spec.cors[0].allowedMethods[0]",
  },
  {
    name: "a line break in a header",
    spec: { store, cors: [{ ...rule, exposeHeaders: ["a\nb"] }] },
    field: "spec.cors[0].exposeHeaders[0]",
  },
  {
    name: "a preflight that is cached too long",
    spec: { store, cors: [{ ...rule, maxAgeSeconds: 86_401 }] },
    field: "spec.cors[0].maxAgeSeconds",
  },
];

/** Invalid documents of S3 keys. */
export const s3KeyRefusals: readonly Refusal[] = [
  { name: "no store", spec: { buckets: [photos] }, field: "spec.store" },
  {
    name: "a URL as the store",
    spec: { store: "http://main", buckets: [photos] },
    field: "spec.store",
  },
  { name: "no buckets", spec: { store }, field: "spec.buckets" },
  { name: "an empty list", spec: { store, buckets: [] }, field: "spec.buckets" },
  { name: "a bucket as text", spec: { store, buckets: ["photos"] }, field: "spec.buckets[0]" },
  { name: "a bucket twice", spec: { store, buckets: [photos, photos] }, field: "spec.buckets[1]" },
  {
    name: "a wildcard",
    spec: { store, buckets: [{ ...photos, name: "*" }] },
    field: "spec.buckets[0].name",
  },
  {
    name: "no access",
    spec: { store, buckets: [{ name: "photos" }] },
    field: "spec.buckets[0].access",
  },
  {
    name: "an unknown access",
    spec: { store, buckets: [{ ...photos, access: "Write" }] },
    field: "spec.buckets[0].access",
  },
  {
    name: "too many buckets",
    spec: {
      store,
      buckets: Array.from({ length: 33 }, (_, at) => ({ ...photos, name: `b-${at}` })),
    },
    field: "spec.buckets",
  },
];
