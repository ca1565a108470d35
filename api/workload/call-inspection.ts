// The JSON of the REST routes that list, show, cancel and retry calls. The gateway writes it, and
// `oaas calls` and the console read it. Times are RFC 3339.

/** What stored a call: a durable method, a caller that did not wait, a write, or an event. */
export const CALL_KINDS = ["durable", "queued", "send", "alarm", "trigger", "timer"] as const;
/** One of {@link CALL_KINDS}. */
export type CallKind = (typeof CALL_KINDS)[number];

/**
 * The states of a listed call.
 *
 * - `running`: an attempt is under way.
 * - `waiting`: no attempt has failed, and the call waits for its time or its turn.
 * - `failing`: the last attempt failed, and another one will follow.
 * - `dead`: the call was given up, and is kept as a dead letter.
 */
export const CALL_STATES = ["running", "waiting", "failing", "dead"] as const;
/** One of {@link CALL_STATES}. */
export type CallState = (typeof CALL_STATES)[number];

/** Why the last attempt failed. */
export interface CallError {
  /** A code of the REST reference, such as SYSTEM_ERROR. */
  readonly code: string;
  /** Absent if the class is protected and `allow.write` refuses the caller. */
  readonly message?: string;
  readonly at?: string;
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

/** One call in full. Values are absent under the same condition as the message of an error. */
export interface CallDetail extends CallSummary {
  readonly argument?: CallValue;
  readonly steps: readonly { readonly name: string; readonly result?: CallValue }[];
}

/** Why a call shows no argument or step result. Only events and dead letters can lack one. */
export function absenceOf({ kind, state }: CallSummary): string {
  const mayLack = state === "dead" || kind === "trigger" || kind === "timer";
  const needs = "it needs allow.read and allow.write or, without rules, a Public function";
  return `${mayLack ? "not recorded, or hidden" : "hidden"} from this caller: ${needs}`;
}

/** A page of a listing. It may be short or empty although more calls follow. */
export interface CallPage {
  readonly calls: readonly CallSummary[];
  readonly next_cursor?: string;
}
