// Cursors of listings. A cursor is opaque to the caller and valid only for the listing that issued
// it. It holds a position rather than an item, so it survives the deletion of that item.
//
//   | 0x01 | kind u8: 'o', 'v', 'r', 'q' or 'p' | length of scope u8 | scope | position, UTF-8 |
//
// Scope is the object id of ListValues and empty for ListObjects. Kind 'r' is a ListValues in
// reverse order. Kinds 'q' and 'p' are a query and its reverse, whose scope names the index.
import { utf8Decode, utf8Encode } from "#api/base/index.ts";

const VERSION = 1;

/** Which listing a cursor belongs to. */
export type CursorScope =
  | { readonly kind: "objects" }
  | {
      readonly kind: "values" | "query";
      readonly id: string;
      readonly reverse?: boolean | undefined;
    };

/** Encodes a cursor that continues a listing after `position`. */
export function encodeCursor(scope: CursorScope, position: string): Uint8Array {
  const { kind, name } = parts(scope);
  const tail = utf8Encode(position);
  const cursor = new Uint8Array(3 + name.byteLength + tail.byteLength);
  cursor.set([VERSION, kind, name.byteLength], 0);
  cursor.set(name, 3);
  cursor.set(tail, 3 + name.byteLength);
  return cursor;
}

/** Returns the position in a cursor, or undefined if the bytes are not a cursor of this listing. */
export function decodeCursor(scope: CursorScope, cursor: Uint8Array): string | undefined {
  const { kind, name } = parts(scope);
  if (cursor[0] !== VERSION || cursor[1] !== kind || cursor[2] !== name.byteLength) {
    return undefined;
  }
  const end = 3 + name.byteLength;
  if (cursor.byteLength <= end) return undefined;
  if (!name.every((byte, at) => cursor[3 + at] === byte)) return undefined;
  return utf8Decode(cursor.subarray(end));
}

/** Returns the page size for a requested limit: 100 for a limit of 0, and at most 1024. */
export function pageLimit(asked: number): number {
  return asked === 0 ? 100 : Math.min(asked, 1024);
}

function parts(scope: CursorScope): { readonly kind: number; readonly name: Uint8Array } {
  if (scope.kind === "objects") return { kind: 0x6f, name: new Uint8Array(0) };
  const [forward, backward] = scope.kind === "query" ? [0x71, 0x70] : [0x76, 0x72];
  return { kind: scope.reverse === true ? backward : forward, name: utf8Encode(scope.id) };
}
