// Public face: what a partition remembers of invocations.
export {
  bringsDurableCalls,
  dueDurableCalls,
  findInvocation,
  findPendingCall,
  parseIndexKey,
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
  isSteeringCommand,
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
export { isAlarm, LATER_PREFIX, laterId, queueLater, SEND_FUNCTION } from "./later.ts";
export {
  queuedRequestOf,
  splitStoredPrincipal,
  withPrincipalMark,
  withStoredPrincipal,
} from "./stored-principal.ts";
export {
  DEAD_CALL_BYTES_MAX,
  DEAD_PREFIX,
  deadCallOf,
  deadPrefixOf,
  isLetterRecord,
  letterCommand,
  parseLetterId,
  storesLetter,
} from "./dead-calls.ts";
export type { DeadCall } from "./dead-calls.ts";
export { slotOfInvocation } from "./invocation.ts";
export { TIME_DIGITS, timeText } from "./time-keys.ts";
