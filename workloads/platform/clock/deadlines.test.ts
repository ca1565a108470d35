import { afterEach, beforeEach, describe, expect, it, jest } from "@jest/globals";

import { Deadlines, Timed } from "./deadlines.ts";

class Call extends Timed {
  readonly endsAtMs: number;
  readonly expire: () => void;

  constructor(ms: number, expire: () => void) {
    super();
    this.endsAtMs = performance.now() + ms;
    this.expire = expire;
  }
}

let deadlines: Deadlines;
let ended: string[];

beforeEach(() => {
  jest.useFakeTimers();
  deadlines = new Deadlines();
  ended = [];
});

afterEach(() => {
  jest.useRealTimers();
});

function within(ms: number, name: string): Timed {
  const item = new Call(ms, () => ended.push(name));
  deadlines.add(item);
  return item;
}

describe("deadlines", () => {
  it("end what is there at its time, once, and never before", () => {
    within(100, "later");
    within(35, "soon");
    jest.advanceTimersByTime(34);
    expect(ended).toEqual([]);
    jest.advanceTimersByTime(16);
    expect(ended).toEqual(["soon"]);
    jest.advanceTimersByTime(1_000);
    expect(ended).toEqual(["soon", "later"]);
  });

  it("may be past, or further away than a turn of the wheel", () => {
    within(-5_000, "past");
    for (const seconds of [9, 11, 30]) within(seconds * 1_000, `${seconds} s`);
    jest.advanceTimersByTime(10);
    expect(ended).toEqual(["past"]);
    jest.advanceTimersByTime(29_980);
    expect(ended).toEqual(["past", "9 s", "11 s"]);
    jest.advanceTimersByTime(20);
    expect(ended.at(-1)).toBe("30 s");
  });

  it("end all that is late after a stall, however long", () => {
    for (const ms of [20, 5_000, 50_000]) within(ms, `${ms} ms`);
    const now = jest.spyOn(performance, "now").mockReturnValue(performance.now() + 40_000);
    jest.advanceTimersByTime(20);
    now.mockRestore();
    expect(ended.toSorted()).toEqual(["20 ms", "5000 ms"]);
  });

  it("leave alone what is over before", () => {
    const item = within(50, "call");
    jest.advanceTimersByTime(49);
    deadlines.delete(item);
    jest.advanceTimersByTime(1_000);
    expect(ended).toEqual([]);
  });

  it("leave alone what is over by the end of another", () => {
    const [first, second] = [within(50, "first"), within(50, "second")];
    within(50, "third");
    within(80, "last");
    deadlines.delete(second);
    deadlines.add(new Call(50, () => deadlines.delete(first)));
    jest.advanceTimersByTime(60);
    expect(ended).toEqual(["third"]);
    jest.advanceTimersByTime(60);
    expect(ended).toEqual(["third", "last"]);
  });

  it("take what is added while others end", () => {
    deadlines.add(new Call(0, () => within(50, "next try")));
    jest.advanceTimersByTime(100);
    expect(ended).toEqual(["next try"]);
  });

  it("wake the process only for steps with an item", () => {
    const timers = jest.spyOn(globalThis, "setTimeout");
    for (const ms of [2_000, 5_000]) within(ms, `${ms} ms`);
    jest.advanceTimersByTime(6_000);
    expect([ended, timers.mock.calls.length]).toEqual([["2000 ms", "5000 ms"], 2]);
    timers.mockRestore();
  });

  it("keep the process alive only while a deadline is pending", () => {
    const timers = jest.spyOn(globalThis, "setTimeout");
    deadlines.delete(within(50, "call"));
    const timer = timers.mock.results[0]?.value as NodeJS.Timeout;
    timers.mockRestore();
    expect(timer.hasRef()).toBe(false);
    within(500, "later");
    expect(timer.hasRef()).toBe(true);
    within(20, "another");
    jest.advanceTimersByTime(30);
    expect(ended).toEqual(["another"]);
  });
});
