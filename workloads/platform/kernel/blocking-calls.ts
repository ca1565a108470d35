// Limits the calls that wait for a file system in Node's thread pool. This process may be the one
// that serves the file system, and serving needs threads too: for DNS, tokens and certificates.

const POOL_THREADS_MAX = 1024;
const THREADS_KEPT_FREE = 2;

let poolThreads = 4;
let running = 0;
const waiting: (() => void)[] = [];

/**
 * Sets the size of the thread pool if it is not Node's default of four. Call it before the first
 * blocking call.
 */
export function setPoolThreads(count: number): void {
  poolThreads = Math.min(count || 1, POOL_THREADS_MAX);
}

/**
 * Runs `call` when it is its turn. `call` may occupy one thread of the pool at a time and must not
 * use this function itself.
 */
export async function blockingCall<T>(call: () => Promise<T>): Promise<T> {
  if (running < Math.max(1, poolThreads - THREADS_KEPT_FREE)) running += 1;
  else await new Promise<void>((resolve) => waiting.push(resolve));
  try {
    return await call();
  } finally {
    const next = waiting.shift();
    if (next === undefined) running -= 1;
    else next();
  }
}
