import { LostCallers } from "#workloads/core/grid/turns/index.ts";

/** The lane of stored calls. No header, and so no caller's name, has a line feed. */
export const STORED_LANE = "\n";
/** Stored calls get one of this many turns while callers wait. */
const STORED_EVERY = 8;

/** A call in a {@link WindowQueue}. */
export interface Queued {
  /** The names of its function and its caller, or {@link STORED_LANE}. */
  readonly lane: string;
  /** When it reached this process, which may be before it waited for its object. */
  readonly sinceMs: number;
}

/**
 * Orders the calls that wait for the window of a runner.
 *
 * Lanes take turns, so that a heavy caller does not delay the others. The calls of a lane go in
 * order, or newest first while some are given up. Stored calls always go in order, and come
 * last apart from a small share.
 */
export class WindowQueue<Call extends Queued> {
  size = 0;
  /** The lanes with calls, the next first. Each is sorted by `sinceMs`. */
  readonly #lanes = new Map<string, { readonly calls: Call[]; readonly lost: LostCallers }>();
  #turnsOfCallers = 0;

  add(call: Call): void {
    const lane = this.#lanes.get(call.lane) ?? { calls: [], lost: new LostCallers() };
    this.#lanes.set(call.lane, lane);
    const at = lane.calls.findLastIndex(({ sinceMs }) => sinceMs <= call.sinceMs) + 1;
    lane.calls.splice(at, 0, call);
    this.size += 1;
  }

  /** Removes a call whose caller has given up. Returns true if it had waited for long. */
  withdraw(call: Call, nowMs: number): boolean {
    const lost = this.#lanes.get(call.lane)?.lost;
    return this.remove(call) && lost?.note(call.sinceMs, nowMs) === true;
  }

  /** Returns false if the call does not wait. */
  remove(call: Call): boolean {
    const calls = this.#lanes.get(call.lane)?.calls ?? [];
    const at = calls.indexOf(call);
    if (at < 0) return false;
    calls.splice(at, 1);
    if (calls.length === 0) this.#lanes.delete(call.lane);
    this.size -= 1;
    return true;
  }

  /** Removes the next call. */
  take(nowMs: number): Call | undefined {
    const name = this.#nextLane();
    const lane = this.#lanes.get(name);
    if (lane === undefined) return undefined;
    const isNewestFirst = name !== STORED_LANE && lane.lost.isRecent(nowMs);
    const call = isNewestFirst ? lane.calls.pop() : lane.calls.shift();
    this.#turnsOfCallers = name === STORED_LANE ? 0 : this.#turnsOfCallers + 1;
    this.#lanes.delete(name);
    if (lane.calls.length > 0) this.#lanes.set(name, lane);
    this.size -= 1;
    return call;
  }

  #nextLane(): string {
    const isOwed = this.#turnsOfCallers + 1 >= STORED_EVERY && this.#lanes.has(STORED_LANE);
    if (!isOwed) for (const name of this.#lanes.keys()) if (name !== STORED_LANE) return name;
    return STORED_LANE;
  }
}
