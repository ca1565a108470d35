// Finds the data key of a volume while it is opened. The key is checked before the lease is taken,
// so that a wrong key disturbs no other client. The first client draws the data key, and stores it
// in the map and on the targets before it writes.
import type { MapEncryption } from "#api/rawstor/v1alpha1/index.ts";
import { DEFAULT_SECRET_ENTRY } from "#api/workload/volume-access.ts";

import { RawstorError } from "../errors.ts";
import { createDataKey, holdsDataKey, unwrapDataKey } from "./wrapped-key.ts";

/** What a client has to open an encrypted volume. With both, the data key is used. */
export interface VolumeKeys {
  /** The entries of the user's Secret. Line breaks at the end of the passphrase are ignored. */
  readonly secret?: Readonly<Record<string, string>> | undefined;
  /** `dataKey` of an earlier opening of the volume. */
  readonly dataKey?: string | undefined;
}

/** The part of an open volume that stores its key. */
export interface KeyStore {
  /** According to the map and to the targets, which also know a key that the map has lost. */
  readonly encryption: MapEncryption | undefined;
  /**
   * Stores the key in the map and on the copies, unless the map has one. Returns the key that the
   * map has afterwards.
   */
  storeKey(wrappedKey: string): Promise<string>;
}

const PASSPHRASE_LENGTH_MAX = 4096;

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
    } else if (this.#keys.dataKey === undefined) this.#passphrase(encryption);
  }

  /** The data key of an open volume, stored durably; undefined if it is not encrypted. */
  async unlock(volume: KeyStore): Promise<Uint8Array | undefined> {
    const { encryption } = volume;
    await this.check(encryption);
    if (encryption === undefined) return undefined;
    let { wrappedKey } = encryption;
    if (wrappedKey === undefined) {
      this.#known = await createDataKey(this.#passphrase(encryption));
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
    const dataKey = await unwrapDataKey(wrappedKey, this.#passphrase(encryption));
    if (dataKey === undefined) {
      throw keyError(
        `the key is wrong: ${describeEntry(encryption)} does not have the passphrase with which ` +
          "this volume, or the source of this clone, was first mounted. Restore that passphrase",
      );
    }
    this.#known = { wrappedKey, dataKey };
    return dataKey;
  }

  #passphrase(encryption: MapEncryption): string {
    const { secret = {} } = this.#keys;
    const entry = describeEntry(encryption);
    if (Object.keys(secret).length === 0) {
      throw keyError(`the volume is encrypted, and no key was given: it needs ${entry}`);
    }
    const name = entryOf(encryption);
    const value = Object.hasOwn(secret, name) ? secret[name] : undefined;
    if (value === undefined) throw keyError(`the volume is encrypted, and ${entry} is missing`);
    if (value.length > PASSPHRASE_LENGTH_MAX) {
      throw keyError(`${entry} is longer than ${String(PASSPHRASE_LENGTH_MAX)} characters`);
    }
    const passphrase = value.replace(/[\r\n]+$/, "");
    if (passphrase === "") throw keyError(`${entry} is empty: put a passphrase into it`);
    return passphrase;
  }
}

function entryOf({ secretRef }: MapEncryption): string {
  return secretRef?.key ?? DEFAULT_SECRET_ENTRY;
}

function describeEntry(encryption: MapEncryption): string {
  const { name } = encryption.secretRef ?? {};
  const secret = name === undefined ? "the node-stage Secret" : `Secret ${name}`;
  return `entry "${entryOf(encryption)}" of ${secret}`;
}

function keyError(message: string): RawstorError {
  return new RawstorError("RAWSTOR_KEY", message);
}
