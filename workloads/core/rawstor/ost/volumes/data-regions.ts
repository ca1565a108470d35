/** Between the requested region and `end`, only those in `regions` may hold data. */
export interface DataRegions {
  /** The regions in ascending order. They are few enough to be found quickly. */
  readonly regions: readonly number[];
  /** The first region that the response does not cover. It is above the first requested region. */
  readonly end: number;
}
