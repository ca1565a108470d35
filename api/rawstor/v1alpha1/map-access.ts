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
  /** Namespace of the Secret, as the PersistentVolume says. Default: that of the volume. */
  readonly secretNamespace?: DnsName;
  /** How often the data key was wrapped with a new passphrase. Default 0. */
  readonly keyGeneration?: Int32;
}

/** A request to wrap the data keys of all volumes that share this volume's Secret anew. */
export interface MapPassphraseChange {
  /**
   * spec.passphraseChange of the RawstorVolume.
   *
   * @minLength 1
   * @maxLength 63
   */
  readonly id: string;
  /** True: the previous passphrase is not needed any more. Default false. */
  readonly done?: boolean;
  /**
   * The result, or what mds waits for. Default: mds has not begun.
   *
   * @maxLength 1024
   */
  readonly message?: string;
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
  /**
   * Clients that did not disconnect in order, oldest first; in the first stripe only.
   * Default: none.
   *
   * @maxItems 256
   * @x-kubernetes-list-type atomic
   */
  readonly clients?: readonly ExportClient[];
  /** Rises with every change of clients. Default 0. */
  readonly clientsRevision?: Int64;
  /** Epoch in which this map last lost writes that had been answered. Default: it lost none. */
  readonly lostWritesEpoch?: Int64;
  /** The last loss that a user acknowledged; in the first stripe only. Default: none. */
  readonly acknowledgedLoss?: Int64;
}

/** A client of an export, which may connect again with cached data. */
export interface ExportClient {
  /**
   * The name that it gave itself, or @ and its address.
   *
   * @minLength 1
   * @maxLength 128
   */
  readonly id: string;
  /** True: its cached data is out of date, and it is refused. Default false. */
  readonly superseded?: boolean;
}
