// Parses watch bookmarks, and builds the Accept header for metadata-only requests.
import { TransportError } from "../client/errors.ts";

const INITIAL_EVENTS_END = "k8s.io/initial-events-end";

/**
 * Parses a bookmark. `ends` is true if it completes a streaming list. Throws TransportError if the
 * bookmark has no resource version.
 */
export function readBookmark(object: unknown): {
  readonly version: string;
  readonly ends: boolean;
} {
  const metadata = (object as { readonly metadata?: Record<string, unknown> } | null)?.metadata;
  const version = metadata?.["resourceVersion"];
  if (typeof version !== "string") throw new TransportError("bookmark without a version");
  const annotations = metadata?.["annotations"] as Record<string, unknown> | undefined;
  return { version, ends: annotations?.[INITIAL_EVENTS_END] === "true" };
}

/** The Accept header that requests `PartialObjectMetadata`, or a list of them. */
export function partial(kind: string): string {
  return `application/json;as=${kind};g=meta.k8s.io;v=v1`;
}
