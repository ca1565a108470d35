// Changes many calls, for the command line and the console. It runs in Node and in a
// browser.
//
// A letter that fails again is listed again under a new id, so changing calls while listing them
// might never end. Therefore all calls are selected first, and then each is changed by its id. An
// id is used up by its change, so a repeated request or a second user cannot deliver a call twice.
import { backoffMs } from "#api/base/index.ts";
import type { CallSummary } from "#api/workload/oaas/calls/call-inspection.ts";

import { chosenCallOf, lanesOf, type ChosenCall, type Lane } from "./lanes.ts";
import { Causes, isSelected, selectPages, type CallSelector, type ListPage } from "./selection.ts";

/** Calls per second. */
export const RATE_DEFAULT = 500;
/** A selection is held in memory, with about 500 bytes for each call. */
const CALLS_MAX = 1_000_000;
/** A request is repeated for about a minute, which outlasts a change of leader or gateway. */
const RETRY = { baseMs: 100, maxMs: 5_000, triesMax: 18 };
const PASSING_STATUSES: ReadonlySet<number> = new Set([0, 429, 502, 503, 504]);
/** Refusals that concern one call or object, after which the other calls are still changed. */
const REFUSALS: ReadonlySet<string> = new Set([
  "NOT_RETRYABLE",
  "NOT_INTERRUPTIBLE",
  "CALL_RUNNING",
  "ACCESS_DENIED",
]);
const DONE = { retry: "retried", cancel: "cancelled", interrupt: "interrupted" } as const;

/** What is done to the calls. */
export type CallAction = "retry" | "cancel" | "interrupt";

/** The routes of one class or object. */
export interface CallRoutes {
  readonly list: ListPage;
  readonly show: (call: ChosenCall) => Promise<CallSummary>;
  readonly change: (call: ChosenCall, action: CallAction) => Promise<unknown>;
  /** Classifies an error of these requests. The status is 0 if no answer has arrived. */
  readonly faultOf: (
    cause: unknown,
  ) => { readonly status: number; readonly code: string } | undefined;
}

/** The calls that matched a selector when they were listed. */
export interface Selection {
  readonly selector: CallSelector;
  readonly count: number;
  readonly lanes: readonly Lane[];
  readonly causes: Causes;
  /** True if the selection has reached its limit, and more calls may match. */
  readonly isPartial: boolean;
}

/** Lists the calls, and changes nothing. Rejects with the error of a request. */
export async function selectCalls(
  list: ListPage,
  selector: CallSelector,
  onProgress?: (count: number) => void,
): Promise<Selection> {
  const chosen = new Map<string, ChosenCall>();
  const causes = new Causes();
  let isPartial = false;
  for await (const page of selectPages(list, selector)) {
    for (const call of page.calls) {
      const key = `${call.id} ${call.object}`;
      if (!chosen.has(key)) causes.add(call);
      chosen.set(key, chosenCallOf(call));
    }
    onProgress?.(chosen.size);
    isPartial = chosen.size >= CALLS_MAX && page.next_cursor !== undefined;
    if (isPartial) break;
  }
  return { selector, count: chosen.size, lanes: lanesOf(chosen.values()), causes, isPartial };
}

/** How a selection is changed. */
export interface ChangeOptions {
  readonly action: CallAction;
  readonly ratePerSecond: number;
  /** The most requests at one time. */
  readonly concurrency: number;
  readonly onRefused: (call: ChosenCall, cause: unknown) => void;
}

/** One change of a selection. */
export class BulkChange {
  /** The calls so far that were changed, no longer matched, or were refused. */
  readonly counts = { changed: 0, gone: 0, refused: 0 };
  readonly #routes: CallRoutes;
  readonly #selection: Selection;
  readonly #options: ChangeOptions;
  /** The rests of the lanes whose first call has lost its id since it was selected. */
  readonly #postponed: Lane[] = [];
  /** The earliest time of the next change, on the monotonic clock. */
  #nextAtMs = 0;
  #isStopped = false;

  constructor(routes: CallRoutes, selection: Selection, options: ChangeOptions) {
    this.#routes = routes;
    this.#selection = selection;
    this.#options = options;
  }

  /** The progress or the result, such as "retried 3 of 5 calls; 2 refused". */
  get summary(): string {
    const { changed, gone, refused } = this.counts;
    const verb = DONE[this.#options.action];
    return (
      `${verb} ${changed} of ${callsText(this.#selection.count)}` +
      (gone > 0 ? `; ${gone} had already ended or changed` : "") +
      (refused > 0 ? `; ${refused} refused` : "")
    );
  }

  /**
   * Resolves when every call is changed, without awaiting its attempt. Rejects with a lasting error
   * of a request. No call behind that one is then changed, so a second run keeps the order.
   */
  async run(): Promise<void> {
    const { action, concurrency } = this.#options;
    // Cancelling the first call of a queue would start the second.
    let lanes = this.#selection.lanes.map((lane) =>
      action === "retry" ? lane : lane.toReversed(),
    );
    while (lanes.length > 0) {
      const shared = lanes.values();
      const ends = await Promise.allSettled(
        Array.from({ length: concurrency }, () => this.#work(shared)),
      );
      for (const end of ends) if (end.status === "rejected") throw end.reason;
      lanes = await this.#withLetters(this.#postponed.splice(0));
    }
  }

  /** Lets {@link run} end after the requests that are under way. */
  stop(): void {
    this.#isStopped = true;
  }

  async #work(lanes: Iterable<Lane>): Promise<void> {
    try {
      for (const lane of lanes) await this.#changeLane(lane);
    } catch (cause: unknown) {
      this.stop();
      throw cause;
    }
  }

  async #changeLane(lane: Lane): Promise<void> {
    for (const [index, call] of lane.entries()) {
      await this.#pace();
      if (this.#isStopped) return;
      const outcome = await this.#change(call);
      if (outcome === "gone" && call.awaitsLetter) {
        this.#postponed.push(lane.slice(index));
        return;
      }
      this.counts[outcome] += 1;
    }
  }

  async #change(call: ChosenCall): Promise<keyof BulkChange["counts"]> {
    const { action } = this.#options;
    // A pending call keeps its id when it recovers, and must then not be stopped.
    const mustCheck = action !== "retry" && call.state !== "dead";
    try {
      return await this.#patiently(async () => {
        if (mustCheck && !isSelected(await this.#routes.show(call), this.#selection.selector))
          return "gone";
        await this.#routes.change(call, action);
        return "changed";
      });
    } catch (cause: unknown) {
      const code = this.#routes.faultOf(cause)?.code ?? "";
      if (code === "NO_CALL") return "gone";
      if (!REFUSALS.has(code)) throw cause;
      this.#options.onRefused(call, cause);
      return "refused";
    }
  }

  /** Each change frees room, in which a selected call may become a letter. Finds those letters. */
  async #withLetters(lanes: readonly Lane[]): Promise<Lane[]> {
    if (lanes.length === 0 || this.#isStopped) return [];
    const keyOf = (call: ChosenCall): string =>
      JSON.stringify([call.partition, call.object, call.name]);
    const list: ListPage = (query) => this.#patiently(() => this.#routes.list(query));
    const dead = await selectCalls(list, { state: ["dead"], kind: ["send", "alarm"] });
    const letters = new Map(dead.lanes.flat().map((call) => [keyOf(call), call]));
    return lanes.map((lane) =>
      lane.map((call, index) => {
        const letter = call.awaitsLetter ? letters.get(keyOf(call)) : undefined;
        if (letter?.awaitsLetter === false) return letter;
        return index === 0 ? { ...call, awaitsLetter: false } : call;
      }),
    );
  }

  async #patiently<T>(request: () => Promise<T>): Promise<T> {
    for (let tries = 1; ; tries += 1) {
      try {
        return await request();
      } catch (cause: unknown) {
        const fault = this.#routes.faultOf(cause);
        const mayPass = fault !== undefined && PASSING_STATUSES.has(fault.status);
        if (!mayPass || tries === RETRY.triesMax || this.#isStopped) throw cause;
      }
      await pause(backoffMs(RETRY, tries - 1));
    }
  }

  async #pace(): Promise<void> {
    const nowMs = performance.now();
    const atMs = Math.max(nowMs, this.#nextAtMs);
    this.#nextAtMs = atMs + 1000 / this.#options.ratePerSecond;
    if (atMs > nowMs && !this.#isStopped) await pause(atMs - nowMs);
  }
}

/** Such as "1 call" or "2 calls". */
export function callsText(count: number): string {
  return `${count} ${count === 1 ? "call" : "calls"}`;
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
