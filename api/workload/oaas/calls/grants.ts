// Feeds and presence: what a readonly method grants its caller (docs/design/live.md).
import { isRecord, parseJson } from "#api/base/index.ts";

/** The value of the watch option in a run that may grant. Such a run reads at the leader. */
export const GRANT_RUN = "grant";
/** Header of the result: "true" if the payload is a {@link Grant}. */
export const GRANT_HEADER = "oaas-grant";
/** Nothing is delivered unless a run that began within this time has granted it. */
export const GRANT_MS = 5_000;

/** The highest `last` of a feed. */
export const FEED_LAST_MAX = 1_000;

/** A table to follow. Without `last`, the feed begins with the first row. */
export interface FeedGrant {
  readonly kind: "feed";
  readonly table: string;
  readonly last?: number | undefined;
}

/** Membership in an object's presence, under this name. */
export interface PresenceGrant {
  readonly kind: "presence";
  readonly user: string;
}

/** What a method has granted its caller. */
export type Grant = FeedGrant | PresenceGrant;

/** Parses the payload of a granting run; undefined if it is no grant. */
export function parseGrant(text: string): Grant | undefined {
  const json = parseJson(text);
  if (!isRecord(json)) return undefined;
  const { kind, table, last, user } = json;
  if (kind === "presence" && typeof user === "string") return { kind, user };
  if (kind !== "feed" || typeof table !== "string") return undefined;
  return { kind, table, last: typeof last === "number" ? last : undefined };
}

/** The message for a method whose result is not the grant that its caller expects. */
export function missingGrantOf(method: string, kind: Grant["kind"]): string {
  const result = kind === "feed" ? "the feed() of a Table" : "presence()";
  return `"${method}" grants no ${kind}: it must return ${result}`;
}
