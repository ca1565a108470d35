/** Between the requested region and `end`, only those in `regions` may hold data. */
export interface DataRegions {
  /** Ascending, and few enough that finding them is quick. */
  readonly regions: readonly number[];
  /** The first region that the answer does not cover. It is above the requested one. */
  readonly end: number;
}
