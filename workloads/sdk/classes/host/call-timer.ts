// The time limits of methods and steps leave out the time for which other calls have blocked the
// process. Otherwise one long computation would fail every call that merely waits beside it.
import type { Invocation } from "../../serve.ts";

type Call = Pick<Invocation, "heldUpMs">;

/** How long other code has blocked the process since the call began. */
export function heldUpMsOf(call: Call): number {
  return call.heldUpMs ?? 0;
}

/** The call's own clock: performance.now(), which stands still while the call is held up. */
export function ownNowMs(call: Call): number {
  return performance.now() - heldUpMsOf(call);
}

/**
 * Calls `expire` at `dueAtMs()`, a performance.now() that moves when the call is held up. Returns a
 * function that stops the timer.
 */
export function startCallTimer(dueAtMs: () => number, expire: () => void): () => void {
  let timer: NodeJS.Timeout;
  const arm = (): void => {
    const armedMs = dueAtMs();
    const leftMs = Math.max(0, Math.ceil(armedMs - performance.now()));
    timer = setTimeout(() => (dueAtMs() > armedMs ? arm() : expire()), leftMs);
  };
  arm();
  return () => clearTimeout(timer);
}
