// Generates and checks the records of many suspended workflows. They are copies of the records that
// two real workflows have left, each with an object, a slot and a deadline of its own.
import { isPendingCall, storeKeyOf } from "#workloads/core/grid/backup/index.ts";
import type { Invocation } from "#workloads/core/grid/invocations/index.ts";
import { INVOCATION_KINDS, timeText } from "#workloads/core/grid/invocations/index.ts";
import { decodeInvocation, encodeInvocation } from "#workloads/core/grid/invocations/invocation.ts";
import { ByteReader, ByteWriter } from "#workloads/core/grid/raft/index.ts";
import { slotOf } from "#workloads/core/grid/slots/index.ts";
import { parseKey } from "#workloads/core/grid/store/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";

import type { Faults } from "../ledger.ts";
import { numberOf, objectIdOf } from "../objects.ts";
import type { SeedRecord } from "../seed.ts";

/** The idempotency key of every sleeper. */
export const SLEEPER_KEY = "sleeper";
/** A step returns `run`, and its copies hold `copied`, which only a replay can return. */
export const STEP_MARKS = { run: "fresh", copied: "saved" } as const;
/** The number of sleepers of each method that are resumed. */
export const SAMPLE = 10;

/** `watch` has recorded a step and waits in `until`, and `nap` waits in `sleep`. */
export type SleeperMethod = "watch" | "nap";

/** The records of a suspended workflow, with keys and values as Latin-1 texts. */
interface Template {
  readonly id: string;
  readonly call: Invocation;
  /** `rest` is the value after its slot. */
  readonly records: readonly { kind: number; key: string; rest: string }[];
}

/** Every tenth sleeper is a `watch`. Sleepers 0 and 1 are thus one of each method. */
export function methodOf(number: number): SleeperMethod {
  return number % 10 === 0 ? "watch" : "nap";
}

/** The sleepers of a class. The naps of the sample are due as soon as they are loaded. */
export class Sleepers {
  /** The numbers of the sleepers that are resumed, evenly spread. */
  readonly sample: Readonly<Record<SleeperMethod, readonly number[]>>;
  readonly #count: number;
  readonly #templates: Readonly<Record<SleeperMethod, Template>>;
  readonly #due: ReadonlySet<number>;
  /** A bit for each record of each sleeper, which `take` sets. */
  readonly #seen: Uint16Array;

  /** `real` are the records of a class in which the sleepers 0 and 1 have suspended. */
  constructor(count: number, real: readonly SeedRecord[]) {
    const watch = Array.from({ length: SAMPLE }, (_, at) => at * 10 * Math.floor(count / 100));
    this.sample = { watch, nap: watch.map((number) => number + 1) };
    this.#count = count;
    this.#templates = { watch: templateOf(real, 0), nap: templateOf(real, 1) };
    this.#due = new Set(this.sample.nap);
    this.#seen = new Uint16Array(count);
  }

  /** All records, in nearly the order of their keys. */
  *records(): Generator<SeedRecord> {
    for (let kind: number = INVOCATION_KINDS.first; kind <= INVOCATION_KINDS.last; kind += 1) {
      for (let number = 0; number < this.#count; number += 1) {
        const ofKind = this.#templates[methodOf(number)].records.filter((one) => one.kind === kind);
        for (const record of ofKind) yield this.#copy(record, number);
      }
    }
  }

  /** Checks one record of the class. It ignores those of objects and of other calls. */
  take({ key, value }: SeedRecord, faults: Faults): void {
    const text = textOf(key);
    const id = /o-\d{9}/.exec(text)?.[0] ?? "";
    const number = numberOf(id);
    if (key[0] !== 0 || number === undefined || this.#due.has(number)) return;
    const template = this.#templates[methodOf(number)];
    // The entry in a waiting index has another key while a condition is checked.
    const isQueued = isPendingCall(storeKeyOf(key));
    const asTemplate = text.replace(id, template.id);
    const at = template.records.findIndex((one) =>
      isQueued ? one.kind === INVOCATION_KINDS.suspended : one.key === asTemplate,
    );
    const record = template.records[at];
    if (record === undefined) return;
    const seen = this.#seen[number] ?? 0;
    if ((seen & (1 << at)) !== 0) faults.add(`${id} has a record of kind ${record.kind} twice`);
    this.#seen[number] = seen | (1 << at);
    if (!this.#isIntact(record, number, { key, value })) {
      faults.add(`the record of kind ${record.kind} of ${id} has changed`);
    }
  }

  /** Reports the sleepers of which `take` has not seen every record. */
  finish(faults: Faults): void {
    for (const [number, seen] of this.#seen.entries()) {
      const all = 2 ** this.#templates[methodOf(number)].records.length - 1;
      if (seen === all || this.#due.has(number)) continue;
      faults.add(`${objectIdOf(number)} lacks records of its workflow`);
    }
  }

  /** A nap must be unchanged. A watch runs when its object is called, but keeps its deadline. */
  #isIntact(record: Template["records"][number], number: number, found: SeedRecord): boolean {
    if (methodOf(number) === "nap") {
      const { key, value } = this.#copy(record, number);
      return Buffer.compare(key, found.key) === 0 && Buffer.compare(value, found.value) === 0;
    }
    if (record.kind !== INVOCATION_KINDS.first) return true;
    const { wait, lastError } = decodeInvocation(found.value);
    return wait?.untilMs === this.#deadlineOf(number) && lastError === undefined;
  }

  #deadlineOf(number: number): number {
    const { atMs, wait } = this.#templates.nap.call;
    return this.#due.has(number) ? (wait?.sinceMs ?? 0) : atMs + number;
  }

  /** A copy keeps the fingerprint of its template, which only a repetition of the call reads. */
  #copy({ kind, key, rest }: Template["records"][number], number: number): SeedRecord {
    const { id, call } = this.#templates[methodOf(number)];
    const [object, atMs] = [objectIdOf(number), this.#deadlineOf(number)];
    const slot = slotOf(xxh3, object);
    const own = (text: string): Uint8Array => Buffer.from(text.replaceAll(id, object), "latin1");
    if (kind === INVOCATION_KINDS.first) {
      const work = call.work && { ...call.work, request: own(textOf(call.work.request)) };
      const wait = call.wait && { ...call.wait, untilMs: atMs };
      const value = encodeInvocation({ ...call, object, slot, atMs, work, wait });
      return { key: own(key), value };
    }
    const head = new ByteWriter();
    head.varint(slot);
    // The mark of a wait has its deadline as text.
    const moved = rest.replace(String(call.atMs), String(atMs));
    const isQueued = kind === INVOCATION_KINDS.suspended;
    return {
      key: own(isQueued ? key.replace(timeText(call.atMs), timeText(atMs)) : key),
      value: Buffer.concat([head.finish(), own(moved)]),
    };
  }
}

function templateOf(real: readonly SeedRecord[], number: number): Template {
  const id = objectIdOf(number);
  const own = real.filter(({ key }) => key[0] === 0 && textOf(key).includes(id));
  const stored = own.find(({ key }) => key[1] === INVOCATION_KINDS.first);
  const call = stored && decodeInvocation(stored.value);
  if (call?.wait?.untilMs === undefined || call.wait.untilMs !== call.atMs) {
    throw new Error(`the workflow of ${id} has not suspended`);
  }
  const records = own.map(({ key, value }) => {
    const reader = new ByteReader(value);
    reader.varint();
    const afterSlot = value.subarray(value.byteLength - reader.remaining);
    const rest = textOf(afterSlot).replace(STEP_MARKS.run, STEP_MARKS.copied);
    return { kind: parseKey(storeKeyOf(key)).kind, key: textOf(key), rest };
  });
  return { id, call, records };
}

function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString("latin1");
}
