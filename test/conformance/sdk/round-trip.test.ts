// The object travels with the call, and the next call of an object begins before the last write is
// synced. The member's commits are held to look at that moment.
import { afterAll, afterEach, beforeAll, describe, expect, it, jest } from "@jest/globals";
import { stop } from "esbuild";

import { CARRIED_BYTES_MAX } from "#workloads/core/grid/store/index.ts";

import { clearAll } from "../odgm/support/odgm-process.ts";
import { CounterBed, counterSource, HOLDING } from "./counter-bed.ts";

jest.setTimeout(120_000);

let bed: CounterBed;

beforeAll(async () => {
  const resolvedClassJson = JSON.stringify({ keys: [{ name: "count", type: "Integer" }] });
  bed = await CounterBed.start(HOLDING, { resolvedClassJson });
  await bed.serve(counterSource());
  await bed.ready();
});
afterEach(async () => {
  await bed.holdCommits(false);
  bed.heard.length = 0;
  bed.onHear = () => Promise.resolve();
});
afterAll(async () => {
  await bed.close();
  await clearAll();
  await stop();
});

/** Holds the commits, and begins calls that each wait until the one before has run. */
async function beginUnsynced(id: string, calls: readonly (readonly [string, number])[]) {
  await bed.holdCommits(true);
  const answered: string[] = [];
  const answers: Promise<string>[] = [];
  for (const [method, count] of calls) {
    answers.push(bed.call(id, method).finally(() => answered.push(method)));
    await bed.logs(`ran ${method} ${id} ${count}`);
  }
  return { answered, answers: Promise.all(answers) };
}

/**
 * Makes two calls through the member and the runner, which finish after all requests that these
 * sent earlier.
 */
async function readTwice(id: string): Promise<string> {
  await bed.call(id, "read");
  return await bed.call(id, "read");
}

describe("a call", () => {
  it("makes no request of the data service", async () => {
    const before = await bed.dataRequests();
    expect(await bed.call("a", "add")).toBe("1");
    expect(await bed.call("a", "add", "", "key")).toBe("2");
    expect(await bed.call("a", "add", "", "key")).toBe("2");
    expect(await bed.call("a", "read")).toBe("2");
    expect(await bed.dataRequests()).toBe(before);
    expect(await bed.members.data.get("a")).toMatchObject({ count: "2" });
  });

  it("writes and reads a large object by itself", async () => {
    const before = await bed.dataRequests();
    expect(await bed.call("large", "fill", `${CARRIED_BYTES_MAX}`)).toBe(`${CARRIED_BYTES_MAX}`);
    expect(await bed.dataRequests()).toBe(before + 1);
    expect(await bed.call("large", "fill", "1")).toBe(`${CARRIED_BYTES_MAX + 1}`);
    expect(await bed.dataRequests()).toBe(before + 3);
  });

  it("fails, after one run, if its write breaks a rule of the class", async () => {
    expect(await bed.call("half", "addHalf")).toMatch(/^status 3: .*"count"/);
    await bed.logs("INVALID_ENTRY");
    expect(bed.logged("ran addHalf")).toHaveLength(1);
    expect(await bed.members.data.get("half")).toBeUndefined();
  });

  it("runs again after a raw write", async () => {
    let answer: Promise<string> | undefined;
    await bed.whileFrozen(async () => {
      answer = bed.call("raced", "add");
      // The member refuses this by itself, after it has sent the call before it.
      await bed.call("raced", "unknown");
      await bed.members.data.set("raced", { count: "10" });
    });
    expect(await answer).toBe("11");
    await bed.logs("ran add raced 11");
    expect(bed.logged("ran add raced")).toEqual(["ran add raced 1", "ran add raced 11"]);
  });

  it("fails after a raw write if it has called another object, and logs why", async () => {
    bed.onHear = () => bed.members.data.set("told", { count: "10" });
    expect(await bed.call("told", "addAndTell")).toMatch(/^status 3: version mismatch/);
    expect(bed.heard).toEqual(["1"]);
    expect(await bed.call("told", "read")).toBe("10");
    await bed.logs("version mismatch");
  });

  it.each([1, CARRIED_BYTES_MAX])(
    "has no result if its write of %i bytes meets an overloaded disk",
    async (length) => {
      const id = `busy-${length}`;
      await bed.overload(true);
      const first = await bed.call(id, "fill", `${length}`, id);
      await bed.overload(false);
      expect([first, await bed.call(id, "fill", `${length}`, id)]).toEqual(["failed", `${length}`]);
    },
  );
});

describe("while a write is not synced", () => {
  it("later calls run, and no answer shows it", async () => {
    const { answered, answers } = await beginUnsynced("b", [
      ["add", 1],
      ["add", 2],
      ["peek", 2],
      ["refuse", 2],
    ]);
    const seen = [await readTwice("b"), await bed.members.data.get("b"), ...answered];
    await bed.holdCommits(false);
    expect(seen).toEqual(["0", undefined]);
    expect(await answers).toEqual(["1", "2", "2", "status 2: at 2"]);
  });

  it("a nested call waits", async () => {
    const { answers } = await beginUnsynced("c", [
      ["add", 1],
      ["tell", 1],
    ]);
    await readTwice("c");
    const heard = [...bed.heard];
    await bed.holdCommits(false);
    expect(heard).toEqual([]);
    expect(await answers).toEqual(["1", '"told"']);
    expect(bed.heard).toEqual(["1"]);
  });

  it("a call with a key runs once, and its duplicate waits with it", async () => {
    const { answers, answered } = await beginUnsynced("d", [["add", 1]]);
    const keyed = () => bed.call("d", "add", "", "later").finally(() => answered.push("keyed"));
    const first = keyed();
    await bed.logs("ran add d 2");
    const second = keyed();
    await readTwice("d");
    const early = [...answered];
    await bed.holdCommits(false);
    expect([early, await answers, await first, await second]).toEqual([[], ["1"], "2", "2"]);
    expect(bed.logged("ran add d")).toHaveLength(2);
  });

  it("a crash fails every call that was built on it", async () => {
    const { answers } = await beginUnsynced("e", [
      ["add", 1],
      ["add", 2],
      ["peek", 2],
      ["tell", 2],
    ]);
    await bed.crash();
    expect(await answers).toEqual(["failed", "failed", "failed", "failed"]);
    expect(await bed.call("e", "add")).toBe("1");
    expect(bed.heard).toEqual([]);
  });

  it("a class that could reach the outside does not run", async () => {
    await bed.serve(counterSource("export const exit = fetch;"));
    await bed.ready();
    await bed.holdCommits(true);
    const written = bed.members.data.set("f", { count: "5" });
    await readTwice("f");
    const answer = bed.call("f", "add");
    await readTwice("f");
    const ran = bed.logged("ran add f");
    await bed.holdCommits(false);
    await written;
    expect([ran, await answer]).toEqual([[], "6"]);
  });
});
