// Limits of what a function writes to its object. odgm enforces them, and so does TestWorld.

/** The maximum number of calls that one write may queue. */
export const LATER_MAX = 256;
/** Longest delay of a queued call: ten years. */
export const LATER_MS_MAX = 315_360_000_000;
/**
 * Maximum bytes that one call with an idempotency key may write. The writes and the result form one
 * Raft command, which has at most 1 MiB.
 */
export const EFFECT_BYTES_MAX = 448 * 1024;
/** The error message for a call that exceeds `EFFECT_BYTES_MAX`. */
export const EFFECT_TOO_LARGE =
  `one call writes at most ${EFFECT_BYTES_MAX} bytes to its object, and a changed field is ` +
  "written whole: keep a large collection in a Table, or spread the rows over several calls";

/** A queued call whose name starts with this is an alarm: it runs as its class. */
export const ALARM_NAME_PREFIX = "alarm ";
/** The call option that carries an alarm's id. */
export const ALARM_OPTION = "oaas-alarm";
