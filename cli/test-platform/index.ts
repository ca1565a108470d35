// The module "oaas/testing", for tests against the real platform.
// docs/reference/testing.md is generated from it.
export { StartError } from "./launch.ts";
export type { ContainerOptions } from "./launch.ts";
export { startPlatform } from "./platform.ts";
export type { PlatformOptions, TestPlatform } from "./platform.ts";
