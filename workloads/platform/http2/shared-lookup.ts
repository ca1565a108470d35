// One DNS lookup at a time per name. Node runs lookups on a few threads and cannot cancel them:
// with one for each new connection, a burst of calls builds a queue in which every connection times
// out and is retried, so that the queue never drains and no name of the process resolves.
import { lookup as systemLookup } from "node:dns";
import type { LookupFunction } from "node:net";

type Callback = Parameters<LookupFunction>[2];

/** A lookup whose callers share the answer that is under way. Nothing is cached. */
export function sharedLookup(lookup: LookupFunction): LookupFunction {
  const running = new Map<string, Callback[]>();
  return (hostname, options, callback) => {
    const key = JSON.stringify([hostname, options]);
    const waiting = running.get(key) ?? [];
    if (waiting.push(callback) > 1) return;
    // A lookup throws on a malformed name, and otherwise answers in a later turn.
    lookup(hostname, options, (...answer) => {
      running.delete(key);
      for (const one of waiting) one(...answer);
    });
    running.set(key, waiting);
  };
}

/** The shared lookup of this process. */
export const LOOKUP = sharedLookup(systemLookup);
