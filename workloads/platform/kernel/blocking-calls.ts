// Limits the calls that wait for a file system in Node's thread pool. This process may be the one
// that serves the file system, and serving needs threads too: for DNS, tokens and certificates.

const POOL_THREADS_DEFAULT = 4;
const POOL_THREADS_MAX = 1024;
const THREADS_KEPT_FREE = 2;

/** How many calls may block at a time, given the value of UV_THREADPOOL_SIZE. */
export function blockingCallsMax(poolSize: string | undefined): number {
  const threads = poolSize === undefined ? POOL_THREADS_DEFAULT : Number.parseInt(poolSize, 10);
  return Math.max(1, Math.min(threads || 1, POOL_THREADS_MAX) - THREADS_KEPT_FREE);
}

let free = blockingCallsMax(process.env["UV_THREADPOOL_SIZE"]);
const waiting: (() => void)[] = [];

/**
 * Runs `call` when it is its turn. `call` may occupy one thread of the pool at a time and must not
 * use this function itself.
 */
export async function blockingCall<T>(call: () => Promise<T>): Promise<T> {
  if (free > 0) free -= 1;
  else await new Promise<void>((resolve) => waiting.push(resolve));
  try {
    return await call();
  } finally {
    const next = waiting.shift();
    if (next === undefined) free += 1;
    else next();
  }
}
