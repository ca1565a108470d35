// The public exports for calling functions.
export { crashVerdictOf } from "./blame.ts";
export { PING_MS } from "./liveness.ts";
export { BREAKER_SETTINGS } from "./breaker.ts";
export type { BreakerSettings } from "./breaker.ts";
export { FUNCTION_POOL_LIMITS, FunctionPool } from "./pool.ts";
export type { FunctionCall, FunctionDone, FunctionPoolLimits } from "./pool.ts";
export { lacksCapacity, refusedRunOf, runOf } from "./run-outcome.ts";
export type { RunEnding } from "./run-outcome.ts";
export { tuneEngineForCalls } from "./engine-flags.ts";
export { STORED_LANE } from "./window-queue.ts";
export type { Ticket } from "./window.ts";
