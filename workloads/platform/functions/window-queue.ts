import { LostCallers } from "#workloads/core/grid/turns/index.ts";

/** The lane of stored calls. No header, and so no caller's name, has a line feed. */
export const STORED_LANE = "\n";
/** Stored calls get one of this many turns while callers wait. */
const STORED_EVERY = 8;
const PASSED_OVER_MS = 1_000;
/** While calls are given up, a lane that has had its turn passes only lanes this much older. */
const LEAD_MS = 250;

/** A call in a {@link WindowQueue}. */
export interface Queued {
  /** The names of its function and its caller, or {@link STORED_LANE}. */
  readonly lane: string;
  /** When it reached this process, which may be before it waited for its object. */
  readonly sinceMs: number;
}

interface Lane<Call> {
  readonly name: string;
  /** Sorted by `sinceMs`. */
  readonly calls: Call[];
  readonly lost: LostCallers;
}

/**
 * Orders the calls that wait for the window of a runner.
 *
 * Lanes take turns, so that a heavy caller does not delay the others. The calls of a lane go in
 * order, or newest first while some are given up. While any are given up, a new lane goes before
 * older ones, because a crowd of callers with one call each would otherwise all be served too late.
 * Stored calls always go in order, and come last apart from a small share.
 */
export class WindowQueue<Call extends Queued> {
  size = 0;
  /** The lanes with calls. */
  readonly #lanes = new Map<string, Lane<Call>>();
  /** Those of callers, the next first. */
  readonly #turns: Lane<Call>[] = [];
  readonly #lost = new LostCallers();
  #turnsOfCallers = 0;

  add(call: Call, nowMs: number): void {
    const lane = this.#lanes.get(call.lane) ?? this.#open(call, nowMs);
    const at = lane.calls.findLastIndex(({ sinceMs }) => sinceMs <= call.sinceMs) + 1;
    lane.calls.splice(at, 0, call);
    this.size += 1;
  }

  /** Removes a call whose caller has given up. Returns true if it had waited for long. */
  withdraw(call: Call, nowMs: number): boolean {
    const lost = this.#lanes.get(call.lane)?.lost;
    const isLoss = this.remove(call) && lost?.note(call.sinceMs, nowMs) === true;
    return isLoss && this.#lost.note(call.sinceMs, nowMs);
  }

  /** Withdraws a call that has little chance, because newer ones go first. False for any other. */
  withdrawIfPassedOver(call: Call, nowMs: number): boolean {
    const isOld = call.lane !== STORED_LANE && nowMs - call.sinceMs >= PASSED_OVER_MS;
    return isOld && this.#lost.isRecent(nowMs) && this.withdraw(call, nowMs);
  }

  /** Returns false if the call does not wait. */
  remove(call: Call): boolean {
    const lane = this.#lanes.get(call.lane);
    const at = lane?.calls.indexOf(call) ?? -1;
    if (lane === undefined || at < 0) return false;
    lane.calls.splice(at, 1);
    this.size -= 1;
    if (lane.calls.length > 0) return true;
    this.#lanes.delete(lane.name);
    if (lane.name !== STORED_LANE) this.#turns.splice(this.#turns.indexOf(lane), 1);
    return true;
  }

  /** Removes the next call. */
  take(nowMs: number): Call | undefined {
    const stored = this.#lanes.get(STORED_LANE);
    const isOwed = stored !== undefined && this.#turnsOfCallers + 1 >= STORED_EVERY;
    const lane = (isOwed ? undefined : this.#turns.shift()) ?? stored;
    if (lane === undefined) return undefined;
    const isNewestFirst = lane !== stored && lane.lost.isRecent(nowMs);
    const call = isNewestFirst ? lane.calls.pop() : lane.calls.shift();
    this.#turnsOfCallers = lane === stored ? 0 : this.#turnsOfCallers + 1;
    if (lane.calls.length === 0) this.#lanes.delete(lane.name);
    else if (lane !== stored) this.#enter(lane, newestMsOf(lane) - LEAD_MS, nowMs);
    this.size -= 1;
    return call;
  }

  #open({ lane: name, sinceMs }: Call, nowMs: number): Lane<Call> {
    const lane = { name, calls: [], lost: new LostCallers() };
    this.#lanes.set(name, lane);
    // The call may have grown old while it waited for its object.
    if (name !== STORED_LANE) this.#enter(lane, sinceMs, nowMs);
    return lane;
  }

  /** Queues a lane last or, while calls are given up, before those with no call since `sinceMs`. */
  #enter(lane: Lane<Call>, sinceMs: number, nowMs: number): void {
    const isOlder = (other: Lane<Call>): boolean => newestMsOf(other) <= sinceMs;
    const at = this.#lost.isRecent(nowMs) ? this.#turns.findIndex(isOlder) : -1;
    this.#turns.splice(at < 0 ? this.#turns.length : at, 0, lane);
  }
}

function newestMsOf({ calls }: Lane<Queued>): number {
  return calls.at(-1)?.sinceMs ?? 0;
}
