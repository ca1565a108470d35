// Checks the safety properties of Raft while a cluster runs, and throws on a violation.
import { assert } from "#api/base/index.ts";

import type { Entry, LogIndex, MemberId, MemoryLog, Term } from "../index.ts";
import { isEqualBytes } from "./state.ts";

/** A member's durable log. */
export interface NamedLog {
  readonly id: MemberId;
  readonly log: MemoryLog;
}

/** Checks Raft's safety properties against the recorded leaders and applied entries. */
export class Promises {
  private readonly leaders = new Map<Term, MemberId>();
  private readonly chosen = new Map<LogIndex, Entry>();

  /** The entry that all members apply at this index, once one has. */
  chosenAt(index: LogIndex): Entry | undefined {
    return this.chosen.get(index);
  }

  /**
   * Records that a member applies an entry, and checks State Machine Safety. Returns true if it is
   * the first member to apply it.
   */
  applies(id: MemberId, entry: Entry): boolean {
    const chosen = this.chosen.get(entry.index);
    const isSame =
      chosen === undefined || (chosen.term === entry.term && isEqualBytes(chosen.data, entry.data));
    assert(isSame, `state-machine safety: ${id} applies another entry at ${entry.index}`);
    if (chosen === undefined) this.chosen.set(entry.index, entry);
    return chosen === undefined;
  }

  /** Checks election safety and leader completeness for a leader. `log` includes pending writes. */
  leads({ id, log }: NamedLog, term: Term): void {
    const other = this.leaders.get(term);
    assert(other === undefined || other === id, `election safety: two leaders in term ${term}`);
    this.leaders.set(term, id);
    for (const [index, entry] of this.chosen) {
      if (index <= log.base().index) continue;
      assert(
        log.term(index) === entry.term,
        `leader completeness: ${id} leads term ${term} without ${index}@${entry.term}`,
      );
    }
  }
}

/**
 * Checks Log Matching: if two logs have an entry with the same index and term, all earlier entries
 * are equal too.
 */
export function checkLogMatching(logs: readonly NamedLog[]): void {
  for (const one of logs) for (const two of logs) if (one.id < two.id) checkPair(one, two);
}

function checkPair(one: NamedLog, two: NamedLog): void {
  const low = Math.max(one.log.base().index, two.log.base().index);
  let isSame = false;
  for (let at = Math.min(one.log.lastIndex(), two.log.lastIndex()); at > low; at -= 1) {
    const mine = one.log.entries(at, at, 1)?.[0];
    const theirs = two.log.entries(at, at, 1)?.[0];
    isSame ||= mine?.term === theirs?.term;
    const data = mine !== undefined && theirs !== undefined && isEqualBytes(mine.data, theirs.data);
    assert(
      !isSame || (mine?.term === theirs?.term && data),
      `log matching: ${one.id} and ${two.id} differ below an equal entry at ${at}`,
    );
  }
}
