// Public face of the metadata that accompanies a call's request.
export { mayCall, packageOf } from "./access.ts";
export { CONSISTENCIES, demandOf, isConsistency, NO_DEMAND, strongerDemand } from "./demand.ts";
export type { Consistency, ReadDemand } from "./demand.ts";
export {
  IDEMPOTENCY_KEY_BYTES_MAX,
  isIdempotencyKey,
  isOlderToken,
  parseExclusiveToken,
  renderExclusiveToken,
  requestFingerprintInput,
} from "./identity.ts";
export type { CallIdentity, ExclusiveToken, HeldToken } from "./identity.ts";
export {
  decodeSessionToken,
  encodeSessionToken,
  MARKS_MAX,
  mergeMarks,
  TOKEN_LENGTH_MAX,
} from "./session-token.ts";
export type { PlacedMark, SessionMark } from "./session-token.ts";
export {
  ASYNC_IF_DURABLE,
  CALLER_HEADER,
  CONSISTENCY_HEADER,
  EXCLUSIVE_HEADER,
  IDEMPOTENCY_HEADER,
  NO_CALL_HEADERS,
  PREFER_HEADER,
  PUBLIC_ONLY_HEADER,
  readCallHeaders,
  SESSION_HEADER,
  STALENESS_HEADER,
} from "./headers.ts";
export type { CallHeaders, CallHeadersResult } from "./headers.ts";
export { chainOf, newChain, withChain } from "./chain.ts";
export { lockNames, withLockName, withoutLockNames } from "./lock-names.ts";
export { renderSeal, SEAL_HEADER, SEALED_PREFIX, sealOf } from "./seal.ts";
export type { Seal } from "./seal.ts";
export { TraceMember } from "./trace-member.ts";
export { isClassHeader } from "./class-headers.ts";
