// Public face: what a partition remembers of invocations.
export {
  findInvocation,
  deleteMovedInvocation,
  hasExpired,
  INVOCATION_KINDS,
  isCurrentAttempt,
  isInvocationRecord,
  runInvocation,
  slotOfInvocationRecord,
  waitingInvocations,
} from "./state-machine.ts";
export type { ListedInvocation } from "./state-machine.ts";
export {
  decodeInvocationCommand,
  decodeInvocationOutcome,
  encodeInvocationCommand,
  encodeInvocationOutcome,
} from "./commands.ts";
export type { InvocationCommand, InvocationOutcome } from "./commands.ts";
export type {
  Invocation,
  InvocationHead,
  InvocationResult,
  InvocationState,
  InvocationWork,
} from "./invocation.ts";
export { RecordLayer } from "./layer.ts";
export { isAlarm, queueLater, SEND_FUNCTION } from "./later.ts";
export {
  queuedRequestOf,
  splitStoredPrincipal,
  withPrincipalMark,
  withStoredPrincipal,
} from "./stored-principal.ts";
