// The base of all hooks: follows the values of one method of an object while a component is
// mounted.
import { useEffect, useMemo, useState } from "react";

import { addressOf } from "../client/connect.ts";
import { requestOf } from "../client/gateway.ts";

/** The state of a hook that follows an object. */
export interface Followed<Data> {
  /** The newest value. It is undefined until the first one arrives, and on a server. */
  readonly data: Data | undefined;
  /** Why no further values come, usually a `CallError`. Temporary failures are retried instead. */
  readonly error: Error | undefined;
}

/** What a hook follows. */
export interface Subject {
  /** The name of the hook, for messages. */
  readonly hook: string;
  /** A proxy of the client. Nothing is followed while it is undefined. */
  readonly object: object | undefined;
  readonly method: string;
  readonly argument: unknown;
}

const NOTHING: Followed<never> = { data: undefined, error: undefined };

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
 * gets a value or an error of an earlier subject.
 */
export function useFollowed<Data>(
  subject: Subject,
  follow: (signal: AbortSignal) => AsyncIterable<Data>,
): Followed<Data> {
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
  follow: (signal: AbortSignal) => AsyncIterable<Data>,
  signal: AbortSignal,
  publish: (state: Followed<Data>) => void,
): Promise<void> {
  let data: Data | undefined;
  try {
    for await (data of follow(signal)) {
      if (signal.aborted) return;
      publish({ data, error: undefined });
    }
  } catch (cause: unknown) {
    if (signal.aborted) return;
    publish({ data, error: cause instanceof Error ? cause : new Error(String(cause), { cause }) });
  }
}
