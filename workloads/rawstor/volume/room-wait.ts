// Holds back the retries of a snapshot for which a target has too little room. Each attempt pauses
// the volume's I/O and raises its epoch, while asking for the free space does neither.
import type { MapSnapshot } from "#api/rawstor/v1alpha1/index.ts";
import { parseSnapshotFailure } from "#api/workload/older-texts.ts";

/**
 * The maximum wait. A discard lowers the space that is needed, which only another attempt can show.
 */
const WAIT_MS_MAX = 30 * 60_000;

/**
 * Whether the target that refused the snapshot `sinceAttemptMs` ago would refuse it again.
 * `freeBytesOf` resolves to undefined if the target has no current replica or does not answer.
 */
export async function waitsForRoom(
  { state, failure }: MapSnapshot,
  sinceAttemptMs: number,
  freeBytesOf: (target: string) => Promise<number | undefined>,
): Promise<boolean> {
  const { shortage } = parseSnapshotFailure(failure);
  if (state !== "Pending" || shortage === undefined || sinceAttemptMs >= WAIT_MS_MAX) return false;
  return ((await freeBytesOf(shortage.target)) ?? Infinity) < shortage.neededBytes;
}
