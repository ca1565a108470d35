// Keeps one object that cannot be changed from holding up the sweep of all others.

/** Runs the steps in order, also after one has failed. Rejects with the first failure. */
export async function attemptAll(steps: readonly (() => Promise<void>)[]): Promise<void> {
  const failures: unknown[] = [];
  for (const step of steps) await step().catch((cause: unknown) => failures.push(cause));
  if (failures.length > 0) throw failures[0];
}
