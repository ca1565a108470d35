// The public exports of the limits on the memory that unauthenticated clients can make a process
// hold.
export type { Claim, ShedReason } from "./budget.ts";
export { ConnectionLimit } from "./connection-limit.ts";
export { Http1Occupant, limitHttpServer } from "./http1.ts";
export type { Inbound, Occupant } from "./inbound.ts";
export { functionLimits, IncomingLimits, processIncoming } from "./limits.ts";
