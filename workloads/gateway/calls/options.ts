// What the gateway's calls work with.
import type { Hasher } from "#api/base/index.ts";
import type { CallFault } from "#workloads/core/net/rest/index.ts";
import type { FunctionPool } from "#workloads/platform/functions/index.ts";

import type { GuardOptions } from "../access/guard.ts";
import type { Caller } from "../routing/find-class.ts";
import type { CallSubject } from "../routing/resolve.ts";
import type { Routes } from "../routing/table.ts";
import type { MemberPool } from "./member-pool.ts";
import type { RetryOptions } from "./retries.ts";

/** A member that can be asked directly. */
export interface MemberAddress {
  readonly address: string;
  readonly identity: string;
  /** Of its class, as far as it is known. */
  readonly namespace?: string;
}

/** Where calls go: a table, or one odgm for everything. */
export type Targets =
  | { readonly kind: "routed"; readonly routes: Routes }
  | {
      readonly kind: "standalone";
      readonly address: string;
    };

/** Hears of the end of one call, by one of the two. */
export interface CallWatch {
  /** Its caller gets the last answer now: a fault, or else this response. */
  answered(fault: CallFault | undefined, response: Uint8Array, seconds: number): void;
  /** Its caller has gone before. */
  left(seconds: number): void;
}

/** What the dispatcher works with. */
export interface DispatcherOptions extends RetryOptions, GuardOptions {
  readonly targets: Targets;
  readonly members: MemberPool;
  readonly functions: FunctionPool;
  readonly hash: Hasher;
  /** Time of a call if neither the caller nor the function says otherwise. */
  readonly requestTimeoutMs: number;
  /** The caller that a credential names; undefined: it is worth nothing here. */
  readonly callerOf?: (credential: string) => Caller | undefined;
  /**
   * The credential that says that functions of this class call. `isForProtected`: its recipient is
   * of the same protected package. Other recipients get none for a protected class.
   */
  readonly credentialOf?: (
    cls: string,
    namespace: string,
    isForProtected: boolean,
  ) => string | undefined;
  /** Told of every call of an edge as it begins. */
  readonly onCall?: (call: CallSubject) => CallWatch;
}
