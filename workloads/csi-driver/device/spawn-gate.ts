// Keeps child processes from starting while this process has a served file open. Before Linux 5.16,
// closing such a file always waits for its server. A child closes its copy at exec, and Node blocks
// the event loop until then: the driver, which is that server, would wait for itself for ever.

const open = new Set<Promise<unknown>>();

/** Holds up {@link whenSpawnIsSafe} until `use` has opened and closed a served file. */
export function withoutSpawns<T>(use: () => Promise<T>): Promise<T> {
  const running: Promise<T> = use().finally(() => open.delete(running));
  open.add(running);
  return running;
}

/** Calls `spawn` at a moment when no served file is open; it must start its child at once. */
export async function whenSpawnIsSafe<T>(spawn: () => Promise<T>): Promise<T> {
  while (open.size > 0) await Promise.allSettled(open);
  return await spawn();
}
