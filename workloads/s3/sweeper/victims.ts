// Chooses the segments that compaction empties.

/** A sealed segment that entries refer to. */
export interface Occupancy {
  readonly name: string;
  readonly sizeBytes: number;
  readonly liveBytes: number;
}

/**
 * Chooses the emptiest segments, emptiest first, until the others occupy at most 4/3 of all live
 * bytes plus one segment. While space is short, it chooses all that are less than three quarters
 * full.
 */
export function planVictims(sealed: readonly Occupancy[], isShort: boolean): readonly Occupancy[] {
  const sparse = sealed
    .filter(({ sizeBytes, liveBytes }) => 4 * liveBytes < 3 * sizeBytes)
    .sort((a, b) => a.liveBytes / a.sizeBytes - b.liveBytes / b.sizeBytes);
  if (isShort) return sparse;
  // Three times the bytes by which a segment exceeds 4/3 of its live data.
  const excessOf = ({ sizeBytes, liveBytes }: Occupancy): number => 3 * sizeBytes - 4 * liveBytes;
  const allowed = 3 * sealed.reduce((most, { sizeBytes }) => Math.max(most, sizeBytes), 0);
  let excess = sealed.reduce((sum, segment) => sum + excessOf(segment), 0);
  const victims: Occupancy[] = [];
  for (const segment of sparse) {
    if (excess <= allowed) break;
    victims.push(segment);
    excess -= excessOf(segment);
  }
  return victims;
}
