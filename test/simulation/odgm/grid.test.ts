// Runs a few seeds of whole shard groups in this process: those that detect the deliberate bugs of
// test/mutants/odgm/driver.ts. `npm run sim -- odgm` runs many more.
import { describe, expect, it } from "@jest/globals";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import type { GroupId } from "#workloads/core/grid/raft/index.ts";

import { EventWatch, type ReadMachine } from "./grid/events.ts";
import { Grid } from "./grid/grid.ts";
import { runMstGrid } from "./grid/mst-grid.ts";
import { runGrid, tuningOf } from "./grid/run.ts";
import { Recorder } from "./recorder.ts";

/** Each seed is the first that detects at least one of those bugs. */
const SEEDS = [3, 6, 9, 15, 33];
const TIMEOUT_MS = 120_000;

describe("a grid of whole shard groups", () => {
  it(
    "keeps its promises",
    async () => {
      for (const seed of SEEDS) {
        const recorder = new Recorder({ keepsAll: false });
        expect([seed, await runGrid({ seed }, recorder)]).toEqual([seed, []]);
      }
    },
    TIMEOUT_MS,
  );

  it("stamps nothing in the future while the clock of a leader jumps", async () => {
    const faults = { everyMs: 400, share: 1, beyondRepair: false, among: ["clock-jump"] };
    for (let seed = 1; seed <= 10; seed += 1) {
      const tuning = { ...tuningOf(seed), oldShare: 0, faults };
      const grid = new Grid(seed, tuning, new Recorder({ keepsAll: false }));
      await grid.run();
      expect([seed, grid.violations]).toEqual([seed, []]);
    }
  });

  it("stamps nothing in the future if a clock jumps after all members have restarted", async () => {
    const among = ["clock-jump", "power-cut-everywhere"];
    const faults = { everyMs: 500, share: 1, beyondRepair: false, among };
    for (const seed of [57, 73, 93]) {
      const tuning = { ...tuningOf(seed, 9_000), oldShare: 0, faults };
      const grid = new Grid(seed, tuning, new Recorder({ keepsAll: false }));
      await grid.run();
      expect([seed, grid.violations]).toEqual([seed, []]);
    }
  });
});

describe("a grid that purges", () => {
  it(
    "repeats no version and no token",
    async () => {
      for (const seed of [18, 21, 63]) {
        const recorder = new Recorder({ keepsAll: false });
        expect([seed, await runGrid({ seed }, recorder)]).toEqual([seed, []]);
        expect(recorder.faults["version-floor"]).toBeGreaterThan(0);
      }
    },
    TIMEOUT_MS,
  );
});

describe("the count of events", () => {
  it("is compared with a replica of which nothing has rotted unread", () => {
    const group = 1 as GroupId;
    const machine = (isRotten: boolean, version: number): ReadMachine => {
      const getValue = (): { readonly value: undefined; readonly version: number } => {
        if (isRotten) throw new Error("its checksum does not hold");
        return { value: undefined, version };
      };
      return { isRotten, process: { shards: new Map([[group, { getValue }]]) } };
    };
    const events = new EventWatch(seededRng(1), () => undefined);
    const machines = [machine(true, 0), machine(false, 2)];
    expect(events.miscounted(group, ["o"], machines)).toEqual(["1/o: 0 events, version 2"]);
  });
});

describe("the first write of a group", () => {
  it("calls a function, also if its leader was elected just before", async () => {
    const recorder = new Recorder({ keepsAll: false });
    expect(await runGrid({ seed: 28740 }, recorder)).toEqual([]);
  });
});

describe("a leader that learns everything anew while its group sleeps", () => {
  it("is replaced", async () => {
    const recorder = new Recorder({ keepsAll: false });
    expect(await runGrid({ seed: 7302 }, recorder)).toEqual([]);
  });
});

describe("a machine whose power fails", () => {
  it("keeps its disk, also if more was to fail before it has heard", async () => {
    const recorder = new Recorder({ keepsAll: false });
    expect(await runGrid({ seed: 17550 }, recorder)).toEqual([]);
  });
});

describe("replicas that merge", () => {
  it("keep their promises, one that was left out while deletions were purged, too", async () => {
    const recorder = new Recorder({ keepsAll: false });
    expect(await runMstGrid(17, recorder)).toEqual([]);
    const { faults } = recorder;
    const seen = ["begins-anew", "session-read", "bounded-read"].filter((name) => faults[name]);
    expect(seen).toHaveLength(3);
  });

  it("keep what one of them takes that comes back and has not heard the others yet", async () => {
    for (const seed of [14, 122, 194]) {
      const recorder = new Recorder({ keepsAll: false });
      expect([seed, await runMstGrid(seed, recorder)]).toEqual([seed, []]);
      expect(recorder.faults["left-out"]).toBe(1);
    }
  });

  it("keep their promises when writes are missing in the store of one of them", async () => {
    for (const seed of [18, 57]) {
      const recorder = new Recorder({ keepsAll: false });
      expect([seed, await runMstGrid(seed, recorder)]).toEqual([seed, []]);
      expect(recorder.faults["damage-mended"]).toBe(1);
    }
  });

  it("expire nothing early after one of them has written by a wrong clock", async () => {
    for (const seed of [32, 59]) {
      expect(await runMstGrid(seed, new Recorder({ keepsAll: false }))).toEqual([]);
    }
  });

  it("keep their promises while one of them leaves for good or for a while", async () => {
    for (const seed of [35, 67, 105, 142]) {
      const recorder = new Recorder({ keepsAll: false });
      expect([seed, await runMstGrid(seed, recorder)]).toEqual([seed, []]);
      expect(recorder.faults["evacuated"]).toBe(1);
    }
  });
});
