// The base of all hooks: follows the values of one method of an object while a component is
// mounted.
import { useEffect, useMemo, useState } from "react";

import { addressOf } from "../client/connect.ts";
import { requestOf } from "../client/gateway.ts";
import { pause } from "../client/pause.ts";
import { CONNECTING } from "../client/recovery.ts";
import type { Connection, WatchOptions } from "../client/remote.ts";

/** The state of a hook that follows an object. */
export interface Followed<Data> {
  /** The newest value. It is undefined until the present caller has got one, and on a server. */
  readonly data: Data | undefined;
  /** A refusal or an exception of the method, usually a `CallError`, until the hook works again. */
  readonly error: Error | undefined;
  /** `data` is up to date only while the state is `live`. */
  readonly connection: Connection;
}

type Follow<Data> = (options: Required<WatchOptions>) => AsyncIterable<Data>;

/** What a hook follows. */
export interface Subject {
  /** The name of the hook, for messages. */
  readonly hook: string;
  /** A proxy of the client. Nothing is followed while it is undefined. */
  readonly object: object | undefined;
  readonly method: string;
  readonly argument: unknown;
}

const NOTHING: Followed<never> = { data: undefined, error: undefined, connection: CONNECTING };

/**
 * Returns a value that stays the same while the client, the object's address, the method and the
 * encoded argument do, so proxies and arguments may be new in each render. Throws for a foreign
 * object, and for an argument that cannot be sent.
 */
export function usePerSubject<T>({ hook, object, method, argument }: Subject, make: () => T): T {
  const address = object === undefined ? undefined : addressOf(object, hook);
  const { body } = requestOf("", method, argument);
  return useMemo(make, [address?.gateway, address?.path, method, body]);
}

/**
 * Renders each value that `follow` yields. `follow` is called after mounting and when the subject
 * changes, and its signal aborts before the next call and at unmounting. It is taken from the
 * render in which the subject changed, so it must reach newer callbacks through a ref. No render
 * gets a value or an error of an earlier subject or caller.
 */
export function useFollowed<Data>(subject: Subject, follow: Follow<Data>): Followed<Data> {
  const source = usePerSubject(subject, () => (subject.object === undefined ? null : { follow }));
  const [shown, setShown] = useState<{ source: unknown; state: Followed<Data> }>();
  useEffect(() => {
    if (source === null) return undefined;
    const closing = new AbortController();
    void publishAll(source.follow, closing.signal, (state) => setShown({ source, state }));
    return () => closing.abort();
  }, [source]);
  return shown?.source === source ? shown.state : NOTHING;
}

async function publishAll<Data>(
  follow: Follow<Data>,
  signal: AbortSignal,
  publish: (state: Followed<Data>) => void,
): Promise<void> {
  let shown: Followed<Data> = NOTHING;
  const show = (change: Partial<Followed<Data>>): void => {
    if (!signal.aborted) publish((shown = { ...shown, ...change }));
  };
  const onConnection = (connection: Connection): void => {
    const { state, error } = connection;
    if (state === "retrying") show({ connection });
    else if (state === "live" || state === "failed") show({ connection, error });
    else show({ ...NOTHING, connection });
  };
  const onData = (data: Data): void => {
    // In these states, a value was already on its way when the caller changed.
    const { state } = shown.connection;
    if (state !== "connecting" && state !== "closed") show({ data });
  };
  // The subscription outlasts its own failures. This loop is for those of decoders and callbacks.
  for (let failures = 0; !signal.aborted; failures += 1) {
    try {
      for await (const data of follow({ signal, onConnection })) onData(data);
      return;
    } catch (cause: unknown) {
      const error = cause instanceof Error ? cause : new Error(String(cause), { cause });
      // The caller can change unnoticed during the pause.
      show({ data: undefined, error, connection: { state: "failed", error } });
    }
    await pause(failures, 0, signal);
  }
}
