// What a ChatObject and its transport exchange. Browsers load this file's types only.
import type { UIMessage } from "ai";

/** The user's decision about one call of a tool. */
export interface Approval {
  /** The id of the request for approval. */
  readonly id: string;
  /** Whether the tool may run. */
  readonly approved: boolean;
  /** The user's reason, which the model gets. */
  readonly reason?: string | undefined;
}

/**
 * The start of a turn: the user's message, or decisions that continue the last answer. A message
 * whose id is stored replaces that message and removes all later ones.
 */
export type TurnInput =
  | { readonly message: UIMessage }
  | { readonly approvals: readonly Approval[] };

/** The stored state of a chat. */
export interface Conversation<Message extends UIMessage = UIMessage> {
  /** The latest messages, oldest first: at most 50, with 240 KiB in all. */
  readonly messages: Message[];
  /** The id of the turn that is being answered, if this caller has begun it; otherwise null. */
  readonly turn: string | null;
}

/** How a turn has ended. */
export interface TurnEnd {
  /** Whether the user has stopped the answer. */
  readonly isStopped: boolean;
}

/** The methods of a ChatObject that a transport calls. */
export interface ChatMethods<Message extends UIMessage> {
  conversation(): Promise<Conversation<Message>>;
  beginTurn(input: TurnInput): Promise<string>;
  answerTurn(turn: string): Promise<TurnEnd>;
}
