// Runs the sweeper's reads and copies side by side, few enough to leave room for requests.

/** Maximum number of concurrent calls, and of chunks that compaction holds. */
const CONCURRENCY = 8;

/**
 * Maps the items and returns the results in order. After a failure no further call starts, and the
 * failure is thrown once all running calls have ended.
 */
export async function mapBounded<In, Out>(
  items: readonly In[],
  work: (item: In) => Promise<Out>,
): Promise<Out[]> {
  const results: Out[] = [];
  const waiting = items.entries();
  const failures: unknown[] = [];
  const worker = async (): Promise<void> => {
    for (const [at, item] of waiting) {
      if (failures.length > 0) return;
      try {
        results[at] = await work(item);
      } catch (cause: unknown) {
        failures.push(cause);
      }
    }
  };
  await Promise.all(Array.from({ length: Math.min(CONCURRENCY, items.length) }, worker));
  if (failures.length > 0) throw failures[0];
  return results;
}
