/** Of the regions from the requested one up to `end`, only `regions` may hold data. */
export interface DataRegions {
  /** Ascending, and few enough that finding them is quick. */
  readonly regions: readonly number[];
  /** The first region that the answer does not cover. It is above the requested one. */
  readonly end: number;
}
