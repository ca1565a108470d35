// Trims the dead letters of a partition while the census counts its calls.
import { sweepLetters, type TrimmedLetters } from "../invoke/durable/letter-room.ts";
import { workOfBytes } from "./page.ts";
import type { LedPartition } from "./partition.ts";

export { LETTERS_BYTES_MAX } from "../invoke/durable/letter-room.ts";

/** Applies the limits on dead letters, and returns how much work that took. */
export function trimLetters(at: LedPartition): TrimmedLetters & { readonly work: number } {
  const pass = sweepLetters(at);
  return { ...pass, work: pass.sizes.reduce((sum, bytes) => sum + workOfBytes(bytes), 0) };
}
