// The state machine of a replicated volume's client, without I/O. It guarantees:
//
// - A write is acknowledged only when every replica in the volume map has it and at least
//   `minCopies` replicas are current. A replica that fails the write is first removed from the map.
// - A request that overlaps an unfinished write waits for it, so all replicas apply overlapping
//   writes in the same order.
// - A replica is read only under the read lease: every other current replica must have answered
//   recently. A client that was fenced therefore cannot read stale data.
//
// The caller (workloads/rawstor/volume) talks to the targets and to mds, and supplies the time.
// docs/design/volumes.md describes the whole protocol.
import { assertNever } from "#api/base/index.ts";

import type {
  CopyFailure,
  MembersView,
  OpId,
  VolumeEffect,
  VolumeFailure,
  VolumeInput,
  VolumeRequest,
} from "./model.ts";
import { ShortMap, ShortSet } from "./short-lists.ts";
import { setMembers, type Member, type Op, type VolumeState } from "./state.ts";

/**
 * The duration of the read lease. A client may read from one replica only if every other current
 * replica has answered a request sent within this time. A fenced replica rejects the old client's
 * requests, so that client stops reading at most this long after the first replica was fenced.
 */
export const READ_LEASE_MS = 6_000;
/**
 * How long a new client waits, after it has fenced the first replica, before it continues without
 * an unreachable replica. It is the old client's read lease plus a margin for clock drift.
 */
export const TAKEOVER_MS = 7_000;

/** Applies one input to `state` in place, and returns the effects to perform in order. */
export function stepVolume(
  state: VolumeState,
  input: VolumeInput,
  nowMs: number,
): { readonly state: VolumeState; readonly effects: readonly VolumeEffect[] } {
  const step = new Step(state, nowMs);
  step.handle(input);
  return { state, effects: step.effects };
}

/**
 * Whether later requests that overlap `op` must wait for it. Reads and flushes do not block I/O.
 */
function isExclusive({ request }: Op): boolean {
  return request.kind === "write" || request.kind === "discard" || request.kind === "lock";
}

function isReadOrLock({ request }: Op): boolean {
  return request.kind === "read" || request.kind === "lock";
}

function overlaps(a: VolumeRequest, b: VolumeRequest): boolean {
  if (a.kind === "flush" || b.kind === "flush") return false;
  return a.offset < b.offset + b.lengthBytes && b.offset < a.offset + a.lengthBytes;
}

/** A failed replica that is kept as the last current one is read only if none is healthy. */
function isBetterToRead(a: Member, b: Member): boolean {
  if (a.isKept !== b.isKept) return b.isKept;
  if (a.isLocal !== b.isLocal) return a.isLocal;
  if (a.inFlightCount !== b.inFlightCount) return a.inFlightCount < b.inFlightCount;
  return a.target < b.target;
}

/** Handles a single input and collects the resulting effects. */
class Step {
  readonly effects: VolumeEffect[] = [];
  readonly #state: VolumeState;
  readonly #nowMs: number;

  constructor(state: VolumeState, nowMs: number) {
    this.#state = state;
    this.#nowMs = nowMs;
  }

  handle(input: VolumeInput): void {
    switch (input.kind) {
      case "request":
        return this.#onRequest(input);
      case "release":
        return this.#remove(this.#state.ops.get(input.id));
      case "done":
        return this.#onDone(input);
      case "failed":
        return this.#onFailed(input);
      case "confirmed":
        return this.#renewReadLease(input.target, input.sentAtMs);
      case "lost":
        return this.#markFailed(input.target, input.failure);
      case "members":
        return this.#onMembers(input);
      case "kept":
        return this.#onKept(input.target);
      case "back":
        return this.#onBack(input.target, input.hasLostWrites);
      case "fenced":
        return this.#fence();
      case "abort":
        return this.#abort();
      case "tick":
        return this.#onTick();
      default:
        assertNever(input);
    }
  }

  /** Registers a new request, and starts it unless it must wait for an overlapping one. */
  #onRequest({ id, request, deadlineAtMs }: Extract<VolumeInput, { kind: "request" }>): void {
    const { isFenced, isAborted } = this.#state;
    if (isFenced || isAborted) {
      this.effects.push({ kind: "reject", id, failure: isFenced ? "fenced" : "aborted" });
      return;
    }
    const blockedBy = new ShortSet<OpId>();
    for (const op of this.#state.ops.values()) {
      const isOrdered = isExclusive(op) || request.kind === "lock";
      if (isOrdered && overlaps(op.request, request)) blockedBy.add(op.id);
    }
    const op: Op = {
      id,
      request,
      deadlineAtMs,
      blockedBy,
      isStarted: false,
      isAnswered: false,
      pendingOn: new ShortSet(),
      failedOn: new ShortMap(),
      doneOn: new ShortSet(),
      damagedOn: new ShortSet(),
    };
    this.#state.ops.set(id, op);
    if (!this.#hasMinCopies) this.#prioritize(op);
    if (op.blockedBy.size === 0) this.#start(op);
  }

  /**
   * Moves a range lock or a read ahead of the unstarted requests that block it. Used while fewer
   * than `minCopies` replicas are current: writes then wait for a rebuild, and the rebuild needs to
   * lock and to read, so arrival order would deadlock.
   */
  #prioritize(first: Op): void {
    if (!isReadOrLock(first) || first.isStarted) return;
    for (const id of first.blockedBy) {
      const op = this.#state.ops.get(id);
      if (op === undefined || op.isStarted || op.request.kind === "lock") continue;
      first.blockedBy.delete(id);
      if (first.request.kind === "lock") op.blockedBy.add(first.id);
    }
  }

  /**
   * Starts an unblocked request. A lock is granted at once and a read goes to one replica. Any
   * other request goes to all healthy replicas, or is parked while too few replicas are current.
   */
  #start(op: Op): void {
    if (!isReadOrLock(op) && !this.#hasMinCopies) {
      this.#state.parked.add(op.id);
      return;
    }
    this.#state.parked.delete(op.id);
    op.isStarted = true;
    if (op.request.kind === "read") return this.#dispatchRead(op);
    if (op.request.kind === "lock") {
      this.effects.push({ kind: "answer", id: op.id });
      op.isAnswered = true;
      return;
    }
    if (op.request.kind === "flush" && this.#state.isInDoubt) {
      this.#state.isInDoubt = false;
      return this.#rejectAndRemove(op, "in-doubt");
    }
    for (const member of this.#state.members.values()) {
      if (member.failure === undefined) this.#send(op, member);
      else op.failedOn.set(member.target, member.failure);
    }
    this.#finishIfReplicated(op);
  }

  #send(op: Op, member: Member): void {
    op.pendingOn.add(member.target);
    member.inFlightCount += 1;
    this.effects.push({ kind: "send", id: op.id, target: member.target });
  }

  /**
   * Sends a read to a current replica, preferring a local one and then the least loaded one. Parks
   * the read if no replica is usable or the read lease has expired.
   */
  #dispatchRead(op: Op): void {
    let best: Member | undefined;
    let hasUndamaged = false;
    for (const member of this.#state.members.values()) {
      if (member.state !== "Current" || op.damagedOn.has(member.target)) continue;
      hasUndamaged = true;
      if (member.failure !== undefined && !member.isKept) continue;
      if (best === undefined || isBetterToRead(member, best)) best = member;
    }
    if (!hasUndamaged && this.#currentCount > 0) return this.#rejectAndRemove(op, "damaged");
    if (best !== undefined && this.#checkReadLease(best)) {
      this.#state.parked.delete(op.id);
      this.#send(op, best);
      return;
    }
    this.#state.parked.add(op.id);
  }

  /**
   * Returns whether the read lease allows reading from `best`, and probes each replica whose lease
   * has expired. `best` needs no lease itself: if it is fenced, it rejects the read.
   */
  #checkReadLease(best: Member): boolean {
    let isValid = true;
    for (const member of this.#state.members.values()) {
      if (member === best || member.state !== "Current") continue;
      if (this.#nowMs < member.confirmedAtMs + READ_LEASE_MS) continue;
      isValid = false;
      if (member.isProbePending || member.failure !== undefined) continue;
      member.isProbePending = true;
      this.effects.push({ kind: "confirm", target: member.target });
    }
    return isValid;
  }

  #onDone({ id, target, sentAtMs }: Extract<VolumeInput, { kind: "done" }>): void {
    this.#decrementInFlight(id, target);
    this.#renewReadLease(target, sentAtMs);
    const op = this.#state.ops.get(id);
    if (op === undefined || !op.pendingOn.delete(target)) return;
    if (op.request.kind === "read") {
      if (op.damagedOn.size === 0) this.effects.push({ kind: "answer", id, target });
      else this.effects.push({ kind: "answer", id, target, damaged: op.damagedOn.values() });
      return this.#remove(op);
    }
    op.doneOn.add(target);
    this.#finishIfReplicated(op);
  }

  /**
   * Handles a replica's failure of a request. A read is retried on another replica; any other
   * request waits until the failed replica leaves the map or recovers. A checksum error on a read
   * does not mark the replica as failed, because its other blocks are still valid.
   */
  #onFailed({ id, target, failure }: Extract<VolumeInput, { kind: "failed" }>): void {
    this.#decrementInFlight(id, target);
    const op = this.#state.ops.get(id);
    const wasPending = op?.pendingOn.delete(target) === true;
    if (op?.request.kind === "read" && failure === "damaged") op.damagedOn.add(target);
    else this.#markFailed(target, failure);
    if (op === undefined || !wasPending) return;
    const member = this.#state.members.get(target);
    if (op.request.kind === "read") {
      const isLast = member?.state === "Current" && this.#currentCount === 1;
      return failure === "broken" && isLast
        ? this.#rejectAndRemove(op, "broken")
        : this.#dispatchRead(op);
    }
    if (member !== undefined) {
      op.failedOn.set(target, failure);
      if (member.isKept) this.#failIfRefused(op, member);
    }
    this.#finishIfReplicated(op);
  }

  #decrementInFlight(id: OpId, target: string): void {
    const member = this.#state.members.get(target);
    const isPending = this.#state.ops.get(id)?.pendingOn.has(target) === true;
    if (member !== undefined && isPending) member.inFlightCount -= 1;
  }

  #renewReadLease(target: string, sentAtMs: number): void {
    const member = this.#state.members.get(target);
    if (member === undefined) return;
    member.isProbePending = false;
    member.confirmedAtMs = Math.max(member.confirmedAtMs, sentAtMs);
    this.#retryParked();
  }

  #retryParked(): void {
    for (const id of this.#state.parked.values()) {
      const op = this.#state.ops.get(id);
      if (op === undefined) this.#state.parked.delete(id);
      else if (op.request.kind === "read") this.#dispatchRead(op);
      else if (op.blockedBy.size === 0) this.#start(op);
    }
  }

  get #currentCount(): number {
    let count = 0;
    for (const { state } of this.#state.members.values()) if (state === "Current") count += 1;
    return count;
  }

  get #hasMinCopies(): boolean {
    return this.#currentCount >= this.#state.minCopies;
  }

  /** Marks a replica as failed and, on its first failure, requests its removal from the map. */
  #markFailed(target: string, failure: CopyFailure): void {
    const member = this.#state.members.get(target);
    if (member === undefined) return;
    member.isProbePending = false;
    if (member.failure !== undefined) return;
    member.failure = failure;
    this.effects.push({ kind: "leave-out", target, failure });
  }

  /**
   * Applies a new set of replicas. Requests stop waiting for removed replicas, and reads that were
   * in flight to those replicas are sent elsewhere.
   */
  #onMembers(view: MembersView): void {
    setMembers(this.#state, view, this.#nowMs);
    const { members, ops, unacknowledged } = this.#state;
    if (this.#hasMinCopies) {
      for (const id of unacknowledged.keys()) this.effects.push({ kind: "answer", id });
      unacknowledged.clear();
    } else {
      for (const op of ops.values()) {
        this.#prioritize(op);
        if (!op.isStarted && op.blockedBy.size === 0 && isReadOrLock(op)) this.#start(op);
      }
    }
    for (const op of ops.values()) {
      if (op.request.kind === "read") {
        const removed = op.pendingOn.values().filter((target) => !members.has(target));
        for (const target of removed) op.pendingOn.delete(target);
        if (removed.length > 0) this.#dispatchRead(op);
        continue;
      }
      for (const target of op.pendingOn.values())
        if (!members.has(target)) op.pendingOn.delete(target);
      for (const target of op.failedOn.keys()) {
        if (!members.has(target)) op.failedOn.delete(target);
      }
      this.#finishIfReplicated(op);
    }
    this.#retryParked();
  }

  #onKept(target: string): void {
    const member = this.#state.members.get(target);
    if (member?.failure === undefined) return;
    member.isKept = true;
    for (const op of this.#state.ops.values()) {
      if (op.failedOn.has(target)) this.#failIfRefused(op, member);
    }
    this.#retryParked();
  }

  /**
   * Fails a request that the last current replica refused because of a full or failing disk. The
   * request keeps waiting if the replica is only unreachable, or if the disk is full and the
   * request has no deadline.
   */
  #failIfRefused(op: Op, { target }: Member): void {
    const failure = op.failedOn.get(target);
    if (failure === undefined || failure === "gone") return;
    if (failure === "full" && op.deadlineAtMs === Infinity) return;
    const mayDiverge = op.doneOn.size > 0 || op.pendingOn.size > 0;
    const reported = failure === "full" ? "full" : "broken";
    if (!mayDiverge) return this.#rejectAndRemove(op, reported);
    // Another replica may have applied the write. Keep the range blocked until the refusing replica
    // has applied it too, or has left the map.
    this.#rejectCaller(op, reported);
  }

  /** Marks a recovered replica as healthy and resends the requests that it missed. */
  #onBack(target: string, hasLostWrites: boolean): void {
    const member = this.#state.members.get(target);
    if (member === undefined) return;
    member.failure = undefined;
    member.isKept = false;
    const toResend = this.#state.ops.values().filter(
      // A replica that lost writes must also repeat the unfinished requests that it had completed.
      (op) => op.failedOn.delete(target) || (hasLostWrites && op.doneOn.delete(target)),
    );
    if (hasLostWrites) this.#reportLostWrites();
    for (const op of toResend) if (this.#state.ops.has(op.id)) this.#send(op, member);
    this.#retryParked();
  }

  /**
   * Reports that acknowledged writes may be lost. Fails every pending read and flush, and every
   * write that only awaits its acknowledgement, because their success would hide the loss.
   */
  #reportLostWrites(): void {
    const ops = this.#state.ops.values();
    this.#rejectUnacknowledged("in-doubt");
    for (const op of ops) if (!isExclusive(op)) this.#rejectAndRemove(op, "in-doubt");
    // A flush must report the loss. If none was pending, the next flush fails.
    this.#state.isInDoubt = !ops.some(({ request }) => request.kind === "flush");
  }

  #rejectUnacknowledged(failure: VolumeFailure): void {
    for (const id of this.#state.unacknowledged.keys())
      this.effects.push({ kind: "reject", id, failure });
    this.#state.unacknowledged.clear();
  }

  /**
   * Finishes a write, discard or flush once every replica in the map has completed it. The
   * acknowledgement is deferred while fewer than `minCopies` replicas are current.
   */
  #finishIfReplicated(op: Op): void {
    if (!op.isStarted || op.request.kind === "lock") return;
    if (op.pendingOn.size > 0 || op.failedOn.size > 0) return;
    if (!op.isAnswered && this.#hasMinCopies) this.effects.push({ kind: "answer", id: op.id });
    else if (!op.isAnswered) this.#state.unacknowledged.set(op.id, op);
    op.isAnswered = true;
    this.#remove(op);
  }

  /**
   * Returns an error to the caller but leaves the request unfinished, so its range stays blocked.
   */
  #rejectCaller(op: Op, failure: VolumeFailure): void {
    if (!op.isAnswered) this.effects.push({ kind: "reject", id: op.id, failure });
    op.isAnswered = true;
  }

  #rejectAndRemove(op: Op, failure: VolumeFailure): void {
    this.#rejectCaller(op, failure);
    this.#remove(op);
  }

  /** Removes a finished request and starts the requests that were blocked only by it. */
  #remove(op: Op | undefined): void {
    if (op === undefined || !this.#state.ops.delete(op.id)) return;
    this.#state.parked.delete(op.id);
    for (const target of op.pendingOn.values()) {
      const member = this.#state.members.get(target);
      if (member !== undefined) member.inFlightCount -= 1;
    }
    for (const next of this.#state.ops.values()) {
      if (next.blockedBy.delete(op.id) && next.blockedBy.size === 0 && !next.isStarted)
        this.#start(next);
    }
  }

  #fence(): void {
    this.#state.isFenced = true;
    this.#rejectAll("fenced");
  }

  #abort(): void {
    this.#state.isAborted = true;
    this.#rejectAll("aborted");
  }

  #rejectAll(failure: VolumeFailure): void {
    for (const op of this.#state.ops.values()) this.#rejectCaller(op, failure);
    this.#rejectUnacknowledged(failure);
    this.#state.ops.clear();
    this.#state.parked.clear();
  }

  /**
   * Fails requests whose deadline has passed. A write or discard that was already sent stays
   * unfinished: it may still reach a replica, and must not land on top of a later write.
   */
  #onTick(): void {
    for (const [id, { deadlineAtMs }] of this.#state.unacknowledged) {
      if (this.#nowMs < deadlineAtMs) continue;
      this.#state.unacknowledged.delete(id);
      this.effects.push({ kind: "reject", id, failure: "timeout" });
    }
    for (const op of this.#state.ops.values()) {
      if (op.isAnswered || this.#nowMs < op.deadlineAtMs) continue;
      const isSafeToDrop =
        !op.isStarted || op.request.kind === "read" || op.request.kind === "flush";
      if (isSafeToDrop) this.#rejectAndRemove(op, "timeout");
      else this.#rejectCaller(op, "timeout");
    }
    this.#retryParked();
  }
}
