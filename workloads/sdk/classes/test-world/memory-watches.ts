// The watches of a TestWorld. As with a gateway, a method runs again after a change of its object,
// of a class that it has queried, or of its code, but not of another object that it has read.
import { parseQueried, QUERIES_HEADER } from "#api/workload/oaas/calls/watch.ts";
import { TYPE_NOTE } from "#api/workload/oaas/classes/code.ts";

import type { Answer } from "../../serve.ts";
import { decodePayload } from "../state/payloads.ts";

/** A watched method. */
export interface WatchedCall {
  /** The address of its object, with the id as it is stored; undefined for a stateless method. */
  readonly object: string | undefined;
  /** If true, a change of any object runs the method again. */
  readonly followsAll?: boolean;
  /** Runs the method with the option of a watch. */
  run(): Promise<Answer>;
}

/** An object's address and its class; undefined if anything may have changed. */
type Change = { readonly object: string; readonly cls: string } | undefined;

/** Runs watched methods when their reader asks for the next result. */
export class MemoryWatches {
  readonly #listeners = new Set<(change: Change) => void>();

  /** Reports a write or deletion, or without an argument a deploy. */
  changed(change?: Change): void {
    for (const listener of this.#listeners) listener(change);
  }

  /** Yields the current answer, and another after each change. Throws what a run throws. */
  async *follow(
    { object, followsAll = false, run }: WatchedCall,
    signal?: AbortSignal,
  ): AsyncGenerator<Answer, void> {
    /** The classes that have changed since the last run began, and whether the rest has. */
    const changed = { classes: new Set<string>(), isOwn: false };
    let wake: (() => void) | undefined;
    const listener = (change: Change): void => {
      if (followsAll || change === undefined || change.object === object) changed.isOwn = true;
      else changed.classes.add(change.cls);
      wake?.();
    };
    this.#listeners.add(listener);
    signal?.addEventListener("abort", () => listener(undefined));
    try {
      while (signal?.aborted !== true) {
        Object.assign(changed, { classes: new Set(), isOwn: false });
        const answer = await run();
        yield answer;
        const queried = parseQueried(answer.headers?.[QUERIES_HEADER] ?? "[]") ?? [];
        const isStale = (): boolean =>
          changed.isOwn || queried.some(({ cls }) => changed.classes.has(cls));
        while (!isStale()) await new Promise<void>((resolve) => (wake = resolve));
      }
    } finally {
      this.#listeners.delete(listener);
    }
  }
}

/** The values of the answers, without repetitions. */
export async function* resultsOf(answers: AsyncIterable<Answer>): AsyncGenerator<unknown, void> {
  let last: string | undefined;
  for await (const { payload, headers } of answers) {
    const text = JSON.stringify([String(payload), headers?.[TYPE_NOTE]]);
    if (text !== last) yield decodePayload(String(payload), headers);
    last = text;
  }
}
