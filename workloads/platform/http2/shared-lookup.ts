// One DNS lookup at a time per name. Node runs lookups on a few threads and cannot cancel them:
// with one for each new connection, a burst of calls builds a queue in which every connection times
// out and is retried, so that the queue never drains and no name of the process resolves.
// libuv gives lookups at most half of its four threads, so they cannot stall file I/O.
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

/** The most names that are remembered as timed out; the oldest is forgotten first. */
const TIMED_OUT_MAX = 1_024;

/**
 * A lookup in which names whose last lookup timed out take turns. Otherwise two such names, like
 * the relays of two clusters that are cut off, would keep both threads and delay every other name.
 * Under {@link sharedLookup}, each name waits at most once per set of options.
 */
export function isolatingTimeouts(lookup: LookupFunction): LookupFunction {
  const timedOut = new Set<string>();
  /** The queued lookups. The first one is running. */
  const turns: (() => void)[] = [];
  const ask: LookupFunction = (hostname, options, callback) => {
    lookup(hostname, options, (error, ...answer) => {
      timedOut.delete(hostname);
      if (error?.code === "EAI_AGAIN") timedOut.add(hostname);
      const [oldest] = timedOut;
      if (oldest !== undefined && timedOut.size > TIMED_OUT_MAX) timedOut.delete(oldest);
      callback(error, ...answer);
    });
  };
  return (hostname, options, callback) => {
    if (!timedOut.has(hostname)) return ask(hostname, options, callback);
    const turn = (): void =>
      ask(hostname, options, (...answer) => {
        turns.shift();
        turns[0]?.();
        callback(...answer);
      });
    if (turns.push(turn) === 1) turn();
  };
}

/** The shared lookup of this process. Like `net`, it honors a replaced `dns.lookup`. */
export const LOOKUP = sharedLookup(
  isolatingTimeouts((hostname, options, callback) => {
    dns.lookup(hostname, options, callback);
  }),
);
