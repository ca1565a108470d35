// The module "oaas/client/ai", which is also "oaas-client/ai". It needs the packages `ai`,
// `@ai-sdk/react` and `react`. docs/reference/client-ai.md is generated from it.
"use client";

export { ObjectChatTransport } from "./transport.ts";
export type { RemoteChat } from "./transport.ts";
export { useObjectChat } from "./use-object-chat.ts";
export type { ObjectChatOptions } from "./use-object-chat.ts";
