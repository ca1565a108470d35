// The records of a call (api/workload/oaas/calls/step-records.ts), within their limits.
import { setImmediate } from "node:timers";

import type { JournalLimits } from "#api/workload/oaas/calls/durable.ts";
import {
  journalLimits,
  STEP_BYTES_MAX,
  STEPS_BYTES_MAX,
  STEPS_MAX,
} from "#api/workload/oaas/calls/durable.ts";
import { INTERRUPTION_MARK, MARK_PREFIX } from "#api/workload/oaas/calls/marks.ts";
import type { StepRecord } from "#api/workload/oaas/calls/step-records.ts";
import {
  encodeStepRecord,
  parseStepRecord,
  stepTitleOf,
} from "#api/workload/oaas/calls/step-records.ts";

import { needsRollout } from "../../../errors.ts";
import type { LaterCall } from "../../../object-client.ts";
import type { Invocation } from "../../../serve.ts";
import type { DurableOptions } from "../../api/decorators.ts";
import type { StoredRecord } from "../../api/world.ts";
import { overLimit } from "../limits.ts";
import { Halt, shielded, type Run } from "../run.ts";
import { RESERVED_PREFIX } from "./options.ts";

const FAN_OUT =
  "give parts of the work to child workflows, as in docs/guides/workflows.md#large-fan-outs";
/** A larger record gets a commit of its own, so that two records and a send always fit into one. */
const SHARED_BYTES_MAX = 8 * 1024;

/** Stores one record durably, and with it a send of a workflow and an earlier record. */
export type StoreRecord = (
  name: string,
  bytes: Uint8Array,
  send?: LaterCall,
  earlier?: StoredRecord,
) => Promise<void>;

/** A record with its name, and the name of its task in messages. */
export type NewRecord = readonly [name: string, label: string, record: StepRecord];

/** The records of earlier attempts and of this one. A failure to add one abandons the run. */
export class Journal {
  /** Whether the call is of call format 3, and so may have its records. */
  readonly hasSeed: boolean;
  /** The revision of the running code; undefined if it is unknown. */
  readonly revision: string | undefined;
  /** The hash of the running code; undefined if it is unknown. */
  readonly codeHash: string | undefined;
  /** Whether the running method or an earlier one has given the call `durable.finalErrors`. */
  readonly hasFinalErrors: boolean;
  readonly #run: Run;
  readonly #store: StoreRecord;
  readonly #limits: JournalLimits;
  readonly #records = new Map<string, StepRecord>();
  /** The results that are recorded or reserved. They count toward STEPS_MAX. */
  readonly #names = new Set<string>();
  /** The names that this attempt has asked for. */
  readonly #reached = new Set<string>();
  /**
   * The number of records. This and the next two counters include the records that are being
   * stored.
   */
  #count = 0;
  #resultBytes = 0;
  #bytes = 0;
  #lastNumber = 0;
  #lastRank = 0;
  /** The records that `stage` has taken, until `add` or `flush` begins to store them. */
  readonly #staged: StoredRecord[] = [];
  /** The write of staged records, which later records must await. Unset when it has succeeded. */
  #flushing: Promise<void> | undefined;

  constructor(
    run: Run,
    stored: ReadonlyMap<string, Uint8Array>,
    store: StoreRecord,
    { terms, revision, codeHash }: Pick<Invocation, "terms" | "revision" | "codeHash">,
    { finalErrors = false }: DurableOptions = {},
  ) {
    this.hasSeed = terms?.seed !== undefined;
    this.revision = revision;
    this.codeHash = codeHash;
    this.hasFinalErrors = finalErrors;
    this.#run = run;
    this.#store = store;
    // Scoped keys and the higher limits both come with call format 2.
    this.#limits = journalLimits(terms?.hasScopedKeys === true, this.hasSeed);
    for (const [name, bytes] of stored) {
      const record = parseStepRecord(bytes);
      if (record === undefined) throw needsRollout(`the record of step "${name}" is unreadable`);
      this.#records.set(name, record);
      this.hasFinalErrors ||= record.finalErrors === true;
      if (name.startsWith(MARK_PREFIX)) continue;
      this.#count += 1;
      this.#bytes += Buffer.byteLength(name) + bytes.length;
      this.#lastNumber = Math.max(this.#lastNumber, record.number ?? 0);
      this.#lastRank = Math.max(this.#lastRank, record.rank ?? 0);
      if (!isResult(record)) continue;
      this.#names.add(name);
      this.#resultBytes += Buffer.byteLength(name) + resultBytesOf(record);
    }
  }

  /** Whether no attempt has left a record. An interruption can come before the first one. */
  get isEmpty(): boolean {
    return this.#records.size === Number(this.#records.has(INTERRUPTION_MARK));
  }

  get(name: string): StepRecord | undefined {
    return this.#records.get(name);
  }

  entries(): Iterable<readonly [string, StepRecord]> {
    return this.#records;
  }

  get lastNumber(): number {
    return this.#lastNumber;
  }

  /** The completion number of a step that has just ended. */
  nextNumber(): number {
    return (this.#lastNumber += 1);
  }

  /** The rank of a step that has just ended, and takes the number of an earlier one. */
  nextRank(): number {
    return (this.#lastRank += 1);
  }

  reach(name: string): void {
    this.#reached.add(name);
  }

  /** Whether this attempt has yet to ask for a top-level result with a lower completion number. */
  hasUnreachedBefore(limit: number): boolean {
    return [...this.#records].some(
      ([name, record]) =>
        (record.kind === "value" || record.kind === "refused") &&
        record.within === undefined &&
        (record.number ?? limit) < limit &&
        !this.#reached.has(name),
    );
  }

  /** The name of any step of the author that has a result; undefined if there is none. */
  firstStep(): string | undefined {
    return [...this.#records.keys()].find((name) => !name.startsWith(RESERVED_PREFIX));
  }

  /** The titles of the successful top-level steps that this attempt has not asked for, in order. */
  unreached(): readonly string[] {
    const records = [...this.#records];
    // An older record does not name the step around it, so any replayed older step may contain it.
    const mayBeInner = records.some(
      ([name, { number }]) =>
        number === undefined && !name.startsWith(RESERVED_PREFIX) && this.#reached.has(name),
    );
    const titles = records
      .filter(([name, { kind, within }]) => {
        return kind === "value" && !this.#reached.has(name) && !this.#reached.has(within ?? name);
      })
      .filter(([, { number }]) => number !== undefined || !mayBeInner)
      .sort(([, a], [, b]) => (a.number ?? 0) - (b.number ?? 0))
      .map(([name, record]) => record.within ?? stepTitleOf(name, record));
    return [...new Set(titles)];
  }

  /** Makes sure that there is room for a record, before its effect starts. */
  reserve(name: string, label: string): void {
    const isFull = this.#names.size >= STEPS_MAX || this.#count >= this.#limits.records;
    if (isFull && !this.#names.has(name)) {
      const limit = `one call has at most ${STEPS_MAX} steps and nested calls`;
      throw this.#exceeded(`${label}: ${limit}: ${FAN_OUT}`);
    }
    this.#names.add(name);
  }

  /** Releases the room that was reserved for a step which has failed without a record. */
  release(name: string): void {
    if (!this.#records.has(name)) this.#names.delete(name);
  }

  /** Resolves when the record is durable, and so are all that were staged before. */
  async add(name: string, label: string, record: StepRecord, send?: LaterCall): Promise<void> {
    const stored = this.#admit(name, label, record);
    await (this.#staged.length > 0 ? this.#flushWith(stored, send) : this.#write([], stored, send));
    this.#records.set(name, record);
  }

  /**
   * Adds a record that need only be durable before the next record or effect. It can then share
   * the commit of that record.
   */
  stage(...[name, label, record]: NewRecord): void {
    this.#staged.push(this.#admit(name, label, record));
    this.#records.set(name, record);
  }

  /** Keeps the records that were staged after the last result from being stored. */
  dropChoices(): void {
    this.#staged.length = this.#staged.findLastIndex(({ name }) => this.#names.has(name)) + 1;
  }

  /** Resolves when the staged records are durable; undefined if they are. */
  flush(): Promise<void> | undefined {
    const last = this.#staged.pop();
    return last === undefined ? this.#flushing : this.#flushWith(last);
  }

  /**
   * Stores the staged records by themselves, unless another record takes them along in this turn.
   */
  flushSoon(): void {
    const [first] = this.#staged;
    if (first === undefined) return;
    setImmediate(() => {
      if (this.#staged[0] === first) void shielded(Promise.resolve(this.flush()));
    });
  }

  #flushWith(last: StoredRecord, send?: LaterCall): Promise<void> {
    const flushing = this.#write(this.#staged.splice(0), last, send).then(() => {
      if (this.#flushing === flushing) this.#flushing = undefined;
    });
    return (this.#flushing = flushing);
  }

  async #write(before: StoredRecord[], last: StoredRecord, send?: LaterCall): Promise<void> {
    if (this.#flushing !== undefined) await this.#flushing;
    const isShared = this.hasSeed && (before.at(-1)?.result.length ?? 0) <= SHARED_BYTES_MAX;
    const earlier = isShared ? before.pop() : undefined;
    try {
      for (const { name, result } of before) await this.#store(name, result);
      await this.#store(last.name, last.result, send, earlier);
    } catch (cause: unknown) {
      // The run ends, because the method could not tell an unrecorded step from one that did not
      // happen.
      throw this.#run.abandon(cause);
    }
  }

  /** Counts a record toward the limits, and encodes it. */
  #admit(name: string, label: string, record: StepRecord): StoredRecord {
    if (this.#run.signal.aborted) throw new Halt();
    if (isResult(record)) this.#countResult(name, label, record);
    const { revision, codeHash } = this;
    const finalErrors = this.hasFinalErrors || undefined;
    const result = this.#encode(name, label, { ...record, revision, codeHash, finalErrors });
    this.#count += 1;
    this.#bytes += Buffer.byteLength(name) + result.length;
    return { name, result };
  }

  /** Counts a result toward the documented limits, which cover results without their details. */
  #countResult(name: string, label: string, record: StepRecord): void {
    this.reserve(name, label);
    const bytes = resultBytesOf(record);
    if (bytes > STEP_BYTES_MAX) {
      const size = `${bytes} bytes, and at most ${STEP_BYTES_MAX} are allowed`;
      throw this.#exceeded(`the result of ${label} has ${size}: return only what the method needs`);
    }
    this.#resultBytes += Buffer.byteLength(name) + bytes;
    if (this.#resultBytes <= STEPS_BYTES_MAX) return;
    throw this.#exceeded(`${label}: the steps of one call store at most ${STEPS_BYTES_MAX} bytes`);
  }

  /**
   * Encodes a record within the limits. If it does not fit, its diagnostic details are dropped. If
   * a result still does not fit, everything but its value is dropped.
   */
  #encode(name: string, label: string, record: StepRecord): Uint8Array {
    const { records, recordBytes, bytes: bytesMax } = this.#limits;
    const room = Math.min(recordBytes, bytesMax - this.#bytes - Buffer.byteLength(name));
    const { kind, note, json, number, within, error, role, of, skips } = record;
    const forms = [record, { kind, note, json, number, within, error, role, of, skips }];
    if (isResult(record)) forms.push({ kind, note, json });
    for (const form of forms) {
      const bytes = encodeStepRecord(form);
      if (bytes.length <= room && this.#count < records) return bytes;
    }
    const limits = `${recordBytes} bytes each and ${bytesMax} in all`;
    throw this.#exceeded(`${label}: one call stores at most ${records} records, of ${limits}`);
  }

  #exceeded(message: string): Halt {
    return this.#run.abandon(overLimit(new Error(message)), "fatal");
  }
}

function isResult({ kind }: StepRecord): boolean {
  return kind === "value" || kind === "refused" || kind === "failed";
}

function resultBytesOf({ kind, note, json }: StepRecord): number {
  return Buffer.byteLength(`${kind}\n${note}\n`) + Buffer.byteLength(json);
}
