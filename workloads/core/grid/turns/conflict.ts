// The data of a LOCK_CONFLICT. It travels in the failure's details. The message ends with a copy,
// because older functions, gateways and members pass on and read only the message.
import type { FailureDetails } from "#api/gen/oaas-stream_pb.ts";

/** A turn that must give way: it lets the calls of a deadlock cycle run first. */
export interface Release {
  readonly turn: string;
  /** The turn whose calls the yielding turn must admit. */
  readonly admit: string;
}

/** A lock conflict: a waiting call was refused, or a run has ended to let other calls go first. */
export interface Conflict {
  /** The message without the data. */
  readonly text: string;
  /** The turns that must give way. Empty under wait-die, which restarts the chain's first call. */
  readonly releases: readonly Release[];
  /** The failed call or one of its descendants may have had effects. */
  readonly hasEffects: boolean;
  /**
   * True if the failed function set `hasEffects` itself, and false if it only passed on a refusal.
   */
  readonly isReported: boolean;
}

/** A failure whose reason is LOCK_CONFLICT. */
interface Refusal {
  readonly message: string;
  readonly details: FailureDetails;
}

/**
 * The most releases in one conflict. A cycle whose release is omitted is detected again after the
 * restart.
 */
const RELEASES_MAX = 16;

/** The conflict of a LOCK_CONFLICT. One without data comes from the wait-die rule. */
export function conflictOf({ message, details }: Refusal): Conflict {
  const { conflict } = details;
  if (conflict === undefined)
    return { text: message, releases: [], hasEffects: true, isReported: false };
  // A function is a user's code, and can name any number of releases.
  return { ...conflict, releases: conflict.releases.slice(0, RELEASES_MAX) };
}

/** Formats the message of a conflict as older releases read it. */
export function renderConflict({ text, releases, hasEffects, isReported }: Conflict): string {
  if (releases.length === 0) return text;
  const list = releases.map(({ turn, admit }) => `${turn}:${admit}`).join(",");
  const effects = `${hasEffects ? "yes" : "no"}${isReported ? " reported" : ""}`;
  return `${text} [release=${list} effects=${effects}]`;
}

/** Builds the conflict of a run that gives way, from the failures of its refused calls. */
export function givingWayConflict(refusals: readonly Refusal[], hasEffects: boolean): Conflict {
  const conflicts = refusals.map(conflictOf);
  const fromRoot = conflicts.find(({ releases }) => releases.length === 0);
  if (fromRoot !== undefined) return fromRoot;
  const all = conflicts.flatMap(({ releases }) => releases);
  const distinct = new Map(all.map((one) => [`${one.turn}:${one.admit}`, one]));
  return {
    text: conflicts[0]?.text ?? "",
    releases: [...distinct.values()].slice(0, RELEASES_MAX),
    hasEffects: hasEffects || conflicts.some((conflict) => conflict.hasEffects),
    isReported: true,
  };
}
