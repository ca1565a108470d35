// Public face: what a partition remembers of invocations.
export {
  bringsDurableCalls,
  dueDurableCalls,
  findInvocation,
  deleteMovedInvocation,
  hasExpired,
  INVOCATION_KINDS,
  isCurrentAttempt,
  isDurableRecord,
  isInvocationRecord,
  limitResultSize,
  queuedInvocationsAfter,
  runInvocation,
  slotOfInvocationRecord,
  waitingInvocations,
} from "./state-machine.ts";
export type { ListedDurableCall, ListedInvocation } from "./state-machine.ts";
export {
  decodeInvocationCommand,
  decodeInvocationOutcome,
  encodeInvocationCommand,
  encodeInvocationOutcome,
  isDurableCommand,
} from "./commands.ts";
export type { InvocationCommand, InvocationOutcome } from "./commands.ts";
export type {
  DurableOrigin,
  Invocation,
  InvocationHead,
  InvocationResult,
  InvocationState,
  InvocationWork,
} from "./invocation.ts";
export { isFinalStatus, planRetry } from "./retry-plan.ts";
export { readSteps } from "./steps.ts";
export type { RecordedStep } from "./steps.ts";
export { RecordLayer } from "./layer.ts";
export { isAlarm, queueLater, SEND_FUNCTION } from "./later.ts";
export {
  queuedRequestOf,
  splitStoredPrincipal,
  withPrincipalMark,
  withStoredPrincipal,
} from "./stored-principal.ts";
