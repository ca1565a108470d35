// The chunks of one stream, as the class and the plain server both produce them.

/** The schedule of a stream. Times are epoch milliseconds. */
export interface Speech {
  readonly stream: number;
  readonly count: number;
  readonly firstMs: number;
  readonly everyMs: number;
  readonly endMs: number;
}

/**
 * Emits each chunk at its time, and returns their number at `endMs`. The source of this function is
 * copied into the class, so it may use only globals.
 */
export async function speak(speech: Speech, emit: (chunk: string) => void): Promise<number> {
  const reach = (atMs: number): Promise<unknown> =>
    new Promise((resolve) => setTimeout(resolve, Math.max(0, atMs - Date.now())));
  for (let at = 0; at < speech.count; at += 1) {
    const dueMs = speech.firstMs + at * speech.everyMs;
    if (dueMs > Date.now()) await reach(dueMs);
    emit(`word ${at} of ${speech.stream}`);
  }
  await reach(speech.endMs);
  return speech.count;
}
