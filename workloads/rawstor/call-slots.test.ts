import { expect, it } from "@jest/globals";

import { CallSlots, type Receiver } from "./call-slots.ts";

const newReceiver = (): Receiver => ({ complete: () => undefined });

it("pairs every id with its own call while slow calls stay and the slots grow", () => {
  const slots = new CallSlots();
  const slow = new Map<number, Receiver>();
  for (let turn = 0; turn < 3000; turn += 1) {
    const receiver = newReceiver();
    const cid = slots.occupy("write", Infinity, receiver);
    if (turn % 16 === 0) slow.set(cid, receiver);
    else expect(slots.vacate(cid)).toBe(receiver);
  }
  expect(slow.size).toBe(188);
  for (const [cid, receiver] of slow) expect(slots.vacate(cid)).toBe(receiver);
  expect(slots.vacateAll()).toEqual([]);
});

it("does not take a repeated answer for that of the next call in the same slot", () => {
  const slots = new CallSlots();
  const answered = slots.occupy("read", Infinity, newReceiver());
  slots.vacate(answered);
  for (let turn = 0; turn < 100; turn += 1) {
    const cid = slots.occupy("read", Infinity, newReceiver());
    expect([slots.commandOf(answered), slots.commandOf(cid)]).toEqual([undefined, "read"]);
    slots.vacate(cid);
  }
});

it("reports only unanswered calls as overdue", () => {
  const slots = new CallSlots();
  const early = slots.occupy("read", 10, newReceiver());
  slots.occupy("flush", 20, newReceiver());
  slots.vacate(early);
  expect([slots.overdueAt(19), slots.overdueAt(20)]).toEqual([undefined, "flush"]);
});
