// The only module that reads the wording of the project's own messages. Code decides from typed
// details, but releases up to 0.2.0 send none, and stored results, volume maps and conditions hold
// only a text. The receiver of such a text derives its details here.
//
// The patterns are copies of what those releases wrote, and never change. A detail that a later
// release adds needs no pattern. Source: docs/design/protocols.md, "Errors".
import { create } from "@bufbuild/protobuf";

import { type FailureDetails, FailureDetailsSchema } from "#api/gen/oaas-stream_pb.ts";

const WAITED = /^the call has waited for "(.*?)" until its deadline(?:: |$)/s;
const STILL_RUNNING =
  /^invocation "(.*)" is stored and continues: repeat the call with this idempotency key$/s;
/** The text is greedy, because an object id in it may look like the data. */
const CONFLICT = /^(.*) \[release=([\w:,-]+) effects=(yes|no)( reported)?\]/s;
const NO_PRINCIPAL = "the class has rules, and the call has no x-oprc-principal";
const WRITE_TOO_LARGE =
  "one call writes at most 458752 bytes to its object, and a changed field is " +
  "written whole: keep a large collection in a Table, or spread the rows over several calls";

/**
 * Derives the details of a failure that has none. A pattern counts only under the reason with which
 * the platform sent it, so the text of a function's own status (FUNCTION_STATUS) yields nothing.
 */
export function detailsOfText(reason: string, message: string): FailureDetails {
  const isAway = reason === "FUNCTION_UNAVAILABLE";
  const isLate = reason === "DEADLINE_EXCEEDED" || reason === "STILL_RUNNING";
  return create(FailureDetailsSchema, {
    needsRollout: isAway && message.startsWith("the call must wait for a rollout"),
    isStateAway: isAway && message.startsWith("the state of its object cannot be reached"),
    lacksPrincipal: reason === "RULES_PENDING" && message === NO_PRINCIPAL,
    isUnknownMethod: reason === "UNSUPPORTED" && /\bmethod \d+ is not served/.test(message),
    isWriteTooLarge: reason === "INVALID_REQUEST" && message === WRITE_TOO_LARGE,
    isSealIgnored: reason === "NO_FUNCTION" && message.includes("seal of "),
    awaitedObject: isLate ? WAITED.exec(message)?.[1] : undefined,
    runningInvocation: isLate ? STILL_RUNNING.exec(message)?.[1] : undefined,
    conflict: reason === "LOCK_CONFLICT" ? conflictOfText(message) : undefined,
  });
}

function conflictOfText(message: string) {
  const [, text = "", list, effects, reported] = CONFLICT.exec(message) ?? [];
  if (list === undefined) return undefined;
  const releases = list.split(",").map((pair) => {
    const [turn = "", admit = ""] = pair.split(":");
    return { turn, admit };
  });
  return { text, releases, hasEffects: effects === "yes", isReported: reported !== undefined };
}

/**
 * Returns the limit of a write that a text quotes. The text may be the answer of a function, which
 * has no details and wraps the errors of its calls freely. The result is one of two constants.
 */
export function quotedLimitOf(text: string): string | undefined {
  return [WRITE_TOO_LARGE, "one write queues at most 256 calls"].find((one) => text.includes(one));
}

/** The parts of the error that a stored call or a dead letter keeps as "CODE: message". */
export interface StoredError {
  /** Undefined for a refusal of the member itself. */
  readonly code: string | undefined;
  readonly message: string;
  /** The attempt that was told to abort, if the text is that notice. */
  readonly cancelledAttempt: number | undefined;
}

const CANCELLING =
  /^CALL_CANCELLED: the call ends when the running steps of attempt (\d+) have ended$/;

/** Parses the stored error of a call. */
export function parseStoredError(why: string): StoredError {
  const [head = "", code] = /^([A-Z0-9_]{1,64}): /.exec(why) ?? [];
  const attempt = CANCELLING.exec(why)?.[1];
  const cancelledAttempt = attempt === undefined ? undefined : Number(attempt);
  return { code, message: why.slice(head.length), cancelledAttempt };
}

const OVERFLOW = new RegExp(
  "^OVERLOADED: the dead letters of the partition are full: retry or cancel some; " +
    "the call has failed with ((?:SYSTEM_ERROR|APP_ERROR|INVALID_REQUEST|FUNCTION_STATUS): .*)",
  "s",
);

/** The target's own error, if the stored error says that there was no room for its dead letter. */
export function parseOverflowError(why: string): string | undefined {
  return OVERFLOW.exec(why)?.[1];
}

/** What the `failure` of a snapshot in a volume's map says. */
export interface SnapshotFailure {
  /** A target has too little free space. */
  readonly isNoRoom: boolean;
  /** That target and the free bytes that it needs, if it has said how many. */
  readonly shortage: { readonly target: string; readonly neededBytes: number } | undefined;
}

/** Parses the `failure` of a snapshot. */
export function parseSnapshotFailure(failure = ""): SnapshotFailure {
  const [, target, bytes] =
    /^no room: ([^:]+): .*?(\d+) bytes must be reserved/.exec(failure) ?? [];
  const shortage = target === undefined ? undefined : { target, neededBytes: Number(bytes) };
  return { isNoRoom: failure.startsWith("no room: "), shortage };
}

/** The words of a text that quotes the `failure` of a snapshot. Its targets are among them. */
export function namesInFailure(text: string): readonly string[] {
  return text.split(/[\s:;,]+/);
}

/** What `status.work.trouble` of a volume's map says. */
export interface VolumeTrouble {
  /** A target has refused an object or a layer for lack of space. */
  readonly isNoRoom: boolean;
  /** Why the client's I/O waits; undefined if it does not. */
  readonly whyIoWaits: string | undefined;
}

/** Parses the trouble that the lease holder of a volume has reported. */
export function parseVolumeTrouble(trouble = ""): VolumeTrouble {
  return {
    isNoRoom: /\d bytes (wanted|must be reserved)/.test(trouble),
    whyIoWaits: /^I\/O waits: (.*)/s.exec(trouble)?.[1],
  };
}

/** Whether the trouble of a volume says that this target had no room. */
export function isRefusalOf(trouble: string | undefined, target: string): boolean {
  return parseVolumeTrouble(trouble).isNoRoom && namesInFailure(trouble ?? "").includes(target);
}

/** Splits the message of an OPackage's condition; undefined if it concerns no single deployment. */
export function parseDeploymentMessage(
  message: string,
): { readonly name: string; readonly environment: string; readonly text: string } | undefined {
  const [, name, environment = "", text = ""] = /^(\S+) in (\S+): (.*)/s.exec(message) ?? [];
  return name === undefined ? undefined : { name, environment, text };
}

/** The namespaces that have a class, as the NO_CLASS of an older gateway lists them. */
export function namespacesOfText(message: string): readonly string[] {
  return message.match(/(?<=\/api\/namespaces\/)[^/]+/g) ?? [];
}

/** Whether an S3 gateway's answer to an admin request refuses a field of the body. */
export function isRefusedS3Field(text: string): boolean {
  return text.includes(" is missing, invalid or unknown");
}
