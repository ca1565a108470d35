// The state machine of a meta group, in which one generation follows another. It only compares
// numbers and stores bytes. Content is validated before it is proposed (rules.ts), because releases
// that validate differently must still apply the log alike.

/** The generation that the group has agreed on. */
export interface MetaState {
  /** The number of the newest generation; 0 if the collection was never bootstrapped. */
  readonly generation: bigint;
  /** The encoded content of the generation; empty for generation 0. Never modified. */
  readonly content: Uint8Array;
}

/** A command that proposes a generation as the newest one. */
export interface MetaCommand {
  /**
   * `next` commits the successor of the generation `expected`. `adopt` stores a generation, with
   * its existing number, in a group that has none.
   */
  readonly kind: "next" | "adopt";
  /** The number of the generation against which the proposal was validated; 0 for `adopt`. */
  readonly expected: bigint;
  readonly generation: bigint;
  readonly content: Uint8Array;
}

/** The outcome of a command. */
export type MetaOutcome =
  | { readonly kind: "committed"; readonly generation: bigint }
  | { readonly kind: "conflict"; readonly current: bigint };

/** The state of a group that was just founded. */
export const EMPTY_META_STATE: MetaState = { generation: 0n, content: new Uint8Array(0) };

/** True once a first generation was committed. */
export function isBootstrapped(state: MetaState): boolean {
  return state.generation > 0n;
}

/** Applies a command deterministically, without interpreting the generation's content. */
export function applyMeta(
  state: MetaState,
  command: MetaCommand,
): { readonly state: MetaState; readonly outcome: MetaOutcome } {
  const { expected, generation, content } = command;
  const follows = expected === state.generation && generation > expected;
  if (!follows) return { state, outcome: { kind: "conflict", current: state.generation } };
  return { state: { generation, content }, outcome: { kind: "committed", generation } };
}
