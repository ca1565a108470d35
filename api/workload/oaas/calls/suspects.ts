// The headers of calls that may end their runner's process, or wait behind one that does. A runner
// refuses a suspect with FUNCTION_BUSY. Source: docs/design/calls.md, "Crashes".

/** Asks for a trial: no other suspect may start in the process for this many milliseconds. */
export const SUSPECT_HEADER = "x-oprc-suspect";
/** The revisions of the code, separated by commas, that must not run the call. */
export const CRASHED_ON_HEADER = "x-oprc-crashed-on";
/** Set by a runner on a nested call: it asks again when it is told that the target is blocked. */
export const NOTICES_HEADER = "x-oprc-notices";

/** A late call is not at fault if other calls have held it up for this share of its time. */
export const HELD_UP_SHARE = 1 / 4;

/** The milliseconds of its time that a call has lost while it waited for a runner to accept it. */
export const HELD_UP_HEADER = "x-oprc-held-up-ms";
