// The hook for a ChatObject: `useChat` while an answer streams, and a watch in between.
import { useChat, type UseChatHelpers } from "@ai-sdk/react";
import { lastAssistantMessageIsCompleteWithApprovalResponses } from "ai";
import type { ChatInit, UIMessage } from "ai";
import { useEffect } from "react";

import { randomKey } from "../../client/call.ts";
import { CallError } from "../../client/errors.ts";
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

/**
 * `useChat` of the AI SDK for a subclass of `ChatObject`. It loads the latest messages and keeps
 * them current, joins an answer that the same user has begun on any page, and sends approvals once
 * all are decided. `stop` stops the model and keeps the partial answer; unmounting stops nothing.
 *
 * As for `useWatch`, the proxy may be new in each render, but its client must stay the same.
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
): UseChatHelpers<Message> {
  const subject = { hook: "useObjectChat", object: chat, method: "", argument: undefined };
  const { id, transport, stop } = usePerSubject(subject, () => {
    const made = new ObjectChatTransport(chat);
    return { id: randomKey(), transport: made, stop: () => made.stop() };
  });
  const sendAutomaticallyWhen = lastAssistantMessageIsCompleteWithApprovalResponses;
  const helpers = useChat<Message>({ sendAutomaticallyWhen, ...options, id, transport });
  const { status, setMessages, resumeStream } = helpers;
  // The watch is opened again after each answer, so its first result already has that answer.
  const isIdle = status === "ready" || status === "error";
  const { data, error } = useWatch(isIdle ? chat : undefined, "conversation");
  useEffect(() => {
    if (data === undefined || transport.isBusy) return;
    setMessages(data.messages);
    // After an error, joining again could repeat that error without end.
    if (data.turn !== null && status === "ready") void resumeStream();
    // Only new data counts. Older data would undo the approvals that the user is giving.
  }, [data]);
  useEffect(() => {
    if (error instanceof CallError && error.code === "ERASED") setMessages([]);
  }, [error, setMessages]);
  return { ...helpers, stop, error: helpers.error ?? error };
}
