// The census's pass over the dead letters of a partition.
import type { TrimmedLetters } from "../invoke/durable/letter-room.ts";
import { sweepLetters } from "../invoke/durable/letter-room.ts";
import { workOfBytes } from "./page.ts";
import type { LedPartition } from "./partition.ts";

export { LETTERS_BYTES_MAX } from "../invoke/durable/letter-room.ts";

/** Applies the limits of letters, and says how much work that was. */
export function trimLetters(at: LedPartition): TrimmedLetters & { readonly work: number } {
  const pass = sweepLetters(at);
  return { ...pass, work: pass.sizes.reduce((sum, bytes) => sum + workOfBytes(bytes), 0) };
}
