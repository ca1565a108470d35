// Public face of the flows of macros as they are carried out.
export { FlowProgress } from "./progress.ts";
export type { FlowCall, FlowEnd, FlowStart, StepEnd } from "./progress.ts";
