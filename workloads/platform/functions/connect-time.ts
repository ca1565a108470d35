// The timeout for connecting to a function. A connection attempt to a pod that has just gone
// neither succeeds nor is refused, and keeps addressing that pod. A new attempt goes to another
// pod.

/** The timeout of the first attempt. It doubles with each retry, since the network may be slow. */
export const CONNECT_MS = 1_500;
/** The upper limit of the timeout of any attempt. */
export const CONNECT_MS_MAX = 20_000;
