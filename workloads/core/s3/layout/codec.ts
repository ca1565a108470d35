// Every value of the index is one byte with the format's version, followed by JSON in UTF-8.
import { PlatformError, utf8Decode, utf8Encode } from "#api/base/index.ts";

/**
 * The format of the entries that a release without versioning must not touch. An index has none
 * until a bucket asks for versioning; all other entries have format 1.
 */
export const VERSIONS_FORMAT = 2;
/** The newest format that this release reads. */
export const LAYOUT_VERSION = VERSIONS_FORMAT;

/** A value of the index was written by a newer release (NEWER_FORMAT) or is not ours (DAMAGED). */
export class LayoutError extends PlatformError {
  override readonly name = "LayoutError";
  readonly code: "NEWER_FORMAT" | "DAMAGED";

  constructor(code: "NEWER_FORMAT" | "DAMAGED", message: string, cause?: unknown) {
    super(message, { cause });
    this.code = code;
  }
}

/** Converts one kind of entry. `decode` throws {@link LayoutError}. */
export interface Codec<Entry> {
  readonly encode: (entry: Entry) => Uint8Array;
  readonly decode: (value: Uint8Array) => Entry;
}

/** A codec that stores the result of `pack`. `kind` names the entry in errors. */
export function packedCodec<Entry, Packed>(
  kind: string,
  pack: (entry: Entry) => Packed,
  unpack: (packed: Packed) => Entry,
  formatOf: (entry: Entry) => number = () => 1,
): Codec<Entry> {
  return {
    encode: (entry) =>
      utf8Encode(String.fromCharCode(formatOf(entry)) + JSON.stringify(pack(entry))),
    decode: (value) => {
      const version = value[0] ?? 0;
      if (version > LAYOUT_VERSION) {
        const text = `the ${kind} entry has format ${version}, and this release reads`;
        throw new LayoutError("NEWER_FORMAT", `${text} ${LAYOUT_VERSION}; upgrade the gateway`);
      }
      try {
        return unpack(JSON.parse(utf8Decode(value.subarray(1)) ?? "") as Packed);
      } catch (cause: unknown) {
        const text = `the ${kind} entry cannot be decoded; restore the index from a backup`;
        throw new LayoutError("DAMAGED", text, cause);
      }
    },
  };
}

/** A codec that stores the entry's fields under their names. */
export function plainCodec<Entry>(kind: string, formatOf?: (entry: Entry) => number): Codec<Entry> {
  const same = (entry: Entry): Entry => entry;
  return packedCodec(kind, same, same, formatOf);
}
