// Tells a workflow that the target of its nested call has stored that call, and that it goes on.
// Only then may the workflow stop waiting: any other call would be lost or repeated.
import { AsyncLocalStorage } from "node:async_hooks";

const listeners = new AsyncLocalStorage<() => void>();

/**
 * Makes a nested call. `onStored` is called whenever its target answers that it is still running.
 */
export function watchingStored<T>(onStored: () => void, call: () => T): T {
  return listeners.run(onStored, call);
}

/** Reports such an answer to the nested call that is being made. */
export function reportStored(): void {
  listeners.getStore()?.();
}
