// Kept apart from release-at.ts: `npm test` skips the importers of that file without a git history.

/** The commits that count as released, oldest first. */
export const RELEASES = ["c029429", "f6dca688"] as const;
/** One of {@link RELEASES}. */
export type Release = (typeof RELEASES)[number];
