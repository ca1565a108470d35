// Entry keys that a caller gives are taken as they are, case included. The rules for object ids are
// in api/workload/oaas/classes/object-ids.ts.

/** Longest entry key, in bytes of UTF-8. */
export const ENTRY_KEY_BYTES_MAX = 1024;

/** The limit in a private collection. With the longest id, such a key still fits a store key. */
export const PRIVATE_KEY_BYTES_MAX = 1280;

/** A valid name, or the reason why the name is invalid. */
export type NameResult =
  | { readonly kind: "ok"; readonly name: string }
  | { readonly kind: "invalid"; readonly message: string };

/** Checks an entry key: any text of 1 to `bytesMax` bytes of UTF-8, case-sensitive. */
export function parseEntryKey(
  given: string | undefined,
  bytesMax = ENTRY_KEY_BYTES_MAX,
): NameResult {
  if (given === undefined || given === "") return invalid("entry key must not be empty");
  // No character has more than three bytes for each of its UTF-16 units.
  const bytes = given.length * 3 <= bytesMax ? 0 : utf8Length(given);
  if (bytes > bytesMax) {
    return invalid(`entry key has ${bytes} bytes, at most ${bytesMax} are allowed`);
  }
  return { kind: "ok", name: given };
}

function utf8Length(text: string): number {
  let bytes = 0;
  for (const character of text) {
    const point = character.codePointAt(0) ?? 0;
    bytes += point < 0x80 ? 1 : point < 0x800 ? 2 : point < 0x10000 ? 3 : 4;
  }
  return bytes;
}

function invalid(message: string): NameResult {
  return { kind: "invalid", message };
}
