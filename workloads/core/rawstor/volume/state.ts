// The state of an open volume: its copies and its requests. machine.ts changes it.
import type { CopyFailure, MembersView, MemberView, OpId, VolumeRequest } from "./model.ts";

/** A copy that takes writes. */
export interface Member {
  readonly target: string;
  state: MemberView["state"];
  isNear: boolean;
  /** When it was asked what it answered last. */
  confirmedAtMs: number;
  isAskedToConfirm: boolean;
  /** It is being left out. */
  failure: CopyFailure | undefined;
  /** It cannot be left out, so everything waits for it. */
  isKept: boolean;
  /** Requests that it has not answered. */
  load: number;
}

/** A request that has not ended on every copy. */
export interface Op {
  readonly id: OpId;
  readonly request: VolumeRequest;
  readonly deadlineAtMs: number;
  /** Changes and locks before it that overlap. */
  readonly after: Set<OpId>;
  hasBegun: boolean;
  /** The user has been told; copies may still be uneven. */
  isAnswered: boolean;
  /** Copies that were asked. */
  readonly asked: Set<string>;
  /** Copies that failed at it and still are in the map. */
  readonly lacking: Map<string, CopyFailure>;
  readonly did: Set<string>;
  /** Of a read: copies that have bad blocks. */
  readonly damaged: Set<string>;
}

/** Opaque; made by {@link startVolume}, changed only by `stepVolume`. */
export interface VolumeState {
  readonly members: Map<string, Member>;
  readonly ops: Map<OpId, Op>;
  minCopies: number;
  /** Reads that wait for a copy that may be read, changes that wait for enough current copies. */
  readonly parked: Set<OpId>;
  /** Changes that all copies have and that are not acknowledged: there are too few current ones. */
  readonly held: Map<OpId, { readonly deadlineAtMs: number }>;
  /** The next flush fails: writes before it may be lost. */
  isInDoubt: boolean;
  isFenced: boolean;
  isAborted: boolean;
}

/** A volume whose copies are equal and have answered at `nowMs`. */
export function startVolume(view: MembersView, nowMs: number): VolumeState {
  const state: VolumeState = {
    members: new Map(),
    ops: new Map(),
    minCopies: view.minCopies,
    parked: new Set(),
    held: new Map(),
    isInDoubt: false,
    isFenced: false,
    isAborted: false,
  };
  setMembers(state, view, nowMs);
  return state;
}

/** Whether anything is under way that may change the volume. */
export function isBusy(state: VolumeState): boolean {
  return state.ops.size > 0;
}

/** Replaces the list of copies. A new one counts as having answered at `nowMs`. */
export function setMembers(
  state: VolumeState,
  { members: views, minCopies }: MembersView,
  nowMs: number,
): void {
  state.minCopies = minCopies;
  const wanted = new Set(views.map(({ target }) => target));
  for (const target of [...state.members.keys()]) {
    if (!wanted.has(target)) state.members.delete(target);
  }
  for (const view of views) {
    const known = state.members.get(view.target);
    if (known !== undefined) {
      known.state = view.state;
      known.isNear = view.isNear;
      continue;
    }
    state.members.set(view.target, {
      ...view,
      confirmedAtMs: nowMs,
      isAskedToConfirm: false,
      failure: undefined,
      isKept: false,
      load: 0,
    });
  }
}
