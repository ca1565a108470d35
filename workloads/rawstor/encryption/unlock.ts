// Finds the data key of a volume while it is opened. The key is checked before the lease is taken,
// so that a wrong key disturbs no other client. The first client generates the data key, and stores
// it in the map and on the targets before it writes.
import type { MapEncryption } from "#api/rawstor/v1alpha1/index.ts";
import { DEFAULT_SECRET_ENTRY } from "#api/workload/rawstor/volume/volume-access.ts";

import type { Passphrases, SecretEntries } from "./passphrases.ts";
import { describeEntry, keyError, parsePassphrases, previousEntryOf } from "./passphrases.ts";
import { createDataKey, holdsDataKey, unwrapDataKey } from "./wrapped-key.ts";

/** The secrets with which a client opens an encrypted volume. With both, the data key is used. */
export interface VolumeKeys {
  /** The entries of the user's Secret. Line breaks at the end of the passphrase are ignored. */
  readonly secret?: SecretEntries | undefined;
  /** `dataKey` of an earlier opening of the volume. */
  readonly dataKey?: string | undefined;
}

/** The part of an open volume that stores its key. */
export interface KeyStore {
  /**
   * The encryption according to the map and the targets. The targets also know a key that the map
   * has lost.
   */
  readonly encryption: MapEncryption | undefined;
  /**
   * Stores the key in the map and on the copies, unless the map has one. Returns the key that the
   * map has afterwards.
   */
  storeKey(wrappedKey: string): Promise<string>;
}

/** The keys of one opening of a volume. Its methods throw RAWSTOR_KEY, and never quote a key. */
export class Unlocker {
  readonly #keys: VolumeKeys;
  /** The last key that was unwrapped, so that the slow derivation runs once. */
  #known: { readonly wrappedKey: string; readonly dataKey: Uint8Array } | undefined;

  constructor(keys: VolumeKeys = {}) {
    this.#keys = keys;
  }

  /** Throws unless the keys fit a volume whose map has this encryption. */
  async check(encryption: MapEncryption | undefined): Promise<void> {
    if (encryption === undefined) this.#assertNoKey();
    else if (encryption.wrappedKey !== undefined) {
      await this.#unwrap(encryption, encryption.wrappedKey);
    } else if (this.#keys.dataKey === undefined) this.#passphrases(encryption);
  }

  /** The data key of an open volume, stored durably; undefined if it is not encrypted. */
  async unlock(volume: KeyStore): Promise<Uint8Array | undefined> {
    const { encryption } = volume;
    await this.check(encryption);
    if (encryption === undefined) return undefined;
    let { wrappedKey } = encryption;
    if (wrappedKey === undefined) {
      this.#known = await createDataKey(this.#passphrases(encryption).present);
      ({ wrappedKey } = this.#known);
    }
    return await this.#unwrap(encryption, await volume.storeKey(wrappedKey));
  }

  /** A user who gives a key expects encryption, and must not get plaintext silently. */
  #assertNoKey(): void {
    const { secret, dataKey } = this.#keys;
    if (dataKey === undefined && secret?.[DEFAULT_SECRET_ENTRY] === undefined) return;
    throw keyError(
      "a key was given, but the volume is not encrypted or mds is too old to say so. Only a new " +
        'volume can be encrypted: give its StorageClass the parameter encrypted: "true"',
    );
  }

  async #unwrap(encryption: MapEncryption, wrappedKey: string): Promise<Uint8Array> {
    if (this.#known?.wrappedKey === wrappedKey) return this.#known.dataKey;
    if (this.#keys.dataKey !== undefined) {
      const dataKey = Buffer.from(this.#keys.dataKey, "base64");
      if (holdsDataKey(wrappedKey, dataKey)) return dataKey;
      throw keyError("the data key of the earlier mount is not that of this volume");
    }
    const { present, previous } = this.#passphrases(encryption);
    let dataKey = await unwrapDataKey(wrappedKey, present);
    if (previous !== undefined) dataKey ??= await unwrapDataKey(wrappedKey, previous);
    if (dataKey === undefined) {
      throw keyError(
        `the key is wrong: ${describeEntry(encryption)} does not have the passphrase of this ` +
          "volume, which a clone takes from its source. If you have changed the entry, put the " +
          `passphrase that it had into entry "${previousEntryOf(encryption)}". If etcd was ` +
          "restored from before a change of the passphrase, run mds reconstruct and use the " +
          "new passphrase",
      );
    }
    this.#known = { wrappedKey, dataKey };
    return dataKey;
  }

  #passphrases(encryption: MapEncryption): Passphrases {
    return parsePassphrases(encryption, this.#keys.secret ?? {});
  }
}
