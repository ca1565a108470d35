// The names and limits of `http` methods, which get a request as the gateway has received it. The
// gateway wraps it in an oaas.HttpRequest, and members pass that on like any other payload.

/** The HTTP methods that can be served, in the order of their bits in a runner's report. */
export const HTTP_VERBS = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"] as const;
/** One of {@link HTTP_VERBS}. */
export type HttpVerb = (typeof HTTP_VERBS)[number];

/**
 * Option of a call whose payload is an oaas.HttpRequest, and header of an answer whose payload is
 * an oaas.HttpResponse.
 */
export const HTTP_MARK = "oaas-http";

/** The largest bodies, in bytes. */
export const HTTP_BODY_BYTES_MAX = { request: 1024 * 1024, response: 512 * 1024 } as const;

/** Whether a request with this method may only read. */
export function isSafeVerb(verb: string): boolean {
  return verb === "GET" || verb === "HEAD";
}

/** The HTTP methods that a declaration allows, in their usual order. GET includes HEAD. */
export function allowedVerbs(declared: readonly string[]): readonly HttpVerb[] {
  return HTTP_VERBS.filter(
    (verb) => declared.includes(verb) || (verb === "HEAD" && declared.includes("GET")),
  );
}
