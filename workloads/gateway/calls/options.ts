// The dependencies and settings of the dispatcher.
import type { Hasher } from "#api/base/index.ts";
import type { CallFault } from "#workloads/core/net/rest/index.ts";
import type { FunctionPool } from "#workloads/platform/functions/index.ts";
import type { FunctionRuns, ShedCalls } from "#workloads/platform/metrics/index.ts";

import type { GuardOptions } from "../access/guard.ts";
import type { Caller } from "../routing/find-class.ts";
import type { CallSubject } from "../routing/resolve.ts";
import type { Routes } from "../routing/table.ts";
import type { MemberPool } from "./member-pool.ts";
import type { RetryOptions } from "./retries.ts";

/** The address and identity of a member that the gateway can call directly. */
export interface MemberAddress {
  readonly address: string;
  readonly identity: string;
  /** The namespace of the member's class, if known. */
  readonly namespace?: string;
}

/** The destinations of calls: a routing table, or a single odgm for all calls. */
export type Targets =
  | { readonly kind: "routed"; readonly routes: Routes }
  | {
      readonly kind: "standalone";
      readonly address: string;
    };

/** Observes the end of one call. Exactly one of the two methods is called. */
export interface CallWatch {
  /** Called when the caller gets the final answer: the fault if defined, else the response. */
  answered(fault: CallFault | undefined, response: Uint8Array, seconds: number): void;
  /** Called when the caller cancels before the final answer. */
  left(seconds: number): void;
}

/** The dependencies and settings of a dispatcher. */
export interface DispatcherOptions extends RetryOptions, GuardOptions {
  readonly targets: Targets;
  readonly members: MemberPool;
  readonly functions: FunctionPool;
  readonly hash: Hasher;
  /** The timeout of a call for which neither the caller nor the function sets one. */
  readonly requestTimeoutMs: number;
  /** Returns the caller that a credential names; undefined if the credential is not valid here. */
  readonly callerOf?: (credential: string) => Caller | undefined;
  /**
   * Issues the credential that identifies this class as the caller. `isForProtected` means that the
   * recipient belongs to the same protected package; other recipients get no credential for a
   * protected class.
   */
  readonly credentialOf?: (
    cls: string,
    namespace: string,
    isForProtected: boolean,
  ) => string | undefined;
  /** Counts the calls of stateless functions, which no member sees. */
  readonly runs?: Pick<FunctionRuns, "count">;
  /** Counts those of them that were given up while they waited for a busy pod. */
  readonly shed?: Pick<ShedCalls, "count">;
  /** A promise that the calls of a class await while it is loading. Only `oaas dev` sets it. */
  readonly loading?: ((cls: string) => Promise<void> | undefined) | undefined;
  /** Called at the start of every call that arrives through a protocol edge. */
  readonly onCall?: (call: CallSubject) => CallWatch;
}
