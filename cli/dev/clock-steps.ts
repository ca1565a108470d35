// Warns when the system clock steps under `oaas dev`, which follows that clock so that it keeps
// working in a paused virtual machine (docs/design/time.md).
import type { Clock } from "#api/base/index.ts";
import { CLOCK_BOUND_MS } from "#workloads/core/grid/mst/index.ts";

/** The clocks of this machine. The time since boot goes on while the machine sleeps. */
export interface BootClocks extends Pick<Clock, "nowMs"> {
  bootMs(): number;
}

/** Returns a check whose result is a warning if the clock has stepped since the last check. */
export function clockStepCheck(clocks: BootClocks): () => string | undefined {
  const read = (): number => clocks.nowMs() - clocks.bootMs();
  let offsetMs = read();
  return () => {
    const stepMs = read() - offsetMs;
    offsetMs += stepMs;
    if (Math.abs(stepMs) <= CLOCK_BOUND_MS) return undefined;
    const seconds = Math.round(Math.abs(stepMs) / 1000);
    const [direction, effect] = stepMs > 0 ? ["forwards", "earlier"] : ["backwards", "later"];
    const step = `the system clock has stepped ${seconds} s ${direction}, and oaas dev follows it`;
    return `${step}: alarms, waits and the expiry of idempotency keys come that much ${effect}`;
  };
}
