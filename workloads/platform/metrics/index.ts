// The public exports of metrics that are cheap to count.
export { Endings } from "./endings.ts";
export type { Ending } from "./endings.ts";
export { functionLabelsOf, FunctionRuns } from "./function-runs.ts";
export type { FunctionRun, RunCrash, RunSubject, Tally } from "./function-runs.ts";
export { LazyMap } from "./lazy-map.ts";
export { addMeasured, Counts, Timing, Timings } from "./series.ts";
export { ShedCalls } from "./shed-calls.ts";
export type { Count, Line } from "./series.ts";
