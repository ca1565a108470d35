import { StoreError } from "#workloads/core/grid/store/index.ts";

/** The error for a stored value whose checksum is wrong. */
export function damagedValue(key: Uint8Array): StoreError {
  const name = Buffer.from(key).toString("hex");
  const text = `checksum of key ${name} does not hold`;
  return new StoreError("STORE_DAMAGED", text, undefined, new Uint8Array(key));
}
