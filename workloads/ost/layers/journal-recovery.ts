// Reads the journal of the last run, and decides which layers may have lost records.
import type { ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { FilesError, readFully } from "#workloads/platform/files/index.ts";

import type { HalfContent, JournalRecord } from "./journal-format.ts";
import { decodeHalf, HALF_HEADER_BYTES } from "./journal-format.ts";
import { mayName } from "./journal-roster.ts";

/** The unit in which a disk fails to read, and in which a write replaces a bad sector. */
export const PAGE_BYTES = HALF_HEADER_BYTES;

/** The journal's content that must be replayed at a start. */
export interface Recovered {
  /** The records, oldest first. */
  readonly records: readonly JournalRecord[];
  /** Whether damage may hide a record of this layer. */
  readonly mayLack: (layer: ObjectId) => boolean;
}

/** One half of the journal as it was found at the start. */
export interface FoundHalf {
  readonly position: number;
  readonly bytes: Buffer;
  /** The half's content; undefined if its header is damaged. */
  readonly content: HalfContent | undefined;
  /** The positions in the half of the pages that the disk cannot read. They count as zeros. */
  readonly unreadable: readonly number[];
}

/** Reads one half of the journal. Throws FilesError, but not for bad sectors. */
export async function readHalf(
  fd: number,
  position: number,
  lengthBytes: number,
): Promise<FoundHalf> {
  const bytes = Buffer.alloc(lengthBytes);
  const unreadable: number[] = [];
  const isRead = await tryRead(fd, bytes, position);
  for (let at = 0; !isRead && at < lengthBytes; at += PAGE_BYTES) {
    const page = bytes.subarray(at, at + PAGE_BYTES);
    if (await tryRead(fd, page, position + at)) continue;
    page.fill(0);
    unreadable.push(at);
  }
  return { position, bytes, unreadable, content: decodeHalf(bytes) };
}

/** `halves` are ordered oldest first. */
export function recoveredOf(halves: readonly FoundHalf[]): Recovered {
  const wasClosed = halves.some(({ content }) => content?.isClosed === true);
  const damaged = wasClosed ? [] : halves.filter(mayHideRecords);
  return {
    records: halves.flatMap(({ content }) => content?.records ?? []),
    mayLack: (layer) => damaged.some(({ bytes, content }) => mayName(bytes, content?.salt, layer)),
  };
}

function mayHideRecords({ content, unreadable }: FoundHalf): boolean {
  if (content?.isWhole !== true) return true;
  const { from, to } = content.next;
  return unreadable.some((at) => at < to && at + PAGE_BYTES > from);
}

async function tryRead(fd: number, into: Uint8Array, position: number): Promise<boolean> {
  try {
    await readFully(fd, into, position);
    return true;
  } catch (cause: unknown) {
    if (cause instanceof FilesError && cause.code === "FILES_IO") return false;
    throw cause;
  }
}
