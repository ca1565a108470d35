import { LostCallers } from "#workloads/core/grid/turns/index.ts";

/** The lane of stored calls. No header, and so no caller's name, has a line feed. */
export const STORED_LANE = "\n";
/** Stored calls get one of this many turns while callers wait. */
const STORED_EVERY = 8;
/** While calls are given up, one of this age is unlikely to be answered in time. */
const OLD_MS = 1_000;
/** While calls are given up, only this many lanes take turns: the latest ones. */
const ROTATING_MAX = 16;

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
 * order, or newest first while some are given up. A crowd of callers with one call each would
 * still all be served too late, so while any call is given up, only the latest lanes take turns.
 * Stored calls always go in order, and come last apart from a small share.
 */
export class WindowQueue<Call extends Queued> {
  size = 0;
  /** The lanes with calls. */
  readonly #lanes = new Map<string, Lane<Call>>();
  /** Those of callers that take turns, the next first. */
  readonly #turns: Lane<Call>[] = [];
  /** The others, the oldest first. `take` moves lanes between the two lists. */
  readonly #passedOver: Lane<Call>[] = [];
  readonly #lost = new LostCallers();
  #turnsOfCallers = 0;

  add(call: Call, nowMs: number): void {
    const known = this.#lanes.get(call.lane);
    const lane = known ?? { name: call.lane, calls: [], lost: new LostCallers() };
    this.#lanes.set(call.lane, lane);
    const at = lane.calls.findLastIndex(({ sinceMs }) => sinceMs <= call.sinceMs) + 1;
    lane.calls.splice(at, 0, call);
    this.size += 1;
    if (lane.name === STORED_LANE) return;
    // The call may have grown old while it waited for its object.
    if (this.#passedOver.length > 0 && nowMs - call.sinceMs >= OLD_MS) {
      if (known === undefined) this.#passedOver.unshift(lane);
    } else if (known === undefined || takeOut(this.#passedOver, lane)) this.#turns.push(lane);
  }

  /** Removes a call whose caller has given up. Returns true if it had waited for long. */
  withdraw(call: Call, nowMs: number): boolean {
    const lost = this.#lanes.get(call.lane)?.lost;
    const isLoss = this.remove(call) && lost?.note(call.sinceMs, nowMs) === true;
    return isLoss && this.#lost.note(call.sinceMs, nowMs);
  }

  /** Withdraws a call that has little chance, because newer ones go first. False for any other. */
  withdrawIfPassedOver(call: Call, nowMs: number): boolean {
    const isOld = call.lane !== STORED_LANE && nowMs - call.sinceMs >= OLD_MS;
    return isOld && this.#lost.isRecent(nowMs) && this.withdraw(call, nowMs);
  }

  /** Returns false if the call does not wait. */
  remove(call: Call): boolean {
    const lane = this.#lanes.get(call.lane);
    if (lane === undefined || !takeOut(lane.calls, call)) return false;
    this.size -= 1;
    if (lane.calls.length > 0) return true;
    this.#lanes.delete(lane.name);
    if (!takeOut(this.#passedOver, lane)) takeOut(this.#turns, lane);
    return true;
  }

  /** Removes the next call. */
  take(nowMs: number): Call | undefined {
    const stored = this.#lanes.get(STORED_LANE);
    const isOwed = stored !== undefined && this.#turnsOfCallers + 1 >= STORED_EVERY;
    const lane = (isOwed ? undefined : this.#takeLane(nowMs)) ?? stored;
    if (lane === undefined) return undefined;
    const isNewestFirst = lane !== stored && lane.lost.isRecent(nowMs);
    const call = isNewestFirst ? lane.calls.pop() : lane.calls.shift();
    this.#turnsOfCallers = lane === stored ? 0 : this.#turnsOfCallers + 1;
    this.size -= 1;
    if (lane.calls.length === 0) this.#lanes.delete(lane.name);
    else if (lane !== stored) {
      // A lane that comes back shares its place, or a heavy caller would keep the others out.
      if (this.#turns.length < ROTATING_MAX - 1) this.#turns.push(...this.#passedOver.splice(-1));
      this.#turns.push(lane);
    }
    return call;
  }

  #takeLane(nowMs: number): Lane<Call> | undefined {
    const [turns, passedOver] = [this.#turns, this.#passedOver];
    if (!this.#lost.isRecent(nowMs)) return passedOver.shift() ?? turns.shift();
    for (const lane of turns.splice(0, turns.length - ROTATING_MAX)) passedOver.push(lane);
    return turns.shift() ?? passedOver.pop();
  }
}

/** Removes an item from a list. Returns false if it is not there. */
function takeOut<Item>(list: Item[], item: Item): boolean {
  const at = list.indexOf(item);
  if (at >= 0) list.splice(at, 1);
  return at >= 0;
}
