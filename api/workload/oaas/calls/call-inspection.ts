// The JSON of the REST routes that list and show stored calls. The gateway writes it, and
// `oaas calls` and the console read it. Times are RFC 3339.

/**
 * The kinds of stored calls: from a durable method, a caller that did not wait, a write or an
 * event.
 */
export const CALL_KINDS = ["durable", "queued", "send", "alarm", "trigger", "timer"] as const;
/** One of {@link CALL_KINDS}. */
export type CallKind = (typeof CALL_KINDS)[number];

/**
 * The states of a listed call.
 *
 * - `running`: an attempt is under way.
 * - `waiting`: no attempt has failed, and the call waits for its time or its turn.
 * - `failing`: the last attempt failed, and another one will follow.
 * - `dead`: the call was given up, and is kept as a dead letter or waits for room among them.
 * - `finished`: a durable call has ended, and its result is still kept. Listed only on request.
 */
export const CALL_STATES = ["running", "waiting", "failing", "dead", "finished"] as const;
/** One of {@link CALL_STATES}. */
export type CallState = (typeof CALL_STATES)[number];

/** A step or nested call. Its times are by the runner's clock, and absent from older records. */
export interface CallStep {
  /** The name that the author gave, or "METHOD on TARGET" for a nested call. */
  readonly name: string;
  /** True if the step threw; `result` then describes the error. */
  readonly failed?: boolean;
  /** True if the step has finished, and the current code no longer asks for it. */
  readonly skipped?: boolean;
  readonly started_at?: string;
  readonly ended_at?: string;
  readonly result?: CallValue;
}

/** Why the last attempt failed, or the error with which a finished call has ended. */
export interface CallError {
  /** A code of the REST reference, such as SYSTEM_ERROR. */
  readonly code: string;
  /**
   * Further lines name the source line and the causes. Absent if the class is protected and
   * `allow.write` refuses the caller.
   */
  readonly message?: string;
  readonly at?: string;
  /** The step that has failed, without `result`. */
  readonly step?: CallStep;
}

/** The wait of a workflow that has no result yet. */
export interface CallWait {
  readonly kind: "sleep" | "until" | "call";
  /** The name that the author gave, or "METHOD on TARGET" for a nested call. */
  readonly name: string;
  readonly since: string;
  /** Absent for a nested call. */
  readonly deadline?: string;
  /** Where the nested call is stored. Absent if an older release has accepted the workflow. */
  readonly child?: CallChild;
}

/** The address of a nested call, in the namespace of its parent. */
export interface CallChild {
  readonly class: string;
  readonly object: string;
  /** See {@link CallDetail.link}. */
  readonly link: string;
}

/** What a workflow waits for, such as `until "approval"`. */
export function waitText({ kind, name }: CallWait): string {
  return kind === "call" ? `the call of ${name}` : `${kind} ${JSON.stringify(name)}`;
}

/** One call in a listing. */
export interface CallSummary {
  /** Opaque, and safe in a URL and a shell. Together with class and object, it names the call. */
  readonly id: string;
  readonly kind: CallKind;
  readonly state: CallState;
  readonly partition: number;
  /** The object that stores the call, which for a send is the sender. Absent for a class. */
  readonly object?: string;
  /** The function that is called. */
  readonly function: string;
  /** Where a send, trigger or timer goes. */
  readonly target?: { readonly class: string; readonly object?: string };
  /** The name of an alarm or timer. */
  readonly name?: string;
  readonly attempts: number;
  readonly accepted_at?: string;
  /** When the next attempt is due. */
  readonly due_at?: string;
  readonly ended_at?: string;
  /** True if the call holds its object until it ends. */
  readonly holds?: boolean;
  readonly wait?: CallWait;
  readonly last_error?: CallError;
}

/** The start of an argument or of a step's result. */
export interface CallValue {
  /** Decoded as UTF-8. */
  readonly text: string;
  /** The size of the whole value. */
  readonly bytes: number;
  readonly truncated: boolean;
}

/** A request of oaas.Runner/Check, with its message in base64. */
export interface CallReplay {
  readonly request: string;
  readonly headers: Readonly<Record<string, string>>;
}

/** One call in full. Values are absent under the same condition as the message of an error. */
export interface CallDetail extends CallSummary {
  readonly argument?: CallValue;
  /** The result of a finished call, which keeps neither its argument nor its steps. */
  readonly result?: CallValue;
  /** The completed steps, in the order of their completion. */
  readonly steps: readonly CallStep[];
  /**
   * The steps that the latest attempt began without a known outcome. They may still take effect.
   */
  readonly open_steps?: readonly CallStep[];
  /** With `accept_code=true`: the first decision that accepting the code would take. */
  readonly decision?: string;
  /** With `replay=true`, for a pending workflow, if the caller may see all values of its class. */
  readonly replay?: CallReplay;
  /** All open waits and nested calls of a workflow. */
  readonly waits?: readonly CallWait[];
  /** Of a durable call: an id under which it can be read while it is pending, dead or finished. */
  readonly link?: string;
  /** True for a dead letter that has kept only the names of its steps, and so lacks `waits`. */
  readonly abridged?: boolean;
  /** Another call that holds the object, and for which this one must wait. */
  readonly held_by?: { readonly id: string; readonly function: string };
}

/** The error code of a dead letter whose call has committed, but has skipped recorded steps. */
export const SUCCEEDED_CODE = "OKAY";

/** Whether this is the dead letter of a call that has committed. It cannot be retried. */
export function hasSucceeded({ state, last_error: error }: CallSummary): boolean {
  return state === "dead" && error?.code === SUCCEEDED_CODE;
}

/** How long a step has run, such as "40 ms" or "2.5 s"; undefined if it is not known. */
export function durationOf({ started_at: start, ended_at: end }: CallStep): string | undefined {
  if (start === undefined || end === undefined) return undefined;
  const ms = Math.max(0, Date.parse(end) - Date.parse(start));
  return ms < 1000 ? `${ms} ms` : `${(ms / 1000).toFixed(1)} s`;
}

/** Why a call shows no argument or result. Only events and calls that have ended can lack one. */
export function absenceOf({ kind, state }: CallSummary): string {
  const mayLack =
    state === "dead" || state === "finished" || kind === "trigger" || kind === "timer";
  const needs = "it needs allow.read and allow.write or, without rules, a Public function";
  return `${mayLack ? "not recorded, or hidden" : "hidden"} from this caller: ${needs}`;
}

/** A page of a listing. It may be short or empty although more calls follow. */
export interface CallPage {
  readonly calls: readonly CallSummary[];
  readonly next_cursor?: string;
}
