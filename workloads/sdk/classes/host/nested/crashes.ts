// How a run ends whose nested call meets a lost or blocked process. That is no fault of the calling
// method and no result of its callee, so the run ends without a result, and is not charged.
import type { GrpcFailure } from "#workloads/platform/grpc/index.ts";

import { notNow } from "../../../errors.ts";

/** The signals of the runs whose nested calls a crash has delayed. */
const delayed = new WeakSet<AbortSignal>();

/** Whether the target, or a call that it makes, is refused for now. Its caller need not wait. */
export function isHeldBack({ code, details }: GrpcFailure): boolean {
  return code === "CALL_CRASHED" || details.crash?.isHeldBack === true;
}

/** The failure of a run whose nested call is held back. A callee's last crash ends both. */
export function heldBack(text: string, cause?: GrpcFailure): GrpcFailure {
  const count = cause?.code === "CALL_CRASHED" ? cause.details.crash?.count || 1 : 0;
  const crash = { isHeldBack: true, count };
  return notNow(text, { cause, details: { crash } });
}

/** Notes that a crash has delayed a nested call of the run with this signal. */
export function noteDelay(signal: AbortSignal | undefined): void {
  if (signal !== undefined) delayed.add(signal);
}

/** Whether {@link noteDelay} was called for the run. */
export function isDelayed(signal: AbortSignal): boolean {
  return delayed.has(signal);
}
