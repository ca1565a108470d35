// The volumes of the journal, as their names describe them.
import { parseJournalVolumeName, type JournalRole } from "#api/workload/s3/s3-journal.ts";

import type { SegmentInfo } from "../segments/port.ts";
import type { JournalContext } from "./context.ts";
import { compareRanks, type Rank } from "./records.ts";
import type { WriterState } from "./state.ts";

/** A listed volume of a journal. */
export interface JournalVolume extends SegmentInfo {
  readonly journal: string;
  readonly role: JournalRole;
  readonly rank: Rank;
}

/** The volumes of one journal or of all, in the order of their ranks. */
export async function listVolumes(
  { segments }: JournalContext,
  journal?: string,
): Promise<JournalVolume[]> {
  const volumes = (await segments.list()).flatMap((info): JournalVolume[] => {
    const parts = parseJournalVolumeName(info.name);
    if (parts === undefined || (journal !== undefined && parts.journal !== journal)) return [];
    const rank: Rank = [parts.term, parts.serial];
    return [{ ...info, journal: parts.journal, role: parts.role, rank }];
  });
  return volumes.sort((a, b) => compareRanks(a.rank, b.rank));
}

/** The volumes of changes, from this rank on. */
export function changesFrom(volumes: readonly JournalVolume[], first: Rank): JournalVolume[] {
  return volumes.filter(({ role, rank }) => role === "changes" && compareRanks(rank, first) >= 0);
}

/** The sum of the sizes. */
export function bytesOf(volumes: readonly JournalVolume[]): number {
  return volumes.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}

/** Whether a closed volume may be deleted, provided that no checkpoint is being written. */
export function isObsolete({ role, rank }: JournalVolume, state: WriterState): boolean {
  const { checkpoints, brokenAt } = state;
  if (role === "reserve") return false;
  if (brokenAt !== undefined) return compareRanks(rank, brokenAt) > 0;
  const [oldest] = checkpoints;
  if (oldest === undefined) return false;
  if (role === "changes") return compareRanks(rank, oldest.changesFrom) < 0;
  return checkpoints.every(
    ({ first, manifest }) => compareRanks(rank, first) < 0 || compareRanks(rank, manifest) > 0,
  );
}

/** False if the disks have moved on, as when the index starts from older copies of its volumes. */
export function describes(state: WriterState, volumes: readonly JournalVolume[]): boolean {
  const newest = state.checkpoints.at(-1)?.manifest;
  if (volumes.some(({ rank: [term] }) => term > state.term)) return false;
  return newest === undefined || volumes.some(({ rank }) => compareRanks(rank, newest) === 0);
}
