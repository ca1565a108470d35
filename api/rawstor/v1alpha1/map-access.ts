// The parts of a RawstorMap that say how clients use the volume: encryption, limits and export.

import type { DnsName, Int32, Int64 } from "../../meta/index.ts";

import type { EncryptionSecretRef } from "./policy.ts";

/** Encryption of a volume by its client. */
export interface MapEncryption {
  /** Cipher of the data. */
  readonly cipher: "Aes256Xts";
  /**
   * The data key, encrypted with the user's passphrase. Of a chunked volume, only the first stripe
   * has it. Default: no client has opened the volume yet.
   *
   * @minLength 1
   * @maxLength 512
   */
  readonly wrappedKey?: string;
  /** As in the RawstorVolume. Default: entry key of the Secret that the client is given. */
  readonly secretRef?: EncryptionSecretRef;
}

/** Limits that the client applies to its own requests. */
export interface MapQos {
  /**
   * Operations per second. Default: no limit.
   *
   * @minimum 1
   */
  readonly iops?: Int32;
  /**
   * Bytes per second. Default: no limit.
   *
   * @minimum 1
   */
  readonly bytesPerSecond?: Int64;
}

/** The NBD export of a volume. */
export interface MapExport {
  /**
   * NAMESPACE/NAME of the ServiceAccount that mds admits to this volume only.
   *
   * @minLength 3
   * @maxLength 317
   */
  readonly account: string;
  /** The Secret with the pre-shared key; in the first stripe only. Default: there is none yet. */
  readonly secret?: DnsName;
}
