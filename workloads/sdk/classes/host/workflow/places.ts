// Decides which of several calls to one method and object a record belongs to, in accepted code.
//
// A record belongs to the call with its argument, and among equal calls to the one at its place,
// which is the number of the last result before the call. A replay must answer a call before it
// sees the later ones, so it guesses. If a later call refutes the guess, the host replays the
// method with a correction, unless the method has got a new result by then.
import type { Correction } from "../method-call.ts";
import type { PastTask } from "../steps/history.ts";
import type { Task } from "../steps/task.ts";
import { CodeChanged } from "./mismatch.ts";

/** Ends a replay that the host must repeat with these corrections. */
export class WrongGuess extends CodeChanged {
  readonly corrections: readonly Correction[];

  constructor(corrections: readonly Correction[]) {
    const text = "a call has got the record of another one";
    super(text, text);
    this.corrections = corrections;
  }
}

interface Asked {
  readonly slot: string;
  readonly place: number;
  /** The place of the call that has written the record; -1 without a record. */
  readonly recorded: number;
}

/** The places at which one replay has asked for its tasks. */
export class Places {
  /** In the order of the requests. */
  readonly #asked = new Map<string, Asked>();

  /** `result` is the number of the recorded outcome. */
  note({ slot }: Task, place: number, past: PastTask | undefined, result = Infinity): void {
    this.#asked.set(slot, { slot, place, recorded: Math.min(past?.number ?? -1, result - 1) });
  }

  /** Whether this task was asked for after the place of its record. */
  isLate(slot: string): boolean {
    const { place = 0, recorded = -1 } = this.#asked.get(slot) ?? {};
    return recorded >= 0 && place > recorded;
  }

  /** The first of these records whose place the task has not passed, or else the first. */
  nearest({ slot }: Task, twins: readonly PastTask[]): PastTask | undefined {
    const place = this.#asked.get(slot)?.place ?? 0;
    const isAhead = ({ number, record }: PastTask): boolean =>
      number >= place && (record.kind === "started" || record.number !== place);
    return twins.find(isAhead) ?? twins[0];
  }

  /** The corrections if this call has no record because an earlier, equal one is the new one. */
  ofAdded({ slot, call }: Task): readonly Correction[] {
    const equal = call === undefined ? [] : this.#equalTo(slot);
    for (const [at, one] of equal.entries()) {
      const place = equal[at + 1]?.place ?? 0;
      if (place <= one.place || place > one.recorded) continue;
      const shifted = equal.slice(at).filter(({ recorded }) => recorded >= 0);
      const reserved = shifted.map((it) => ({ kind: "reserved" as const, slot: it.slot, place }));
      return [{ kind: "added", slot }, ...reserved];
    }
    return [];
  }

  /** The corrections if these records are left over because earlier, equal calls were removed. */
  ofRemoved(left: readonly PastTask[]): readonly Correction[] {
    const calls = left.filter(({ record }) => record.target !== undefined);
    return [...Map.groupBy(calls, ({ slot }) => stemOf(slot))].flatMap(([stem, surplus]) => {
      const equal = this.#equalTo(stem);
      const corrections: Correction[] = [];
      for (const [at, { slot, recorded }] of equal.entries()) {
        const place = equal[at - corrections.length]?.place ?? 0;
        if (recorded >= 0 && place > recorded) corrections.push({ kind: "removed", slot, place });
      }
      return corrections.slice(0, surplus.length);
    });
  }

  #equalTo(slot: string): readonly Asked[] {
    return [...this.#asked.values()].filter((one) => stemOf(one.slot) === stemOf(slot));
  }
}

/** The slot of a call without the number that equal calls get. */
export function stemOf(slot: string): string {
  return slot.slice(0, slot.lastIndexOf(".") + 1);
}
