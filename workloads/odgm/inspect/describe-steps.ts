// Turns the records of steps, and the runner's report of a failure, into parts of oaas.StoredCall.
import { create } from "@bufbuild/protobuf";

import { cutUtf8 } from "#api/base/index.ts";
import type { StoredCallError, StoredCallStep, StoredCallValue } from "#api/gen/oaas-calls_pb.ts";
import {
  StoredCallErrorSchema,
  StoredCallStepSchema,
  StoredCallValueSchema,
} from "#api/gen/oaas-calls_pb.ts";
import { parseAttemptReport, type Failure } from "#api/workload/oaas/calls/attempts.ts";
import type { StepFacts, StepKind, StepRecord } from "#api/workload/oaas/calls/step-records.ts";
import { parseStepRecord, stepTitleOf } from "#api/workload/oaas/calls/step-records.ts";
import { parseStoredError } from "#api/workload/older-texts.ts";

import type { LastFailure } from "../base/last-failure.ts";

/** The maximum number of bytes that are shown of each step's result, and of its name. */
const RESULT_BYTES_MAX = 1_024;
const NAME_BYTES_MAX = 512;
/** The records that tell how a task has ended. The others are the SDK's bookkeeping. */
const SHOWN_KINDS: readonly StepKind[] = ["value", "refused", "failed", "handled", "tried"];
/** The start of a stored call, which call format 2 records as a value. */
const OLD_START_NAME = /^\$.*\.start$/;
/** A name of the SDK that is not that of a nested call or a send. */
const BOOKKEEPING_NAME = /^\$(?![\w-]{22}(\.\d+)+$)/;

/** A failure, with the runner's report of its attempt if that was stored. */
export interface ReportedFailure extends LastFailure {
  readonly report?: string | undefined;
}

/** A step as it is stored. A dead letter may have kept only the name. */
export interface KeptStep {
  readonly name: string;
  readonly result?: Uint8Array;
}

/** Splits "CODE: message". A text without a code is a refusal of the member itself. */
export function errorOf({ why, atMs, report }: ReportedFailure): StoredCallError {
  const { code = "INVALID_REQUEST", message: text } = parseStoredError(why);
  const { failure, whyFinal } = parseAttemptReport(report) ?? {};
  const final = whyFinal === undefined ? "" : ` (not retried: ${whyFinal})`;
  const message = withOrigin(text + final, failure);
  const error = create(StoredCallErrorSchema, { code, message, atMs: BigInt(atMs) });
  if (failure?.step !== undefined) error.step = timedStep(failure.step, failure, true);
  return error;
}

/** The steps in the order of their completion. Records without a number come first. */
export function stepsOf(kept: readonly KeptStep[]): StoredCallStep[] {
  const parsed = kept.map((one) => ({ ...one, record: one.result && parseStepRecord(one.result) }));
  // A nested call whose error the method has caught has two records: one for its used key, and one
  // for its error. The record of a sealed key has no completion number.
  const callOf = ({ target, method }: StepRecord, number?: number): string =>
    JSON.stringify([target, method, number]);
  const caught = new Set(
    parsed.flatMap(({ record }) =>
      record?.kind === "handled" ? [callOf(record), callOf(record, record.number)] : [],
    ),
  );
  const skipped = new Set(parsed.map(({ record }) => record?.skips));
  // A task that was skipped while it was open has no result, and a wait may have no record at all.
  const unended = [...skipped]
    .flatMap((name) => (name === undefined || kept.some((one) => one.name === name) ? [] : [name]))
    .map((name) => {
      const start = parsed.find(({ record }) => record?.of === name)?.record;
      return Object.assign(timedStep(stepTitleOf(name, start), {}, false), { skipped: true });
    });
  const ended = parsed
    .filter(({ record }) => record?.kind !== "failed" || !caught.has(callOf(record, record.number)))
    .filter(({ name, record }) => isShown(name, record))
    .sort((a, b) => (a.record?.number ?? 0) - (b.record?.number ?? 0))
    .map(({ name, result, record }) => {
      const failed = record !== undefined && record.kind !== "value";
      const step = timedStep(stepTitleOf(name, record), record ?? {}, failed);
      step.skipped = skipped.has(name);
      const shown = record === undefined ? result : Buffer.from(resultText(record));
      if (shown !== undefined) step.result = valueOf(shown, RESULT_BYTES_MAX);
      return step;
    });
  return [...ended, ...unended];
}

function isShown(name: string, record: StepRecord | undefined): boolean {
  if (record === undefined) return !BOOKKEEPING_NAME.test(name);
  return SHOWN_KINDS.includes(record.kind) && !OLD_START_NAME.test(name);
}

/** Returns the first bytes of a value, together with its full size. */
export function valueOf(value: Uint8Array, bytesMax: number): StoredCallValue {
  return create(StoredCallValueSchema, {
    start: value.subarray(0, bytesMax),
    bytes: value.byteLength,
  });
}

/** Describes a step without its result. */
export function timedStep(
  name: string,
  { startedAtMs = 0, endedAtMs = 0 }: StepFacts,
  failed: boolean,
): StoredCallStep {
  return create(StoredCallStepSchema, {
    name: cutUtf8(name, NAME_BYTES_MAX),
    failed,
    startedAtMs: BigInt(startedAtMs),
    endedAtMs: BigInt(endedAtMs),
  });
}

function resultText({ failure, json }: StepRecord): string {
  return failure === undefined ? json : withOrigin(`${failure.name}: ${failure.message}`, failure);
}

/** A message, followed by a line for its source and one for each cause. */
function withOrigin(message: string, failure: Failure | undefined): string {
  const source = failure?.source === undefined ? [] : [`  at ${failure.source}`];
  const causes = failure?.causes.map((cause) => `caused by: ${cause}`) ?? [];
  return [message, ...source, ...causes].join("\n");
}
