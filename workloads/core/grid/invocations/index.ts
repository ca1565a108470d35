// Public face of the invocations that a partition stores.
export { runInvocation, withFailure } from "./state-machine.ts";
export type { CallKey } from "./call-ids.ts";
export { findByKey, keyOfId, storedIdOf } from "./call-ids.ts";
export { hasNoRecord, putNewResult, refusalOfCommit } from "./commits.ts";
export type { AttemptFailure, CallOrigin, LetterTerms, StoredError } from "./details.ts";
export type { ErasureCommand } from "./erasure-commands.ts";
export {
  cleanUpRecord,
  ERASED_TEXTS,
  erasedReasonOf,
  ERASURE_PHASE,
  isCleanUpKey,
  isMarkerKey,
  needsScrub,
  objectOfInvocation,
  readErasurePhase,
  readMarker,
  refusalByMarker,
  runErasure,
} from "./erasure.ts";
export type { ErasedReason, Marker } from "./erasure.ts";
export { finishedCallAt, finishedRange } from "./finished.ts";
export { holderOf } from "./holders.ts";
export {
  INVOCATION_KINDS,
  isDurableQueueKey,
  isInvocationKey,
  isQueueKey,
  isSuspended,
  kindRange,
  parseIndexKey,
  queueKey,
  queueKindOf,
} from "./keys.ts";
export type { ListedInvocation } from "./keys.ts";
export { findLetterId, hasLetter } from "./letters.ts";
export {
  dueDurableCalls,
  hasExpired,
  queuedInvocationsAfter,
  waitingInvocations,
} from "./listings.ts";
export type { ListedDurableCall } from "./listings.ts";
export {
  formatOfMove,
  bringsDurableCalls,
  deleteMovedInvocation,
  discardLeftBehind,
  EARLY_CALL_KINDS,
  formatOfRecord,
  isDurableRecord,
  isInvocationRecord,
  leftBehindFrom,
  slotOfInvocationRecord,
} from "./moving.ts";
export { dueReceipts, RECEIPTS_MAX } from "./receipts.ts";
export type { DueReceipt, ReceiptChange } from "./receipts.ts";
export { findInvocation, findPendingCall, isCurrentAttempt, limitResultSize } from "./records.ts";
export {
  decodeInvocationCommand,
  decodeInvocationOutcome,
  encodeInvocationCommand,
  encodeInvocationOutcome,
  formatOfCommand,
  isDurableCommand,
  isErasure,
  isSteeringCommand,
} from "./commands.ts";
export type { InvocationCommand, InvocationOutcome, KeyedResult } from "./commands.ts";
export type {
  DurableOrigin,
  Invocation,
  InvocationHead,
  InvocationResult,
  InvocationState,
  InvocationWork,
  StoredCall,
} from "./invocation.ts";
export { AHEAD_MS_MAX, isDue, mayBeDueEarly } from "./due.ts";
export { isFinalStatus, planRetry } from "./retry-plan.ts";
export { planRevision } from "./revisions.ts";
export { findStep, readMarks, readSteps } from "./steps.ts";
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
  letterIdOf,
  parseLetterId,
  storesLetter,
} from "./dead-calls.ts";
export type { DeadCall } from "./dead-calls.ts";
export { copyHead, slotOfInvocation } from "./invocation.ts";
export { TIME_DIGITS, timeText } from "./time-keys.ts";
export {
  firstSend,
  lastSendPosition,
  orderedName,
  SendMarks,
  sendQueueOf,
  sendQueuePrefix,
} from "./send-order.ts";
export { readWorkflows } from "./workflow-records.ts";
export { wakeWorkflows } from "./workflows.ts";
export type { VersionOf } from "./workflows.ts";
export { relocated, type Relocation } from "./relocation.ts";
export {
  decodeRestored,
  encodeRestored,
  isRestoredKey,
  NOT_RESTORED,
  readRestored,
  RESTORED_KIND,
  type Restored,
} from "./restored.ts";
