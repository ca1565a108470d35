// What a command cannot do, said to its user: the fault, and what to do next.

/** Ends a command with code 1; nothing but its text is printed. */
export class Problem extends Error {
  override readonly name = "Problem";
  /** What to do next. */
  readonly advice: string;

  constructor(message: string, advice: string, options?: ErrorOptions) {
    super(message, options);
    this.advice = advice;
  }
}
