// Estimates the bytes that odgm counts toward the limit of one call's write.
import type { Batch } from "../../object-client.ts";

/** The bytes that odgm adds for each entry, including the framing of its value and note. */
const ENTRY_OVERHEAD = 12;
const NOTE_OVERHEAD = 5;
const DELETE_OVERHEAD = 4;
/**
 * The bytes of the name, address and key of a queued call, for ids and names of ordinary length.
 */
const CALL_OVERHEAD = 200;

/** Bytes for setting one entry. */
export function entryBytes(key: string, value: Uint8Array | string, note = ""): number {
  const noteBytes = note === "" ? 0 : Buffer.byteLength(note) + NOTE_OVERHEAD;
  return Buffer.byteLength(key) + Buffer.byteLength(value) + noteBytes + ENTRY_OVERHEAD;
}

/** Bytes of a whole write. */
export function batchBytes({ set = {}, notes, delete: deletes = [], later = [] }: Batch): number {
  let bytes = 0;
  for (const [key, value] of Object.entries(set)) bytes += entryBytes(key, value, notes?.get(key));
  for (const key of deletes) bytes += Buffer.byteLength(key) + DELETE_OVERHEAD;
  for (const { call } of later) bytes += (call?.payload.length ?? 0) + CALL_OVERHEAD;
  return bytes;
}
