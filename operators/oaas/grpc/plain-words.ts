// Shortens the gRPC library's connection errors for users who read them in a status.

/**
 * Extracts the cause from a grpc-js error, such as `connect ECONNREFUSED 10.0.0.7:8082` from `No
 * connection established. Last error: Error: connect ECONNREFUSED 10.0.0.7:8082. Resolution note:
 * `. Other texts are returned unchanged.
 */
export function plainWords(details: string): string {
  const [, cause = ""] =
    /^No connection established\. Last error: (?:Error: )?(.*?)(?:\. Resolution note: .*)?$/.exec(
      details,
    ) ?? [];
  return cause === "" || cause === "null" ? details : cause;
}
