// Public exports of `api/base`: the basic types and functions that all other code may use.
export { ANY_HOST, hostToBind } from "./any-host.ts";
export { assert, assertNever, AssertionError } from "./assert.ts";
export { backoffMs } from "./backoff.ts";
export type { Backoff } from "./backoff.ts";
export type { Brand } from "./brand.ts";
export { Circuit } from "./circuit.ts";
export type { Admission } from "./circuit.ts";
export { errorMessage, PlatformError } from "./errors.ts";
export type { Retry } from "./errors.ts";
export { errorReasons, fieldText, lineFields } from "./log-line.ts";
export { nearestName } from "./nearest.ts";
export type { CancelTimer, Clock, Hasher, LogFields, Logger, Rng, Scheduler } from "./ports.ts";
export type { Rope } from "./rope.ts";
export { copyTo, joined, References, ropeBytes } from "./rope.ts";
export { shortLivedBytes, shortLivedCopy } from "./short-lived.ts";
export { cutText, cutUtf8, utf8Decode, utf8Encode } from "./utf8.ts";
export { VERSION } from "./version.ts";
export { yamlSafeJson } from "./yaml-safe-json.ts";
