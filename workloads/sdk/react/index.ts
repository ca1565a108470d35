// The module "oaas/react", which is also "oaas-client/react". It needs the package `react`.
// docs/reference/react.md is generated from it.
"use client";

export type { Followed } from "./use-followed.ts";
export { useWatch } from "./use-watch.ts";
