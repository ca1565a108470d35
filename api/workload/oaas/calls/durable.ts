// The headers and limits of durable methods that data pods, the runner and TestWorld share.

/**
 * Header with which a member tells a function that the call is stored and will be retried. A runner
 * refuses a durable method without it, because an older member would run the call only once.
 */
export const DURABLE_HEADER = "x-oprc-durable";

/**
 * Header of the response with which a member tells a gateway that a stored call has outlasted its
 * caller's deadline. Otherwise the response is that to an asynchronous call.
 */
export const STILL_RUNNING_HEADER = "x-oprc-still-running";
/** The value of that header if the call will announce its end to the calling workflow. */
export const ANNOUNCES_END = "announces";

/** The message of the DEADLINE_EXCEEDED that a gRPC caller gets in that case. */
export function stillRunningMessage(id: string): string {
  return `invocation "${id}" is stored and continues: repeat the call with this idempotency key`;
}

/**
 * Header of a system error that stems from a durable call, and so reaches a caller only when that
 * call is a dead letter. Under another key the call would repeat its steps.
 */
export const GIVEN_UP_HEADER = "oaas-given-up";

/** Header of a system error whose method has exceeded a limit, so that a retry cannot help. */
export const LIMIT_HEADER = "oaas-limit-exceeded";

/** Header of the answer of a readonly method, if a durable call is above it. */
export const READONLY_HEADER = "oaas-readonly";

/** A call that still fails this long after it was accepted becomes a dead letter. */
export const DURABLE_RETRY_MS = 24 * 3_600_000;

/**
 * Header of a call that may be repeated under its key long after it has ended, so that its result
 * must be kept longer. Its value is a {@link Retrier}. Members set it, functions pass it on with
 * their calls, and gateways accept it only from classes.
 */
export const RETRIED_BY_HEADER = "x-oprc-retried-by";

/**
 * The source of repeats of a call: a durable call further up its chain, a sender's queue, or the
 * outside caller of a stateless method that has given its send an idempotency key.
 */
export type Retrier = "durable" | "send" | "outside";

/** Reads the value of {@link RETRIED_BY_HEADER}; undefined if it is absent or unknown. */
export function parseRetrier(text: string | undefined): Retrier | undefined {
  return text === "durable" || text === "send" || text === "outside" ? text : undefined;
}

/** The maximum number of steps that one call may record, including results of nested calls. */
export const STEPS_MAX = 1_000;
/** The maximum size in bytes of one step's result. */
export const STEP_BYTES_MAX = 256 * 1024;
/** The maximum size in bytes of all steps of one call, which a retry loads in one message. */
export const STEPS_BYTES_MAX = 2 * 1024 * 1024;
/** The maximum size of a step's name, in UTF-8 bytes. */
export const STEP_NAME_BYTES_MAX = 256;

/** Bounds on the records of one call. */
export interface JournalLimits {
  readonly records: number;
  readonly recordBytes: number;
  readonly bytes: number;
}

const RESULTS: JournalLimits = {
  records: STEPS_MAX,
  recordBytes: STEP_BYTES_MAX,
  bytes: STEPS_BYTES_MAX,
};
const WITH_DETAILS: JournalLimits = {
  records: 3 * STEPS_MAX,
  recordBytes: STEP_BYTES_MAX + 64 * 1024,
  bytes: STEPS_BYTES_MAX + 1024 * 1024,
};
const WITH_STARTS: JournalLimits = {
  ...WITH_DETAILS,
  records: WITH_DETAILS.records + 2 * STEPS_MAX,
  bytes: WITH_DETAILS.bytes + 1024 * 1024,
};

/**
 * The limits on the records that a partition stores for one call. Format 2 leaves room for the
 * details and failures of steps besides their results, and format 3 for the starts of nested calls.
 * Replicas apply these limits as part of the format.
 */
export function journalLimits(hasCallFormat: boolean, hasSeed = false): JournalLimits {
  if (hasSeed) return WITH_STARTS;
  return hasCallFormat ? WITH_DETAILS : RESULTS;
}

/** The content of {@link DURABLE_HEADER}. The call's id is in `x-oprc-invocation-id`. */
export interface DurableAttempt {
  /** When the call was first stored. It is the same in every attempt, also after a restore. */
  readonly acceptedAtMs: number;
  /** The number of the attempt, from 1. The first attempt has no recorded steps. */
  readonly attempt: number;
}

/** The value of {@link DURABLE_HEADER}. */
export function renderDurableAttempt({ acceptedAtMs, attempt }: DurableAttempt): string {
  return `${acceptedAtMs} ${attempt}`;
}

/** Reads the value of {@link DURABLE_HEADER}; undefined if it is absent or malformed. */
export function parseDurableAttempt(text: string | undefined): DurableAttempt | undefined {
  const [, acceptedAtMs, attempt] = /^(\d{1,15}) ([1-9]\d{0,9})$/.exec(text ?? "") ?? [];
  if (attempt === undefined) return undefined;
  return { acceptedAtMs: Number(acceptedAtMs), attempt: Number(attempt) };
}
