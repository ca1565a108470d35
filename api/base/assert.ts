// Assertions detect bugs, as opposed to expected outcomes and failures. A failed assertion ends the
// process.

/**
 * Thrown for a bug in the program. Never catch it to continue. Assertions stay on in production.
 */
export class AssertionError extends Error {
  override readonly name = "AssertionError";
}

/** Guarantees `condition` afterwards. Throws {@link AssertionError} with `message` otherwise. */
export function assert(condition: unknown, message: string): asserts condition {
  if (condition !== true && !condition) throw new AssertionError(message);
}

/** Marks the end of an exhaustive switch. A value that reaches it is a bug. */
export function assertNever(value: never): never {
  throw new AssertionError(`unexpected value: ${JSON.stringify(value)}`);
}
