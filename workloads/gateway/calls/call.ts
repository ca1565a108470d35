// A call on its way through the gateway.
import type { ObjectIds } from "#api/workload/oaas/classes/object-ids.ts";
import type { CallHeaders } from "#workloads/core/grid/call-metadata/index.ts";
import type { CallFault } from "#workloads/core/net/rest/index.ts";

import type { Admission, Intent } from "../access/guard.ts";
import type { ClassSubject } from "../routing/find-class.ts";
import type { CallSubject } from "../routing/resolve.ts";

/** A call as an edge hands it over. `request` names the subject's partition, or 0 without one. */
export interface GatewayCall extends CallSubject {
  readonly request: Uint8Array;
  /** undefined = the caller said nothing: the function's own time, else the gateway's default. */
  readonly timeoutMs: number | undefined;
  /** What the caller says beside the request; absent = nothing. */
  readonly headers?: CallHeaders | undefined;
  /** A run of a watched method. It keeps its watch option, which an outside call would lose. */
  readonly isWatch?: boolean;
  /** It does not wait for the end of an election or a restart, because its sender will retry. */
  readonly isImpatient?: boolean;
}

/** What goes with the last reply beside its response. */
export interface ReplyAbout {
  /** The caller's session with this write in it. */
  readonly sessionToken?: string | undefined;
  /** The answer that the same request had before. */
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

/** Whatever carries calls out. */
export interface Caller {
  /** Asks the guard. A call of a protected class needs the pass that this returns. */
  admit(head: CallHead): Admission | Promise<Admission>;
  /** Starts a call; answers how to cancel it (the sink hears nothing after that). */
  call(call: GatewayCall, sink: CallSink): () => void;
  /** The id rule of the class that a caller with this credential means. */
  objectIdsOf(subject: ClassSubject, credential: string | undefined): ObjectIds;
}
