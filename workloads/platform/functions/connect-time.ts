// How long a connection to a function may take to be made. One to a pod that has just gone is
// neither made nor refused, and stays with that pod as long as it is tried; a new one goes to
// another pod.

/** Of the first; each gets twice the time of the one before, for the way may be slow. */
export const CONNECT_MS = 1_500;
/** Of any. */
export const CONNECT_MS_MAX = 20_000;
