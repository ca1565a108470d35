// A suite is the smallest part of `npm test` that is selected, skipped or recorded.
import type { JestProject } from "../process/jest.ts";

/** Node with these arguments, or Jest with one file; without a file, with a whole project. */
export type Command =
  | { readonly kind: "node"; readonly args: readonly string[] }
  | { readonly kind: "jest"; readonly project: JestProject; readonly file?: string };

/** A test suite that the runner can select and run. */
export interface Suite extends DeclaredSuite {
  /** The expected duration on two cores. It is used until the machine's record has one. */
  readonly seconds: number;
}

/** The facts of a suite that are written by hand. */
export interface DeclaredSuite {
  /** The suite's unique name. For a test file, it is the path without `test/` and `.test.ts`. */
  readonly name: string;
  readonly step: string;
  readonly command: Command;
  /**
   * `quick` suites are part of every run, and `ci` ones of every run but the plain `npm test`.
   * `regular` and `long` ones run while they are unproven; `--only` runs the regular ones in any
   * case. `random` ones run only with `--all`.
   */
  readonly tier: "quick" | "ci" | "regular" | "long" | "random";
  /** Files and folders. A change to them, or to anything that they use, concerns the suite. */
  readonly about: readonly string[];
  /** Files and folders whose own change concerns the suite; what they use is not followed. */
  readonly harness?: readonly string[];
  /**
   * Further code that the suite runs. A change to this code or its dependencies invalidates a
   * recorded pass.
   */
  readonly system?: readonly string[];
  /** Files that the suite's code could load, but that the suite does not depend on. */
  readonly unused?: readonly string[];
  /** Marks a suite that checks for data loss. Such a suite runs before equally urgent ones. */
  readonly guardsData?: boolean;
  /** For e2e suites: the shared cluster, clusters of its own, or none. */
  readonly cluster?: "shared" | "own" | "none";
}
