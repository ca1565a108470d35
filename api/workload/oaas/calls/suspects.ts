// The headers of calls that may end their runner's process, or wait behind one that does. A runner
// refuses a suspect with FUNCTION_BUSY. Source: docs/design/calls.md, "Crashes".

/** Asks for a trial: no other suspect may start in the process for this many milliseconds. */
export const SUSPECT_HEADER = "x-oprc-suspect";
/** The revisions of the code, separated by commas, that must not run the call. */
export const CRASHED_ON_HEADER = "x-oprc-crashed-on";
/** Set by a runner on a nested call: it asks again when it is told that the target is blocked. */
export const NOTICES_HEADER = "x-oprc-notices";
