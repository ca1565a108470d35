import { describe, expect, it } from "@jest/globals";

import { withChain, withLockName } from "#workloads/core/grid/demand/index.ts";

import type { ReleaseLock } from "./object-locks.ts";
import { ObjectLocks } from "./object-locks.ts";

function make(waitingMax?: number) {
  const locks = new ObjectLocks(waitingMax);
  const begun: string[] = [];
  const ends = new Map<string, ReleaseLock>();
  const take = (object: string, name: string) =>
    locks.take(object, (end) => {
      begun.push(name);
      ends.set(name, end);
    });
  return { locks, take, begun, end: (name: string) => ends.get(name)?.() };
}

describe("object locks", () => {
  it("of one object come one after the other, in the order of the calls", () => {
    const { take, begun, end } = make();
    for (const name of ["a", "b", "c"]) take("o", name);
    expect(begun).toEqual(["a"]);
    end("a");
    expect(begun).toEqual(["a", "b"]);
    end("b");
    end("c");
    take("o", "d");
    expect(begun).toEqual(["a", "b", "c", "d"]);
  });

  it("of different objects do not wait for each other", () => {
    const { take, begun } = make();
    take("o", "a");
    take("p", "b");
    expect(begun).toEqual(["a", "b"]);
  });

  it("are given up by who waits no more, and by nobody else", () => {
    const { take, begun, end } = make();
    take("o", "a");
    const giveUp = take("o", "b");
    take("o", "c");
    giveUp?.();
    end("a");
    giveUp?.();
    expect(begun).toEqual(["a", "c"]);
  });

  it("last until what has come back to the object has ended, too", () => {
    const { locks, take, begun, end } = make();
    const given = { headers: {}, token: "1.1@c/o", fn: { concurrency: "Reentrant" } };
    take("o", "a");
    take("o", "b");
    const lock = locks.current("o");
    const headers = lock?.begin(given) ?? {};
    expect(lock?.isOf(headers)).toBe(true);
    expect(lock?.token).toBe("1.1@c/o");
    const back = lock?.enter();
    end("a");
    end("a");
    expect(begun).toEqual(["a"]);
    back?.();
    expect(begun).toEqual(["a", "b"]);
    expect(locks.current("o")?.isOf(headers)).toBe(false);
  });

  it("are refused where too many wait", () => {
    const { take } = make(1);
    take("o", "a");
    expect(take("o", "b")).toBeDefined();
    expect(take("o", "c")).toBeUndefined();
  });

  it("hold no call up that holds another object, unless its chain is the older one", () => {
    const locks = new ObjectLocks();
    const seen: string[] = [];
    const ends = new Map<string, () => void>();
    const take = (name: string, chain: string, isNested: boolean): void => {
      const headers = withChain(isNested ? withLockName({}, "other") : {}, chain);
      const begin = (end: () => void): void => {
        seen.push(name);
        ends.set(name, end);
      };
      locks.take("o", begin, { headers, refuse: () => seen.push(`${name} refused`) });
    };
    take("holder", "5", false);
    take("outer", "3", false);
    take("young", "6", true);
    take("old", "4", true);
    take("oldest", "2", true);
    expect(seen).toEqual(["holder", "young refused"]);
    ends.get("holder")?.();
    expect(seen.slice(2)).toEqual(["old"]);
    ends.get("old")?.();
    ends.get("oldest")?.();
    expect(seen.slice(3)).toEqual(["oldest", "outer"]);
    take("late", "4", true);
    expect(seen.at(-1)).toBe("late refused");
  });
});
