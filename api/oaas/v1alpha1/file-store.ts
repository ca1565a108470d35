// The bucket that holds the contents of a class's File keys.

import type { DnsLabel, DnsName, Int32, Quantity } from "../../meta/index.ts";

import type { BackupFolder, S3SecretRef } from "./odgm-backup.ts";

/** A bucket of any S3 server. Clients upload to it and download from it with presigned URLs. */
export interface FileStore {
  /** Name of the bucket; it must exist. */
  readonly bucket: DnsName;
  /** Prefix of all keys, before the name of the class. Default: none. */
  readonly folder?: BackupFolder;
  /**
   * Address of the server, as clients reach it. Default: that of AWS for the region.
   *
   * @pattern ^https?://([a-z0-9._-]+|\[[0-9a-f:.]+\])(:[0-9]{1,5})?$
   * @maxLength 253
   */
  readonly endpoint?: string;
  /** Region of the bucket. Default us-east-1. */
  readonly region?: DnsLabel;
  /** Whether the bucket is part of the path or of the host name. Default Path. */
  readonly addressing?: "Path" | "VirtualHosted";
  /** Access keys. The data pods mount the Secret, so naming a new one restarts them. */
  readonly secretRef: S3SecretRef;
  /** Size of the largest file, at most 5Gi. Default 100Mi. */
  readonly maxSize?: Quantity;
  /**
   * A blob is deleted when no entry has named it for so many days. Choose more days than backups of
   * the class are kept. Default: blobs are never deleted.
   *
   * @minimum 1
   * @maximum 3650
   */
  readonly deleteUnusedAfterDays?: Int32;
}
