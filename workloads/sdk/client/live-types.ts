// The types of feeds and presence, which a class and its clients share. They are structural, so a
// page can use the small package while its class uses the large one.
import type { WatchOptions } from "./remote.ts";

/** The result of a method that grants the feed of a table whose rows have the type `T`. */
export interface Feed<T> {
  /** Tells this result from others. */
  readonly grants: "feed";
  /** Carries the type to the client. It is never set. */
  readonly types?: { readonly row: T };
}

/** The result of a method that grants presence with these types of states and broadcasts. */
export interface Presence<State, Broadcast = unknown> {
  /** Tells this result from others. */
  readonly grants: "presence";
  /** Carries the types to the client. It is never set. */
  readonly types?: { readonly state: State; readonly broadcast: Broadcast };
}

/** The next rows of a feed. */
export interface FeedPage<T> {
  /** If true, forget all earlier rows. The first page is a reset. */
  readonly reset: boolean;
  /** If true, the next page follows at once. Otherwise the reader is up to date. */
  readonly more: boolean;
  /** The rows in the order of their keys. */
  readonly rows: readonly { readonly key: string; readonly value: T }[];
}

/** A member of an object's presence. One user has a member for each open page. */
export interface Member<State> {
  /** Stays the same across reconnections. */
  readonly id: string;
  /** The name that the method has given. Unlike the state, the member cannot choose it. */
  readonly user: string;
  /** What the member has last set; null before that. */
  readonly state: State | null;
}

/** Settings of one membership. */
export interface PresenceOptions<State, Broadcast> extends WatchOptions {
  /** The first state. */
  readonly state?: State;
  /** Called for each broadcast of another member. */
  readonly onBroadcast?: (message: Broadcast, from: Pick<Member<State>, "id" | "user">) => void;
}

/**
 * A membership, which lasts while it is iterated. The iteration yields the other members, at first
 * and after each change. A slow reader skips lists. States and broadcasts are plain JSON.
 */
export interface Membership<State, Broadcast> extends AsyncIterable<readonly Member<State>[]> {
  /**
   * Replaces the own state. Call it as often as you like: the others get the newest one. Throws a
   * `CallError` if the state has more than 4 KiB.
   */
  readonly set: (state: State) => void;
  /**
   * Sends a message to the other members, each of whom gets it at most once. Returns false, and
   * drops it, while the member is not connected. Throws a `CallError` beyond 4 KiB or 30 messages a
   * second, and on a connection without a WebSocket.
   */
  readonly broadcast: (message: Broadcast) => boolean;
}

/** The type of the rows that a method of a proxy grants. */
export type RowOf<F> = F extends (...args: never[]) => Promise<Feed<infer T>> ? T : unknown;

/** The type of the states in the presence that a method of a proxy grants. */
export type StateOf<F> = F extends (...args: never[]) => Promise<Presence<infer S>> ? S : unknown;

/** The type of the broadcasts in the presence that a method of a proxy grants. */
export type BroadcastOf<F> = F extends (...args: never[]) => Promise<Presence<unknown, infer B>>
  ? B
  : unknown;

/** The argument of a method of a proxy, followed by these options. */
export type WithOptions<F, Options> = F extends (...args: infer A) => unknown
  ? [] extends A
    ? [argument?: A[0], options?: Options]
    : [argument: A[0], options?: Options]
  : never;

/** The methods of a proxy as async generators of the pages of their feeds. */
export type Feeds<R> = {
  readonly [K in keyof R]: (
    ...args: WithOptions<R[K], WatchOptions>
  ) => AsyncGenerator<FeedPage<RowOf<R[K]>>, void>;
};

/** The methods of a proxy as memberships in the presence that they grant. */
export type Memberships<R> = {
  readonly [K in keyof R]: (
    ...args: WithOptions<R[K], PresenceOptions<StateOf<R[K]>, BroadcastOf<R[K]>>>
  ) => Membership<StateOf<R[K]>, BroadcastOf<R[K]>>;
};
