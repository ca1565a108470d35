// The client of a volume with copies on several targets, without I/O. What it guarantees:
//
// - A change is acknowledged when every copy of the current map has it, and there are as many
//   current ones as the volume's policy wants at least. A copy that does not do its part is left
//   out of the map first.
// - Requests that overlap a change wait for it, so that copies never apply two in different orders.
// - A copy is read only while every other current one has answered lately: another client that
//   takes the volume over waits as long before it goes on without a copy that it cannot reach.
//
// Targets, the map service and time are the shell's (workloads/rawstor/volume).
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
import type { Member, Op, VolumeState } from "./state.ts";
import { setMembers } from "./state.ts";

/**
 * So long after a question that was answered, another client cannot have gone on without the copies
 * that this one reads. One that takes over waits {@link TAKEOVER_MS}.
 */
export const READ_LEASE_MS = 6_000;
/** {@link READ_LEASE_MS} and what clocks may drift meanwhile. */
export const TAKEOVER_MS = 7_000;

/** Takes one input and says what follows, in order. `state` is changed in place. */
export function stepVolume(
  state: VolumeState,
  input: VolumeInput,
  nowMs: number,
): { readonly state: VolumeState; readonly effects: readonly VolumeEffect[] } {
  const step = new Step(state, nowMs);
  step.take(input);
  return { state, effects: step.effects };
}

function isChange({ request }: Op): boolean {
  return request.kind === "write" || request.kind === "discard" || request.kind === "lock";
}

function overlaps(a: VolumeRequest, b: VolumeRequest): boolean {
  if (a.kind === "flush" || b.kind === "flush") return false;
  return a.offset < b.offset + b.lengthBytes && b.offset < a.offset + a.lengthBytes;
}

class Step {
  readonly effects: VolumeEffect[] = [];
  readonly #state: VolumeState;
  readonly #nowMs: number;

  constructor(state: VolumeState, nowMs: number) {
    this.#state = state;
    this.#nowMs = nowMs;
  }

  take(input: VolumeInput): void {
    switch (input.kind) {
      case "request":
        return this.#request(input);
      case "release":
        return this.#remove(this.#state.ops.get(input.id));
      case "done":
        return this.#done(input);
      case "failed":
        return this.#failed(input);
      case "confirmed":
        return this.#confirmed(input.target, input.sentAtMs);
      case "lost":
        return this.#lose(input.target, input.failure);
      case "members":
        return this.#setMembers(input);
      case "kept":
        return this.#keep(input.target);
      case "back":
        return this.#back(input.target, input.hasLost);
      case "fenced":
        return this.#fence();
      case "abort":
        return this.#abort();
      case "tick":
        return this.#tick();
      default:
        assertNever(input);
    }
  }

  #request({ id, request, deadlineAtMs }: Extract<VolumeInput, { kind: "request" }>): void {
    const { isFenced, isAborted } = this.#state;
    if (isFenced || isAborted) {
      this.effects.push({ kind: "reject", id, failure: isFenced ? "fenced" : "aborted" });
      return;
    }
    const before = [...this.#state.ops.values()].filter(
      (op) => (isChange(op) || request.kind === "lock") && overlaps(op.request, request),
    );
    const op: Op = {
      id,
      request,
      deadlineAtMs,
      after: new Set(before.map((one) => one.id)),
      hasBegun: false,
      isAnswered: false,
      asked: new Set(),
      lacking: new Map(),
      did: new Set(),
      damaged: new Set(),
    };
    this.#state.ops.set(id, op);
    if (!this.#isEnough) this.#letPass(op);
    if (op.after.size === 0) this.#begin(op);
  }

  /** A lock goes before changes that wait for more copies: it is taken to bring them. */
  #letPass(lock: Op): void {
    if (lock.request.kind !== "lock" || lock.hasBegun) return;
    for (const id of lock.after) {
      const op = this.#state.ops.get(id);
      if (op === undefined || op.hasBegun || op.request.kind === "lock") continue;
      lock.after.delete(id);
      op.after.add(lock.id);
    }
  }

  #begin(op: Op): void {
    const isPlain = op.request.kind === "read" || op.request.kind === "lock";
    if (!isPlain && !this.#isEnough) {
      this.#state.parked.add(op.id);
      return;
    }
    this.#state.parked.delete(op.id);
    op.hasBegun = true;
    if (op.request.kind === "read") return this.#read(op);
    if (op.request.kind === "lock") {
      this.effects.push({ kind: "answer", id: op.id });
      op.isAnswered = true;
      return;
    }
    if (op.request.kind === "flush" && this.#state.isInDoubt) {
      this.#state.isInDoubt = false;
      return this.#reject(op, "in-doubt");
    }
    for (const member of this.#state.members.values()) {
      if (member.failure === undefined) this.#send(op, member);
      else op.lacking.set(member.target, member.failure);
    }
    this.#settle(op);
  }

  #send(op: Op, member: Member): void {
    op.asked.add(member.target);
    member.load += 1;
    this.effects.push({ kind: "send", id: op.id, target: member.target });
  }

  /** Sends a read to the best copy, or parks it until one may be read. */
  #read(op: Op): void {
    const current = [...this.#state.members.values()].filter(({ state }) => state === "Current");
    const open = current.filter(({ target }) => !op.damaged.has(target));
    if (open.length === 0 && current.length > 0) return this.#reject(op, "damaged");
    const well = open.filter(({ failure }) => failure === undefined);
    // A copy that the map keeps has every acknowledged write, but is asked only if none is well.
    const usable = well.length > 0 ? well : open.filter((one) => one.isKept);
    const [best] = usable.sort(
      (a, b) =>
        Number(b.isNear) - Number(a.isNear) || a.load - b.load || (a.target < b.target ? -1 : 1),
    );
    if (best !== undefined && this.#mayRead(best, current)) {
      this.#state.parked.delete(op.id);
      this.#send(op, best);
      return;
    }
    this.#state.parked.add(op.id);
  }

  #mayRead(best: Member, current: readonly Member[]): boolean {
    const silent = current.filter(
      (one) => one !== best && this.#nowMs >= one.confirmedAtMs + READ_LEASE_MS,
    );
    for (const member of silent) {
      if (member.isAskedToConfirm || member.failure !== undefined) continue;
      member.isAskedToConfirm = true;
      this.effects.push({ kind: "confirm", target: member.target });
    }
    return silent.length === 0;
  }

  #done({ id, target, sentAtMs }: Extract<VolumeInput, { kind: "done" }>): void {
    this.#answered(id, target);
    this.#confirmed(target, sentAtMs);
    const op = this.#state.ops.get(id);
    if (op === undefined || !op.asked.delete(target)) return;
    if (op.request.kind === "read") {
      const damaged = [...op.damaged];
      this.effects.push({ kind: "answer", id, target, ...(damaged.length > 0 ? { damaged } : {}) });
      return this.#remove(op);
    }
    op.did.add(target);
    this.#settle(op);
  }

  #failed({ id, target, failure }: Extract<VolumeInput, { kind: "failed" }>): void {
    this.#answered(id, target);
    const op = this.#state.ops.get(id);
    const isAsked = op?.asked.delete(target) === true;
    if (op?.request.kind === "read" && failure === "damaged") op.damaged.add(target);
    else this.#lose(target, failure);
    if (op === undefined || !isAsked) return;
    const member = this.#state.members.get(target);
    if (op.request.kind === "read") {
      const isLast = member?.state === "Current" && this.#currentCount === 1;
      return failure === "broken" && isLast ? this.#reject(op, "broken") : this.#read(op);
    }
    if (member !== undefined) {
      op.lacking.set(target, failure);
      if (member.isKept) this.#giveUp(op, member);
    }
    this.#settle(op);
  }

  #answered(id: OpId, target: string): void {
    const member = this.#state.members.get(target);
    const isOpen = this.#state.ops.get(id)?.asked.has(target) === true;
    if (member !== undefined && isOpen) member.load -= 1;
  }

  #confirmed(target: string, sentAtMs: number): void {
    const member = this.#state.members.get(target);
    if (member === undefined) return;
    member.isAskedToConfirm = false;
    member.confirmedAtMs = Math.max(member.confirmedAtMs, sentAtMs);
    this.#takeUp();
  }

  /** Looks again at what is parked. */
  #takeUp(): void {
    for (const id of [...this.#state.parked]) {
      const op = this.#state.ops.get(id);
      if (op === undefined) this.#state.parked.delete(id);
      else if (op.request.kind === "read") this.#read(op);
      else if (op.after.size === 0) this.#begin(op);
    }
  }

  get #currentCount(): number {
    let count = 0;
    for (const { state } of this.#state.members.values()) if (state === "Current") count += 1;
    return count;
  }

  get #isEnough(): boolean {
    return this.#currentCount >= this.#state.minCopies;
  }

  /** The copy lacks something, or will: the map has to go on without it. */
  #lose(target: string, failure: CopyFailure): void {
    const member = this.#state.members.get(target);
    if (member === undefined) return;
    member.isAskedToConfirm = false;
    if (member.failure !== undefined) return;
    member.failure = failure;
    this.effects.push({ kind: "leave-out", target, failure });
  }

  #setMembers(view: MembersView): void {
    setMembers(this.#state, view, this.#nowMs);
    const { members, ops, held } = this.#state;
    if (this.#isEnough) {
      for (const id of held.keys()) this.effects.push({ kind: "answer", id });
      held.clear();
    } else {
      for (const op of [...ops.values()]) {
        this.#letPass(op);
        if (!op.hasBegun && op.after.size === 0 && op.request.kind === "lock") this.#begin(op);
      }
    }
    for (const op of [...ops.values()]) {
      if (op.request.kind === "read") {
        const left = [...op.asked].filter((target) => !members.has(target));
        for (const target of left) op.asked.delete(target);
        if (left.length > 0) this.#read(op);
        continue;
      }
      for (const target of [...op.asked]) if (!members.has(target)) op.asked.delete(target);
      for (const target of [...op.lacking.keys()]) {
        if (!members.has(target)) op.lacking.delete(target);
      }
      this.#settle(op);
    }
    this.#takeUp();
  }

  #keep(target: string): void {
    const member = this.#state.members.get(target);
    if (member?.failure === undefined) return;
    member.isKept = true;
    for (const op of [...this.#state.ops.values()]) {
      if (op.lacking.has(target)) this.#giveUp(op, member);
    }
    this.#takeUp();
  }

  /** Fails a request that the last copy refused. Without a time limit it waits for free space. */
  #giveUp(op: Op, { target }: Member): void {
    const failure = op.lacking.get(target);
    if (failure === undefined || failure === "gone") return;
    if (failure === "full" && op.deadlineAtMs === Infinity) return;
    const isUneven = op.did.size > 0 || op.asked.size > 0;
    const told = failure === "full" ? "full" : "broken";
    if (!isUneven) return this.#reject(op, told);
    // The range stays locked: copies differ there until the copy is back or out.
    this.#tell(op, told);
  }

  #back(target: string, hasLost: boolean): void {
    const member = this.#state.members.get(target);
    if (member === undefined) return;
    member.failure = undefined;
    member.isKept = false;
    const waiting = [...this.#state.ops.values()].filter(
      // A change that is not acknowledged yet may be among the lost ones.
      (op) => op.lacking.delete(target) || (hasLost && op.did.delete(target)),
    );
    if (hasLost) this.#reportLoss();
    for (const op of waiting) if (this.#state.ops.has(op.id)) this.#send(op, member);
    this.#takeUp();
  }

  /** Fails every open request whose success would hide that acknowledged writes are gone. */
  #reportLoss(): void {
    const ops = [...this.#state.ops.values()];
    this.#rejectHeld("in-doubt");
    for (const op of ops) if (!isChange(op)) this.#reject(op, "in-doubt");
    // If no flush is under way, the next one fails.
    this.#state.isInDoubt = !ops.some(({ request }) => request.kind === "flush");
  }

  #rejectHeld(failure: VolumeFailure): void {
    for (const id of this.#state.held.keys()) this.effects.push({ kind: "reject", id, failure });
    this.#state.held.clear();
  }

  #settle(op: Op): void {
    if (!op.hasBegun || op.request.kind === "lock") return;
    if (op.asked.size > 0 || op.lacking.size > 0) return;
    if (!op.isAnswered && this.#isEnough) this.effects.push({ kind: "answer", id: op.id });
    else if (!op.isAnswered) this.#state.held.set(op.id, op);
    op.isAnswered = true;
    this.#remove(op);
  }

  #tell(op: Op, failure: VolumeFailure): void {
    if (!op.isAnswered) this.effects.push({ kind: "reject", id: op.id, failure });
    op.isAnswered = true;
  }

  #reject(op: Op, failure: VolumeFailure): void {
    this.#tell(op, failure);
    this.#remove(op);
  }

  /** The request is over everywhere; what waited for it begins. */
  #remove(op: Op | undefined): void {
    if (op === undefined || !this.#state.ops.delete(op.id)) return;
    this.#state.parked.delete(op.id);
    for (const target of op.asked) {
      const member = this.#state.members.get(target);
      if (member !== undefined) member.load -= 1;
    }
    for (const next of [...this.#state.ops.values()]) {
      if (next.after.delete(op.id) && next.after.size === 0 && !next.hasBegun) this.#begin(next);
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
    for (const op of this.#state.ops.values()) this.#tell(op, failure);
    this.#rejectHeld(failure);
    this.#state.ops.clear();
    this.#state.parked.clear();
  }

  #tick(): void {
    for (const [id, { deadlineAtMs }] of this.#state.held) {
      if (this.#nowMs < deadlineAtMs) continue;
      this.#state.held.delete(id);
      this.effects.push({ kind: "reject", id, failure: "timeout" });
    }
    for (const op of [...this.#state.ops.values()]) {
      if (op.isAnswered || this.#nowMs < op.deadlineAtMs) continue;
      const isHarmless = !op.hasBegun || op.request.kind === "read" || op.request.kind === "flush";
      if (isHarmless) this.#reject(op, "timeout");
      else this.#tell(op, "timeout");
    }
    this.#takeUp();
  }
}
