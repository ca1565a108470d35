// The terms of workflows that data pods, the runner and TestWorld share. A workflow is a durable
// call without a turn, which can suspend. The member keeps the deadline of its wait, so the
// runner's clock has no part in it.
import { cutUtf8 } from "../../../base/index.ts";

import { STEP_NAME_BYTES_MAX, STEPS_MAX } from "./durable.ts";
import { countOf, fieldsOf, textOf, type JsonFields } from "./json-fields.ts";

/** The longest wait, and the deadline of an `until` that names none. */
export const WAIT_MS_MAX = 366 * 24 * 3_600_000;
/** The most workflows that one object may have pending. */
export const WORKFLOWS_MAX = 64;
/** The code of the error of a workflow whose code no longer leads to its recorded steps. */
export const CODE_CHANGED = "CODE_CHANGED";

/** The kinds of waits, in the order of their stored numbers. `call` waits for a nested call. */
export const WAIT_KINDS = ["sleep", "until", "call"] as const;
/** One of {@link WAIT_KINDS}. */
export type WaitKind = (typeof WAIT_KINDS)[number];

/** The pause before a workflow asks for its nested call again is this part of the time waited. */
const POLL = { share: 0.1, minMs: 1_000, maxMs: 3_600_000 };

/** Identifies a wait. `name` is that of its step, or "METHOD on TARGET" for a nested call. */
export interface WaitName {
  readonly kind: WaitKind;
  readonly name: string;
}

/** A time: `atMs` in epoch milliseconds if it is not 0, and otherwise after `afterMs`. */
export interface Deadline {
  readonly atMs: number;
  readonly afterMs: number;
}

/** A wait or child that the leader has yet to mark (marks.ts). `name` is that of its record. */
export interface WaitStart extends WaitName, Deadline {
  /** The child will not announce its end. */
  readonly isPolled: boolean;
}

/** The waits of a workflow of call format 3, which may have several at once. */
export interface OpenWaits {
  readonly starts: readonly WaitStart[];
  /** The code that has begun them, from `renderCodeVersion`; empty if it is unknown. */
  readonly revision: string;
  /** The number of notices that the attempt has seen. */
  readonly notices: number;
  readonly hasChildren: boolean;
  /** Whether the attempt has asked all its children for their results. */
  readonly hasAsked: boolean;
}

/**
 * The wait at which an attempt has ended. With `open` it stands for all open waits: it is an
 * `until` if any is, and ends at the earliest of `atMs`, `afterMs` and the deadlines of the starts.
 */
export interface Suspension extends WaitName, Deadline {
  /** The version of the object that the condition of an `until` has seen; 0 if it is absent. */
  readonly version: number;
  readonly open?: OpenWaits | undefined;
}

/** What the leader knows at one time about a workflow of call format 3. */
export interface News {
  /** The leader's clock, in epoch milliseconds. */
  readonly nowMs: number;
  /** The number of notices that the workflow has got. */
  readonly notices: number;
}

/** A wait that has begun. Times are epoch milliseconds. */
export interface BegunWait extends WaitName {
  readonly sinceMs: number;
  /** The deadline, or the next poll of a nested call. */
  readonly untilMs: number;
}

/** The terms of one attempt of a workflow. */
export interface WorkflowTerms {
  /** Authorizes the requests of this attempt to oaas.Steps. */
  readonly secret: string;
  /** The wait that has no result yet. `isOver` says that its deadline has passed. */
  readonly wait?: (WaitName & { readonly isOver: boolean }) | undefined;
  /** Present from call format 3 on. `mustAsk` says that notices may have been lost. */
  readonly news?: (News & { readonly mustAsk: boolean }) | undefined;
}

/** Returns the wait of a suspension. A wait that is resumed and suspended again keeps its times. */
export function planWait(
  suspension: Suspension,
  before: BegunWait | undefined,
  nowMs: number,
): BegunWait {
  const { kind, name } = suspension;
  const same = before?.kind === kind && before.name === name ? before : undefined;
  const sinceMs = Math.min(same?.sinceMs ?? nowMs, nowMs);
  if (suspension.open !== undefined) {
    return { kind, name, sinceMs, untilMs: earliestMsOf(suspension, nowMs) };
  }
  if (kind === "call") return { kind, name, sinceMs, untilMs: nowMs + pollMsOf(nowMs - sinceMs) };
  return { kind, name, sinceMs, untilMs: same?.untilMs ?? deadlineMsOf(suspension, nowMs) };
}

/** The end of a wait that begins now. */
export function deadlineMsOf({ atMs, afterMs }: Deadline, nowMs: number): number {
  return Math.min(atMs === 0 ? nowMs + afterMs : atMs, nowMs + WAIT_MS_MAX);
}

/** When the first of several open waits may be over. */
export function earliestMsOf({ atMs, afterMs, open }: Suspension, nowMs: number): number {
  const timed = open?.starts.filter(({ kind }) => kind !== "call") ?? [];
  const deadlines = [{ atMs, afterMs }, { atMs: 0, afterMs }, ...timed];
  return Math.min(...deadlines.map((one) => deadlineMsOf(one, nowMs)));
}

/** The pause before a child that does not announce its end is asked again. */
export function pollMsOf(waitedMs: number): number {
  return Math.ceil(Math.min(Math.max(waitedMs * POLL.share, POLL.minMs), POLL.maxMs));
}

/** The terms as text that a header can carry. */
export function renderWorkflowTerms({ secret, wait, news }: WorkflowTerms): string {
  const waiting = wait && `${wait.kind}:${wait.isOver ? 1 : 0}:${encodeURIComponent(wait.name)}`;
  if (news === undefined) return waiting === undefined ? secret : `${secret}:${waiting}`;
  return [secret, waiting ?? "::", news.nowMs, news.notices, news.mustAsk ? 1 : 0].join(":");
}

/** Reads the parts of {@link renderWorkflowTerms}; undefined if there are none. */
export function parseWorkflowTerms(parts: readonly string[]): WorkflowTerms | undefined {
  const [secret, word, isOver, name = "", nowMs, notices, mustAsk] = parts;
  if (secret === undefined || secret === "") return undefined;
  const kind = WAIT_KINDS.find((one) => one === word);
  const wait = kind && { kind, name: decodeURIComponent(name), isOver: isOver === "1" };
  if (mustAsk === undefined) return { secret, wait };
  const news = { nowMs: Number(nowMs), notices: Number(notices), mustAsk: mustAsk === "1" };
  return { secret, wait, news };
}

/** Reads a {@link Suspension} from parsed JSON; undefined if it is none. */
export function parseSuspension(value: unknown): Suspension | undefined {
  const fields = fieldsOf(value);
  const wait = parseWait(fields);
  if (fields === undefined || wait === undefined) return undefined;
  const open = fieldsOf(fields["open"]);
  return { ...wait, version: countOf(fields["version"]) ?? 0, open: open && parseOpenWaits(open) };
}

function parseOpenWaits(fields: JsonFields): OpenWaits {
  const starts: readonly unknown[] = Array.isArray(fields["starts"]) ? fields["starts"] : [];
  return {
    starts: starts.slice(0, STEPS_MAX).flatMap((value) => {
      const start = fieldsOf(value);
      const wait = parseWait(start);
      return wait === undefined ? [] : [{ ...wait, isPolled: start?.["isPolled"] === true }];
    }),
    revision: cutUtf8(textOf(fields["revision"]) ?? "", STEP_NAME_BYTES_MAX),
    notices: countOf(fields["notices"]) ?? 0,
    hasChildren: fields["hasChildren"] === true,
    hasAsked: fields["hasAsked"] === true,
  };
}

function parseWait(fields: JsonFields | undefined): (WaitName & Deadline) | undefined {
  const kind = WAIT_KINDS.find((one) => one === fields?.["kind"]);
  if (fields === undefined || kind === undefined) return undefined;
  return {
    kind,
    name: cutUtf8(textOf(fields["name"]) ?? "", STEP_NAME_BYTES_MAX),
    atMs: countOf(fields["atMs"]) ?? 0,
    afterMs: countOf(fields["afterMs"]) ?? 0,
  };
}
