// The data of a LOCK_CONFLICT. It is the end of the failure's message, because that is the only
// part that functions, gateways and members of every release pass on.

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

/**
 * The most releases in one message. A cycle whose release is omitted is detected again after the
 * restart.
 */
const RELEASES_MAX = 16;
const DATA = / \[release=([\w:,-]+) effects=(yes|no)( reported)?\]/;

/** Parses the message of a LOCK_CONFLICT. A message without data comes from the wait-die rule. */
export function parseConflict(message: string): Conflict {
  // Search from the end, because an object id in the text may look like the data.
  const at = message.lastIndexOf(" [release=");
  const data = at < 0 ? null : DATA.exec(message.slice(at));
  if (data === null) return { text: message, releases: [], hasEffects: true, isReported: false };
  const [, list = "", effects, reported] = data;
  const releases = list.split(",").map((pair) => {
    const [turn = "", admit = ""] = pair.split(":");
    return { turn, admit };
  });
  const text = message.slice(0, at);
  return { text, releases, hasEffects: effects === "yes", isReported: reported !== undefined };
}

/** Formats a conflict as the message that {@link parseConflict} reads. */
export function renderConflict({ text, releases, hasEffects, isReported }: Conflict): string {
  if (releases.length === 0) return text;
  const pairs = new Set(releases.map(({ turn, admit }) => `${turn}:${admit}`));
  const list = [...pairs].slice(0, RELEASES_MAX).join(",");
  const effects = `${hasEffects ? "yes" : "no"}${isReported ? " reported" : ""}`;
  return `${text} [release=${list} effects=${effects}]`;
}

/** Builds the failure message of a run that gives way, from the messages of its refused calls. */
export function givingWayMessage(refusals: readonly string[], hasEffects: boolean): string {
  const conflicts = refusals.map(parseConflict);
  const fromRoot = conflicts.find(({ releases }) => releases.length === 0);
  if (fromRoot !== undefined) return fromRoot.text;
  return renderConflict({
    text: conflicts[0]?.text ?? "",
    releases: conflicts.flatMap(({ releases }) => releases),
    hasEffects: hasEffects || conflicts.some((conflict) => conflict.hasEffects),
    isReported: true,
  });
}
