// The headers with which a gateway or data pod tells a runner that a call may end its process. A
// runner refuses such a call with FUNCTION_BUSY. Source: docs/design/calls.md, "Crashes".

/** Asks for a trial: no other suspect may start in the process for this many milliseconds. */
export const SUSPECT_HEADER = "x-oprc-suspect";
/** The revisions of the code, separated by commas, that must not run the call. */
export const CRASHED_ON_HEADER = "x-oprc-crashed-on";
