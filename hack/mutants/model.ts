// The types for a deliberate bug and for the result of testing it.

/** A test that must fail under the mutant. */
export interface Killer {
  /** Test file, relative to the repository root. */
  readonly file: string;
  /**
   * The full name as Jest prints it: the names of its describe blocks and its own, joined by
   * spaces.
   */
  readonly test: string;
}

/** One deliberate bug. */
export interface Mutant {
  /** Lower case with dashes; unique in its list. */
  readonly id: string;
  /** The effect of the bug, in one sentence. */
  readonly breaks: string;
  /** Source file, relative to the repository root. */
  readonly file: string;
  /** Text that occurs exactly once in the file. */
  readonly find: string;
  readonly replace: string;
  /** The tests that must detect the bug, cheapest first. One failure is enough. */
  readonly killers: readonly Killer[];
}

/** Whether the tests killed a mutant. */
export type Verdict =
  | { readonly kind: "killed"; readonly by: readonly Killer[] }
  | { readonly kind: "survived"; readonly why: string };

/** One row of the table. */
export interface MutantResult {
  readonly mutant: Mutant;
  readonly verdict: Verdict;
  readonly elapsedMs: number;
  /** The simulation's result, if one was requested. */
  readonly simulation?: string;
}
