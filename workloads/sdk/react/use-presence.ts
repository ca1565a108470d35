// The hook for presence.
import { useEffect, useRef } from "react";

import type {
  BroadcastOf,
  Member,
  Membership,
  PresenceOptions,
  StateOf,
  WithOptions,
} from "../client/live-types.ts";
import { encodePresence, presence } from "../client/presence.ts";
import type { Remote, Untyped, WatchOptions } from "../client/remote.ts";
import { useFollowed, usePerSubject, type Followed } from "./use-followed.ts";

/** The state of {@link usePresence}. `set` and `broadcast` stay the same between renders. */
export interface FollowedPresence<State, Broadcast>
  extends Pick<Membership<State, Broadcast>, "set" | "broadcast">, Omit<Followed<State>, "data"> {
  /** The other members. It is empty until the component has joined, and while it has an `error`. */
  readonly others: readonly Member<State>[];
}

type Options<State, Broadcast> = Omit<PresenceOptions<State, Broadcast>, keyof WatchOptions>;

const NO_MEMBERS: readonly Member<never>[] = [];

/**
 * Joins the presence that a method grants while the component is mounted, and renders the other
 * members. Takes its arguments like {@link useWatch}, followed by the first `state` and
 * `onBroadcast`, of which the newest render's is called.
 *
 * @example
 * ```ts
 * import { connect, type Presence } from "oaas/client";
 * import { usePresence } from "oaas/react";
 *
 * const client = connect({ url: "http://localhost:8080" });
 * const room = client.object<{ enter(): Presence<{ typing: boolean }> }>("chat.Room", "lobby");
 *
 * export function Typists() {
 *   const { others } = usePresence(room, "enter", undefined, { onBroadcast: console.log });
 *   return others.flatMap(({ user, state }) => (state?.typing ? [user] : [])).join();
 * }
 * ```
 */
export function usePresence<R extends object, Method extends keyof R & string>(
  object: R | undefined,
  method: Method,
  ...[argument, given]: WithOptions<
    R[Method],
    Omit<PresenceOptions<StateOf<R[Method]>, BroadcastOf<R[Method]>>, keyof WatchOptions>
  >
): FollowedPresence<StateOf<R[Method]>, BroadcastOf<R[Method]>> {
  const options = (given ?? {}) as Options<unknown, unknown>;
  const newest = useRef(options);
  useEffect(() => void (newest.current = options));
  const subject = { hook: "usePresence", object, method, argument };
  const own = usePerSubject(subject, () => ownPartOf(options.state));
  const { data, error, connection } = useFollowed(subject, (following) => {
    const onBroadcast: Options<unknown, unknown>["onBroadcast"] = (...received) =>
      newest.current.onBroadcast?.(...received);
    const join = presence(object as Remote<Untyped>)[method];
    const onConnection: typeof following.onConnection = (now) => {
      // A new caller begins with the state of the newest render.
      if (now.state === "connecting") own.set(newest.current.state);
      following.onConnection(now);
    };
    const { signal } = following;
    own.membership = join?.(argument, { state: own.state, onBroadcast, onConnection, signal });
    return own.membership as AsyncIterable<readonly Member<StateOf<R[Method]>>[]>;
  });
  const others = error === undefined ? (data ?? NO_MEMBERS) : NO_MEMBERS;
  return { others, error, connection, set: own.set, broadcast: own.broadcast };
}

interface OwnPart extends Pick<Membership<unknown, unknown>, "set" | "broadcast"> {
  /** The last state, with which each mounting joins. */
  state: unknown;
  /** That of the newest mounting. */
  membership?: Membership<unknown, unknown> | undefined;
}

function ownPartOf(state: unknown): OwnPart {
  const own: OwnPart = {
    state,
    set: (next) => {
      own.state = JSON.parse(encodePresence("the state", next));
      own.membership?.set(next);
    },
    broadcast: (message) => own.membership?.broadcast(message) ?? false,
  };
  return own;
}
