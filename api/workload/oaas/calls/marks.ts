// Marks are the records that the leader adds to the steps of a workflow of call format 3. They hold
// times of the leader's clock. As steps, they reach every replay, dead letter, move and backup.
//
//   "$^" NAME         the start of the wait or child whose result will be the record NAME
//   "$^$end " KEY     a notice: the child with this idempotency key has ended
//   "$^$interrupt"    a notice: the workflow is interrupted
import { countOf, parseFields } from "./json-fields.ts";
import { encodeStepRecord, parseStepRecord, stepTitleOf, type StepRecord } from "./step-records.ts";
import { deadlineMsOf, type BegunWait, type WaitStart } from "./workflows.ts";

/** The names of all marks begin with this. */
export const MARK_PREFIX = "$^";
/** The name of the notice of an interruption. */
export const INTERRUPTION_MARK = `${MARK_PREFIX}$interrupt`;

/** The built-in send by which a child announces its end. No binding can have this name. */
export const NOTICE_FUNCTION = "~notice";
/** The built-in send that interrupts a child. Its payload is JSON with the field `key`. */
export const INTERRUPT_FUNCTION = "~interrupt";

/** The content of a mark. Times are epoch milliseconds, and a field that does not apply is 0. */
export interface Mark {
  /** When the wait began, or the event of a notice happened. */
  readonly atMs: number;
  /** The deadline of a `sleep` or an `until`. */
  readonly untilMs: number;
  /** The position of a notice among those of its workflow, from 1. */
  readonly position: number;
  /** The child will not announce its end. */
  readonly isPolled: boolean;
}

/** A stored record of a call. */
export interface NamedRecord {
  readonly name: string;
  readonly result: Uint8Array;
}

/** The name of the mark of a wait or child. */
export function startMarkOf(name: string): string {
  return `${MARK_PREFIX}${name}`;
}

/** The name of the notice that a child has ended. */
export function endMarkOf(key: string): string {
  return `${MARK_PREFIX}$end ${key}`;
}

/** The mark of a wait or child that begins now. */
export function renderStart(start: WaitStart, revision: string, nowMs: number): NamedRecord {
  const { kind, name, isPolled } = start;
  const facts = { of: name, revision: revision || undefined };
  const result =
    kind === "call"
      ? encodeMark({ atMs: nowMs, isPolled })
      : encodeMark({ atMs: nowMs, untilMs: deadlineMsOf(start, nowMs) }, { ...facts, role: kind });
  return { name: startMarkOf(name), result };
}

/** The stored form of a mark. */
export function encodeMark(
  mark: Partial<Mark>,
  facts: Pick<StepRecord, "of" | "role" | "revision"> = {},
): Uint8Array {
  return encodeStepRecord({ ...facts, kind: "started", note: "", json: JSON.stringify(mark) });
}

/** Reads the content of a mark; undefined without a record. */
export function parseMark(record: StepRecord | undefined): Mark | undefined {
  const fields = parseFields(record?.json);
  if (fields === undefined) return undefined;
  return {
    atMs: countOf(fields["atMs"]) ?? 0,
    untilMs: countOf(fields["untilMs"]) ?? 0,
    position: countOf(fields["position"]) ?? 0,
    isPolled: fields["isPolled"] === true,
  };
}

/** A wait or child that has no result. The `untilMs` of a child is 0. */
export interface OpenWait extends BegunWait {
  readonly child?: { readonly target: string; readonly method: string; readonly key: string };
}

/** The open waits and nested calls among the records of a durable call, the oldest first. */
export function openWaitsOf(steps: readonly NamedRecord[]): readonly OpenWait[] {
  const records = new Map(steps.map(({ name, result }) => [name, parseStepRecord(result)]));
  const skipped = new Set([...records.values()].map((record) => record?.skips));
  const waits = [...records.values()].flatMap((start): OpenWait[] => {
    if (start?.of === undefined || records.has(start.of) || skipped.has(start.of)) return [];
    const mark = parseMark(records.get(startMarkOf(start.of)));
    // A child gets its mark only when its parent suspends.
    const { atMs: sinceMs = start.startedAtMs ?? 0, untilMs = 0 } = mark ?? {};
    const { role, target = "", method = "", key = "" } = start;
    const wait = { name: stepTitleOf(start.of, start), sinceMs, untilMs };
    if (role === "sleep" || role === "until") return [{ ...wait, kind: role }];
    return key === "" ? [] : [{ ...wait, kind: "call", child: { target, method, key } }];
  });
  return waits.sort((a, b) => a.sinceMs - b.sinceMs);
}

/** Whether these records of a workflow have the notice of an interruption. */
export function isInterrupted(steps: readonly Pick<NamedRecord, "name">[]): boolean {
  return steps.some(({ name }) => name === INTERRUPTION_MARK);
}
