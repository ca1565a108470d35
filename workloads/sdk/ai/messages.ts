// The rules for the messages of a chat: what a client may add, and what a model gets to see.
import { isToolUIPart, safeValidateUIMessages, type UIMessage } from "ai";

import { OaaSError, type Row } from "#workloads/sdk/classes/index.ts";

import type { Approval, TurnInput } from "./protocol.ts";

/** The most rows that one method reads. */
export const LATEST_ROWS_MAX = 50;
/** The latest messages are recorded for a replay of the workflow, and a record holds 256 KiB. */
const LATEST_BYTES_MAX = 240 * 1024;
const MESSAGE_BYTES_MAX = 128 * 1024;
const REASON_LENGTH_MAX = 1_000;
const IN_DOUBT = "The result is lost, but the tool may have run. Check before you call it again.";

type Part = UIMessage["parts"][number];

/** Validates the argument of `beginTurn`. Throws OaaSError. */
export async function parseTurnInput(input: unknown): Promise<TurnInput> {
  const { message, approvals } = (input ?? {}) as Readonly<Record<string, unknown>>;
  if (message === undefined) {
    if (Array.isArray(approvals) && approvals.every(isApproval)) return { approvals };
    const reason = `a reason has at most ${REASON_LENGTH_MAX} characters`;
    throw new OaaSError(`give message, or approvals as a list of { id, approved }; ${reason}`);
  }
  checkSize(message, "message", "upload a large file, and send its URL");
  const checked = await safeValidateUIMessages({ messages: [message] });
  const parsed = checked.success ? checked.data[0] : undefined;
  const isOwn = ({ type }: Part): boolean => /^(text$|file$|data-)/.test(type);
  if (parsed?.role !== "user" || !parsed.parts.every(isOwn)) {
    throw new OaaSError('message needs an id, the role "user", and parts of text, files or data');
  }
  const at = parsed.parts.findIndex((part) => part.type === "file" && !isFileUrl(part.url));
  if (at === -1) return { message: parsed };
  throw new OaaSError(`message.parts[${at}].url must be an absolute https:, http: or data: URL`);
}

/** A stored URL that no model can read would also fail the answers to all later questions. */
function isFileUrl(url: string): boolean {
  return /^(https?:|data:[^,]*,)/i.test(url) && URL.canParse(url);
}

function isApproval(value: unknown): value is Approval {
  const { id, approved, reason = "" } = (value ?? {}) as Readonly<Record<string, unknown>>;
  const hasReason = typeof reason === "string" && reason.length <= REASON_LENGTH_MAX;
  return typeof id === "string" && typeof approved === "boolean" && hasReason;
}

/** Throws OaaSError if a message is too large to be stored. */
export function checkSize(message: unknown, subject: string, fix: string): void {
  if (bytesOf(message) <= MESSAGE_BYTES_MAX) return;
  throw new OaaSError(`${subject} has more than ${MESSAGE_BYTES_MAX} bytes as JSON: ${fix}`);
}

/**
 * The message with the decisions. A client cannot change a tool's input, or an earlier decision.
 * Throws OaaSError if no decided call of a tool is left to continue with.
 */
export function withApprovals<Message extends UIMessage>(
  message: Message | undefined,
  approvals: readonly Approval[],
): Message {
  const parts = (message?.parts ?? []).map((part: Part): Part => {
    if (!isToolUIPart(part) || part.state !== "approval-requested") return part;
    const decision = approvals.find(({ id }) => id === part.approval.id);
    if (decision === undefined) return part;
    const reason = decision.reason === undefined ? {} : { reason: decision.reason };
    const approval = { ...part.approval, approved: decision.approved, ...reason };
    return { ...part, state: "approval-responded", approval };
  });
  const isDecided = (part: Part): boolean =>
    isToolUIPart(part) && part.state === "approval-responded";
  if (message !== undefined && parts.some(isDecided)) return { ...message, parts };
  throw new OaaSError("the last answer waits for no such approval", { code: "NO_APPROVAL" });
}

/**
 * The message at the end of its turn. A decided call that a failure or a stop has left without a
 * result gets one, so that no later turn runs it, and the model knows that it may have run.
 */
export function settled<Message extends UIMessage>(message: Message): Message {
  const parts = message.parts.map((part: Part): Part => {
    if (!isToolUIPart(part) || part.state !== "approval-responded") return part;
    if (!part.approval.approved) return { ...part, state: "output-denied" } as Part;
    return { ...part, state: "output-error", errorText: IN_DOUBT } as Part;
  });
  return { ...message, parts };
}

/** As many messages as fit into a record, oldest first, from rows that begin with the newest. */
export function latestOf<Message>(rows: readonly Row<Message>[]): Message[] {
  let bytes = 0;
  const fitting = rows.filter(({ value }) => (bytes += bytesOf(value)) <= LATEST_BYTES_MAX);
  return fitting.map(({ value }) => value).reverse();
}

/**
 * The messages for a model. Providers refuse a call of a tool without a result, which a stop or an
 * undecided approval leaves behind. Several also refuse a prompt that begins with an answer.
 */
export function promptOf<Message extends UIMessage>(messages: readonly Message[]): Message[] {
  const isKept = (part: Part): boolean =>
    !isToolUIPart(part) || part.state.startsWith("output-") || part.state === "approval-responded";
  const first = messages.findIndex(({ role }) => role !== "assistant");
  return messages
    .slice(Math.max(first, 0))
    .map((message) => ({ ...message, parts: message.parts.filter(isKept).filter(isNoOrphan) }));
}

/**
 * OpenAI refuses reasoning without the text or call that followed it in its step. It also refuses
 * such a text or call without its reasoning, so the rest of a step keeps that.
 */
function isNoOrphan(part: Part, at: number, parts: readonly Part[]): boolean {
  if (part.type !== "reasoning") return true;
  const isOutput = (one: Part): boolean =>
    one.type === "text" ? one.text !== "" : one.type === "file" || isToolUIPart(one);
  const next = parts.slice(at).find((one) => one.type === "step-start" || isOutput(one));
  return next !== undefined && isOutput(next);
}

function bytesOf(value: unknown): number {
  return Buffer.byteLength(JSON.stringify(value));
}
