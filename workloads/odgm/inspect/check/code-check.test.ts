import { setImmediate as nextTurn } from "node:timers/promises";

import { create, fromBinary } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";

import { CollectionFunctionSchema, CollectionSpecSchema } from "#api/gen/oaas-admin_pb.ts";
import { RunnerCheckSchema, RunnerVerdictSchema } from "#api/gen/oaas-runner_pb.ts";
import type { InvocationCommand } from "#workloads/core/grid/invocations/index.ts";
import { runInvocation } from "#workloads/core/grid/invocations/index.ts";
import type { StoreItem, StoreRange } from "#workloads/core/grid/store/index.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import type { FunctionCall, FunctionDone } from "#workloads/platform/functions/index.ts";
import { GrpcFailure, status } from "#workloads/platform/index.ts";

import { acceptanceOf, acceptCode } from "../../invoke/durable/accepted-code.ts";
import type { LedPartition } from "../partition.ts";
import { CodeCheck } from "./code-check.ts";
import { MISMATCHES_MAX } from "./pass.ts";

const DAY_MS = 86_400_000;
const ADDED = "write a marker";

/** Records with fast scans. They are sorted at the first scan after a change. */
class Records {
  readonly number = 0;
  readonly #items = new Map<string, StoreItem>();
  #sorted: StoreItem[] | undefined;
  reads = 0;

  readonly get = (key: Uint8Array) => this.#items.get(Buffer.from(key).toString("latin1"));
  readonly set = (key: Uint8Array, value: Uint8Array | undefined): void => {
    const name = Buffer.from(key).toString("latin1");
    this.#sorted = undefined;
    if (value === undefined) this.#items.delete(name);
    else this.#items.set(name, { key, value, index: 0 });
  };

  *scan({ start, end }: StoreRange): Iterable<StoreItem> {
    const all = (this.#sorted ??= [...this.#items.values()].sort((a, b) =>
      Buffer.compare(a.key, b.key),
    ));
    let [low, high] = [0, all.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (Buffer.compare(all[middle]?.key ?? start, start) < 0) low = middle + 1;
      else high = middle;
    }
    for (let item = all[low]; item && Buffer.compare(item.key, end) < 0; item = all[++low]) {
      this.reads += 1;
      yield item;
    }
  }
}

/** A leader with one partition. Its replays reach the `pods` in turn. */
class Leader {
  readonly records = new Records();
  readonly fn = create(CollectionFunctionSchema, { name: "place", workflow: true, url: "url" });
  readonly counted = new Set<string>();
  readonly logged: string[] = [];
  readonly at: LedPartition;
  readonly #check: CodeCheck;
  pods: Record<string, (object: string) => string | GrpcFailure> = {};
  replays = 0;
  #nowMs = 1_000;
  #timer = { ms: 0, run: (): void => undefined };

  constructor() {
    const invocations = { reader: this.records };
    const shard = { lead: { kind: "here" }, standing: { kind: "ready" }, events: {}, invocations };
    const collection = {
      name: "shop.Order",
      spec: create(CollectionSpecSchema),
      functions: { all: [this.fn], find: () => this.fn },
      ownShards: [shard],
      refusalAt: () => undefined,
    };
    const noteCheck = (_cls: string, _fn: string, run: Record<string, string>) =>
      this.counted.add(`${run["revision"]} ${run["code"] || "ok"}`);
    const host = {
      member: { collections: [collection] },
      events: { dispatcherOf: () => ({}) },
      functions: { call: (call: FunctionCall, done: FunctionDone) => this.#answer(call, done) },
      runs: { noteCheck },
      log: { warn: (line: string) => this.logged.push(line) },
      time: {
        clock: { nowMs: () => this.#nowMs, monotonicMs: () => this.#nowMs },
        timers: { every: (ms: number, run: () => void) => (this.#timer = { ms, run }) },
      },
    };
    this.at = { host, collection, shard, invocations } as unknown as LedPartition;
    this.#check = new CodeCheck(this.at.host);
  }

  get mismatches(): number | undefined {
    return this.#check.healthOf(this.at.shard)?.mismatches;
  }

  run(command: InvocationCommand): void {
    const { get, set } = this.records;
    runInvocation(command, { number: 0, get, set, scan: () => [] }, this.#nowMs, () => 0);
  }

  sleep(name: string, count: number, afterMs = DAY_MS): this {
    for (let at = 0; at < count; at += 1) {
      const id = `${name}-${at}`;
      const work = { onObject: true, request: Buffer.from(id) };
      const head = { fingerprint: "f", slot: 0, fn: "place", object: id, ttlMs: 1, depth: 0, work };
      this.run({ kind: "accept", id, ...head, origin: "client", begins: true, workflow: true });
      const wait = { kind: "sleep", name, atMs: 0, afterMs: afterMs + at, version: 0 } as const;
      this.run({ kind: "suspend", id, attempt: 1, suspension: wait });
    }
    return this;
  }

  async deploy(pods: Leader["pods"], seconds: number): Promise<void> {
    this.pods = pods;
    this.fn.codeRevision = Object.keys(pods).sort().join();
    await this.pass(seconds);
  }

  async pass(seconds: number): Promise<void> {
    for (let ms = 0; ms < seconds * 1_000; ms += this.#timer.ms) {
      this.#nowMs += this.#timer.ms;
      this.#timer.run();
      await nextTurn();
    }
  }

  #answer({ request }: FunctionCall, done: FunctionDone): void {
    const pods = Object.entries(this.pods);
    const [revision, judge] = pods[(this.#nowMs / this.#timer.ms) % pods.length] ?? [];
    this.replays += 1;
    const mismatch =
      judge?.(Buffer.from(fromBinary(RunnerCheckSchema, request).request).toString()) ?? "";
    done(
      typeof mismatch === "string" ? encoded(RunnerVerdictSchema, { mismatch }) : mismatch,
      true,
      revision,
    );
  }
}

const fits = (): string => "";
const strands = (pattern: RegExp) => (object: string) => (pattern.test(object) ? ADDED : "");

describe("the check at a deploy", () => {
  it("finds a small group at once, a single workflow after one pass, and then rests", async () => {
    const leader = new Leader()
      .sleep("pack", 1_500)
      .sleep("rare", 3, 9 * DAY_MS)
      .sleep("renew", 1_500, 30 * DAY_MS);
    await leader.deploy({ new: strands(/^rare|^renew-1493$/) }, 1);
    expect(leader.mismatches).toBe(3);
    expect(leader.records.reads).toBeLessThan(1_000);
    await leader.pass(50);
    const { replays } = leader;
    await leader.pass(10);
    expect([leader.mismatches, leader.replays, leader.logged.length]).toEqual([4, replays, 1]);
    await leader.deploy({ old: fits }, 1);
    expect(leader.mismatches).toBe(0);
  });

  it("pauses at its limit, and goes on when those calls have run", async () => {
    const leader = new Leader().sleep("pack", MISMATCHES_MAX + 100);
    await leader.deploy({ new: () => ADDED }, 30);
    expect(leader.mismatches).toBe(MISMATCHES_MAX);
    for (let at = 0; at < MISMATCHES_MAX; at += 1) {
      leader.run({ kind: "start", id: `pack-${at}`, atMs: 1_000 + DAY_MS + at });
    }
    await leader.deploy({ new: strands(/\d{4}/) }, 60);
    expect(leader.mismatches).toBe(100);
  });

  it.each([
    ["a harmless edit", fits, fits, 0, []],
    ["an edit that strands", fits, strands(/-1/), 1, ["new CODE_CHANGED", "old ok"]],
    ["a fix", strands(/-1/), fits, 0, []],
    ["a workflow that was stranded before", strands(/-1/), strands(/-1/), 1, []],
  ])("judges a rollout with %s", async (_, old, next, mismatches, counted) => {
    const leader = new Leader().sleep("pack", 5);
    await leader.deploy({ old }, 5);
    await leader.deploy({ old, new: next }, 60);
    // The canary needs failures that continue.
    if (counted.length > 0) leader.counted.clear();
    await leader.pass(5);
    expect([leader.mismatches, [...leader.counted].sort()]).toEqual([mismatches, counted]);
  });

  it("ignores a pod that should be gone, and waits for an older runner's successor", async () => {
    const leader = new Leader().sleep("pack", 1);
    await leader.deploy({ new: () => new GrpcFailure(status.UNIMPLEMENTED, "", "") }, 10);
    leader.pods = { gone: () => ADDED };
    await leader.pass(20);
    expect([leader.mismatches, leader.replays < 10]).toEqual([0, true]);
    await leader.deploy({ new: () => ADDED }, 60);
    expect(leader.mismatches).toBe(1);
  });

  it("gives up a replay that ends its process", async () => {
    const leader = new Leader().sleep("pack", 1);
    await leader.deploy({ new: () => new GrpcFailure(status.UNAVAILABLE, "", "") }, 60);
    expect([leader.replays, leader.logged]).toEqual([2, [expect.stringContaining("cannot be")]]);
  });
});

it("accepts only the code that serves alone", () => {
  const { at, fn } = new Leader();
  const call = { ...at, id: "a" };
  fn.codeRevision = "new";
  acceptCode(call, "place", ["run pay#1"]);
  expect([call, { ...at, id: "b" }].map((one) => acceptanceOf(one, "place"))).toEqual([
    { acceptsCode: true, decisions: ["run pay#1"] },
    undefined,
  ]);
  fn.codeRevision = "new,newer";
  expect(acceptanceOf(call, "place")).toBeUndefined();
  expect(() => acceptCode(call, "place", [])).toThrow("when its rollout has ended");
  fn.workflow = false;
  expect(() => acceptCode(call, "place", ["skip a"])).toThrow("when its rollout has ended");
  acceptCode(call, "place", []);
  expect(acceptanceOf(call, "place")).toEqual({ acceptsCode: true, decisions: [] });
});
