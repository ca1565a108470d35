// The base class of a conversation with a model. A turn takes two calls: `beginTurn` stores the
// question, and the workflow `answerTurn` streams and stores the answer. The turn's id is both the
// argument and the idempotency key of that workflow, so any page of its caller can follow it.
import type { UIMessage, UIMessageChunk } from "ai";

// A class's bundle gets this module from its runner; see cli/bundle/imports.ts.
import {
  currentCaller,
  Interrupted,
  isOaaSError,
  method,
  OaaSError,
  OaaSObject,
  remote,
  Table,
  type Row,
  type Step,
  type StepContext,
} from "#workloads/sdk/classes/index.ts";

import { relayAnswer, type Chunks } from "./answer.ts";
import {
  LATEST_ROWS_MAX,
  latestOf,
  parseTurnInput,
  promptOf,
  settled,
  withApprovals,
} from "./messages.ts";
import type { Conversation, TurnEnd, TurnInput } from "./protocol.ts";

const ANSWER = { attempts: 3, timeout: 300_000 };
/** After this time a turn blocks no other, because its call may have been cancelled. */
const TURN_MS = ANSWER.attempts * ANSWER.timeout;

interface Claim {
  /** The id of the turn. */
  readonly id: string;
  /** The id of the caller; empty for an anonymous one. */
  readonly owner: string;
  /** The id of the call that answers; null until one has claimed the turn. */
  readonly call: string | null;
}

interface Turn extends Claim {
  readonly beganAtMs: number;
}

interface Answer<Message> extends TurnEnd {
  readonly message?: Message;
}

/** The methods that the workflow calls. */
interface Own<Message> {
  claimTurn(claim: Claim): void;
  readTurn(turn: string): Message[];
  endTurn(end: { claim: Claim; message: Message | undefined }): void;
}

/**
 * A conversation with a model. It stores the messages, streams each answer to the pages of the
 * caller that has asked, and finishes it after a restart. A subclass supplies `respond`, and a page
 * uses `useObjectChat`. `Message` is the type of its messages.
 *
 * @example
 * ```ts
 * import { convertToModelMessages, streamText, toUIMessageStream } from "ai";
 * import type { LanguageModel, UIMessage } from "ai";
 * import { ChatObject } from "oaas/ai";
 *
 * declare const model: LanguageModel;
 *
 * export default class Assistant extends ChatObject {
 *   protected async respond(history: UIMessage[], abortSignal: AbortSignal) {
 *     const messages = await convertToModelMessages(history);
 *     return toUIMessageStream({ stream: streamText({ model, messages, abortSignal }).stream });
 *   }
 * }
 * ```
 */
export abstract class ChatObject<Message extends UIMessage = UIMessage> extends OaaSObject {
  /**
   * All messages, in their order. An answer is added when it has ended. If it was stopped or may
   * have ended early, its `metadata.incomplete` has the reason.
   */
  messages = new Table<Message>();
  /** The open turn. `beginTurn` sets it, and `endTurn` clears it. @internal */
  turn: Turn | null = null;

  /**
   * Returns the chunks of the answer to the latest messages. `signal` aborts when the user stops
   * the answer, when this try fails, and after five minutes.
   *
   * It runs in a step of a workflow, so it has no fields, and calls `remote(this.ref)` instead. It
   * runs again after a restart, and up to three times if it throws or its stream fails or is cut.
   * An `OaaSError` ends the turn at once, and is the only error whose message reaches the page.
   */
  protected abstract respond(
    messages: Message[],
    signal: AbortSignal,
  ): ReadableStream<UIMessageChunk> | Promise<ReadableStream<UIMessageChunk>>;

  /** A readonly method that returns the latest messages, and the caller's open turn. */
  async conversation(): Promise<Conversation<Message>> {
    const { turn } = this;
    const isOwn = turn !== null && turn.owner === callerId();
    return { messages: latestOf(await rowsOf(this.messages)), turn: isOwn ? turn.id : null };
  }

  /**
   * Stores a question or approvals, and returns the id of the new turn. Throws an OaaSError for
   * invalid input, and one with the code `CHAT_BUSY` while another turn is open.
   */
  async beginTurn(input: TurnInput): Promise<string> {
    const parsed = await parseTurnInput(input);
    if (this.turn !== null && Date.now() < this.turn.beganAtMs + TURN_MS) {
      const message = "an answer is still being written: wait for it, or stop it";
      throw new OaaSError(message, { code: "CHAT_BUSY" });
    }
    if (this.turn !== null) await this.endTurn({ claim: this.turn });
    const rows = await rowsOf(this.messages);
    if ("message" in parsed) {
      const replaced = rows.findIndex(({ value }) => value.id === parsed.message.id);
      for (const { key } of rows.slice(0, Math.max(replaced, 0))) this.messages.delete(key);
      store(this.messages, rows[replaced], parsed.message as Message);
    } else {
      store(this.messages, rows[0], withApprovals(rows[0]?.value, parsed.approvals));
    }
    const id = crypto.randomUUID();
    this.turn = { id, owner: callerId(), call: null, beganAtMs: Date.now() };
    return id;
  }

  /**
   * An interruptible workflow that emits the chunks of a turn's answer, and then stores it. Call it
   * with the turn as its idempotency key. An interruption stores the part that was emitted. Throws
   * an OaaSError if another user has begun the turn, or another call answers it.
   */
  async answerTurn(turn: string): Promise<TurnEnd> {
    const self = remote<Own<Message>>(this.ref);
    const step = this["step"] as Step;
    const claim: Claim = { id: turn, owner: callerId(), call: this["callId"] as string };
    const respond = this.respond.bind(this);
    let answer: Answer<Message> = { isStopped: true };
    let failure: unknown;
    try {
      await self.claimTurn(claim);
      const messages = await self.readTurn(turn);
      answer = await step("answer", answering(messages, respond), ANSWER);
    } catch (cause: unknown) {
      if (!(cause instanceof Interrupted)) failure = cause;
    }
    const end = { claim, message: answer.message };
    // An interruption that no step has thrown is thrown once by the next call, instead of running.
    await self.endTurn(end).catch((cause: unknown) => {
      if (cause instanceof Interrupted) return self.endTurn(end);
      throw cause;
    });
    if (failure === undefined) return { isStopped: answer.isStopped };
    if (isOaaSError(failure)) throw failure;
    this.log("error", `the answer has failed: ${String(failure)}`);
    throw new OaaSError("the answer has failed; the log of the class has the reason");
  }

  /** @internal */
  protected claimTurn(claim: Claim): void {
    if (!admits(this.turn, claim)) {
      const fix = "call beginTurn first, and give its result as the idempotency key";
      throw new OaaSError(`that turn is not open to this call: ${fix}`);
    }
    this.turn = { ...this.turn, call: claim.call };
  }

  /** @internal */
  protected async readTurn(turn: string): Promise<Message[]> {
    if (this.turn?.id === turn) return latestOf(await rowsOf(this.messages));
    throw new OaaSError("that turn has expired: ask again");
  }

  /** @internal */
  protected async endTurn({ claim, message }: { claim: Claim; message?: Message }): Promise<void> {
    if (!admits(this.turn, claim)) return;
    this.turn = null;
    const [last] = await this.messages.list({ reverse: true, limit: 1 });
    const hasContent = message?.parts.some(({ type }) => type !== "step-start") === true;
    const ended = hasContent ? message : last?.value;
    if (ended === undefined) return;
    store(this.messages, last?.value.id === ended.id ? last : undefined, settled(ended));
  }

  // Node strips the types of this file, and cannot run the syntax of decorators.
  static {
    const { prototype } = this;
    method({ readonly: true })(prototype.conversation, "conversation");
    method()(prototype.beginTurn, "beginTurn");
    method({ workflow: true, interruptible: true })(prototype.answerTurn, "answerTurn");
    method({ access: "Private" })(prototype.claimTurn, "claimTurn");
    method({ readonly: true, access: "Private" })(prototype.readTurn, "readTurn");
    method({ access: "Private" })(prototype.endTurn, "endTurn");
  }
}

function callerId(): string {
  return currentCaller()?.id ?? "";
}

/** Only one call of its owner may answer or end a turn, or an approved tool could run twice. */
function admits(turn: Turn | null, { id, owner, call }: Claim): turn is Turn {
  return turn?.id === id && turn.owner === owner && (turn.call ?? call) === call;
}

/** The step of an answer. After approvals, it continues the last message. */
function answering<Message extends UIMessage>(
  messages: readonly Message[],
  respond: (messages: Message[], signal: AbortSignal) => Chunks,
): (key: string, context: StepContext) => Promise<Answer<Message>> {
  return async (key, context) => {
    const last = messages.at(-1);
    const base = last?.role === "assistant" ? last : { id: key, role: "assistant", parts: [] };
    const failing = new AbortController();
    try {
      const chunks = respond(promptOf(messages), AbortSignal.any([context.signal, failing.signal]));
      const message = await relayAnswer(chunks, base as Message, context);
      return { message, isStopped: context.signal.aborted };
    } catch (cause: unknown) {
      // The AI SDK goes on calling the model and its tools when its stream is merely cancelled.
      failing.abort();
      throw cause;
    }
  };
}

/** The latest rows, newest first. */
function rowsOf<Message>(messages: Table<Message>): Promise<Row<Message>[]> {
  return messages.list({ reverse: true, limit: LATEST_ROWS_MAX });
}

/** Replaces a row, or else adds one. */
function store<Message>(
  table: Table<Message>,
  row: Row<Message> | undefined,
  value: Message,
): void {
  if (row === undefined) table.push(value);
  else table.set(row.key, value);
}
