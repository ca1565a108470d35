// The option and headers that the gateway and the runner use to call a readonly method for a watch.

/** The call option that asks the runner for the two headers below. */
export const WATCH_OPTION = "oaas-watch";
/**
 * Header of the result, also of an application error: the lowest version of the object that the
 * method has read, in decimal. It is 0 if the object does not exist.
 */
export const READ_VERSION_HEADER = "oaas-version";
/**
 * Header of the result: "true" if this run has neither read its caller nor called another method,
 * so that other callers may get the same result.
 */
export const SHAREABLE_HEADER = "oaas-shareable";
