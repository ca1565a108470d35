// The fields of a RawstorVolume that are served; others are refused.

/**
 * The supported fields, as paths below `spec`. Any other field that is set is refused as
 * Unsupported.
 */
export const served: readonly string[] = [
  "deletionPolicy",
  "export.nbd.port",
  "export.nbd.readOnly",
  "export.nbd.requireClientName",
  "healingBytesPerSecond",
  "mode",
  "passphraseChange",
  "policy.checksum",
  "policy.chunkSize",
  "policy.compression",
  "policy.distribution.targets",
  "policy.encryption.secretRef.key",
  "policy.encryption.secretRef.name",
  "policy.failureDomain",
  "policy.locality",
  "policy.redundancy.copies",
  "policy.redundancy.minCopies",
  "policy.selector",
  "qos.bytesPerSecond",
  "qos.iops",
  "size",
  "source.snapshotId",
  "source.volume",
  "volumeId",
];
