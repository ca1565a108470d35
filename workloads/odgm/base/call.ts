// A call of the data plane, independent of the protocol that it arrived over.
import type { Method } from "#api/gen/oaas-stream_pb.ts";
import type { PlacedMark, ReadDemand } from "#workloads/core/grid/call-metadata/index.ts";
import { NO_DEMAND } from "#workloads/core/grid/call-metadata/index.ts";
import type { CallExtras } from "#workloads/platform/index.ts";

/** A call in the form in which every transport passes it to the member. */
export interface DataCall extends CallExtras {
  readonly method: Method;
  readonly request: Uint8Array;
  /** The time that remains until the caller's deadline, in milliseconds. */
  readonly timeoutMs: number;
  /** Set if another member has forwarded the call, so it must not be forwarded again. */
  readonly forwarded: boolean;
  /** Set if the call came over the link, which admits only members and gateways. */
  readonly isFromMember: boolean;
  readonly headers: Readonly<Record<string, string>>;
  /** True if this member makes the call on its own behalf. */
  readonly isOwn?: boolean;
  /**
   * If true, a call of a durable function is answered as soon as it is stored. Other calls are not
   * affected.
   */
  readonly isAsyncIfDurable?: boolean | undefined;
  /** Checked before each retry. False if a move or a restore has removed the call's cause. */
  readonly isWanted?: (() => boolean) | undefined;
  /**
   * The marks of the caller's session, for any partition. They apply in addition to the marks in
   * the call's read demand.
   */
  readonly session?: readonly PlacedMark[] | undefined;
}

/** Cancels a call. It is undefined if there is nothing to cancel. */
export type Cancel = (() => void) | undefined;

/** The read's demand, with this partition's marks from the caller's session. */
export function demandHere(call: DataCall, cls: string, partition: number): ReadDemand {
  const { demand = NO_DEMAND, session } = call;
  if (session === undefined) return demand;
  const here = session.filter((mark) => mark.cls === cls && mark.partition === partition);
  return here.length === 0 ? demand : { ...demand, marks: [...demand.marks, ...here] };
}
