// One DNS lookup at a time per name. Node runs lookups on a few threads and cannot cancel them:
// with one for each new connection, a burst of calls builds a queue in which every connection times
// out and is retried, so that the queue never drains and no name of the process resolves.
import dns from "node:dns";
import type { LookupFunction } from "node:net";

type Callback = Parameters<LookupFunction>[2];

/** A lookup whose callers share the answer that is under way. Nothing is cached. */
export function sharedLookup(lookup: LookupFunction): LookupFunction {
  const running = new Map<string, Callback[]>();
  return (hostname, options, callback) => {
    const key = JSON.stringify([hostname, options]);
    const waiting = running.get(key) ?? [];
    if (waiting.push(callback) > 1) return;
    running.set(key, waiting);
    try {
      lookup(hostname, options, (...answer) => {
        running.delete(key);
        for (const one of waiting) one(...answer);
      });
    } catch (cause: unknown) {
      // A lookup throws on a malformed name.
      running.delete(key);
      throw cause;
    }
  };
}

/** The shared lookup of this process. Like `net`, it honors a replaced `dns.lookup`. */
export const LOOKUP = sharedLookup((hostname, options, callback) => {
  dns.lookup(hostname, options, callback);
});
