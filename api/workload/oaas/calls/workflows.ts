// The terms of workflows that data pods, the runner and TestWorld share. A workflow is a durable
// call without a turn, which can suspend. The member keeps the deadline of its wait, so the
// runner's clock has no part in it.
import { cutUtf8 } from "../../../base/index.ts";

import { STEP_NAME_BYTES_MAX } from "./durable.ts";
import { countOf, fieldsOf, textOf } from "./json-fields.ts";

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

/** The wait at which an attempt has ended. */
export interface Suspension extends WaitName {
  /** The deadline: `atMs` in epoch milliseconds if it is not 0, and otherwise after `afterMs`. */
  readonly atMs: number;
  readonly afterMs: number;
  /** The version of the object that the condition of an `until` has seen; 0 if it is absent. */
  readonly version: number;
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
}

/** Returns the wait of a suspension. A wait that is resumed and suspended again keeps its times. */
export function planWait(
  { kind, name, atMs, afterMs }: Suspension,
  before: BegunWait | undefined,
  nowMs: number,
): BegunWait {
  const same = before?.kind === kind && before.name === name ? before : undefined;
  const sinceMs = Math.min(same?.sinceMs ?? nowMs, nowMs);
  if (kind !== "call") {
    const untilMs = Math.min(atMs === 0 ? nowMs + afterMs : atMs, nowMs + WAIT_MS_MAX);
    return { kind, name, sinceMs, untilMs: same?.untilMs ?? untilMs };
  }
  const pauseMs = Math.min(Math.max((nowMs - sinceMs) * POLL.share, POLL.minMs), POLL.maxMs);
  return { kind, name, sinceMs, untilMs: nowMs + Math.ceil(pauseMs) };
}

/** The terms as text that a header can carry. */
export function renderWorkflowTerms({ secret, wait }: WorkflowTerms): string {
  if (wait === undefined) return secret;
  return `${secret}:${wait.kind}:${wait.isOver ? 1 : 0}:${encodeURIComponent(wait.name)}`;
}

/** Reads the parts of {@link renderWorkflowTerms}; undefined if there are none. */
export function parseWorkflowTerms([secret, word, isOver, name = ""]: readonly string[]):
  | WorkflowTerms
  | undefined {
  if (secret === undefined || secret === "") return undefined;
  const kind = WAIT_KINDS.find((one) => one === word);
  return { secret, wait: kind && { kind, name: decodeURIComponent(name), isOver: isOver === "1" } };
}

/** Reads a {@link Suspension} from parsed JSON; undefined if it is none. */
export function parseSuspension(value: unknown): Suspension | undefined {
  const fields = fieldsOf(value);
  const kind = WAIT_KINDS.find((one) => one === fields?.["kind"]);
  if (fields === undefined || kind === undefined) return undefined;
  return {
    kind,
    name: cutUtf8(textOf(fields["name"]) ?? "", STEP_NAME_BYTES_MAX),
    atMs: countOf(fields["atMs"]) ?? 0,
    afterMs: countOf(fields["afterMs"]) ?? 0,
    version: countOf(fields["version"]) ?? 0,
  };
}
