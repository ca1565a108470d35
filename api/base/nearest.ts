// Suggests the known name that is closest to a misspelt one.

/** Minimum share of common letter pairs at which two names are similar (Dice's coefficient). */
const ALIKE_MIN = 0.35;

/** The known name that is most like this one; undefined if none is. */
export function nearestName(name: string, known: Iterable<string>): string | undefined {
  let best: string | undefined;
  let bestScore = ALIKE_MIN;
  for (const candidate of known) {
    const score = likeness(name.toLowerCase(), candidate.toLowerCase());
    if (score <= bestScore) continue;
    best = candidate;
    bestScore = score;
  }
  return best;
}

function likeness(one: string, other: string): number {
  const pairs = pairsOf(other);
  const all = pairsOf(one);
  const total = all.length + pairs.length;
  let shared = 0;
  for (const pair of all) {
    const at = pairs.indexOf(pair);
    if (at < 0) continue;
    pairs.splice(at, 1);
    shared += 1;
  }
  return (2 * shared) / total;
}

/** The letter pairs of a name, including its start and end, so that short names have pairs too. */
function pairsOf(name: string): string[] {
  const text = `^${name}$`;
  return Array.from({ length: text.length - 1 }, (_, at) => text.slice(at, at + 2));
}
