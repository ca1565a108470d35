// The hook for feeds.
import { feed } from "../client/feed.ts";
import type { FeedPage, RowOf } from "../client/live-types.ts";
import type { Remote, Untyped } from "../client/remote.ts";
import { useFollowed, type Followed } from "./use-followed.ts";
import type { ArgumentOf } from "./use-watch.ts";

type Rows<T> = FeedPage<T>["rows"];

/** The state of {@link useFeed}. */
export interface FollowedFeed<T> extends Omit<Followed<T>, "data"> {
  /** The rows since the feed has begun or was last reset. */
  readonly rows: FeedPage<T>["rows"];
  /** True until the stored rows have arrived, or the feed has failed. */
  readonly isLoading: boolean;
}

const NO_ROWS: Rows<never> = [];

/**
 * Follows the feed that a method grants while the component is mounted, and renders all its rows.
 * After a reset, the former rows stay until the new ones are complete. Takes its arguments like
 * {@link useWatch}.
 *
 * @example
 * ```ts
 * import { connect, type Feed } from "oaas/client";
 * import { useFeed } from "oaas/react";
 *
 * const client = connect({ url: "http://localhost:8080" });
 * const room = client.object<{ history(): Feed<string> }>("chat.Room", "lobby");
 *
 * export function Messages() {
 *   const { rows } = useFeed(room, "history");
 *   return rows.map(({ value }) => value).join("\n");
 * }
 * ```
 */
export function useFeed<R extends object, Method extends keyof R & string>(
  object: R | undefined,
  method: Method,
  ...[argument]: ArgumentOf<R[Method]>
): FollowedFeed<RowOf<R[Method]>> {
  const subject = { hook: "useFeed", object, method, argument };
  const { data, error, connection } = useFollowed(subject, (options) => {
    const pages = feed(object as Remote<Untyped>)[method]?.(argument, options);
    return rowsOf(pages as AsyncIterable<FeedPage<RowOf<R[Method]>>>);
  });
  const isLoading = data === undefined && error === undefined && connection.state !== "closed";
  return { rows: data ?? NO_ROWS, isLoading, error, connection };
}

async function* rowsOf<T>(pages: AsyncIterable<FeedPage<T>>): AsyncGenerator<Rows<T>, void> {
  let all: Rows<T>[number][] = [];
  for await (const { reset, more, rows } of pages) {
    if (reset) all = [];
    all.push(...rows);
    if (!more) yield [...all];
  }
}
