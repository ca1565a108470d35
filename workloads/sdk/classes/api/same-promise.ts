// `interrupt` recognizes a child by its promise, which an async function would replace.

/** Returns the very promise of a call, or a rejected one if the call throws. */
export function samePromise<T>(call: () => Promise<T>): Promise<T> {
  try {
    return call();
  } catch (cause: unknown) {
    return new Promise(() => {
      throw cause;
    });
  }
}
