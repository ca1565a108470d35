// Timers for tests of the host, which needs real turns of the event loop between them.
import { setImmediate } from "node:timers/promises";

/** Turns of the event loop that pass before the next timer fires. */
const TURNS = 20;

/** Resolves with `value` after a time on the global timers, which the test has faked. */
export function after<T>(ms: number, value?: T): Promise<T | undefined> {
  return new Promise((resolve) => setTimeout(resolve, ms, value));
}

/**
 * Calls `fireNextTimer` whenever the code under test is idle, until the returned function is
 * called.
 */
export function driveTimers(fireNextTimer: () => void): () => Promise<void> {
  let isStopped = false;
  const drive = async (): Promise<void> => {
    for (let turn = 1; !isStopped; turn += 1) {
      if (turn % TURNS === 0) fireNextTimer();
      await setImmediate();
    }
  };
  const driving = drive();
  return () => {
    isStopped = true;
    return driving;
  };
}
