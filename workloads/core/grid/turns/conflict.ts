// The data of a LOCK_CONFLICT. It is the end of the failure's message, because that is the only
// part that functions, gateways and members of every release pass on.

/** A turn that must give way. */
export interface Release {
  readonly turn: string;
  /** The turn whose calls it must admit. */
  readonly admit: string;
}

/** The refusal of a waiting call, or the end of a run that gives way. */
export interface Conflict {
  /** The message without the data. */
  readonly text: string;
  /** The turns that must give way. Empty under wait-die, which restarts the chain's first call. */
  readonly releases: readonly Release[];
  /** The failed call or one of its descendants may have had effects. */
  readonly hasEffects: boolean;
  /** The function that has failed has set `hasEffects`. Other functions only pass a refusal on. */
  readonly isReported: boolean;
}

/** A cycle whose release is left out is found again after the restart. */
const RELEASES_MAX = 16;
const DATA = / \[release=([\w:,-]+) effects=(yes|no)( reported)?\]/;

/** Reads the message of a LOCK_CONFLICT. One without data comes from wait-die. */
export function parseConflict(message: string): Conflict {
  // An object id in the text may look like data.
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

/** The inverse of {@link parseConflict}. */
export function renderConflict({ text, releases, hasEffects, isReported }: Conflict): string {
  if (releases.length === 0) return text;
  const pairs = new Set(releases.map(({ turn, admit }) => `${turn}:${admit}`));
  const list = [...pairs].slice(0, RELEASES_MAX).join(",");
  const effects = `${hasEffects ? "yes" : "no"}${isReported ? " reported" : ""}`;
  return `${text} [release=${list} effects=${effects}]`;
}

/** The message with which a run gives way, from the messages of its refused calls. */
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
