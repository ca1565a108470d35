/** The reason why a generation is rejected. */
export interface SpecProblem {
  readonly reason: "INVALID_SPEC" | "UNSUPPORTED";
  readonly message: string;
}

/** The problem of a generation that contradicts itself or an earlier one. */
export function invalid(message: string): SpecProblem {
  return { reason: "INVALID_SPEC", message };
}

/** The problem of a valid generation that this release cannot serve. */
export function unsupported(what: string): SpecProblem {
  return { reason: "UNSUPPORTED", message: `${what} is not supported` };
}
