// Reads a volume's passphrases from the entries of its Secret. Errors never quote a passphrase.
import type { MapEncryption } from "#api/rawstor/v1alpha1/index.ts";
import { DEFAULT_SECRET_ENTRY } from "#api/workload/rawstor/volume/volume-access.ts";
import { PREVIOUS_SUFFIX } from "#api/workload/rawstor/volume/volume-passphrase.ts";

import { RawstorError } from "../errors.ts";

/** The entries of a Secret. */
export type SecretEntries = Readonly<Record<string, string>>;

/** The passphrases of a volume, without trailing line breaks. */
export interface Passphrases {
  readonly present: string;
  /** The previous passphrase; set only while the passphrase is being changed. */
  readonly previous: string | undefined;
}

const PASSPHRASE_LENGTH_MAX = 4096;

/** Throws RAWSTOR_KEY unless the Secret has a usable present passphrase. */
export function parsePassphrases(encryption: MapEncryption, secret: SecretEntries): Passphrases {
  const entry = describeEntry(encryption);
  if (Object.keys(secret).length === 0) {
    throw keyError(`the volume is encrypted, and no key was given: it needs ${entry}`);
  }
  const valueOf = (name: string) => (Object.hasOwn(secret, name) ? secret[name] : undefined);
  const value = valueOf(entryOf(encryption));
  if (value === undefined) throw keyError(`the volume is encrypted, and ${entry} is missing`);
  if (value.length > PASSPHRASE_LENGTH_MAX) {
    throw keyError(`${entry} is longer than ${String(PASSPHRASE_LENGTH_MAX)} characters`);
  }
  const present = withoutLineBreaks(value);
  if (present === "") throw keyError(`${entry} is empty: put a passphrase into it`);
  const before = valueOf(previousEntryOf(encryption)) ?? "";
  const previous = before.length > PASSPHRASE_LENGTH_MAX ? "" : withoutLineBreaks(before);
  return { present, previous: previous === "" || previous === present ? undefined : previous };
}

/** The name of the entry with the present passphrase. */
export function entryOf({ secretRef }: MapEncryption): string {
  return secretRef?.key ?? DEFAULT_SECRET_ENTRY;
}

/** The name of the entry with the previous passphrase. */
export function previousEntryOf(encryption: MapEncryption): string {
  return `${entryOf(encryption)}${PREVIOUS_SUFFIX}`;
}

/** The entry with the present passphrase, for messages. */
export function describeEntry(encryption: MapEncryption): string {
  const { name } = encryption.secretRef ?? {};
  const secret = name === undefined ? "the node-stage Secret" : `Secret ${name}`;
  return `entry "${entryOf(encryption)}" of ${secret}`;
}

/** A refusal of the keys that were given. */
export function keyError(message: string): RawstorError {
  return new RawstorError("RAWSTOR_KEY", message);
}

function withoutLineBreaks(value: string): string {
  return value.replace(/[\r\n]+$/, "");
}
