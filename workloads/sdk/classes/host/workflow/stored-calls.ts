// Tells a workflow that the target of its nested call has stored that call, and that it goes on.
// Only then may the workflow stop waiting: any other call would be lost or repeated.
import { AsyncLocalStorage } from "node:async_hooks";

/** `announces` says that the call will announce its end. A promise defers the next request. */
type OnStored = (announces: boolean) => Promise<void> | undefined;

const listeners = new AsyncLocalStorage<OnStored>();

/**
 * Makes a nested call. `onStored` is called whenever its target answers that it is still running.
 */
export function watchingStored<T>(onStored: OnStored, call: () => T): T {
  return listeners.run(onStored, call);
}

/** Reports such an answer to the running nested call. The promise may reject with Halt. */
export function reportStored(announces: boolean): Promise<void> | undefined {
  return listeners.getStore()?.(announces);
}
