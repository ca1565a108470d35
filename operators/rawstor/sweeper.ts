// Runs a function over the caches whenever they change, for work outside the controllers.
import type { Clock, Logger } from "#api/base/index.ts";
import type { CacheView, Manager, Timers } from "#controllers/runtime/index.ts";
import { sleep, whenAborted } from "#controllers/runtime/index.ts";

/** Changes within this time share one sweep. */
const PAUSE_MS = 500;

/** The dependencies that every sweep shares. */
export interface SweepParts {
  readonly log: Logger;
  readonly clock: Clock;
  readonly timers: Timers;
  /** The namespaces that the operator watches; all if undefined. */
  readonly watchNamespaces?: readonly string[] | undefined;
}

/**
 * One sweep, which handles its own failures. Returns when it is next due, or Infinity for never.
 */
export type Sweep = (signal: AbortSignal) => Promise<number>;

/**
 * Runs the sweep while this replica leads. `begin` is called once per term, after the caches have
 * synced.
 */
export function addSweeper(
  manager: Manager,
  sweeper: { readonly name: string; readonly view: CacheView; readonly begin: () => Sweep },
  { clock, timers }: SweepParts,
): void {
  const { name, view, begin } = sweeper;
  manager.addRunnable({
    name,
    leaderOnly: true,
    run: async (signal) => {
      await Promise.race([view.whenSynced(), whenAborted(signal)]);
      const sweep = begin();
      let changed = new AbortController();
      const wake = (): void => changed.abort();
      const stop = view.onChange(wake);
      signal.addEventListener("abort", wake, { once: true });
      while (!signal.aborted) {
        changed = new AbortController();
        const dueMs = await sweep(signal);
        await sleep(timers, PAUSE_MS, signal);
        if (dueMs === Infinity) await whenAborted(changed.signal);
        else await sleep(timers, Math.max(0, dueMs - clock.nowMs()), changed.signal);
      }
      stop();
    },
  });
}

/** Whether the operator has rights in the namespace. */
export function isWatched({ watchNamespaces }: SweepParts, namespace: string): boolean {
  return watchNamespaces?.includes(namespace) ?? true;
}
