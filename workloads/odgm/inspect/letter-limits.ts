// Keeps the dead letters of a partition's calls within their limits.
import {
  DEAD_PREFIX,
  findInvocation,
  isLetterRecord,
  parseLetterId,
  slotOfInvocation,
} from "#workloads/core/grid/invocations/index.ts";
import { parseKey } from "#workloads/core/grid/store/index.ts";

import { DEAD_LETTERS_MAX } from "../events/dispatcher.ts";
import { workOfBytes } from "./page.ts";
import type { LedPartition } from "./partition.ts";
import { prefixRange } from "./sections.ts";

/** Bytes of the letters that a partition keeps. */
export const LETTERS_BYTES_MAX = 16 * 1024 * 1024;
/** One pass reads at most this multiple of the limits. */
const READ_FACTOR = 2;

/** The result of a pass. */
export interface TrimmedLetters {
  /** The ids of the remaining letters, the newest first. */
  readonly kept: readonly string[];
  readonly hasDeleted: boolean;
  readonly work: number;
}

/**
 * Deletes the oldest letters beyond the limits, and the copies of those whose slot has moved away.
 * The next pass repeats a deletion that fails.
 */
export function trimLetters(at: LedPartition): TrimmedLetters {
  const letters = readLetters(at).sort((a, b) => b.diedAtMs - a.diedAtMs);
  const ledger = at.shard.slots?.ledger;
  const kept: string[] = [];
  let keptBytes = 0;
  let hasDeleted = false;
  for (const { id, slot, bytes } of letters) {
    if (ledger?.isOnItsWay(slot) === true) continue;
    const hasMoved = ledger?.markOf(slot).kind === "gone";
    if (!hasMoved) keptBytes += bytes;
    if (hasMoved || kept.length === DEAD_LETTERS_MAX || keptBytes > LETTERS_BYTES_MAX) {
      deleteLetter(at, id, hasMoved);
      hasDeleted = true;
    } else kept.push(id);
  }
  return { kept, hasDeleted, work: letters.reduce((sum, one) => sum + workOfBytes(one.bytes), 0) };
}

function readLetters({ invocations: { reader } }: LedPartition) {
  const letters = [];
  let readBytes = 0;
  for (const { key, value } of reader.scan(prefixRange(reader.number, DEAD_PREFIX))) {
    if (!isLetterRecord(value)) continue;
    const id = parseKey(key).entryKey;
    letters.push({
      ...parseLetterId(id),
      id,
      slot: slotOfInvocation(value),
      bytes: value.byteLength,
    });
    readBytes += value.byteLength;
    if (letters.length >= READ_FACTOR * DEAD_LETTERS_MAX) break;
    if (readBytes >= READ_FACTOR * LETTERS_BYTES_MAX) break;
  }
  return letters;
}

function deleteLetter({ invocations }: LedPartition, id: string, hasMoved: boolean): void {
  const letter = findInvocation(invocations.reader, id, 0);
  if (letter === undefined) return;
  const { object, attempt, atMs } = letter;
  // See `deleteMovedInvocation` for `start`.
  const command = hasMoved
    ? { kind: "start" as const, id, atMs }
    : { kind: "drop" as const, id, attempt };
  invocations.run(
    { command, place: object === "" ? parseLetterId(id).name : object },
    () => undefined,
  );
}
