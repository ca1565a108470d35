// The unanswered calls of one connection, in slots that are reused. The low bits of a call's id
// select its slot, so an answer is paired without a search. Ids still count upwards, so that a
// repeated answer is not mistaken for that of a later call.
import { assert } from "#api/base/index.ts";
import type { VolumeCommand, VolumeResponse } from "#workloads/core/rawstor/ost/index.ts";

/** Gets the outcome of a call: an error, or the response and its payload. */
export interface Receiver {
  complete(error: Error | undefined, payload: Uint8Array, response?: VolumeResponse): void;
}

interface Slot {
  cid: number;
  command: VolumeCommand;
  deadlineAtMs: number;
  /** The receiver; undefined while the slot is vacant, when the other fields have no meaning. */
  receiver: Receiver | undefined;
}

const INITIAL_SLOTS = 16;
/** Ids wrap around here, and so stay small integers for V8. */
const CID_MASK = 2 ** 30 - 1;

/** Doubles its slots when half of them are occupied. */
export class CallSlots {
  #slots = vacantSlots(INITIAL_SLOTS);
  #occupiedCount = 0;
  #nextCid = 0;

  /** Registers a call and returns its id. */
  occupy(command: VolumeCommand, deadlineAtMs: number, receiver: Receiver): number {
    if (this.#occupiedCount * 2 >= this.#slots.length) this.#grow();
    let cid = this.#nextCid;
    while (this.#slotOf(cid).receiver !== undefined) cid = (cid + 1) & CID_MASK;
    this.#nextCid = (cid + 1) & CID_MASK;
    const slot = this.#slotOf(cid);
    slot.cid = cid;
    slot.command = command;
    slot.deadlineAtMs = deadlineAtMs;
    slot.receiver = receiver;
    this.#occupiedCount += 1;
    return cid;
  }

  /** Returns the command of the unanswered call with this id, or undefined if there is none. */
  commandOf(cid: number): VolumeCommand | undefined {
    const slot = this.#slotOf(cid);
    return slot.receiver !== undefined && slot.cid === cid ? slot.command : undefined;
  }

  /** Ends an unanswered call and returns its receiver. */
  vacate(cid: number): Receiver {
    const slot = this.#slotOf(cid);
    const { receiver } = slot;
    assert(receiver !== undefined && slot.cid === cid, "only an unanswered call is ended");
    slot.receiver = undefined;
    this.#occupiedCount -= 1;
    return receiver;
  }

  /** Ends all calls and returns their receivers. */
  vacateAll(): readonly Receiver[] {
    return this.#occupied.map(({ cid }) => this.vacate(cid));
  }

  /** The command of a call whose deadline has passed, if there is one. */
  overdueAt(nowMs: number): VolumeCommand | undefined {
    if (this.#occupiedCount === 0) return undefined;
    return this.#occupied.find(({ deadlineAtMs }) => deadlineAtMs <= nowMs)?.command;
  }

  get #occupied(): readonly Slot[] {
    return this.#slots.filter(({ receiver }) => receiver !== undefined);
  }

  #slotOf(cid: number): Slot {
    const slot = this.#slots[cid & (this.#slots.length - 1)];
    assert(slot !== undefined, "the number of slots is a power of two");
    return slot;
  }

  /**
   * Doubles the slots. Ids that differ in their low bits still differ when one more bit is used, so
   * no two calls collide.
   */
  #grow(): void {
    const occupied = this.#occupied;
    this.#slots = vacantSlots(this.#slots.length * 2);
    for (const slot of occupied) this.#slots[slot.cid & (this.#slots.length - 1)] = slot;
  }
}

function vacantSlots(count: number): Slot[] {
  return Array.from({ length: count }, () => {
    return { cid: 0, command: "read", deadlineAtMs: Infinity, receiver: undefined };
  });
}
