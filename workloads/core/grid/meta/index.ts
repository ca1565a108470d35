// Public face: the state of a meta group, and the validation of proposals to it.
export {
  decodeCommand,
  decodeOutcome,
  decodeState,
  encodeCommand,
  encodeOutcome,
  encodeState,
} from "./codec.ts";
export { isRaftPartition } from "./conversion.ts";
export type { SpecProblem } from "./problem.ts";
export { checkSpec, checkTransition, PARTITIONS_MAX } from "./rules.ts";
export { forkProblem, founderOf, historyProblem } from "./sites.ts";
export { applyMeta, EMPTY_META_STATE, isBootstrapped } from "./state.ts";
export type { MetaCommand, MetaOutcome, MetaState } from "./state.ts";
