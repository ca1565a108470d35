// A shorthand for naming the tests that must kill a mutant.
import type { Killer } from "#hack/mutants/model.ts";

/** Returns a function that makes a {@link Killer} from the name of a test in this file. */
export function testsOf(file: string): (test: string) => Killer {
  return (test) => ({ file, test });
}
