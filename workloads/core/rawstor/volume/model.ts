// What goes into and comes out of the machine that a client of a redundant volume is; see
// machine.ts.

/** Names a request while it runs. */
export type OpId = number;

/**
 * What a user wants. `lock` is alone on its range: it waits for every change before it and holds up
 * every request after it, until it is released.
 */
export type VolumeRequest =
  | {
      readonly kind: "read" | "write" | "discard" | "lock";
      readonly offset: number;
      readonly lengthBytes: number;
    }
  | { readonly kind: "flush" };

/** A copy that takes writes, as the map has it. */
export interface MemberView {
  readonly target: string;
  /** Syncing copies take every write and are not read. */
  readonly state: "Current" | "Syncing";
  /** It is on the client's own node. */
  readonly isNear: boolean;
}

/** The copies that take writes, and how many of them have to be current for changes to count. */
export interface MembersView {
  readonly members: readonly MemberView[];
  readonly minCopies: number;
}

/**
 * Why a copy did not do what it was asked. `gone`: it does not answer, or has lost writes. `full`:
 * no space. `broken`: its disk fails. `damaged`: what it has there does not match its checksum.
 */
export type CopyFailure = "gone" | "full" | "broken" | "damaged";

/** Why a request fails. `in-doubt`: writes before the flush may be lost. */
export type VolumeFailure =
  "timeout" | "full" | "broken" | "damaged" | "in-doubt" | "fenced" | "aborted";

/** What may happen to an open volume. Times are monotonic milliseconds. */
export type VolumeInput =
  | {
      readonly kind: "request";
      readonly id: OpId;
      readonly request: VolumeRequest;
      /** Infinity: the request waits without a limit. */
      readonly deadlineAtMs: number;
    }
  /** A lock is given back. */
  | { readonly kind: "release"; readonly id: OpId }
  /** A copy did it. It was asked at `sentAtMs`. */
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
  /** The copy answered a `confirm`, asked at `sentAtMs`. */
  | { readonly kind: "confirmed"; readonly target: string; readonly sentAtMs: number }
  /** The copy cannot be relied on, whatever it was asked. */
  | { readonly kind: "lost"; readonly target: string; readonly failure: CopyFailure }
  /** A new map is stored, and known to every copy in it. */
  | ({ readonly kind: "members" } & MembersView)
  /** The map does not let go of a failing copy: too few current ones would be left. */
  | { readonly kind: "kept"; readonly target: string }
  /** A kept copy serves again. With `hasLost`, without the writes since the last flush, maybe. */
  | { readonly kind: "back"; readonly target: string; readonly hasLost: boolean }
  /** Another client has the volume. */
  | { readonly kind: "fenced" }
  /** The user gives the volume up: open and later requests fail. */
  | { readonly kind: "abort" }
  | { readonly kind: "tick" };

/** What the shell is to do, in order. */
export type VolumeEffect =
  /** Ask the copy; answered by `done` or `failed`. */
  | { readonly kind: "send"; readonly id: OpId; readonly target: string }
  /** Ask the copy for any answer; answered by `confirmed` or `lost`. */
  | { readonly kind: "confirm"; readonly target: string }
  /**
   * The request is done; `target` has what was read. Copies in `damaged` have bad blocks in the
   * range, which are to be written again.
   */
  | {
      readonly kind: "answer";
      readonly id: OpId;
      readonly target?: string;
      readonly damaged?: readonly string[];
    }
  | { readonly kind: "reject"; readonly id: OpId; readonly failure: VolumeFailure }
  /** Have the map leave the copy out; answered by `members`, `kept` or `fenced`. */
  | { readonly kind: "leave-out"; readonly target: string; readonly failure: CopyFailure };
