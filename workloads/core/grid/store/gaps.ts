// Ranges in which a scan has found only removed keys. A removed key stays in the overlay until the
// next checkpoint. A caller that removes the first keys of a range and scans it again would step
// over all earlier removals each time, in one turn of the event loop.
import type { TextRange } from "./sorted.ts";

/** The number of gaps is kept small, because every write is compared with each of them. */
const GAPS_MAX = 8;

/** A key range without values, from `start` (inclusive) to `end` (exclusive). */
interface Gap {
  readonly start: string;
  readonly end: string;
}

/** The most recently found gaps of a store. Its owner must report every key that gets a value. */
export class Gaps {
  /** The known gaps, oldest first. No two gaps overlap or touch. */
  #gaps: readonly Gap[] = [];

  /** Records that a scan has advanced from `range` to `rest` without finding a value. */
  noteEmpty(range: TextRange, rest: TextRange, reverse: boolean): void {
    let [start, end] = reverse ? [rest.end, range.end] : [range.start, rest.start];
    if (start === undefined || end === undefined) return;
    const others: Gap[] = [];
    for (const gap of this.#gaps) {
      if (gap.end < start || gap.start > end) {
        others.push(gap);
        continue;
      }
      if (gap.start < start) start = gap.start;
      if (gap.end > end) end = gap.end;
    }
    this.#gaps = [...others, { start, end }].slice(-GAPS_MAX);
  }

  /** Splits the gap that contains this key, which has a value from now on. */
  noteSet(text: string): void {
    const gap = this.#gapAt(text);
    if (gap === undefined) return;
    const halves = [
      { start: gap.start, end: text },
      { start: `${text}\u0000`, end: gap.end },
    ].filter(({ start, end }) => start < end);
    this.#gaps = [...this.#gaps.filter((other) => other !== gap), ...halves].slice(-GAPS_MAX);
  }

  /** The range without the gap in which its scan would begin; undefined if nothing is left. */
  skip(range: TextRange, reverse: boolean): TextRange | undefined {
    const { start, end } = range;
    if (end === undefined) return range;
    const gap = reverse
      ? this.#gaps.find((one) => one.start < end && end <= one.end)
      : this.#gapAt(start);
    if (gap === undefined) return range;
    const rest = reverse ? { start, end: gap.start } : { start: gap.end, end };
    return rest.start < rest.end ? rest : undefined;
  }

  #gapAt(text: string): Gap | undefined {
    return this.#gaps.find(({ start, end }) => start <= text && text < end);
  }
}
