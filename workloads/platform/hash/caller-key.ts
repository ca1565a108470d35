import { hash } from "node:crypto";

/**
 * The key under which a protected class stores the write or call of a caller outside its package.
 * Partitions find records by key alone, and a caller cannot choose the hash, so it reaches no
 * record of another caller or a class.
 */
export function scopedKey({ callerId }: { readonly callerId: string }, key: string): string {
  return hash("sha256", JSON.stringify([callerId, key]), "base64url");
}
