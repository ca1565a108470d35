// Tracks the progress of a macro's flow while it runs.
export { FlowProgress } from "./progress.ts";
export type { FlowCall, FlowEnd, FlowStart, StepEnd } from "./progress.ts";
