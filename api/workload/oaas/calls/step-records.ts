// The record of a step as the SDK writes it, in four lines: its kind, a type note, JSON, and JSON
// about the step. Older runners write and read only the first three. They know the kinds "value",
// "refused" and "failed"; the others are stored under names that they never look up.
import { utf8Decode, utf8Encode } from "../../../base/index.ts";

import { parseFailure, type Failure } from "./attempts.ts";
import { countOf, parseFields, textOf } from "./json-fields.ts";

const KINDS = [
  "value",
  "refused",
  "failed",
  "handled",
  "tried",
  "retried",
  "kept",
  "yielded",
  "read",
  "started",
] as const;

/**
 * - value: the JSON is what the step has returned.
 * - refused: the JSON is the message of the OaaSError that it has thrown.
 * - failed: a nested call has failed for another reason, and its idempotency key is used up.
 * - handled: a failure that every retry gets again, because the method has acted on it or because
 *   the step has no attempts left.
 * - tried: a failed attempt of a step that has attempts left.
 * - retried: withdraws a "handled" record of a call that does not hold its object. With `skips`,
 *   it withdraws a task that the code no longer has.
 * - kept: a possible compensation has followed a "handled" failure, which therefore stays.
 * - yielded: no step; the JSON lists what the call had done when it gave way in a cycle.
 * - read: no step; the JSON is a value that every attempt must see, such as one that the method
 *   has read from another object.
 * - started: a nested call or a wait has begun. Only a call with a seed has this kind, because
 *   older runners refuse it.
 */
export type StepKind = (typeof KINDS)[number];

const ROLES = ["step", "sleep", "until", "changed", "readonly"] as const;
/** See `StepFacts.role`. */
export type TaskRole = (typeof ROLES)[number];

/** The details of a step besides its result. Older records have none of them. */
export interface StepFacts {
  /** The step's position in the order in which the call's steps completed, from 1. */
  readonly number?: number | undefined;
  /**
   * Set if the task has ended during a replay, and shares the `number` of the result before it.
   * It orders the results of one number.
   */
  readonly rank?: number | undefined;
  /** The step's start and end times, by the runner's clock. */
  readonly startedAtMs?: number | undefined;
  readonly endedAtMs?: number | undefined;
  /** The name of the author's step, if the record has another name. */
  readonly step?: string | undefined;
  /** For a nested call, its target as "class/partition/id", and its method. */
  readonly target?: string | undefined;
  readonly method?: string | undefined;
  /** The top-level step inside which it has run. */
  readonly within?: string | undefined;
  readonly failure?: Failure | undefined;
  /** The serialized error, from which the SDK recreates it. */
  readonly error?: string | undefined;
  /** The innermost step inside which it has run, if that is not `within`. */
  readonly parent?: string | undefined;
  /** The kind of task, where edits of the code depend on it. "readonly" is a nested call. */
  readonly role?: TaskRole | undefined;
  /** The beginning of the argument of a nested call or a send, for messages. */
  readonly argument?: string | undefined;
  /** The revision of the code that has written the record. */
  readonly revision?: string | undefined;
  /** The hash of that code alone. A revision also covers the pod's settings and the platform. */
  readonly codeHash?: string | undefined;
  /** The call has the option `durable.finalErrors`. */
  readonly finalErrors?: true | undefined;
  /**
   * For a start: the name that the record of its result gets, without which the task is open. For a
   * failure: the name of its task.
   */
  readonly of?: string | undefined;
  /** For the start of a nested call: its idempotency key. */
  readonly key?: string | undefined;
  /** The name of the record that a replay has skipped. */
  readonly skips?: string | undefined;
  /** In the first step, send or start of each revision: hashes of the calls in the method. */
  readonly outline?: string | undefined;
}

/** The stored record of one step. */
export interface StepRecord extends StepFacts {
  readonly kind: StepKind;
  readonly note: string;
  readonly json: string;
}

/** A version of a class, as a record or a runner states it. Either part can be unknown. */
export type CodeVersion = Pick<StepFacts, "revision" | "codeHash">;

/**
 * The stored `revision`: both parts with a space between them. They are one text because the data
 * pods of every release copy that text into the mark of a wait.
 */
export function renderCodeVersion({ revision = "", codeHash = "" }: CodeVersion): string {
  return `${revision} ${codeHash}`.trimEnd();
}

/** The stored form of a record. */
export function encodeStepRecord(record: StepRecord): Uint8Array {
  const { kind, note, json, codeHash: _, ...facts } = record;
  const about = JSON.stringify({ ...facts, revision: renderCodeVersion(record) || undefined });
  return utf8Encode(`${kind}\n${note}\n${json}${about === "{}" ? "" : `\n${about}`}`);
}

/** Reads a record; undefined if the SDK has not written it. */
export function parseStepRecord(bytes: Uint8Array): StepRecord | undefined {
  const [head, note = "", json, about] = (utf8Decode(bytes) ?? "").split("\n");
  const kind = KINDS.find((one) => one === head);
  if (kind === undefined || json === undefined) return undefined;
  const facts = parseFields(about) ?? {};
  const [revision, codeHash] = (textOf(facts["revision"]) ?? "").split(" ");
  return {
    kind,
    note,
    json,
    number: countOf(facts["number"]),
    rank: countOf(facts["rank"]),
    startedAtMs: countOf(facts["startedAtMs"]),
    endedAtMs: countOf(facts["endedAtMs"]),
    step: textOf(facts["step"]),
    target: textOf(facts["target"]),
    method: textOf(facts["method"]),
    within: textOf(facts["within"]),
    failure: parseFailure(facts["failure"]),
    error: textOf(facts["error"]),
    parent: textOf(facts["parent"]),
    role: ROLES.find((one) => one === facts["role"]),
    argument: textOf(facts["argument"]),
    revision: revision || undefined,
    codeHash,
    finalErrors: facts["finalErrors"] === true || undefined,
    of: textOf(facts["of"]),
    key: textOf(facts["key"]),
    skips: textOf(facts["skips"]),
    outline: textOf(facts["outline"]),
  };
}

/** The display name of a record's step: its name, or "METHOD on TARGET" for a nested call. */
export function stepTitleOf(name: string, { step, target, method }: StepFacts = {}): string {
  return target === undefined ? (step ?? name) : `${method} on ${target}`;
}
