// Turns a source that pushes changes into an iteration of its newest value.

/** A value that changes while `run` lasts. */
export interface Changing<T> {
  /** Calls `onChanged` after each change, until the signal aborts. */
  run(signal: AbortSignal, onChanged: () => void): Promise<void>;
  current(): T;
}

/**
 * Yields the current value after each change. The source runs beside the loop, so a slow reader
 * skips values and delays nothing. Throws what `run` throws; ends when the signal aborts.
 */
export async function* latestOf<T>(
  source: Changing<T>,
  signal: AbortSignal | undefined,
): AsyncGenerator<T, void> {
  if (signal?.aborted === true) return;
  const ending = new AbortController();
  const turn = { hasChanged: false, resume: (): void => undefined };
  const end = (): void => {
    ending.abort();
    turn.resume();
  };
  const onChanged = (): void => {
    turn.hasChanged = true;
    turn.resume();
  };
  signal?.addEventListener("abort", end);
  const failure = source.run(ending.signal, onChanged).then(
    () => undefined,
    (cause: unknown) => ({ cause }),
  );
  void failure.then(end);
  try {
    while (!ending.signal.aborted) {
      if (turn.hasChanged) {
        turn.hasChanged = false;
        yield source.current();
      } else await new Promise<void>((resolve) => (turn.resume = resolve));
    }
    const failed = await failure;
    if (failed !== undefined) throw failed.cause;
  } finally {
    signal?.removeEventListener("abort", end);
    end();
  }
}
