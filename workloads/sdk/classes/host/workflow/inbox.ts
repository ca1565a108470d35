// What one attempt knows of its leader's clock and marks (api/workload/oaas/calls/marks.ts).
import { parseMark, type Mark } from "#api/workload/oaas/calls/marks.ts";
import { parseStepRecord } from "#api/workload/oaas/calls/step-records.ts";
import type { News, Suspension } from "#api/workload/oaas/calls/workflows.ts";

import type { StepTimer } from "../../api/world.ts";
import type { MethodCall } from "../method-call.ts";
import type { Steps } from "../steps/steps.ts";

/** A long poll at the leader. Polls with equal topics wait for the same events. */
interface Poll {
  readonly topic: string;
  readonly hasStarts: boolean;
  readonly controller: AbortController;
}

/** The news of one attempt, which it keeps current by a long poll. */
export class Inbox {
  /** Each answer of the leader replaces it. */
  news: News;
  readonly #ctx: MethodCall;
  readonly #steps: Steps;
  /** The marks that were looked up in the journal, or have come since the attempt began. */
  readonly #marks = new Map<string, Mark | undefined>();
  /** Set by `listen`, until its answer or `stop`. */
  #poll: Poll | undefined;

  constructor(ctx: MethodCall, steps: Steps, news: News) {
    this.#ctx = ctx;
    this.#steps = steps;
    this.news = news;
  }

  mark(name: string): Mark | undefined {
    if (!this.#marks.has(name)) this.#marks.set(name, parseMark(this.#steps.journal.get(name)));
    return this.#marks.get(name);
  }

  /** Resolves to true when news have come, and to false if another poll takes care of that. */
  async listen(waiting: Suspension, blocked: readonly StepTimer[] = []): Promise<boolean> {
    const { world, ref, call } = this.#ctx;
    const { kind, atMs, afterMs, version, open } = waiting;
    const hasStarts = open?.starts[0] !== undefined;
    const topic = [kind, atMs, afterMs, version, hasStarts, blocked.length].join();
    if (this.#poll?.hasStarts === true || this.#poll?.topic === topic) return false;
    this.stop();
    this.#poll = { topic, hasStarts, controller: new AbortController() };
    const { signal } = this.#poll.controller;
    try {
      const news = await world.awaitNews?.(ref, call.id ?? "", { waiting, blocked, signal });
      if (news === undefined || signal.aborted) return false;
      for (const { name, result } of news.marks) {
        this.#marks.set(name, parseMark(parseStepRecord(result)));
      }
      this.news = news;
      this.#poll = undefined;
      if (news.isCancelled) this.#steps.cancel();
      return true;
    } catch (cause: unknown) {
      if (signal.aborted) return false;
      throw cause;
    }
  }

  stop(): void {
    this.#poll?.controller.abort();
    this.#poll = undefined;
  }
}
