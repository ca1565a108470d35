// How long a connection to a function may take to be made. One to a pod that has just gone is
// neither made nor refused, and stays with that pod as long as it is tried; a new one goes to
// another pod.

/** The timeout of the first attempt. It doubles with each retry, since the network may be slow. */
export const CONNECT_MS = 1_500;
/** The upper limit of the timeout of any attempt. */
export const CONNECT_MS_MAX = 20_000;
