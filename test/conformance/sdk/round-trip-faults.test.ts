// A counter with many callers through a power loss, a leader change, a slot move, a conversion and
// a rollback. No two callers may get the same count, and the counter must show the highest one that
// was answered.
import { join } from "node:path";

import { afterAll, afterEach, expect, it, jest } from "@jest/globals";
import { stop } from "esbuild";

import { assert } from "#api/base/index.ts";
import type { RoutedFunction } from "#controllers/odgm-collection/plan/functions.ts";
import { startRecording } from "#test/support/power/index.ts";
import { sourcesAt } from "#test/support/release-at.ts";
import { RELEASES } from "#test/support/releases.ts";
import { waitUntil } from "#test/support/wait.ts";
import { CARRIED_BYTES_MAX } from "#workloads/core/grid/store/index.ts";

import { DataClient } from "../odgm/support/data-client.ts";
import { Expander, type Shape } from "../odgm/support/expansion.ts";
import { COLLECTION, options } from "../odgm/support/members.ts";
import { clearAll, ODGM_MAIN, startOdgm } from "../odgm/support/odgm-process.ts";
import { movingId } from "../odgm/support/slot-bed.ts";
import { CounterBed, counterSource, HOLDING } from "./counter-bed.ts";

jest.setTimeout(240_000);

const SEED = 20261226;
const IMAGES = 6;
const PATIENT = { deadlineMs: 60_000, intervalMs: 10 };

let bed: CounterBed;

afterEach(async () => {
  await bed.close();
  await clearAll();
});
afterAll(() => stop());

/** Sixteen callers increment one counter until `end`. */
function startLoad(id = "hot") {
  const answers: { readonly count: number; readonly atMs: number }[] = [];
  let isOver = false;
  const caller = async (): Promise<void> => {
    while (!isOver) {
      const count = Number(await bed.call(id, "add"));
      if (Number.isInteger(count)) answers.push({ count, atMs: Date.now() + 1 });
    }
  };
  const callers = Promise.all(Array.from({ length: 16 }, caller));
  return {
    more: async (calls: number): Promise<void> => {
      const wanted = answers.length + calls;
      await waitUntil(() => answers.length >= wanted, { what: `${calls} answers`, ...PATIENT });
    },
    end: async (): Promise<void> => {
      isOver = true;
      await callers;
      expect(new Set(answers.map(({ count }) => count)).size).toBe(answers.length);
    },
    highest: (untilMs = Infinity): number =>
      Math.max(0, ...answers.filter(({ atMs }) => atMs <= untilMs).map(({ count }) => count)),
  };
}

it("a power loss keeps every count that was answered", async () => {
  bed = await CounterBed.start({});
  await bed.serve(counterSource());
  const { grid } = bed.members;
  const { dataDir, odgm } = grid.pod(0);
  await grid.kill(0);
  const running = await startRecording({
    command: [process.execPath, ODGM_MAIN, ...grid.args(0, dataDir), "--listen", odgm.at("grpc")],
    dataDir,
    ignore: (path) => path === "store.mdb-lock",
  });
  for (const stream of [running.child.stdout, running.child.stderr]) stream?.resume();
  await bed.ready();
  const load = startLoad();
  await load.more(400);
  const ended = load.end();
  process.kill(await running.pid(), "SIGKILL");
  await ended;
  const recording = await running.finish();
  const losses: string[] = [];
  for await (const { folder, cutAtMs, name } of recording.crashImages(SEED, IMAGES)) {
    const member = await startOdgm({ args: grid.args(0, folder) });
    const data = new DataClient(member.at("grpc"), COLLECTION);
    const count = Number((await data.get("hot"))?.["count"] ?? 0);
    data.close();
    member.kill("SIGKILL");
    await member.ended;
    if (count < load.highest(cutAtMs)) losses.push(`${name}: ${count}`);
  }
  await recording.discard();
  expect(losses).toEqual([]);
});

it("a leader change keeps every count that was answered", async () => {
  bed = await CounterBed.start({}, { shardType: "Raft", members: 3, replicas: 3 });
  const { grid } = bed.members;
  const leading = async () => {
    const all = await Promise.all(grid.pods.map(({ admin }) => admin.getStatus({}, options)));
    return grid.pods[all.findIndex(({ shards }) => shards.some(({ leader }) => leader))];
  };
  const { ordinal } = await waitUntil(leading, { what: "a leader", ...PATIENT });
  bed.use((ordinal + 1) % 3);
  await bed.serve(counterSource());
  await bed.ready();
  const load = startLoad();
  await load.more(40);
  await grid.kill(ordinal);
  await load.more(40);
  await load.end();
  expect(Number(await bed.call("hot", "read"))).toBeGreaterThanOrEqual(load.highest());
});

it.each<[string, Partial<Shape>]>([
  ["a slot move", { partitions: 4 }],
  ["a conversion to Raft", { shardType: "Raft" }],
])("%s keeps every count that was answered", async (_what, change) => {
  bed = await CounterBed.start({}, { partitions: 2 });
  await bed.serve(counterSource());
  await bed.ready();
  const { grid } = bed.members;
  const { committed } = await grid.pod(0).admin.getStatus({}, options);
  assert(committed !== undefined, "the member serves");
  const functions = committed.functions.map(
    (fn) => ({ ...fn, activeOrdinals: [] }) as RoutedFunction,
  );
  const basic = { shardType: "Basic", replicas: 1, partitions: 2, functions } as const;
  const shape = { ...basic, resolvedClassJson: "{}", options: {}, ...change };
  const incarnations = committed.members.map(({ incarnation }) => incarnation);
  const expander = new Expander(grid, incarnations, { shape, onGeneration: () => undefined });
  const id = movingId("hot");
  const load = startLoad(id);
  try {
    await load.more(100);
    expander.start();
    await waitUntil(() => expander.isDone, { what: "the change", ...PATIENT });
    await load.more(100);
  } finally {
    await Promise.all([load.end(), expander.stop()]);
  }
  expect(Number(await bed.call(id, "read"))).toBeGreaterThanOrEqual(load.highest());
});

it("on Raft, the calls behind a commit that fails run again, and show nothing of it", async () => {
  bed = await CounterBed.start(HOLDING, { shardType: "Raft" });
  await bed.serve(counterSource());
  await bed.ready();
  expect(await bed.call("o", "add")).toBe("1");
  const { odgm } = bed.members.grid.pod(0);
  const proposals = async (): Promise<string | undefined> => {
    const text = await (await fetch(`http://${odgm.at("health")}/metrics`)).text();
    return text.match(/^odgm_raft_proposals_total.*$/gm)?.join();
  };
  await bed.holdCommits(true);
  const before = await proposals();
  // This write gives the object the version that the first call proposes too.
  const written = bed.members.data.set("o", { count: "10" });
  await waitUntil(async () => (await proposals()) !== before, { what: "the write", ...PATIENT });
  const answers: Promise<string>[] = [];
  for (const [method, count, key] of [
    ["add", 2, "a"],
    ["add", 3],
    ["tell", 3, "b"],
  ] as const) {
    answers.push(bed.call("o", method, "", key));
    await bed.logs(`ran ${method} o ${count}`);
  }
  await bed.holdCommits(false);
  await written;
  expect(await Promise.all(answers)).toEqual(["11", "12", '"told"']);
  expect(bed.heard).toEqual(["12"]);
});

it("triggers fire once for each call, after the sync", async () => {
  const target = { function: "note", object: "$source" };
  const triggers = [
    { name: "written", source: { key: "count", events: ["Updated"] }, target },
    { name: "refused", source: { function: "refuse", events: ["Failed"] }, target },
  ];
  bed = await CounterBed.start(HOLDING, { resolvedClassJson: JSON.stringify({ triggers }) });
  await bed.serve(counterSource());
  await bed.ready();
  await bed.holdCommits(true);
  const adds = [1, 2, 3].map(() => bed.call("o", "add"));
  await bed.logs("ran add o 3");
  const refused = bed.call("o", "refuse");
  await bed.logs("ran refuse o 3");
  await bed.call("o", "read");
  await bed.call("o", "read");
  const early = bed.logged("ran note");
  await bed.holdCommits(false);
  await Promise.all([...adds, refused]);
  await waitUntil(() => bed.logged("ran note").length >= 3, { what: "3 events", ...PATIENT });
  expect([early, bed.logged("ran note").length]).toEqual([[], 3]);
});

it("a write that a full disk refuses ends as STORAGE_FULL and is seen by no later call", async () => {
  const env = { ODGM_STORAGE_CAPACITY_BYTES: String(4 * 1024 * 1024), ODGM_STORAGE_LIMIT: "0.85" };
  bed = await CounterBed.start({ env });
  await bed.serve(counterSource());
  await bed.ready();
  // The runner writes an object of this size itself.
  const large = String(CARRIED_BYTES_MAX + 1);
  expect(await bed.call("large", "fill", large)).toBe(large);
  expect(await bed.call("kept", "add", "", "key")).toBe("1");
  bed.reasons.length = 0;
  const answers: string[] = [];
  const fillUp = async (): Promise<boolean> => {
    const id = `o${answers.length}`;
    const calls = [1, 2, 3].map(() => bed.call(id, "fill", "30000"));
    const ends = await Promise.all(calls);
    answers.push(String(30_000 * ends.filter((end) => /^\d+$/.test(end)).length));
    return ends.every((end) => !/^\d+$/.test(end));
  };
  await waitUntil(fillUp, { what: "a full disk", ...PATIENT });
  expect([...new Set(bed.reasons.splice(0))]).toEqual(["STORAGE_FULL"]);
  await bed.call("large", "fill", "1");
  expect(bed.reasons).toEqual(["STORAGE_FULL"]);
  expect(await bed.call("kept", "add", "", "key")).toBe("1");
  await bed.logs("the disk of this partition is full");
  const stored = await Promise.all(answers.map((_, at) => bed.members.data.get(`o${at}`)));
  const lengths = stored.map((object) => String((object?.["text"] ?? '""').length - 2));
  expect(lengths).toEqual(answers);
});

it("a runner of the former release gets a plain call, after the sync", async () => {
  bed = await CounterBed.start(HOLDING);
  await bed.serve(counterSource());
  await bed.ready();
  await bed.holdCommits(true);
  const first = bed.call("o", "add");
  await bed.logs("ran add o 1");
  await bed.serve(counterSource(), join(await sourcesAt(RELEASES[1]), "workloads/runner/main.ts"));
  const second = bed.call("o", "add");
  // The same connection carries both calls to the member, so the second one has begun by then.
  await bed.call("o", "read");
  await bed.call("o", "read");
  await bed.holdCommits(false);
  await first;
  expect(await second).toBe("2");
  await bed.logs("ran add o 2");
  expect(bed.logged("ran add")).toEqual(["ran add o 2"]);
});

it("a member of the former release calls a new runner", async () => {
  bed = await CounterBed.start({
    main: join(await sourcesAt(RELEASES[1]), "workloads/odgm/main.ts"),
  });
  await bed.serve(counterSource());
  await bed.ready();
  expect([await bed.call("o", "add"), await bed.call("o", "add")]).toEqual(["1", "2"]);
});
