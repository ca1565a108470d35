// A call of the data plane, the same whatever it came over.
import type { Method } from "#api/gen/oaas-stream_pb.ts";
import type { PlacedMark, ReadDemand } from "#workloads/core/grid/call-metadata/index.ts";
import { NO_DEMAND } from "#workloads/core/grid/call-metadata/index.ts";
import type { CallExtras } from "#workloads/platform/index.ts";

/** A call as every transport hands it in. */
export interface DataCall extends CallExtras {
  readonly method: Method;
  readonly request: Uint8Array;
  /** Milliseconds that the caller still waits. */
  readonly timeoutMs: number;
  /** It came from a member: answer or refuse. */
  readonly forwarded: boolean;
  /** It came over the link, where only members and gateways are admitted. */
  readonly isFromMember: boolean;
  readonly headers: Readonly<Record<string, string>>;
  /** This member makes it by itself. */
  readonly isOwn?: boolean;
  /** A call of a durable function is answered once it is stored; others are not affected. */
  readonly isAsyncIfDurable?: boolean | undefined;
  /** Asked before each retry. False: a move or a restore has taken away the cause of the call. */
  readonly isWanted?: (() => boolean) | undefined;
  /** Marks of the caller's session, of any partition; counts beside the demand's own. */
  readonly session?: readonly PlacedMark[] | undefined;
}

/** Cancels a call; undefined = there is nothing to cancel. */
export type Cancel = (() => void) | undefined;

/** What the read must see, with the marks of this partition out of the caller's session. */
export function demandHere(call: DataCall, cls: string, partition: number): ReadDemand {
  const { demand = NO_DEMAND, session } = call;
  if (session === undefined) return demand;
  const here = session.filter((mark) => mark.cls === cls && mark.partition === partition);
  return here.length === 0 ? demand : { ...demand, marks: [...demand.marks, ...here] };
}
