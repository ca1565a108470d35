// The reads that planning a write needs, and the changes that it produces.
import type { ObjectRecord } from "./record.ts";

/** The state that a write reads. It includes all earlier writes of the shard, durable or not. */
export interface ObjectReader {
  record(id: string): ObjectRecord | undefined;
  /** Reads one entry of an object whose entries are not inline. */
  entry(id: string, key: string): Uint8Array | undefined;
  /** Returns the sorted entry keys of an object whose entries are not inline. */
  keys(id: string): Iterable<string>;
  /** The version from which an object without a record counts; see floor.ts. */
  versionFloor(): number;
}

/** A change to the stored records of an object. An undefined `value` removes the record. */
export type ObjectChange =
  | { readonly kind: "record"; readonly id: string; readonly record: ObjectRecord }
  | {
      readonly kind: "entry";
      readonly id: string;
      readonly key: string;
      readonly value: Uint8Array | undefined;
    }
  /** Removes all entries that have records of their own. */
  | { readonly kind: "clear"; readonly id: string }
  | { readonly kind: "event"; readonly id: string; readonly value: Uint8Array | undefined }
  /** Sets or removes the index record that schedules the object's expiry. */
  | { readonly kind: "due"; readonly id: string; readonly atMs: number; readonly isSet: boolean };
