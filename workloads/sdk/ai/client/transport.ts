// Connects a `Chat` of the AI SDK to a ChatObject.
import { isToolUIPart, type ChatTransport, type UIMessage, type UIMessageChunk } from "ai";

import { start, stream } from "../../client/connect.ts";
import type { CallError } from "../../client/errors.ts";
import type { CallHandle, CallStream, Remote } from "../../client/remote.ts";
import type { Approval, ChatMethods, TurnEnd, TurnInput } from "../protocol.ts";
import { Draft } from "./draft.ts";

/** The client's proxy of a subclass of `ChatObject`. */
export type RemoteChat<Message extends UIMessage = UIMessage> = Remote<ChatMethods<Message>>;

type Call = CallStream<UIMessageChunk, TurnEnd>;

/** A turn that is being followed. */
interface Following {
  readonly call: Call;
  readonly chunks: ReadableStream<UIMessageChunk>;
}

/**
 * The transport behind `useObjectChat`, for a `Chat` that you manage yourself. It sends only the
 * newest message or its approvals, because the object has the history. When an answer starts again,
 * it takes back the words that it has shown.
 *
 * A streamed answer is provisional, and lacks the boundaries of its steps. So set the messages of
 * the `Chat` from the object's `conversation()` at first, and after each answer. `Chat.stop` only
 * stops listening, until the next message replaces that answer; `stop` of the transport stops the
 * model at once.
 */
export class ObjectChatTransport<
  Message extends UIMessage = UIMessage,
> implements ChatTransport<Message> {
  readonly #chat: RemoteChat<Message>;
  /** The requests from their start until their chunks end. */
  readonly #open = new Set<Promise<Following>>();
  /** The turn of the latest request. Its signal has aborted if the `Chat` has left the answer. */
  #last: { readonly turn: string; readonly signal: AbortSignal | undefined } | undefined;

  /** `chat` comes from `Client.object`. No request is sent yet. */
  constructor(chat: RemoteChat<Message>) {
    this.#chat = chat;
  }

  /** Whether a request is open, so that the `Chat` may be ahead of the stored messages. */
  get isBusy(): boolean {
    return this.#open.size > 0;
  }

  /** Begins a turn, and returns the chunks of its answer. Rejects with a `CallError`. */
  async sendMessages(options: {
    readonly messages: readonly Message[];
    readonly abortSignal: AbortSignal | undefined;
  }): Promise<ReadableStream<UIMessageChunk>> {
    const { messages, abortSignal } = options;
    const begin = async (): Promise<string> => {
      // The queue of a `Chat` calls `Chat.stop`, and then sends.
      if (this.#last?.signal?.aborted === true) await this.#end(this.#last.turn);
      const turn = await this.#chat.beginTurn(inputOf(messages.at(-1)));
      this.#last = { turn, signal: abortSignal };
      if (abortSignal?.aborted !== true) return turn;
      // The page has left, but the stored question still needs its answer.
      await start(this.#chat).answerTurn(turn, { idempotencyKey: turn });
      throw abortSignal.reason;
    };
    return await this.#request(begin(), abortSignal);
  }

  /** Returns the chunks of the caller's open turn from their beginning; null without one. */
  async reconnectToStream(options: {
    readonly abortSignal?: AbortSignal;
  }): Promise<ReadableStream<UIMessageChunk> | null> {
    const { abortSignal: signal } = options;
    const { turn } = await this.#chat.conversation(undefined, signal && { signal });
    if (turn === null) return null;
    this.#last = { turn, signal };
    return await this.#request(Promise.resolve(turn), signal);
  }

  /**
   * Stops the answer that is being followed, or else the caller's open turn. Resolves when that
   * request is stored. The chunks end once the object has stored the partial answer.
   */
  async stop(): Promise<void> {
    if (this.#open.size === 0) return await this.#stopUnfollowed();
    // A request that has failed has nothing to stop, and reports its error to the `Chat`.
    for (const request of await Promise.allSettled(this.#open)) {
      if (request.status === "fulfilled") await request.value.call.interrupt();
    }
  }

  async #stopUnfollowed(): Promise<void> {
    const { turn } = await this.#chat.conversation();
    // A question that was sent meanwhile is not meant.
    if (turn !== null && !this.isBusy) await this.#interrupt(turn);
  }

  async #end(turn: string): Promise<void> {
    this.#last = undefined;
    try {
      await (await this.#interrupt(turn)).result();
    } catch (cause: unknown) {
      // A failed answer has ended too. After other errors, the caller may be another.
      if ((cause as CallError).status !== 422) throw cause;
    }
  }

  async #interrupt(turn: string): Promise<CallHandle<TurnEnd>> {
    // Only its call ends a turn, and the request that starts it may have been lost.
    const call = await start(this.#chat).answerTurn(turn, { idempotencyKey: turn });
    await call.interrupt();
    return call;
  }

  async #request(
    turn: Promise<string>,
    signal: AbortSignal | undefined,
  ): Promise<ReadableStream<UIMessageChunk>> {
    const end = (): void => void this.#open.delete(request);
    const request: Promise<Following> = turn.then((id) => follow(this.#chat, id, signal, end));
    this.#open.add(request);
    try {
      return (await request).chunks;
    } catch (cause: unknown) {
      end();
      throw cause;
    }
  }
}

/** Starts or joins the call of a turn. `onEnd` runs before the reader of its chunks sees an end. */
function follow<Message extends UIMessage>(
  chat: RemoteChat<Message>,
  turn: string,
  given: AbortSignal | undefined,
  onEnd: () => void,
): Following {
  const closing = new AbortController();
  closing.signal.addEventListener("abort", onEnd);
  let out: ReadableStreamDefaultController<UIMessageChunk>;
  const chunks = new ReadableStream<UIMessageChunk>({
    start: (controller) => void (out = controller),
    cancel: () => closing.abort(),
  });
  const draft = new Draft((chunk) => out.enqueue(chunk));
  const call = stream(chat).answerTurn<UIMessageChunk>(turn, {
    idempotencyKey: turn,
    signal: given === undefined ? closing.signal : AbortSignal.any([given, closing.signal]),
    onReset: (kept) => draft.reset(kept),
  });
  const relay = async (): Promise<void> => {
    for await (const chunk of call) draft.add(chunk);
    // This reason keeps the `Chat` from continuing by itself.
    if ((await call.result()).isStopped)
      out.enqueue({ type: "finish", finishReason: "interrupted" });
  };
  void relay()
    .finally(onEnd)
    .then(() => out.close())
    .catch((cause: unknown) => out.error(cause));
  return { call, chunks };
}

function inputOf(last: UIMessage | undefined): TurnInput {
  if (last?.role === "user") return { message: JSON.parse(JSON.stringify(last)) as UIMessage };
  const approvals = (last?.parts ?? []).flatMap((part): Approval[] => {
    if (!isToolUIPart(part) || part.state !== "approval-responded") return [];
    const { id, approved, reason } = part.approval;
    return [reason === undefined ? { id, approved } : { id, approved, reason }];
  });
  if (approvals.length > 0) return { approvals };
  throw new TypeError("a ChatObject takes a user's message or approvals, but no output of a tool");
}
