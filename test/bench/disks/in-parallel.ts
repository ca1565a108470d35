/** Runs `count` workers and waits for all of them, even if one fails. */
export async function inParallel(count: number, work: () => Promise<void>): Promise<void> {
  const results = await Promise.allSettled(Array.from({ length: count }, work));
  for (const result of results) if (result.status === "rejected") throw result.reason;
}
