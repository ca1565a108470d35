// Public exports for parsing the workflows of macros.
export { MACRO_LENGTH_MAX, readFlow } from "./flow.ts";
export type { Flow, FlowProblem, FlowResult, FlowStep } from "./flow.ts";
export { evaluate, parseTemplate } from "./template.ts";
export type { Template } from "./template.ts";
