// The state of an open volume: its replicas and its unfinished requests. machine.ts changes it.
import type { CopyFailure, MembersView, MemberView, OpId, VolumeRequest } from "./model.ts";
import { ShortMap, ShortSet } from "./short-lists.ts";

/**
 * The client's view of one replica that receives writes. The replica is in one of three states:
 * - Healthy (`failure` is unset): it receives every write, and serves reads if it is `Current`.
 * - Failed (`failure` is set): the client is removing it from the volume map. It gets no new
 *   requests, and writes are not acknowledged until it is removed or has recovered.
 * - Kept (`failure` and `isKept` are set): it has failed but is the last current replica, so it
 *   cannot be removed. Reads are still tried on it, and writes wait for it to recover.
 */
export interface Member {
  readonly target: string;
  state: MemberView["state"];
  isLocal: boolean;
  /**
   * The send time of the newest request or probe that this replica answered. The answer proves that
   * no other client had fenced the replica by then, so the read lease counts from this time. It
   * never decreases.
   */
  confirmedAtMs: number;
  /**
   * True while a read-lease probe to this replica is in flight, which prevents duplicate probes.
   * Set when a read finds the lease expired; reset when the replica answers or fails.
   */
  isProbePending: boolean;
  /**
   * The replica's first failure, or undefined while it is healthy. Setting it emits one `leave-out`
   * effect. The `back` input resets it.
   */
  failure: CopyFailure | undefined;
  /**
   * True if the replica has failed but stays in the map as the last current one. Set by the `kept`
   * input and reset by `back`. Implies that `failure` is set.
   */
  isKept: boolean;
  /** The number of requests in flight to this replica. Reads prefer the least loaded replica. */
  inFlightCount: number;
}

/**
 * An unfinished request. It passes through these states:
 * - Blocked (`blockedBy` is not empty): it waits for overlapping requests to finish.
 * - Parked (listed in `VolumeState.parked`): it waits for a readable replica or for `minCopies`.
 * - In flight (`pendingOn` or `failedOn` is not empty): it waits for replicas to answer, or for
 *   failed replicas to leave the map or recover.
 * - Finished: it is removed from `VolumeState.ops`, which unblocks the requests behind it.
 */
export interface Op {
  readonly id: OpId;
  readonly request: VolumeRequest;
  readonly deadlineAtMs: number;
  /**
   * The overlapping requests that must finish before this request starts. Filled on submission;
   * each entry is deleted when that request finishes.
   */
  readonly blockedBy: ShortSet<OpId>;
  /** Whether the request has passed the ordering and `minCopies` checks. It is never reset. */
  isStarted: boolean;
  /**
   * Set once the caller has a result, so that it never gets a second one. A write that timed out is
   * answered but stays unfinished, and blocks its range until all replicas agree on it.
   */
  isAnswered: boolean;
  /** The replicas that were sent this request and have not answered it yet. */
  readonly pendingOn: ShortSet<string>;
  /**
   * The replicas that failed or missed this request and are still in the volume map. The request
   * cannot be acknowledged until this is empty. An entry is deleted when its replica leaves the
   * map, or recovers and is sent the request again.
   */
  readonly failedOn: ShortMap<string, CopyFailure>;
  /** The replicas that have completed this write, discard or flush. */
  readonly doneOn: ShortSet<string>;
  /** The replicas that answered this read with a checksum error. The read skips them on retry. */
  readonly damagedOn: ShortSet<string>;
}

/** The state of one open volume. Created by {@link startVolume}; only `stepVolume` changes it. */
export interface VolumeState {
  readonly members: Map<string, Member>;
  readonly ops: ShortMap<OpId, Op>;
  minCopies: number;
  /**
   * Requests that cannot be sent yet: reads without a readable replica or a valid read lease, and
   * writes, discards and flushes while fewer than `minCopies` replicas are current. They are
   * retried on each tick and whenever a replica answers or the membership changes.
   */
  readonly parked: ShortSet<OpId>;
  /**
   * Writes, discards and flushes that completed on all remaining replicas while fewer than
   * `minCopies` were current. They are acknowledged once enough replicas are current again, unless
   * they time out first. They are not in `ops`, so they do not block the rebuild of a replica.
   */
  readonly unacknowledged: Map<OpId, { readonly deadlineAtMs: number }>;
  /**
   * True if acknowledged writes may have been lost and no flush has reported that yet. Set when the
   * last replica returns without its unflushed writes; reset by the next flush, which fails.
   */
  isInDoubt: boolean;
  /**
   * Whether another client has taken the volume over. It is never reset, and all requests then
   * fail.
   */
  isFenced: boolean;
  /** Whether the volume has been closed. It is never reset, and all requests then fail. */
  isAborted: boolean;
}

/**
 * Creates the state of a volume after a takeover. The replicas must hold identical data, and the
 * read lease starts at `nowMs`.
 */
export function startVolume(view: MembersView, nowMs: number): VolumeState {
  const state: VolumeState = {
    members: new Map(),
    ops: new ShortMap(),
    minCopies: view.minCopies,
    parked: new ShortSet(),
    unacknowledged: new Map(),
    isInDoubt: false,
    isFenced: false,
    isAborted: false,
  };
  setMembers(state, view, nowMs);
  return state;
}

/** Whether any request or range lock is unfinished. */
export function isBusy(state: VolumeState): boolean {
  return state.ops.size > 0;
}

/**
 * Replaces the set of replicas. Replicas that remain keep their failure state and counters; a new
 * replica starts healthy, with a read lease from `nowMs`.
 */
export function setMembers(
  state: VolumeState,
  { members: views, minCopies }: MembersView,
  nowMs: number,
): void {
  state.minCopies = minCopies;
  const listed = new Set(views.map(({ target }) => target));
  for (const target of [...state.members.keys()]) {
    if (!listed.has(target)) state.members.delete(target);
  }
  for (const view of views) {
    const existing = state.members.get(view.target);
    if (existing !== undefined) {
      existing.state = view.state;
      existing.isLocal = view.isLocal;
      continue;
    }
    state.members.set(view.target, {
      ...view,
      confirmedAtMs: nowMs,
      isProbePending: false,
      failure: undefined,
      isKept: false,
      inFlightCount: 0,
    });
  }
}
