// The records of a call (api/workload/oaas/calls/step-records.ts), within their limits.
import type { AttemptTerms } from "#api/workload/oaas/calls/attempts.ts";
import type { JournalLimits } from "#api/workload/oaas/calls/durable.ts";
import {
  journalLimits,
  STEP_BYTES_MAX,
  STEPS_BYTES_MAX,
  STEPS_MAX,
} from "#api/workload/oaas/calls/durable.ts";
import type { StepRecord } from "#api/workload/oaas/calls/step-records.ts";
import {
  encodeStepRecord,
  parseStepRecord,
  stepTitleOf,
} from "#api/workload/oaas/calls/step-records.ts";

import { needsRollout } from "../../../errors.ts";
import type { LaterCall } from "../../../object-client.ts";
import { Halt, type Run } from "../run.ts";
import { RESERVED_PREFIX } from "./options.ts";

/** Stores one record durably, and with it a send of a workflow. */
export type StoreRecord = (name: string, bytes: Uint8Array, send?: LaterCall) => Promise<void>;

/** The records of earlier attempts and of this one. A failure to add one abandons the run. */
export class Journal {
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
  #count: number;
  #resultBytes = 0;
  #bytes = 0;
  #lastNumber = 0;

  constructor(
    run: Run,
    stored: ReadonlyMap<string, Uint8Array>,
    store: StoreRecord,
    terms: AttemptTerms | undefined,
  ) {
    this.#run = run;
    this.#store = store;
    // Scoped keys and the higher limits both come with call format 2.
    this.#limits = journalLimits(terms?.hasScopedKeys === true);
    this.#count = stored.size;
    for (const [name, bytes] of stored) {
      const record = parseStepRecord(bytes);
      if (record === undefined) throw needsRollout(`the record of step "${name}" is unreadable`);
      this.#records.set(name, record);
      this.#bytes += Buffer.byteLength(name) + bytes.length;
      this.#lastNumber = Math.max(this.#lastNumber, record.number ?? 0);
      if (!isResult(record)) continue;
      this.#names.add(name);
      this.#resultBytes += Buffer.byteLength(name) + resultBytesOf(record);
    }
  }

  get isEmpty(): boolean {
    return this.#records.size === 0;
  }

  get(name: string): StepRecord | undefined {
    return this.#records.get(name);
  }

  /** The completion number of a step that has just ended. */
  nextNumber(): number {
    return (this.#lastNumber += 1);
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
      throw this.#exceeded(`${label}: one call has at most ${STEPS_MAX} steps and nested calls`);
    }
    this.#names.add(name);
  }

  /** Releases the room that was reserved for a step which has failed without a record. */
  release(name: string): void {
    if (!this.#records.has(name)) this.#names.delete(name);
  }

  /** Resolves when the record is durable. */
  async add(name: string, label: string, record: StepRecord, send?: LaterCall): Promise<void> {
    if (this.#run.signal.aborted) throw new Halt();
    if (isResult(record)) this.#countResult(name, label, record);
    const bytes = this.#encode(name, label, record);
    this.#count += 1;
    this.#bytes += Buffer.byteLength(name) + bytes.length;
    try {
      await this.#store(name, bytes, send);
    } catch (cause: unknown) {
      // The run ends, because the method could not tell an unrecorded step from one that did not
      // happen.
      throw this.#run.abandon(cause);
    }
    this.#records.set(name, record);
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
    const { kind, note, json, number, within, error } = record;
    const forms = [record, { kind, note, json, number, within, error }];
    if (isResult(record)) forms.push({ kind, note, json });
    for (const form of forms) {
      const bytes = encodeStepRecord(form);
      if (bytes.length <= room && this.#count < records) return bytes;
    }
    const limits = `${recordBytes} bytes each and ${bytesMax} in all`;
    throw this.#exceeded(`${label}: one call stores at most ${records} records, of ${limits}`);
  }

  #exceeded(message: string): Halt {
    return this.#run.abandon(new Error(message), "fatal");
  }
}

function isResult({ kind }: StepRecord): boolean {
  return kind === "value" || kind === "refused" || kind === "failed";
}

function resultBytesOf({ kind, note, json }: StepRecord): number {
  return Buffer.byteLength(`${kind}\n${note}\n`) + Buffer.byteLength(json);
}
