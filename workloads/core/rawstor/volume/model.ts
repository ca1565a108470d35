// The inputs and effects of the volume state machine (machine.ts). The API calls a replica a
// "copy"; each replica is identified by the name of the storage target that holds it.

/** Identifies a request from its submission until the state machine has finished with it. */
export type OpId = number;

/**
 * An I/O request to the volume. A `lock` gives maintenance exclusive access to a byte range: it
 * waits for earlier requests that overlap the range, and blocks later ones until it is released.
 */
export type VolumeRequest =
  | {
      readonly kind: "read" | "write" | "discard" | "lock";
      readonly offset: number;
      readonly lengthBytes: number;
    }
  | { readonly kind: "flush" };

/** A replica that receives the volume's writes, as listed in the volume map. */
export interface MemberView {
  readonly target: string;
  /**
   * - `Current`: the replica has every acknowledged write and may serve reads.
   * - `Syncing`: the replica is being rebuilt. It receives new writes but serves no reads.
   */
  readonly state: "Current" | "Syncing";
  /** True if the replica is on the client's own node. Reads prefer such a replica. */
  readonly isLocal: boolean;
}

/**
 * The replicas that receive writes. Writes are acknowledged only while at least `minCopies` of
 * these replicas are `Current`.
 */
export interface MembersView {
  readonly members: readonly MemberView[];
  readonly minCopies: number;
}

/**
 * Why a replica failed a request.
 * - `gone`: the target does not answer, has no object of the volume, or has lost writes.
 * - `full`: the target has no free space.
 * - `broken`: the target reported a disk error or another permanent error.
 * - `damaged`: the stored data does not match its checksum.
 */
export type CopyFailure = "gone" | "full" | "broken" | "damaged";

/**
 * Why the volume failed a request.
 * - `timeout`: the request's deadline has passed.
 * - `full`, `broken`: the last current replica has no free space, or has a failing disk.
 * - `damaged`: every current replica has a checksum error in the range that was read.
 * - `in-doubt`: writes acknowledged since the last flush may have been lost.
 * - `fenced`: another client has taken the volume over.
 * - `aborted`: the volume was closed.
 */
export type VolumeFailure =
  | "timeout"
  | "full"
  | "broken"
  | "damaged"
  | "in-doubt"
  | "fenced"
  | "aborted";

/** An event that drives the volume state machine. Times are monotonic milliseconds. */
export type VolumeInput =
  | {
      readonly kind: "request";
      readonly id: OpId;
      readonly request: VolumeRequest;
      /** The time at which the request fails with `timeout`; Infinity if it never times out. */
      readonly deadlineAtMs: number;
    }
  /** Releases the range lock that was granted to request `id`. */
  | { readonly kind: "release"; readonly id: OpId }
  /** A replica completed request `id`, which was sent to it at `sentAtMs`. */
  | {
      readonly kind: "done";
      readonly id: OpId;
      readonly target: string;
      readonly sentAtMs: number;
    }
  | {
      readonly kind: "failed";
      readonly id: OpId;
      readonly target: string;
      readonly failure: CopyFailure;
    }
  /** A replica answered the read-lease probe (`confirm` effect) that was sent at `sentAtMs`. */
  | { readonly kind: "confirmed"; readonly target: string; readonly sentAtMs: number }
  /** A replica failed outside an I/O request, for example during a probe or maintenance. */
  | { readonly kind: "lost"; readonly target: string; readonly failure: CopyFailure }
  /**
   * The set of replicas has changed. mds has stored the new map, and the client has installed its
   * epoch on each replica or reported that replica as failed.
   */
  | ({ readonly kind: "members" } & MembersView)
  /** A failed replica stays in the volume map because it is the last current replica. */
  | { readonly kind: "kept"; readonly target: string }
  /**
   * A failed replica that is still in the volume map answers again. `hasLostWrites` is true if it
   * may have lost the writes since the last flush.
   */
  | { readonly kind: "back"; readonly target: string; readonly hasLostWrites: boolean }
  /** Another client has taken the volume over. All pending and future requests fail. */
  | { readonly kind: "fenced" }
  /** The volume is being closed. All pending and future requests fail. */
  | { readonly kind: "abort" }
  /** A periodic timer event, which expires deadlines and retries parked requests. */
  | { readonly kind: "tick" };

/** An action that the state machine asks its caller to perform. Effects are performed in order. */
export type VolumeEffect =
  /** Send request `id` to a replica, and report the result with the input `done` or `failed`. */
  | { readonly kind: "send"; readonly id: OpId; readonly target: string }
  /**
   * Probe a replica to renew the read lease, and report the result with the input `confirmed` or
   * `lost`.
   */
  | { readonly kind: "confirm"; readonly target: string }
  /**
   * Acknowledge request `id` to its caller. For a read, `target` is the replica whose data to
   * return, and `damaged` lists replicas that had checksum errors and need the range rewritten.
   */
  | {
      readonly kind: "answer";
      readonly id: OpId;
      readonly target?: string;
      readonly damaged?: readonly string[];
    }
  | { readonly kind: "reject"; readonly id: OpId; readonly failure: VolumeFailure }
  /**
   * Mark a failed replica as `Out` in the volume map. Report the result with the input `members`,
   * `kept`, `back` or `fenced`.
   */
  | { readonly kind: "leave-out"; readonly target: string; readonly failure: CopyFailure };
