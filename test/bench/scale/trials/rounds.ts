// Measures two sides in alternating rounds, so that a change of the machine's speed affects both.
import { median } from "../../odgm/report.ts";

/** The number of callers with which a rate is measured. */
export const CALLERS = 64;

/** The number and the length of the rounds. */
export interface RoundSettings {
  readonly rounds: number;
  readonly roundMs: number;
}

/** Runs one side for about this long, and returns its figure. */
export type Side<T = number> = (ms: number) => Promise<T>;

/** The medians of two sides, and the median and the range of the rounds' ratios. */
export interface Comparison {
  readonly subject: number;
  readonly reference: number;
  readonly ratio: number;
  readonly ratioSpread: readonly [number, number];
}

/**
 * Warms each side up for the length of `warmUpRounds`, and returns the figures of each round as
 * `[subject, reference]`. The sides take turns to begin a round.
 */
export async function alternate<T>(
  [subject, reference]: readonly [Side<T>, Side<T>],
  { rounds, roundMs }: RoundSettings,
  warmUpRounds: number,
): Promise<readonly (readonly [T, T])[]> {
  for (const side of warmUpRounds > 0 ? [subject, reference] : [])
    await side(warmUpRounds * roundMs);
  const pairs: (readonly [T, T])[] = [];
  for (let round = 0; round < rounds; round += 1) {
    if (round % 2 === 0) pairs.push([await subject(roundMs), await reference(roundMs)]);
    else {
      const first = await reference(roundMs);
      pairs.push([await subject(roundMs), first]);
    }
  }
  return pairs;
}

/** Summarizes the result of {@link alternate}. A ratio is the subject divided by the reference. */
export function comparisonOf(pairs: readonly (readonly [number, number])[]): Comparison {
  const ratios = pairs.map(([subject, reference]) => subject / reference);
  return {
    subject: rounded(median(pairs.map(([subject]) => subject))),
    reference: rounded(median(pairs.map(([, reference]) => reference))),
    ratio: rounded(median(ratios)),
    ratioSpread: [rounded(Math.min(...ratios)), rounded(Math.max(...ratios))],
  };
}

/** A side whose figure is the calls per second of {@link CALLERS} callers that never pause. */
export function rateOf(call: (caller: number) => Promise<void>): Side {
  return async (ms) => {
    const startedMs = performance.now();
    let calls = 0;
    const repeat = async (caller: number): Promise<void> => {
      while (performance.now() - startedMs < ms) {
        await call(caller);
        calls += 1;
      }
    };
    await Promise.all(Array.from({ length: CALLERS }, (_, caller) => repeat(caller)));
    return (calls * 1000) / (performance.now() - startedMs);
  };
}

/** Rounds to four significant digits. */
export function rounded(value: number): number {
  return Number(value.toPrecision(4));
}
