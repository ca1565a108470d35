// How a table appears among the entries of its object. Each row is the entry `field/key`. The entry
// `field` holds a marker, by which a reader that cannot see `$oaas` knows that the object has rows.
import { ROW_SEPARATOR, TABLE_MARKER } from "#api/workload/oaas/classes/tables.ts";
import { ENTRY_KEY_BYTES_MAX } from "#workloads/core/grid/store/index.ts";

import { OaaSError } from "../errors.ts";

export { TABLE_MARKER };

const MARKER_BYTES = Buffer.from(TABLE_MARKER);

/** Keys of `push` have this many digits, so that their byte order is their numeric order. */
const PUSH_KEY_DIGITS = 12;
const PUSH_KEY = new RegExp(`^\\d{${PUSH_KEY_DIGITS}}$`);

/** Whether the value of an entry is the marker of a table. */
export function isTableMarker(value: Uint8Array | undefined): boolean {
  return value !== undefined && MARKER_BYTES.equals(value);
}

/** Whether a read without rows leaves this entry out. */
export function isRowKey(entryKey: string): boolean {
  return entryKey.includes(ROW_SEPARATOR);
}

/** The key of the entry that stores a row. */
export function entryKeyOf(table: string, key: string): string {
  return `${table}${ROW_SEPARATOR}${key}`;
}

/** The key that `push` gives its row with this number. */
export function pushKeyOf(number: number): string {
  return String(number).padStart(PUSH_KEY_DIGITS, "0");
}

/** The lowest next number of `push` with which it never overwrites the row with this key. */
export function nextPushAfter(key: string): number {
  return isPushKey(key) ? Number(key) + 1 : 0;
}

/** Whether a key has the form that `push` gives. */
export function isPushKey(key: string): boolean {
  return PUSH_KEY.test(key);
}

/** Throws {@link OaaSError} for an invalid key, because keys often come from a method's caller. */
export function assertRowKey(table: string, key: unknown): void {
  assertKeyText(table, "a key", key);
  if (key === "") throw new OaaSError(`table ${table}: a key must not be empty`);
}

/** As {@link assertRowKey}, for a text that may be empty. `what` names it in the message. */
export function assertKeyText(table: string, what: string, text: unknown): void {
  const subject = `table ${table}: ${what}`;
  if (typeof text !== "string") {
    throw new OaaSError(`${subject} must be a string, not ${text === null ? "null" : typeof text}`);
  }
  // UTF-8 encoding replaces a lone surrogate, so two different keys would name one row.
  if (!text.isWellFormed()) throw new OaaSError(`${subject} must be valid Unicode text`);
  const bytesMax = ENTRY_KEY_BYTES_MAX - Buffer.byteLength(entryKeyOf(table, ""));
  const bytes = Buffer.byteLength(text);
  if (bytes > bytesMax) {
    throw new OaaSError(`${subject} has ${bytes} bytes, and at most ${bytesMax} are allowed`);
  }
}
