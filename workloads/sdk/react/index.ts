// The module "oaas/react", which is also "oaas-client/react". It needs the package `react`.
// docs/reference/react.md is generated from it.
"use client";

export { useConnection } from "./use-connection.ts";
export { useFeed } from "./use-feed.ts";
export type { FollowedFeed } from "./use-feed.ts";
export type { Followed } from "./use-followed.ts";
export { usePresence } from "./use-presence.ts";
export type { FollowedPresence } from "./use-presence.ts";
export { useWatch } from "./use-watch.ts";
