// Tests each rule of the state machine on its own. `npm run sim -- volume` tests combinations of
// thousands of faults.
import { describe, expect, it } from "@jest/globals";

import { READ_LEASE_MS, stepVolume } from "./machine.ts";
import type { MemberView, OpId, VolumeEffect, VolumeInput, VolumeRequest } from "./model.ts";
import { startVolume } from "./state.ts";

const a: MemberView = { target: "a", state: "Current", isLocal: false };
const b: MemberView = { target: "b", state: "Current", isLocal: true };

/** A volume's state machine, with its effects for each input as text, such as `send 1 a`. */
function volume(members: readonly MemberView[] = [a, b], minCopies = 1) {
  const state = startVolume({ members, minCopies }, 0);
  let nowMs = 0;
  const take = (input: VolumeInput): readonly string[] =>
    stepVolume(state, input, nowMs).effects.map(text);
  return {
    take,
    pass: (ms: number) => (nowMs += ms),
    ask: (id: OpId, request: VolumeRequest) =>
      take({ kind: "request", id, request, deadlineAtMs: nowMs + 60_000 }),
    done: (id: OpId, target: string) => take({ kind: "done", id, target, sentAtMs: nowMs }),
    failed: (id: OpId, target: string, failure: "gone" | "full" | "damaged" = "gone") =>
      take({ kind: "failed", id, target, failure }),
  };
}

function text(effect: VolumeEffect): string {
  const { kind, ...rest } = effect;
  return [kind, ...Object.values(rest).flat()].join(" ");
}

const write: VolumeRequest = { kind: "write", offset: 0, lengthBytes: 4096 };
const read: VolumeRequest = { kind: "read", offset: 0, lengthBytes: 4096 };

describe("a write", () => {
  it("is acknowledged when every copy has it", () => {
    const { ask, done } = volume();
    expect(ask(1, write)).toEqual(["send 1 a", "send 1 b"]);
    expect(done(1, "a")).toEqual([]);
    expect(done(1, "b")).toEqual(["answer 1"]);
  });

  it("waits until the map goes on without a copy that failed", () => {
    const { ask, done, failed, take } = volume();
    ask(1, write);
    done(1, "a");
    expect(failed(1, "b")).toEqual(["leave-out b gone"]);
    expect(ask(2, { ...write, offset: 8192 })).toEqual(["send 2 a"]);
    expect(done(2, "a")).toEqual([]);
    expect(take({ kind: "members", members: [a], minCopies: 1 })).toEqual(["answer 1", "answer 2"]);
  });

  it("is made again by a copy that the map keeps, once it is back", () => {
    const { ask, failed, take, done } = volume([a]);
    ask(1, write);
    expect(failed(1, "a")).toEqual(["leave-out a gone"]);
    expect(take({ kind: "kept", target: "a" })).toEqual([]);
    expect(take({ kind: "back", target: "a", hasLostWrites: false })).toEqual(["send 1 a"]);
    expect(done(1, "a")).toEqual(["answer 1"]);
  });

  it("fails at once when the last copy is full", () => {
    const { ask, failed, take } = volume([a]);
    ask(1, write);
    failed(1, "a", "full");
    expect(take({ kind: "kept", target: "a" })).toEqual(["reject 1 full"]);
  });

  it("waits for one that overlaps, and is not held up by others", () => {
    const { ask, done } = volume([a]);
    ask(1, write);
    expect(ask(2, { ...write, offset: 2048 })).toEqual([]);
    expect(ask(3, { ...write, offset: 4096 })).toEqual([]);
    expect(ask(4, { ...write, offset: 8192 })).toEqual(["send 4 a"]);
    expect(done(1, "a")).toEqual(["answer 1", "send 2 a"]);
    expect(done(2, "a")).toEqual(["answer 2", "send 3 a"]);
  });

  it("counts only on enough copies, and lets the work go first that brings them", () => {
    const { ask, done, take } = volume([a, b], 2);
    ask(1, write);
    take({ kind: "lost", target: "b", failure: "gone" });
    take({ kind: "members", members: [a], minCopies: 2 });
    expect(done(1, "a")).toEqual([]);
    expect(ask(2, write)).toEqual([]);
    expect(ask(3, { kind: "lock", offset: 0, lengthBytes: 1 << 20 })).toEqual(["answer 3"]);
    const back = take({ kind: "members", members: [a, b], minCopies: 2 });
    expect(back).toEqual(["answer 1"]);
    expect(take({ kind: "release", id: 3 })).toEqual(["send 2 a", "send 2 b"]);
  });

  it("that waits for enough copies does not hold up the reads of a rebuild", () => {
    const { ask, take } = volume([a, b], 2);
    take({ kind: "members", members: [a], minCopies: 2 });
    expect(ask(1, write)).toEqual([]);
    expect(ask(2, read)).toEqual(["send 2 a"]);
  });

  it("ends in time, and its range stays closed until its copies agree", () => {
    const { ask, pass, take, done } = volume();
    ask(1, write);
    done(1, "a");
    pass(60_000);
    expect(take({ kind: "tick" })).toEqual(["reject 1 timeout"]);
    expect(ask(2, write)).toEqual([]);
    expect(done(1, "b")).toEqual(["send 2 a", "send 2 b"]);
  });
});

describe("a read", () => {
  it("goes to the near copy, and to another when that is damaged", () => {
    const { ask, failed, done } = volume();
    expect(ask(1, read)).toEqual(["send 1 b"]);
    expect(failed(1, "b", "damaged")).toEqual(["send 1 a"]);
    expect(done(1, "a")).toEqual(["answer 1 a b"]);
  });

  it("waits until every other copy has answered lately", () => {
    const { ask, pass, take } = volume();
    pass(READ_LEASE_MS);
    expect(ask(1, read)).toEqual(["confirm a"]);
    expect(take({ kind: "confirmed", target: "a", sentAtMs: READ_LEASE_MS })).toEqual(["send 1 b"]);
  });

  it("never goes to a copy that is being filled", () => {
    const { ask, failed } = volume([a, { ...b, state: "Syncing" }]);
    expect(ask(1, read)).toEqual(["send 1 a"]);
    expect(failed(1, "a", "damaged")).toEqual(["reject 1 damaged"]);
  });
});

describe("after the last copy has lost writes", () => {
  it("every flush and read under way fails, also one that the copy has not failed", () => {
    const { ask, failed, take } = volume([a]);
    ask(1, { kind: "flush" });
    ask(2, { kind: "flush" });
    ask(3, read);
    failed(1, "a");
    expect(take({ kind: "back", target: "a", hasLostWrites: true })).toEqual([
      "reject 1 in-doubt",
      "reject 2 in-doubt",
      "reject 3 in-doubt",
    ]);
  });

  it("a write that it made and that is not acknowledged is made again", () => {
    const { ask, done, take } = volume([a, { ...b, state: "Syncing" }]);
    ask(1, write);
    done(1, "a");
    expect(take({ kind: "back", target: "a", hasLostWrites: true })).toEqual(["send 1 a"]);
    expect(done(1, "b")).toEqual([]);
  });

  it("a write that waits for more current copies fails", () => {
    const { ask, done, take } = volume([a, b], 2);
    ask(1, write);
    done(1, "a");
    take({ kind: "members", members: [a], minCopies: 2 });
    expect(take({ kind: "back", target: "a", hasLostWrites: true })).toEqual(["reject 1 in-doubt"]);
  });
});

it("a read fails when the disk of the last copy fails it", () => {
  const { ask, take } = volume([a]);
  ask(1, read);
  expect(take({ kind: "failed", id: 1, target: "a", failure: "broken" })).toEqual([
    "leave-out a broken",
    "reject 1 broken",
  ]);
});

describe("a flush", () => {
  it("fails once when the last copy has lost writes", () => {
    const { ask, take, done } = volume([a]);
    take({ kind: "lost", target: "a", failure: "gone" });
    take({ kind: "kept", target: "a" });
    take({ kind: "back", target: "a", hasLostWrites: true });
    expect(ask(1, { kind: "flush" })).toEqual(["reject 1 in-doubt"]);
    expect(ask(2, { kind: "flush" })).toEqual(["send 2 a"]);
    expect(done(2, "a")).toEqual(["answer 2"]);
  });

  it("that is under way then is the one that fails", () => {
    const { ask, take, failed } = volume([a]);
    ask(1, { kind: "flush" });
    failed(1, "a");
    take({ kind: "kept", target: "a" });
    const back = take({ kind: "back", target: "a", hasLostWrites: true });
    expect(back).toEqual(["reject 1 in-doubt"]);
    expect(ask(2, { kind: "flush" })).toEqual(["send 2 a"]);
  });
});

it("a lock is alone on its range", () => {
  const { ask, done, take } = volume([a]);
  ask(1, write);
  expect(ask(2, { kind: "lock", offset: 0, lengthBytes: 1 << 20 })).toEqual([]);
  expect(ask(3, read)).toEqual([]);
  expect(done(1, "a")).toEqual(["answer 1", "answer 2"]);
  expect(take({ kind: "release", id: 2 })).toEqual(["send 3 a"]);
});

it("a client that lost the volume gets no answer but that", () => {
  const { ask, take } = volume();
  ask(1, write);
  expect(take({ kind: "fenced" })).toEqual(["reject 1 fenced"]);
  expect(ask(2, read)).toEqual(["reject 2 fenced"]);
});
