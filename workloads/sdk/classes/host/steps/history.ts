// The tasks that earlier attempts have recorded, and which of them this attempt has asked for.
//
// A choice that a replay makes about an edit is recorded as a mark, so that it holds on every later
// version of the code. Older runners ignore the marks, and then park the call.
//   $-DIGEST  a task is skipped; the JSON is the number of the first result that comes after it
//   $@DIGEST  a call or send stands for another one; the JSON is the slot of that one
//   $+DIGEST  an added task may run although recorded ones come after it
//   $>DIGEST  a call's record answers only after a result; the JSON has its slot and that number
//   $!DIGEST  unchanged code was parked because it took another path; one mark for each time
import type { AttemptTerms } from "#api/workload/oaas/calls/attempts.ts";
import { countOf, parseFields } from "#api/workload/oaas/calls/json-fields.ts";
import { stepTitleOf, type StepRecord } from "#api/workload/oaas/calls/step-records.ts";

import { shielded } from "../run.ts";
import { isSameCode } from "./code-versions.ts";
import type { Journal } from "./journal.ts";
import { RESERVED_PREFIX } from "./options.ts";
import { hiddenNameOf, type Task } from "./task.ts";
import { readYield } from "./yields.ts";

/** Matches the name of a nested call's record, which is its slot and a suffix. */
const CALL_RECORD = /^(\$[\w-]+\.\d+)\.(?:\d+|start)$/;
const CALL_SLOT = /^(\$[\w-]+)\.(\d+)$/;
/** The position of a task that no record places, and the end of a skip that never takes effect. */
export const NEVER = Number.MAX_SAFE_INTEGER;

/**
 * If the records of a task give several states, the last in this list counts.
 * - unsent: a nested call was refused. A later try may have passed without leaving a record.
 * - failing: a step has no outcome, but failed tries or inner tasks.
 * - finished: a step or wait has an outcome, or a call has ended without writing.
 * - open: a wait or a nested call has begun.
 * - written: a nested call that may write, or a send, has taken effect; or a step contains one.
 */
const STATES = ["unsent", "failing", "finished", "open", "written"] as const;

/** A task of an earlier attempt. */
export interface PastTask {
  readonly slot: string;
  /** The name of its record. */
  readonly name: string;
  readonly record: StepRecord;
  readonly state: (typeof STATES)[number];
  /** The method had asked for it before it got any result with a higher number. */
  readonly number: number;
  /** The number of the last result before it. */
  readonly place: number;
  readonly argument?: string | undefined;
}

/** A history that can only be read. */
export type Past = Omit<
  History,
  "reach" | "skip" | "reserve" | "pair" | "insert" | "noteDivergence"
>;

/** The past of one attempt. */
export class History {
  /** The top-level tasks that a replay must reach or skip, and has not. The earliest is first. */
  readonly missing = new Map<string, PastTask>();
  /** The skipped tasks that this attempt has not asked for. */
  readonly skipped = new Map<string, PastTask>();
  /** Whether any task is paired with another one's record. */
  hasPairs = false;
  /** The number of attempts in which `noteDivergence` was called. */
  divergences = 0;
  readonly #journal: Journal;
  readonly #tasks = new Map<string, PastTask>();
  /** The unreached calls and sends of other revisions that may have written, at any depth. */
  readonly #writes = new Map<string, PastTask>();
  /** The tasks that were answered from a record or skipped, so that their inner ones are too. */
  readonly #closed = new Set<string>();
  /** The numbers that `reserve` has given to slots. */
  readonly #reserved = new Map<unknown, number>();
  readonly #guardsWrites: boolean;
  readonly #isDryRun: boolean;
  /** The names of the calls and sends, by slot. Set by the first `nameOf`. */
  #names: ReadonlyMap<string, string> | undefined;

  constructor(journal: Journal, terms: Partial<AttemptTerms> = {}) {
    const { holds = false, workflow } = terms;
    this.#journal = journal;
    this.#isDryRun = terms.isCheck === true && terms.acceptsCode === true;
    this.#guardsWrites = workflow !== undefined || (holds && !readYield(journal));
    // Without a seed, the wait at which the call has stopped has no record.
    const wait = workflow?.wait?.kind === "call" ? undefined : workflow?.wait?.name;
    for (const [name, record] of journal.entries()) this.#read(name, record);
    if (wait !== undefined && !this.#tasks.has(wait)) {
      this.#read(wait, { kind: "started", note: "", json: "null", of: wait });
    }
    for (const past of [...this.#tasks.values()].sort((a, b) => a.number - b.number)) {
      const { slot, record, state } = past;
      if (record.within === undefined && state !== "unsent") this.missing.set(slot, past);
      const mayHaveWritten = slot.startsWith(RESERVED_PREFIX) && state !== "finished";
      if (mayHaveWritten && record.revision !== journal.revision) this.#writes.set(slot, past);
    }
    for (const [name, { skips, json }] of journal.entries()) {
      if (skips !== undefined) this.#leaveOut(slotOf(skips), Number(json));
      if (name.startsWith(`${RESERVED_PREFIX}>`)) this.#readReservation(json);
      if (name.startsWith(`${RESERVED_PREFIX}@`)) this.hasPairs = true;
      if (name.startsWith(`${RESERVED_PREFIX}!`)) this.divergences += 1;
    }
  }

  get lastNumber(): number {
    return this.#journal.lastNumber;
  }

  /**
   * Whether the running code is known to have recorded this task. If that code may take another
   * path, a dry run takes it for an edit, as the acceptance does when it has waited in vain.
   */
  isOfThisCode({ record }: PastTask): boolean {
    const mayDiverge = this.divergences > 0 || record.revision !== this.#journal.revision;
    return !(this.#isDryRun && mayDiverge) && isSameCode(record, this.#journal);
  }

  get(slot: string): PastTask | undefined {
    return this.#tasks.get(slot);
  }

  /** Notes that the method has asked for a task. */
  reach(slot: string, isReplayed: boolean): void {
    this.missing.delete(slot);
    this.#writes.delete(slot);
    this.skipped.delete(slot);
    if (isReplayed) this.#closed.add(slot);
    else this.#closed.delete(slot);
  }

  /** The missing tasks, and the unreached writes inside of steps. */
  unreached(): readonly PastTask[] {
    return [...new Set([...this.missing.values(), ...this.unreachedWrites()])];
  }

  /** The unreached calls and sends of other revisions that may have written. */
  unreachedWrites(): readonly PastTask[] {
    return [...this.#writes.values()].filter(({ record }) => !this.#isInClosedStep(record));
  }

  /** The writes of other code inside the steps that this attempt has answered from a record. */
  closedWrites(): readonly PastTask[] {
    return [...this.#writes.values()].filter(
      (past) => this.#isInClosedStep(past.record) && !this.isOfThisCode(past),
    );
  }

  /** The unreached writes that a call must not repeat with another argument. */
  guardedWrites(): readonly PastTask[] {
    return this.#guardsWrites ? this.unreachedWrites() : [];
  }

  /** Whether an earlier attempt has begun this task. A finished one gets its record instead. */
  isBegun(slot: string): boolean {
    return (this.get(slot)?.state ?? "finished") !== "finished";
  }

  /** The name of a task in an operator's decisions (api/workload/oaas/calls/decisions.ts). */
  nameOf(past: PastTask): string {
    this.#names ??= callNamesOf([...this.#tasks.values()]);
    return this.#names.get(past.slot) ?? titleOf(past);
  }

  /** The names of all tasks. */
  get names(): readonly string[] {
    return [...this.#tasks.values()].map((past) => this.nameOf(past));
  }

  /** A name for a new marker that begins with `name`, and that no step or marker has. */
  freeMarker(name: string): string {
    for (let count = 1; ; count += 1) {
      const marker = count === 1 ? name : `${name} ${count}`;
      if (!this.#tasks.has(marker) && !this.#journal.get(hiddenNameOf("?", marker))) return marker;
    }
  }

  /** Leaves a task out. Its record answers no task that comes after the result `before`. */
  skip({ slot, name }: PastTask, before: number): void {
    const mark = { kind: "retried", note: "", json: String(before), skips: name } as const;
    this.#journal.stage(hiddenNameOf("-", slot), "a skipped step", mark);
    this.#leaveOut(slot, before);
  }

  /** Keeps the record of a call from the equal ones that come before the result `from`. */
  reserve(slot: string, from: number): void {
    const mark = { kind: "read", note: "", json: JSON.stringify({ slot, from }) } as const;
    this.#journal.stage(hiddenNameOf(">", mark.json), "an accepted change", mark);
    this.#readReservation(mark.json);
  }

  /** Whether `skip` or `reserve` withholds a record just after the result with this number. */
  isSkippedAt(slot: string, number: number): boolean {
    if (!this.#tasks.has(slot)) return false;
    if (number < (this.#reserved.get(slot) ?? 0)) return true;
    return Number(this.#journal.get(hiddenNameOf("-", slot))?.json ?? NEVER) <= number;
  }

  /**
   * Whether an equal call before this one has taken a record. Equal calls are only numbered, so if
   * one of them was added or removed, that record may belong to another place in the code.
   */
  followsEqual(slot: string): boolean {
    const before = slot.replace(CALL_SLOT, (_, equal, count) => `${equal}.${Number(count) - 1}`);
    if (before === slot || !this.#tasks.has(before) || this.missing.has(before)) return false;
    return this.#journal.get(hiddenNameOf("-", before)) === undefined;
  }

  /** Lets the task of this slot use the records and the key of `past` from now on. */
  pair(slot: string, past: string): void {
    const mark = { kind: "read", note: "", json: JSON.stringify(past) } as const;
    this.#journal.stage(hiddenNameOf("@", slot), "an accepted change", mark);
    this.hasPairs = true;
    this.reach(past, false);
  }

  /** The slot that {@link pair} has given this one, unless {@link insert} has corrected that. */
  pairOf(slot: string): string | undefined {
    const mark = this.hasPairs ? this.#journal.get(hiddenNameOf("@", slot)) : undefined;
    return mark === undefined || this.isInserted(slot) ? undefined : String(JSON.parse(mark.json));
  }

  /** Lets an added task run before recorded ones, also in the attempts that finish it. */
  insert(slot: string): void {
    const mark = { kind: "read", note: "", json: "null" } as const;
    this.#journal.stage(hiddenNameOf("+", slot), "an accepted change", mark);
  }

  isInserted(slot: string): boolean {
    return this.#journal.get(hiddenNameOf("+", slot)) !== undefined;
  }

  /** Stores a mark at once, because the staged ones of a parked attempt are dropped. */
  noteDivergence(): void {
    const mark = { kind: "read", note: "", json: "null" } as const;
    this.#journal.stage(hiddenNameOf("!", String(this.divergences)), "another path", mark);
    void shielded(Promise.resolve(this.#journal.flush()));
  }

  #readReservation(json: string): void {
    const { slot, from } = parseFields(json) ?? {};
    this.#reserved.set(slot, Math.max(this.#reserved.get(slot) ?? 0, countOf(from) ?? 0));
  }

  #leaveOut(slot: string, before: number): void {
    if (before === NEVER) this.missing.delete(slot);
    else this.reach(slot, true);
    const past = this.#tasks.get(slot);
    if (past !== undefined) this.skipped.set(slot, past);
  }

  #isInClosedStep({ parent, within }: StepRecord): boolean {
    const seen = new Set([within]);
    for (let at = parent; at !== undefined && !seen.has(at); at = this.get(at)?.record.parent) {
      seen.add(at);
    }
    return [...seen].some((step) => step !== undefined && this.#closed.has(step));
  }

  #read(stored: string, record: StepRecord): void {
    const state = this.#stateOf(stored, record);
    if (state === undefined) return;
    const { of: name = stored, number = NEVER, within, revision, codeHash } = record;
    const place = record.kind === "started" || record.rank !== undefined ? number : number - 1;
    const { argument } = record;
    this.#add({ slot: slotOf(name), name, record, state, number, place, argument });
    if (within === undefined || state === "unsent") return;
    const step = {
      kind: "tried",
      note: "",
      json: "null",
      role: "step",
      revision,
      codeHash,
    } as const;
    // Skipping a step would hide its writes, which the edit may have moved elsewhere.
    const hasWritten = state === "written" || state === "open";
    this.#add({
      slot: within,
      name: within,
      record: step,
      state: hasWritten ? "written" : "failing",
      number,
      place,
    });
  }

  #add(past: PastTask): void {
    const other = this.#tasks.get(past.slot) ?? past;
    const kept = STATES.indexOf(other.state) > STATES.indexOf(past.state) ? other : past;
    const number = Math.min(past.number, other.number);
    const [place, argument] = [Math.min(past.place, other.place), past.argument ?? other.argument];
    this.#tasks.set(past.slot, { ...kept, number, place, argument });
  }

  #stateOf(name: string, { kind, role, of }: StepRecord): PastTask["state"] | undefined {
    if (kind === "refused") return "finished";
    if (kind === "value") {
      if (role !== undefined || !name.startsWith(RESERVED_PREFIX)) return "finished";
      return name.endsWith(".start") ? "open" : "written";
    }
    if (of === undefined) return undefined;
    if (kind === "handled") return "finished";
    if (kind === "tried") return "failing";
    const isOver = this.#journal.get(of) ?? this.#journal.get(refusalNameOf(name));
    if (isOver === undefined) return "open";
    return isOver.kind === "failed" ? undefined : "unsent";
  }
}

/** The name of the mark that the call with this start record was refused without using its key. */
export function refusalNameOf(start: string): string {
  return `${start}.refused`;
}

/** Whether both are calls, or both are sends, of the same method on the same object. */
export function matches({ slot, title, callee }: Task, past: PastTask): boolean {
  return slot !== past.slot && stepTitleOf(title ?? slot, callee) === titleOf(past);
}

/** The name by which people see a task. */
export function titleOf({ slot, record }: PastTask): string {
  return stepTitleOf(slot, record);
}

/** Whether two slots are those of equal calls or sends, which differ only in their numbers. */
export function sameCall(one: string, other: string): boolean {
  return CALL_SLOT.test(one) && CALL_SLOT.exec(one)?.[1] === CALL_SLOT.exec(other)?.[1];
}

function callNamesOf(tasks: readonly PastTask[]): ReadonlyMap<string, string> {
  const counts = new Map<string, number>();
  const names = new Map<string, string>();
  for (const { slot, record } of tasks.toSorted((a, b) => a.number - b.number)) {
    const { method, within } = record;
    if (method === undefined) continue;
    const name = within === undefined ? method : `${within}/${method}`;
    counts.set(name, (counts.get(name) ?? 0) + 1);
    names.set(slot, `${name}#${counts.get(name)}`);
  }
  return names;
}

function slotOf(name: string): string {
  return CALL_RECORD.exec(name)?.[1] ?? name;
}
