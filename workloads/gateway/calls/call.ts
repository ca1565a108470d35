// Types that describe a call inside the gateway.
import type { ObjectIds } from "#api/workload/oaas/classes/object-ids.ts";
import type { CallHeaders } from "#workloads/core/grid/call-metadata/index.ts";
import type { CallFault } from "#workloads/core/net/rest/index.ts";

import type { Admission, Intent } from "../access/guard.ts";
import type { ClassSubject } from "../routing/find-class.ts";
import type { CallSubject } from "../routing/resolve.ts";

/** A call as a protocol edge passes it in. `request` names the subject's partition, or else 0. */
export interface GatewayCall extends CallSubject {
  readonly request: Uint8Array;
  /** The caller's timeout. If undefined, the function's or else the gateway's applies. */
  readonly timeoutMs: number | undefined;
  /** The metadata that the caller sent with the request, if any. */
  readonly headers?: CallHeaders | undefined;
  /**
   * The value of the watch option in a run of a watched method. The option is removed from other
   * outside calls.
   */
  readonly watchOption?: string;
  /** Set if the sender retries, so the call need not wait for an election or a restart. */
  readonly isImpatient?: boolean;
  /** The other end of the request's connection, and its X-Forwarded-For. */
  readonly peerAddress?: string;
  readonly forwardedFor?: string | undefined;
}

/** Metadata that accompanies the last reply. */
export interface ReplyAbout {
  /** The caller's session token, updated to include this write. */
  readonly sessionToken?: string | undefined;
  /** Set if the response is the stored result of an earlier, identical request. */
  readonly repeated?: boolean | undefined;
}

/**
 * Receives responses in order; the one without `more` is the last and may be empty for a stream.
 */
export interface CallSink {
  reply(response: Uint8Array, more: boolean, about?: ReplyAbout): void;
  fail(fault: CallFault): void;
}

/** A client's request as far as it is known before its body is read. */
export interface CallHead extends Intent {
  readonly cls: string;
  readonly namespace: string | undefined;
  /** The value of `x-oprc-caller`. */
  readonly credential: string | undefined;
  /** A header of the request, by its lower-case name. */
  readonly header: (name: string) => string | undefined;
  /** The IP address of the connection's other end; empty if it is unknown. */
  readonly peerAddress: string;
}

/** Executes calls on behalf of the gateway's protocol edges. */
export interface Caller {
  /** Checks access. A call of a protected class needs the pass that this returns. */
  admit(head: CallHead): Admission | Promise<Admission>;
  /** Starts a call and returns a function that cancels it. The sink is not called after that. */
  call(call: GatewayCall, sink: CallSink): () => void;
  /** The object id rule of the class, which is looked up with the caller's credential. */
  objectIdsOf(subject: ClassSubject, credential: string | undefined): ObjectIds;
  /** The HTTP methods of an `http` method, which is looked up likewise; none for any other name. */
  verbsOf(subject: ClassSubject, fn: string, credential: string | undefined): readonly string[];
}
