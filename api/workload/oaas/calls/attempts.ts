// The terms that a member sends to a runner for one attempt of a call, and the runner's report.
// Older runners ignore the terms, and a runner reports only to a member that has sent terms.
import { cutUtf8 } from "../../../base/index.ts";

import { METHOD_TIMEOUT_MS_MAX } from "../classes/code.ts";
import { decodeDecisions, encodeDecisions } from "./decisions.ts";
import { DURABLE_RETRY_MS } from "./durable.ts";
import { countOf, fieldsOf, parseFields, textOf, textsOf } from "./json-fields.ts";
import type { Suspension, WorkflowTerms } from "./workflows.ts";
import { parseSuspension, parseWorkflowTerms, renderWorkflowTerms } from "./workflows.ts";

/** Request header with the {@link AttemptTerms}. Only members set it. */
export const TERMS_HEADER = "x-oprc-terms";

/** Header of oprc.InvocationResponse with the {@link AttemptReport}. The member removes it. */
export const REPORT_HEADER = "x-oprc-report";

/** The deadline of a durable attempt whose terms have `methodMs`, with time to store its state. */
export const ATTEMPT_MS_MAX = METHOD_TIMEOUT_MS_MAX + 5_000;

/** A member answers a poll for a cancellation after this time at the latest. */
export const CANCEL_POLL_MS = 20_000;

/** The maximum size in bytes of each text of a {@link Failure}. */
export const FAILURE_TEXT_BYTES_MAX = 1_024;
/** The maximum number of causes in a {@link Failure}. */
export const CAUSES_MAX = 8;

/** The content of {@link TERMS_HEADER}. */
export interface AttemptTerms {
  /** The durable call keeps its object between attempts. */
  readonly holds: boolean;
  /**
   * If true, the idempotency keys of an ordinary method's nested calls include its object, and only
   * equal calls are numbered. False while an older runner may repeat the call, and for a call that
   * an older runner has begun.
   */
  readonly hasScopedKeys: boolean;
  /**
   * Those calls get derived keys from the call's id, even if it has a seed; see derived-keys.ts.
   */
  readonly hasCanonicalKeys?: boolean | undefined;
  /**
   * Determines the keys of the call's steps, nested calls, sends and alarms. Present in every
   * attempt of a call that was stored under call format 3, and in none of one stored earlier. An
   * ordinary call has a seed under format 3 if its own key stems from one.
   */
  readonly seed?: string | undefined;
  /** The id that an ordinary call has under call format 2, if it runs under its derived key. */
  readonly rawId?: string | undefined;
  /** A method that no access rule restricts waits for the call, so its error may carry causes. */
  readonly isNested?: boolean | undefined;
  /** Whether earlier runs of an ordinary call have left notes; absent if the member keeps none. */
  readonly notes?: "none" | "some" | undefined;
  /** The timeout of a method that sets none, if the request's deadline leaves time for steps. */
  readonly methodMs?: number | undefined;
  /** Present if the member runs the call as a workflow. */
  readonly workflow?: WorkflowTerms | undefined;
  /**
   * An operator has accepted code that differs from the records. The runner records its choices.
   */
  readonly acceptsCode?: boolean | undefined;
  /** During a rollout, its revisions. A durable call stays on the one that has begun it. */
  readonly serving?: readonly string[] | undefined;
  /** The decisions that the operator has named (decisions.ts). They imply `acceptsCode`. */
  readonly decisions?: readonly string[] | undefined;
  /** The attempt only replays the records, and starts no task. No header carries this. */
  readonly isCheck?: boolean | undefined;
}

const NOTE_FLAGS = { none: "e", some: "s" } as const;

/** The value of {@link TERMS_HEADER}. */
export function renderAttemptTerms(terms: AttemptTerms): string {
  const { holds, hasScopedKeys, isNested = false, methodMs = 0, notes, workflow } = terms;
  const flags = `${holds ? "h" : ""}${hasScopedKeys ? "k" : ""}${isNested ? "n" : ""}`;
  const decisions = encodeDecisions(terms.decisions ?? []);
  // A runner that ignores the decisions must not make its own.
  const accepts = terms.acceptsCode === true && decisions === "" ? "a" : "";
  const canonical = terms.hasCanonicalKeys === true ? "c" : "";
  const noted = notes === undefined ? "" : NOTE_FLAGS[notes];
  const text = `${flags}${accepts}${canonical}${noted}:${Math.ceil(methodMs)}`;
  const whole = workflow === undefined ? text : `${text}:${renderWorkflowTerms(workflow)}`;
  const serving = terms.serving?.join() ?? "";
  return `${whole} ${terms.seed ?? ""} ${terms.rawId ?? ""} ${serving} ${decisions}`.trimEnd();
}

/** Reads {@link TERMS_HEADER}; undefined if absent or malformed. Ignores unknown flags. */
export function parseAttemptTerms(text: string | undefined): AttemptTerms | undefined {
  const [, flags, ms, rest, seed, rawId, serving, named] =
    /^([a-z]*):(\d{1,10})\b(?::(\S+))?(?: (\S+)?(?: (\S+)?(?: (\S+)?(?: (\S+))?)?)?)?/.exec(
      text ?? "",
    ) ?? [];
  if (flags === undefined) return undefined;
  const decisions = named === undefined ? undefined : decodeDecisions(named);
  const methodMs = Number(ms) === 0 ? undefined : Number(ms);
  return {
    holds: flags.includes("h"),
    hasScopedKeys: flags.includes("k"),
    hasCanonicalKeys: flags.includes("c") || undefined,
    seed,
    rawId,
    serving: serving?.split(","),
    isNested: flags.includes("n"),
    acceptsCode: flags.includes("a") || decisions !== undefined || undefined,
    decisions,
    notes: (["some", "none"] as const).find((one) => flags.includes(NOTE_FLAGS[one])),
    methodMs,
    workflow: rest === undefined ? undefined : parseWorkflowTerms(rest.split(":")),
  };
}

/** An error as it is shown to people. */
export interface Failure {
  /** The name of the error, such as "TypeError". */
  readonly name: string;
  readonly message: string;
  /** The messages of its causes, the nearest first. */
  readonly causes: readonly string[];
  /** Where the author's code has thrown it, as "file:line". */
  readonly source?: string | undefined;
  /** The name of the step that has failed, or "METHOD on TARGET" for a nested call. */
  readonly step?: string | undefined;
  /** When that step began and ended, by the runner's clock. */
  readonly startedAtMs?: number | undefined;
  readonly endedAtMs?: number | undefined;
}

/** The maximum number of open steps that a runner reports. */
export const OPEN_STEPS_MAX = 10;
const OPEN_NAME_BYTES_MAX = 512;

/** A step or nested call that has begun and has no known outcome. */
export interface OpenStep {
  /** The step's name, in the same form as `Failure.step`. */
  readonly name: string;
  readonly startedAtMs: number;
}

/** Reads the field `open` of parsed JSON, and cuts it to its bounds. */
export function parseOpenSteps(value: unknown): readonly OpenStep[] | undefined {
  const open = fieldsOf(value)?.["open"];
  if (!Array.isArray(open)) return undefined;
  return open
    .slice(0, OPEN_STEPS_MAX)
    .map(fieldsOf)
    .map((fields) => ({
      name: cutUtf8(textOf(fields?.["name"]) ?? "", OPEN_NAME_BYTES_MAX),
      startedAtMs: countOf(fields?.["startedAtMs"]) ?? 0,
    }));
}

/** The content of {@link REPORT_HEADER}. Without a report, an attempt may have had effects. */
export interface AttemptReport {
  /** The attempt has begun a step, a nested call or a write, or has found recorded steps. */
  readonly hadEffects: boolean;
  /** A retry cannot succeed, so the call ends with this response and becomes a dead letter. */
  readonly isFatal: boolean;
  /** Why a fatal error is not retried, if its message does not say so. */
  readonly whyFinal?: string | undefined;
  /**
   * Some of the recorded steps that the final attempt did not reach. If there are any, the call
   * becomes a dead letter.
   */
  readonly unreached: readonly string[];
  /** Records that the dead letter leaves out, so that a manual retry runs their step again. */
  readonly forget: readonly string[];
  /** The pause before the next attempt, in place of the backoff. */
  readonly retryDelayMs?: number | undefined;
  readonly failure?: Failure | undefined;
  /** The steps that a failed attempt stopped waiting for. They may still take effect. */
  readonly open?: readonly OpenStep[] | undefined;
  /** The workflow waits. Its response is then a success without meaning. */
  readonly suspension?: Suspension | undefined;
  /** The workflow's code has not reached its recorded steps, and has made no effect. */
  readonly isCodeChanged?: boolean | undefined;
  /**
   * With `isCodeChanged`: the difference and its remedy. It names only methods, steps and waits,
   * and no argument, object or error.
   */
  readonly mismatch?: string | undefined;
  /** The skipped tasks and the choices that `acceptsCode` has caused, with the same names. */
  readonly decision?: string | undefined;
}

/** The value of {@link REPORT_HEADER}. */
export function renderAttemptReport(report: AttemptReport): string {
  return JSON.stringify(report);
}

/** Reads {@link REPORT_HEADER}; undefined if it is absent or malformed. */
export function parseAttemptReport(text: string | undefined): AttemptReport | undefined {
  const fields = parseFields(text);
  if (fields === undefined) return undefined;
  const delayMs = countOf(fields["retryDelayMs"]);
  return {
    hadEffects: fields["hadEffects"] !== false,
    isFatal: fields["isFatal"] === true,
    whyFinal: textOf(fields["whyFinal"]),
    unreached: textsOf(fields["unreached"]),
    forget: textsOf(fields["forget"]),
    retryDelayMs: delayMs === undefined ? undefined : Math.min(delayMs, DURABLE_RETRY_MS),
    failure: parseFailure(fields["failure"]),
    open: parseOpenSteps(fields),
    suspension: parseSuspension(fields["suspension"]),
    isCodeChanged: fields["isCodeChanged"] === true || undefined,
    mismatch: textOf(fields["mismatch"]),
    decision: textOf(fields["decision"]),
  };
}

/** Reads a {@link Failure} from parsed JSON, and cuts it to its bounds. */
export function parseFailure(value: unknown): Failure | undefined {
  const fields = fieldsOf(value);
  if (fields === undefined) return undefined;
  const cut = (text: string): string => cutUtf8(text, FAILURE_TEXT_BYTES_MAX);
  const read = (name: string): string | undefined => {
    const text = textOf(fields[name]);
    return text === undefined ? undefined : cut(text);
  };
  return {
    name: read("name") ?? "Error",
    message: read("message") ?? "",
    causes: textsOf(fields["causes"]).slice(0, CAUSES_MAX).map(cut),
    source: read("source"),
    step: read("step"),
    startedAtMs: countOf(fields["startedAtMs"]),
    endedAtMs: countOf(fields["endedAtMs"]),
  };
}
