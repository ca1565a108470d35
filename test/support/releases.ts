// Kept apart from release-at.ts: `npm test` skips the importers of that file without a git history.

/** The releases without durable calls, shared data pods, snapshots, encryption and S3. */
export const EARLY_RELEASES = ["c029429", "f6dca688"] as const;
/** The releases that have all of these. A new release is appended here. */
export const LATER_RELEASES = ["28b0dd5a", "7ae96462", "e8df070d"] as const;
/** The commits that count as released, oldest first. */
export const RELEASES = [...EARLY_RELEASES, ...LATER_RELEASES] as const;
/** One of {@link RELEASES}. */
export type Release = (typeof RELEASES)[number];
