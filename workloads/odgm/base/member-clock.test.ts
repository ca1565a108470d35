import { describe, expect, it } from "@jest/globals";

import { MemberClock } from "./member-clock.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const EPOCH_MS = 1_800_000_000_000;

/** Members whose system clocks are ahead by `errorsMs`. */
class Members {
  readonly errorsMs: number[];
  readonly clocks: MemberClock[];
  suspendedMs = 0;
  atMs = 0;

  constructor(...errorsMs: number[]) {
    this.errorsMs = errorsMs;
    this.clocks = errorsMs.map((_, at) => this.start(at));
  }

  start(at: number): MemberClock {
    const clock = new MemberClock({
      nowMs: () => EPOCH_MS + this.atMs + this.suspendedMs + (this.errorsMs[at] ?? 0),
      bootMs: () => this.atMs + this.suspendedMs,
      monotonicMs: () => this.atMs,
    });
    clock.guard();
    return clock;
  }

  /** Rounds in which each member asks all others. */
  rounds(count: number, roundMs = 2_000): void {
    for (let round = 0; round < count; round += 1) {
      this.atMs += roundMs;
      for (const clock of this.clocks) this.#askPeers(clock);
    }
  }

  #askPeers(clock: MemberClock): void {
    clock.nowMs();
    for (const [at, peer] of this.clocks.entries()) {
      if (peer !== clock) clock.sample(`m${at}`, peer.reading(), this.atMs);
    }
  }

  /** Tells every member the time of an API server whose clock is ahead by `errorMs`. */
  witness(errorMs: number, members = this.clocks.length): void {
    for (const clock of this.clocks) clock.witness(EPOCH_MS + this.atMs + errorMs, members);
  }

  /** How far each member's time is ahead of the true time. */
  get aheadMs(): readonly number[] {
    return this.clocks.map((clock) => clock.nowMs() - EPOCH_MS - this.atMs - this.suspendedMs);
  }

  get skewsMs(): readonly number[] {
    return this.clocks.map((clock) => clock.skewMs);
  }
}

describe.each([DAY_MS, -DAY_MS])("a system clock that is %d ms ahead", (errorMs) => {
  it.each([
    { count: 1, stepping: 1 },
    { count: 2, stepping: 1 },
    { count: 3, stepping: 1 },
    { count: 3, stepping: 3 },
  ])("is ignored and reported when $stepping of $count step", ({ count, stepping }) => {
    const zeros = Array<number>(count).fill(0);
    const members = new Members(...zeros);
    members.rounds(2);
    members.errorsMs.fill(errorMs, 0, stepping);
    members.rounds(23, HOUR_MS);
    expect(members.aheadMs).toEqual(zeros);
    expect(members.skewsMs).toEqual(members.errorsMs);
    members.errorsMs.fill(0);
    members.rounds(2);
    expect([members.aheadMs, members.skewsMs]).toEqual([zeros, zeros]);
  });

  it("is outvoted from the start, for as long as it lasts", () => {
    const members = new Members(errorMs, 0, 0);
    members.rounds(1);
    expect(members.aheadMs).toEqual([0, 0, 0]);
    members.rounds(100, HOUR_MS);
    expect(members.aheadMs).toEqual([0, 0, 0]);
    expect(members.skewsMs).toEqual([errorMs, 0, 0]);
  });

  it("yields to the only peer when its member restarts", () => {
    const members = new Members(0, 0);
    members.rounds(2);
    members.errorsMs[0] = errorMs;
    members.clocks[0] = members.start(0);
    members.rounds(5);
    expect(members.aheadMs).toEqual([0, 0]);
  });

  it("yields to the only peer when it has also stepped since the start", () => {
    const members = new Members(0, 0);
    members.rounds(2);
    members.errorsMs[0] = errorMs;
    members.clocks[0] = members.start(0);
    members.errorsMs[0] = 2 * errorMs;
    members.rounds(1);
    expect(members.aheadMs).toEqual([0, 0]);
  });

  it("stays overruled while both members restart in turn", () => {
    const members = new Members(0, 0);
    members.rounds(2);
    members.errorsMs[0] = errorMs;
    for (const at of [0, 1, 0]) {
      members.clocks[at] = members.start(at);
      members.rounds(5);
      expect([at, members.aheadMs]).toEqual([at, [0, 0]]);
    }
  });

  it("is corrected at once if a peer confirms the correction", () => {
    const members = new Members(errorMs, errorMs, 0);
    members.rounds(2);
    members.errorsMs.fill(0);
    members.rounds(3);
    expect(members.aheadMs).toEqual([0, 0, 0]);
    expect(members.skewsMs).toEqual([0, 0, 0]);
  });
});

it("takes the earlier time of two new members, and both report the skew", () => {
  const members = new Members(DAY_MS, 0);
  members.rounds(1);
  expect(members.clocks.map((clock) => clock.isUndecided)).toEqual([true, true]);
  members.rounds(2);
  expect(members.aheadMs).toEqual([0, 0]);
  expect(members.skewsMs).toEqual([DAY_MS, -DAY_MS]);
  expect(members.clocks.map((clock) => clock.isGuessed)).toEqual([true, true]);
});

it.each([
  { roundsBefore: 0, stepMs: 2 * DAY_MS },
  { roundsBefore: 1, stepMs: 2 * DAY_MS },
  { roundsBefore: 1, stepMs: -DAY_MS },
])("does not trust an unconfirmed start time because of a step: %j", ({ roundsBefore, stepMs }) => {
  const members = new Members(DAY_MS, 0);
  members.rounds(roundsBefore, 250);
  members.errorsMs[0] = stepMs;
  members.rounds(1, 250);
  expect(members.clocks[0]?.isUndecided).toBe(true);
  members.rounds(2);
  expect([members.aheadMs, members.clocks[0]?.isUndecided]).toEqual([[0, 0], false]);
});

it("keeps an unconfirmed start time after a step, without waiting, if a peer has it too", () => {
  const members = new Members(0, 0);
  members.errorsMs[0] = -DAY_MS;
  members.rounds(1, 250);
  expect([members.aheadMs, members.clocks[0]?.isUndecided]).toEqual([[0, 0], false]);
});

it("catches up after a step although its unconfirmed start time is the earliest", () => {
  const members = new Members(-60_000, 0);
  members.errorsMs[0] = 60_000;
  members.rounds((3 * HOUR_MS) / 2_000);
  expect(members.aheadMs).toEqual([0, 0]);
});

it("still gives its reading after a suspension during which it was overruled", () => {
  const members = new Members(-DAY_MS, 0);
  members.rounds(5);
  members.suspendedMs = 60_000;
  members.rounds(5);
  members.errorsMs[0] = DAY_MS;
  members.clocks[0] = members.start(0);
  members.rounds(5);
  expect(members.aheadMs).toEqual([0, 0]);
});

it("does not take a confirmed time that neither system clock supports", () => {
  const members = new Members(0);
  const trueMs = EPOCH_MS + members.atMs;
  const reading = { wallMs: trueMs + HOUR_MS, confirmedMs: trueMs + DAY_MS };
  members.clocks[0]?.sample("m1", reading, members.atMs);
  expect([members.aheadMs, members.clocks[0]?.isUndecided]).toEqual([[0], true]);
});

it("catches up with a lasting step without a jump when it is alone", () => {
  const members = new Members(-HOUR_MS);
  members.errorsMs[0] = 0;
  members.rounds(25, HOUR_MS);
  expect(members.aheadMs).toEqual([-HOUR_MS]);
  members.rounds(1, HOUR_MS);
  expect(members.aheadMs).toEqual([-0.9 * HOUR_MS]);
  members.rounds(9, HOUR_MS);
  expect([members.aheadMs, members.skewsMs]).toEqual([[0], [0]]);
});

it.each([1, 5])("follows a laptop with %d members that wakes, but no later step", (count) => {
  const zeros = Array<number>(count).fill(0);
  const members = new Members(...zeros);
  members.rounds(2);
  members.atMs += 100;
  members.suspendedMs = 8 * HOUR_MS;
  members.clocks[0]?.sample("m1", members.clocks[1]?.reading(), members.atMs);
  expect([members.aheadMs, members.skewsMs]).toEqual([zeros, zeros]);
  members.errorsMs.fill(DAY_MS);
  members.rounds(2);
  expect(members.aheadMs).toEqual(zeros);
});

describe.each([8 * HOUR_MS, -8 * HOUR_MS])("a step by %d ms", (stepMs) => {
  it.each([
    { count: 1, stepping: 1, server: "steps", follows: true },
    { count: 3, stepping: 3, server: "steps", follows: true },
    { count: 3, stepping: 2, server: "steps", follows: true },
    { count: 5, stepping: 3, server: "steps", follows: true },
    { count: 1, stepping: 1, server: "stays", follows: false },
    { count: 3, stepping: 3, server: "stays", follows: false },
    { count: 3, stepping: 1, server: "steps", follows: false },
    { count: 2, stepping: 1, server: "steps", follows: false },
    { count: 2, stepping: 2, unreachable: 3, server: "steps", follows: false },
  ])("of $stepping of $count, while the API server $server: follows $follows", (row) => {
    const { count, stepping, unreachable = 0, server, follows } = row;
    const members = new Members(...Array<number>(count).fill(0));
    members.rounds(2);
    members.errorsMs.fill(stepMs, 0, stepping);
    for (let round = 0; round < 3; round += 1) {
      members.rounds(1);
      members.witness(server === "steps" ? stepMs : 0, count + unreachable);
      expect(members.aheadMs[0]).toBe(follows ? stepMs : 0);
    }
    expect(members.aheadMs).toEqual(members.clocks.map(() => (follows ? stepMs : 0)));
    expect(members.skewsMs[0]).toBe(follows ? 0 : stepMs);
  });
});

it("follows every step unless it is guarded", () => {
  let wallMs = EPOCH_MS;
  const clock = new MemberClock({ nowMs: () => wallMs, monotonicMs: () => 0 });
  wallMs += DAY_MS;
  expect([clock.nowMs(), clock.skewMs]).toEqual([wallMs, 0]);
});
