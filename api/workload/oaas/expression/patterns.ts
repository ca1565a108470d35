// `matches()` of CEL. The specification prescribes RE2, which takes time linear in the text.
//
// A pattern that only JavaScript accepts, such as one with a lookahead, runs on JavaScript's
// backtracking engine instead. Its worst case is charged in advance.
import { RE2JS, RE2JSException } from "re2js";

import { backtrackingSteps, linearSteps, programSizeBound } from "./pattern-cost.ts";
import type { Budget } from "./steps.ts";

/** Steps for compiling one character of a pattern, or one instruction of its program. */
const COMPILE_STEPS = 100;
/** Compiled patterns are kept for later evaluations while their sizes add up to at most this. */
const KEPT_SIZE_MAX = 1_000;

interface Pattern {
  /** The pattern's length plus the bound on the size of its program. */
  readonly size: number;
  readonly steps: (textLength: number) => number;
  readonly test: (text: string) => boolean;
}

/** The compiled patterns of one expression. */
export class Patterns {
  readonly #compiled = new Map<string, Pattern>();
  /**
   * The patterns already charged to this evaluation. A cached pattern costs as much as a new one.
   */
  readonly #paid = new Set<string>();
  #keptSize = 0;

  /** Whether the pattern matches a part of the text. Throws if it is invalid or too costly. */
  matches(text: string, source: string, budget: Budget): boolean {
    const pattern = this.#compiled.get(source) ?? this.#compile(source, budget);
    if (!this.#paid.has(source)) budget.spend(pattern.size * COMPILE_STEPS);
    this.#paid.add(source);
    budget.spend(pattern.steps(text.length));
    return pattern.test(text);
  }

  /** Must be called after each evaluation. */
  endEvaluation(): void {
    if (this.#paid.size > 0) this.#paid.clear();
    if (this.#keptSize <= KEPT_SIZE_MAX) return;
    this.#compiled.clear();
    this.#keptSize = 0;
  }

  #compile(source: string, budget: Budget): Pattern {
    budget.spend(source.length * COMPILE_STEPS);
    const bound = programSizeBound(source);
    budget.spend(bound * COMPILE_STEPS);
    this.#paid.add(source);
    const pattern = { size: source.length + bound, ...engineFor(source) };
    this.#compiled.set(source, pattern);
    this.#keptSize += pattern.size;
    return pattern;
  }
}

function engineFor(source: string): Omit<Pattern, "size"> {
  const linear = compileLinear(source);
  if (linear === undefined) {
    const backtracking = new RegExp(source);
    return { steps: backtrackingSteps(source), test: (text) => backtracking.test(text) };
  }
  return {
    steps: linearSteps(source, linear.programSize()),
    // `test` would keep a cache of up to 8 MiB for each pattern.
    test: (text) => linear.matcher(text).find(),
  };
}

/** Compiles the pattern with RE2; undefined if RE2 rejects it. */
function compileLinear(source: string): RE2JS | undefined {
  // RE2 writes JavaScript's \u00e9 as \x{00e9}.
  const respelled = source.replace(/\\(?:u([0-9a-fA-F]{4})|.)/gs, (escape, code?: string) =>
    code === undefined || /^d[89a-f]/i.test(code) ? escape : `\\x{${code}}`,
  );
  try {
    return RE2JS.compile(respelled);
  } catch (cause: unknown) {
    if (cause instanceof RE2JSException) return undefined;
    throw cause;
  }
}
