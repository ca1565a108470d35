// Decides whether the memory of each process stays level under a long load.
import type { Footprint, Role } from "./probes.ts";

/**
 * The growth that still counts as level: a share of the earlier value, or at least a fixed number
 * of MB.
 */
const TOLERANCES = {
  heapMb: { share: 0.05, leastMb: 2 },
  memoryMb: { share: 0.05, leastMb: 10 },
} as const;

/** The trend of one kind of memory in one process. */
export interface Trend {
  readonly role: Role;
  readonly measure: keyof typeof TOLERANCES;
  /** The medians of the three thirds of the run. The first third is the warm-up. */
  readonly thirdsMb: readonly number[];
  readonly isLevel: boolean;
}

/** `samples` are in the order of their time, each with all processes. */
export function trendsOf(samples: readonly (readonly Footprint[])[]): readonly Trend[] {
  const all = samples.flat();
  return (samples[0] ?? []).flatMap(({ role, pid }) => {
    const own = all.filter((one) => one.pid === pid);
    return (["heapMb", "memoryMb"] as const).map((measure) => {
      const thirdsMb = [0, 1, 2].map((third) => {
        const part = own.slice((own.length * third) / 3, (own.length * (third + 1)) / 3);
        return Math.round(10 * medianOf(part.map((one) => one[measure]))) / 10;
      });
      const [, middle = 0, last = 0] = thirdsMb;
      const { share, leastMb } = TOLERANCES[measure];
      const isLevel = last - middle <= Math.max(share * middle, leastMb);
      return { role, measure, thirdsMb, isLevel };
    });
  });
}

function medianOf(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? Number.NaN;
}
