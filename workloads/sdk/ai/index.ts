// The module "oaas/ai", for classes that answer with the AI SDK. It needs the package `ai`.
// docs/reference/ai.md is generated from it.
export { ChatObject } from "./chat-object.ts";
export type { Approval, Conversation, TurnEnd, TurnInput } from "./protocol.ts";
