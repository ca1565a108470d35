// The error with which a command reports a failure to its user: the fault, and the next step.

/** An error that ends a command with exit code 1. Only its message is printed. */
export class Problem extends Error {
  override readonly name = "Problem";
  /** The next step that the user should take. */
  readonly advice: string;

  constructor(message: string, advice: string, options?: ErrorOptions) {
    super(message, options);
    this.advice = advice;
  }
}
