// Follows the stream of changes of one object. All tabs together hold at most two such streams,
// which leaves connections for requests. A tab without a stream polls, and a hidden tab does
// neither.
import { useDocumentVisibility } from "@mantine/hooks";
import { useQueryClient } from "@tanstack/react-query";
import { useEffect, useState } from "react";

import { delayAfter } from "./gateway.ts";
import { HttpError, pause, readEvents } from "./http.ts";
import { TOKEN } from "./token.ts";

/** The group of the queries that read the shown object. */
export const OBJECT_QUERIES = "object";

const STREAM_LOCKS = ["changes-1", "changes-2"];
const REFRESH_GAP_MS = 250;

/** Follows the stream at `url`. Returns false while it polls instead. */
export function useChanges(url: string): boolean {
  const queries = useQueryClient();
  const visibility = useDocumentVisibility();
  const [isLive, setLive] = useState(false);
  useEffect(() => {
    if (visibility === "hidden") return undefined;
    const stop = new AbortController();
    const filter = { queryKey: [OBJECT_QUERIES] };
    const refresh = coalesced(async () => {
      // A read that is under way may have begun before the change: wait for it, then read again.
      if (queries.isFetching(filter) > 0)
        await queries.invalidateQueries(filter, { cancelRefetch: false });
      await queries.invalidateQueries(filter);
    });
    void follow(url, stop.signal, (live) => {
      setLive(live);
      void refresh();
    });
    return () => stop.abort();
  }, [url, visibility, queries]);
  return isLive;
}

async function follow(
  url: string,
  signal: AbortSignal,
  onChange: (isLive: boolean) => void,
): Promise<void> {
  const stream = (): Promise<void> =>
    readEvents(url, TOKEN, ({ event }) => onChange(event === "change"), signal);
  let failure: unknown;
  while (!signal.aborted) {
    const isServed = !(failure instanceof HttpError && failure.status === 501);
    if (isServed) failure = await withFreeLock(stream).catch((cause: unknown) => cause);
    if (!signal.aborted) onChange(false);
    await pause(delayAfter(failure));
  }
}

async function withFreeLock(work: () => Promise<void>): Promise<void> {
  for (const name of STREAM_LOCKS) {
    const wasFree = await navigator.locks.request(name, { ifAvailable: true }, async (lock) => {
      if (lock !== null) await work();
      return lock !== null;
    });
    if (wasFree) return;
  }
}

/** Wraps `work`, so that any number of calls during a run cause exactly one more run. */
function coalesced(work: () => Promise<void>): () => Promise<void> {
  let isRunning = false;
  let isWanted = false;
  return async () => {
    isWanted = true;
    if (isRunning) return;
    isRunning = true;
    while (isWanted) {
      isWanted = false;
      await work();
      await pause(REFRESH_GAP_MS);
    }
    isRunning = false;
  };
}
