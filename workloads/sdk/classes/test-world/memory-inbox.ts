// The marks of one workflow in a TestWorld (api/workload/oaas/calls/marks.ts).
import { encodeMark, INTERRUPTION_MARK, renderStart } from "#api/workload/oaas/calls/marks.ts";
import type { NamedRecord } from "#api/workload/oaas/calls/marks.ts";
import type { News, Suspension } from "#api/workload/oaas/calls/workflows.ts";
import { earliestMsOf } from "#api/workload/oaas/calls/workflows.ts";

/** When a workflow that waits must go on. */
export interface Rest {
  readonly pauseMs: number;
  /** The version of its object that a condition has seen; undefined for any other wait. */
  readonly version: number | undefined;
}

interface Clocks {
  /** The time that `Date` shows to methods. */
  readonly nowMs: () => number;
  /** The time that the test has let pass. */
  readonly passedMs: () => number;
}

/** Plays the leader of a workflow, with a clock that only the test advances. */
export class MemoryInbox {
  /** The marks in the order of their writes. */
  readonly marks: NamedRecord[] = [];
  /** Called at a notice. Set while the workflow is suspended, polls, or awaits a retry. */
  onNotice: ((name: string) => void) | undefined;
  readonly #steps: Map<string, Uint8Array>;
  readonly #clocks: Clocks;
  readonly #epochMs: number;
  #notices = 0;

  constructor(steps: Map<string, Uint8Array>, clocks: Clocks) {
    this.#steps = steps;
    this.#clocks = clocks;
    this.#epochMs = clocks.nowMs() - clocks.passedMs();
  }

  get news(): News {
    return { nowMs: Math.floor(this.#epochMs + this.#clocks.passedMs()), notices: this.#notices };
  }

  notify(name: string): void {
    if (name === INTERRUPTION_MARK && this.#steps.has(name)) return;
    this.#notices += 1;
    this.#put({ name, result: encodeMark({ atMs: this.news.nowMs, position: this.#notices }) });
    this.onNotice?.(name);
  }

  /** Marks the starts of these waits, and returns when the first wait may be over. */
  restOf(waiting: Suspension): Rest {
    const { nowMs, notices } = this.news;
    const aheadMs = Math.floor(this.#clocks.nowMs() - nowMs);
    const starts = (waiting.open?.starts ?? []).map((start) => {
      return { ...start, atMs: start.atMs && Math.max(1, start.atMs - aheadMs) };
    });
    const open = waiting.open && { ...waiting.open, starts };
    for (const start of starts) {
      const mark = renderStart(start, open?.revision ?? "", nowMs);
      if (!this.#steps.has(mark.name)) this.#put(mark);
    }
    const leftMs = Math.max(0, earliestMsOf({ ...waiting, open }, nowMs) - nowMs);
    const version = waiting.kind === "until" ? waiting.version : undefined;
    return { pauseMs: open?.notices === notices ? leftMs : 0, version };
  }

  #put(mark: NamedRecord): void {
    this.marks.push(mark);
    this.#steps.set(mark.name, mark.result);
  }
}
