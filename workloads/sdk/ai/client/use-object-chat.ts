// The hook for a ChatObject: `useChat` while an answer streams, and a watch in between.
import { useChat, type UseChatHelpers } from "@ai-sdk/react";
import { lastAssistantMessageIsCompleteWithApprovalResponses } from "ai";
import type { ChatInit, UIMessage } from "ai";
import { useEffect, useReducer, useState } from "react";

import { randomKey } from "../../client/call.ts";
import { addressOf } from "../../client/connect.ts";
import { CallError } from "../../client/errors.ts";
import type { Connection } from "../../client/remote.ts";
import { usePerSubject } from "../../react/use-followed.ts";
import { useWatch } from "../../react/use-watch.ts";
import { ObjectChatTransport, type RemoteChat } from "./transport.ts";

/** The options of `useChat`, without those that the object decides. */
export type ObjectChatOptions<Message extends UIMessage = UIMessage> = Omit<
  ChatInit<Message>,
  "id" | "messages" | "transport"
> & {
  /** The least milliseconds between two renders of a streamed answer. */
  readonly throttle?: number;
};

/** What the hook remembers between two results of its watch. */
interface Memory {
  /** The messages of the previous result. */
  stored: readonly UIMessage[];
  /** Whether the page ends with a question or an edit that the object has not taken. */
  hasUnsent: boolean;
  /** The turn that was joined last. */
  joined: string | null;
}

/**
 * `useChat` of the AI SDK for a subclass of `ChatObject`. It loads the latest messages and keeps
 * them current, joins an answer that the same user has begun on any page, and sends approvals once
 * all are decided. `stop` stops the model and keeps the partial answer; unmounting stops nothing.
 *
 * `connection` is that of the watch, and that of the client during an answer. A new caller gets a
 * new chat at once. As for `useWatch`, the proxy may be new in each render, but its client must
 * stay the same.
 *
 * @example
 * ```ts
 * import { useObjectChat, type RemoteChat } from "oaas/client/ai";
 *
 * export function useQuestions(assistant: RemoteChat) {
 *   const { messages, sendMessage, stop } = useObjectChat(assistant);
 *   return { messages, ask: (text: string) => sendMessage({ text }), stop };
 * }
 * ```
 */
export function useObjectChat<Message extends UIMessage = UIMessage>(
  chat: RemoteChat<Message>,
  options: ObjectChatOptions<Message> = {},
): UseChatHelpers<Message> & { readonly connection: Connection } {
  const { callers, ofClient } = useSession(chat);
  const subject = { hook: "useObjectChat", object: chat, method: "", argument: callers };
  const { id, transport, stop, memory } = usePerSubject(subject, () => {
    const made = new ObjectChatTransport(chat);
    const empty: Memory = { stored: [], hasUnsent: false, joined: null };
    return { id: randomKey(), transport: made, stop: () => made.stop(), memory: empty };
  });
  const sendAutomaticallyWhen = lastAssistantMessageIsCompleteWithApprovalResponses;
  const helpers = useChat<Message>({ sendAutomaticallyWhen, ...options, id, transport });
  const { status, setMessages, resumeStream } = helpers;
  // The watch is opened again after each answer, so its first result already has that answer.
  const isIdle = status === "ready" || status === "error";
  const { data, error, connection } = useWatch(isIdle ? chat : undefined, "conversation");
  useEffect(() => {
    if (data === undefined || transport.isBusy) return;
    setMessages((shown) => {
      // Without its refused question, `regenerate` would replace the answer before it.
      const last = shown.at(-1);
      const known = [...memory.stored, ...data.messages];
      const unsent = last?.role === "user" && !known.some((one) => isSame(one, last)) && last;
      memory.hasUnsent = unsent !== false;
      if (unsent === false) return data.messages;
      const edited = data.messages.findIndex((message) => message.id === unsent.id);
      return [...data.messages.slice(0, edited === -1 ? undefined : edited), unsent];
    });
    memory.stored = data.messages;
    // A joined answer would appear below the refused question.
    if (data.turn === null || memory.hasUnsent) return;
    // Joining also starts a call whose request was lost, but could repeat an error without end.
    if (status === "error" && data.turn === memory.joined) return;
    memory.joined = data.turn;
    void resumeStream();
    // Only new data counts. Older data would undo the approvals that the user is giving.
  }, [data, id]);
  useEffect(() => {
    if (error instanceof CallError && error.code === "ERASED") setMessages([]);
  }, [error, setMessages]);
  const shown = isIdle ? connection : ofClient;
  return { ...helpers, stop, error: helpers.error ?? error, connection: shown };
}

/** Counts the client's callers, and follows its state. During an answer, no watch tells either. */
function useSession(chat: object): { callers: number; ofClient: Connection } {
  const { session } = addressOf(chat, "useObjectChat").gateway;
  const [callers, notice] = useReducer((count: number) => count + 1, 0);
  const [, listener] = useState<Connection>();
  useEffect(() => {
    const operation = { notice };
    session.operations.add(operation);
    session.listeners.add(listener);
    return () => {
      session.operations.delete(operation);
      session.listeners.delete(listener);
    };
  }, [session]);
  return { callers, ofClient: session.connection };
}

/** An edit keeps the id. The object may store the fields of a part in another order, or fewer. */
function isSame(stored: UIMessage, shown: UIMessage): boolean {
  const contentOf = ({ parts }: UIMessage): string =>
    JSON.stringify(
      parts.map((part) => ("data" in part ? part.data : JSON.stringify(part, ["text", "url"]))),
    );
  return stored.id === shown.id && contentOf(stored) === contentOf(shown);
}
