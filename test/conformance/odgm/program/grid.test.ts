// Tests the classes of a grid on real members. They must share only processes and stores.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { afterEach, describe, expect, it } from "@jest/globals";

import { CollectionSpecSchema, ShardState, type CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import type { BackupJob } from "#api/workload/oaas/programs/backup.ts";
import { waitUntil } from "#test/support/wait.ts";
import { CALLER_HEADER } from "#workloads/core/grid/call-metadata/index.ts";
import { PARTITIONS_MAX } from "#workloads/core/grid/meta/index.ts";
import { SYSTEM_SHARD } from "#workloads/core/grid/store/index.ts";
import { runJob } from "#workloads/odgm/backup/job/job.ts";
import { META_GROUP } from "#workloads/odgm/raft/group.ts";
import { DataDir } from "#workloads/odgm/storage/data-dir.ts";
import { systemClock } from "#workloads/platform/clock/index.ts";
import { createGrpcClient, silentLogger } from "#workloads/platform/index.ts";
import { CallerCredentials } from "#workloads/platform/tls/index.ts";

import { OWNER, type RunOf } from "../support/backup-bed.ts";
import { DataClient, failureOf } from "../support/data-client.ts";
import { EventTarget } from "../support/event-target.ts";
import { HeldFunction } from "../support/held-function.ts";
import { COLLECTION, Grid, MEMBER, options, type MemberProgram } from "../support/members.ts";
import { clearAll, scratch } from "../support/odgm-process.ts";

const ARGS = ["--grid-of", "shop"];
const [A, B] = ["shop.A", "shop.B"];
type Content = MessageInitShape<typeof CollectionSpecSchema>;
/** A class at its position. */
type Listed = readonly [position: number, name: string, content?: Content];

const opened: { close(): void }[] = [];

function kept<T extends { close(): void }>(client: T): T {
  opened.push(client);
  return client;
}

/** The members of one grid. The bed also acts as their operator. */
class Bed {
  readonly grid: Grid;
  readonly #shardType: string;
  #incarnations: readonly string[] = [];
  #generation = 0n;
  #nextPosition = 0;

  constructor(grid: Grid, shardType: string) {
    this.grid = grid;
    this.#shardType = shardType;
  }

  static async start(shardType: string, count: number, program: MemberProgram = {}): Promise<Bed> {
    const bed = new Bed(kept(await Grid.make(program)), shardType);
    await Promise.all(Array.from({ length: count }, (_, at) => bed.grid.start(at, ARGS)));
    bed.#incarnations = await bed.grid.format();
    return bed;
  }

  /** The generation of a grid with these classes, each with one partition on every member. */
  spec(classes: readonly Listed[]): CollectionSpec {
    const plain = this.grid.spec(1);
    const members = plain.members.map((member) => {
      return { ...member, incarnation: this.#incarnations[member.ordinal] ?? "" };
    });
    const founders = this.#shardType === "Raft" ? [...this.#incarnations] : [];
    const partitions = [{ members: members.map(({ id }) => id), founded: 1n, founders }];
    const entries = classes.map(([position, collection, content]) => {
      const generation = this.#generation + 1n;
      const common = { collection, generation, members, partitions, shardType: this.#shardType };
      return { position, spec: this.grid.spec(1, { ...common, ...content }) };
    });
    const nextPosition = Math.max(this.#nextPosition, ...classes.map(([at]) => at + 1));
    const grid = { classes: entries, nextPosition };
    return create(CollectionSpecSchema, { collection: COLLECTION, package: "shop", members, grid });
  }

  async rollOut(...classes: readonly Listed[]): Promise<void> {
    const spec = this.spec(classes);
    this.#generation = await this.grid.rollOut(this.#generation, spec);
    this.#nextPosition = spec.grid?.nextPosition ?? 0;
    await this.ready(classes.length);
  }

  async ready(shards: number): Promise<void> {
    const isReady = async (): Promise<boolean> => {
      const all = await Promise.all(
        this.grid.pods.map(({ admin }) => admin.getStatus({}, options)),
      );
      return all.every(
        (one) => one.shards.filter(({ state }) => state === ShardState.READY).length === shards,
      );
    };
    await waitUntil(isReady, { what: "every replica is ready", deadlineMs: 30_000 });
  }

  /** Kills a member and starts it at the same link address. */
  async restart(ordinal: number): Promise<void> {
    const link = this.grid.pod(ordinal).odgm.at("link");
    await this.grid.kill(ordinal);
    await this.grid.start(ordinal, [...ARGS, "--link-listen", link]);
  }

  data(cls: string, headers = {}, ordinal = 0): DataClient {
    return kept(new DataClient(this.grid.pod(ordinal).odgm.at("grpc"), cls, 0, headers));
  }

  /** The header with which the members call a function of this class. */
  async credential(cls: string): Promise<Record<string, string>> {
    const signer = new CallerCredentials(await this.grid.tls(MEMBER), systemClock);
    return { [CALLER_HEADER]: signer.issue(cls) };
  }

  async run(cls: string, path: string, run: RunOf): Promise<string> {
    const members = this.grid.pods.map(({ odgm }) => odgm.at("link"));
    const tls = { folder: this.grid.tlsDir(MEMBER), identity: MEMBER };
    const collections = [{ name: "one", collection: cls, members, tls }];
    const parts = { collections, target: { kind: "folder", path } as const };
    const job: BackupJob =
      "keep" in run
        ? { kind: "backup", owner: OWNER, ...parts, ...run }
        : { kind: "restore", ...parts, ...run };
    return (await runJob({ job, version: "test", log: silentLogger, env: {} })).kind;
  }

  /** Kills member 0, and lists the positions of which its store has any record. */
  async storedPositions(): Promise<readonly number[]> {
    await this.grid.kill(0);
    const dataDir = DataDir.lock(this.grid.pod(0).dataDir, silentLogger);
    const state = await dataDir.open({ collection: COLLECTION, ordinal: 0 });
    if (state.kind !== "ready") throw new Error(`the store is ${state.kind}`);
    const positions = new Set<number>();
    const all = { start: new Uint8Array(1), end: new Uint8Array(4).fill(0xff) };
    for (const { key } of state.store.scan(all)) {
      const shard = Buffer.from(key).readUInt32BE(0);
      if (shard === SYSTEM_SHARD || shard % 2 ** 31 === META_GROUP) continue;
      positions.add(Math.floor((shard % 2 ** 31) / PARTITIONS_MAX));
    }
    await dataDir.close();
    return [...positions].sort();
  }
}

afterEach(async () => {
  for (const client of opened.splice(0)) client.close();
  await clearAll();
});

describe.each([
  ["Basic", 1],
  ["Raft", 3],
  ["Mst", 2],
])("a grid of %s on %d members", (shardType, count) => {
  it("keeps a resting class, erases a deleted one, and changes no other", async () => {
    const bed = await Bed.start(shardType, count);
    await bed.rollOut([0, A], [1, B]);
    await bed.data(A).set("x", { of: "a" });
    await bed.data(B).set("x", { of: "b" });

    await bed.rollOut([0, A, { resting: true }], [1, B]);
    expect((await failureOf(bed.data(A).get("x"))).code).toBe("CLASS_DISABLED");
    await bed.restart(0);
    await bed.ready(2);
    await bed.rollOut([0, A], [1, B]);
    expect(await bed.data(A).get("x")).toEqual({ of: "a" });

    await bed.rollOut([1, B], [2, A]);
    expect(await bed.data(A).get("x")).toBeUndefined();
    await bed.data(A).set("y", { of: "the new a" });
    expect(await bed.data(B).get("x")).toEqual({ of: "b" });
    expect(await bed.data(B).counts()).toHaveLength(count);
    const { odgm } = bed.grid.pod(0);
    await waitUntil(() => odgm.log().includes("deleted class erased"), {
      what: "the erasure",
      deadlineMs: 20_000,
    });
    expect(await bed.storedPositions()).toEqual([1, 2]);
  }, 60_000);

  it("backs up and restores one class and changes no other", async () => {
    const bed = await Bed.start(shardType, count);
    await bed.rollOut([0, A], [1, B]);
    const [a, b, path] = [bed.data(A), bed.data(B), join(scratch(), "backups")];
    await a.set("x", { n: "1" });
    await b.set("only-b", { n: "1" });
    const copied = async (): Promise<boolean> =>
      (await bed.data(A, {}, count - 1).get("x")) !== undefined;
    await waitUntil(copied, { what: "x on the last member", deadlineMs: 20_000 });
    expect(await bed.run(A, path, { keep: 1 })).toBe("done");
    await a.set("x", { n: "2" });
    await b.set("x", { n: "2" });
    const before = await b.listObjects();

    expect(await bed.run(A, path, { restore: 1, replace: true })).toBe("done");
    await waitUntil(async () => (await a.get("x"))?.["n"] === "1", {
      what: "the restored x",
      deadlineMs: 20_000,
    });
    expect((await a.listObjects()).map(({ name }) => name)).toEqual(["x"]);
    expect(await b.listObjects()).toEqual(before);
    expect(await b.get("x")).toEqual({ n: "2" });
  }, 60_000);
});

describe("the classes of a grid", () => {
  it("keep their backups when they are deleted and created again", async () => {
    const bed = await Bed.start("Basic", 1);
    const path = join(scratch(), "backups");
    const counts: number[] = [];
    for (const position of [0, 1, 1]) {
      await bed.rollOut([position, A]);
      expect(await bed.run(A, path, { keep: 1 })).toBe("done");
      counts.push(readdirSync(path).length);
    }
    expect(counts).toEqual([1, 2, 2]);
  }, 60_000);

  it("keep their positions, their ids and their package", async () => {
    const bed = await Bed.start("Basic", 1);
    await bed.rollOut([0, A, { objectIds: "Exact" }], [1, B]);
    for (const cls of [A, B]) await bed.data(cls).set("Id", { n: "1" });
    expect(await bed.data(A).get("id")).toBeUndefined();
    expect(await bed.data(B).get("id")).toEqual({ n: "1" });
    expect((await failureOf(bed.rollOut([0, B], [1, A]))).message).toContain("another class");
    expect((await failureOf(bed.rollOut([2, "bank.C"]))).message).toContain("package shop");
    const format = readFileSync(join(bed.grid.pod(0).dataDir, "format.json"), "utf8");
    expect(JSON.parse(format)).toMatchObject({ formatVersion: 4 });
  }, 30_000);

  it("cannot act as each other", async () => {
    const bed = await Bed.start("Basic", 1);
    const keys = [{ name: "secret", access: "Private" }];
    const functions = [{ name: "hidden", url: "http://127.0.0.1:1", access: "Private" }];
    const open = { resolvedClassJson: JSON.stringify({ keys }), functions };
    await bed.rollOut([0, A, open], [1, B]);
    const [asA, asB] = [await bed.credential(A), await bed.credential(B)];
    await bed.data(A, asA).set("x", { secret: "s", plain: "p" });
    expect(await bed.data(A, asA).get("x")).toEqual({ secret: "s", plain: "p" });
    expect(await bed.data(A, asB).get("x")).toEqual({ plain: "p" });
    const client = kept(
      createGrpcClient(OprcFunction, { address: bed.grid.pod(0).odgm.at("grpc") }),
    );
    const call = client.invokeObj(
      { clsId: A, objectId: "x", fnId: "hidden" },
      { ...options, headers: asB },
    );
    expect((await failureOf(call)).code).toBe("ACCESS_DENIED");

    const rules = { resolvedClassJson: JSON.stringify({ allow: {} }) };
    await bed.rollOut([0, A, rules], [1, B, rules]);
    expect(await bed.data(A, asA).get("x")).toBeDefined();
    expect((await failureOf(bed.data(A, asB).get("x"))).code).toBe("UNAUTHENTICATED");
  }, 30_000);

  it("each get a share of the queue, and are counted apart", async () => {
    const held = kept(await HeldFunction.start());
    const bed = await Bed.start("Basic", 1);
    const content = { functions: [{ name: "run", url: held.url, concurrency: "Shared" }] };
    await bed.rollOut([0, A, content], [1, B, content]);
    const { odgm } = bed.grid.pod(0);
    const client = kept(createGrpcClient(OprcFunction, { address: odgm.at("grpc") }));
    const queue = (clsId: string, objectId: string): Promise<unknown> =>
      client.invokeObj(
        { clsId, objectId, fnId: "run", payload: Buffer.from(clsId) },
        { ...options, headers: { prefer: "respond-async" } },
      );
    await Promise.all(Array.from({ length: 70 }, (_, at) => queue(A, `o${at}`)));
    await held.whenBegun(64);
    await queue(B, "o");
    const next = await held.whenBegun(65);
    expect(next.payload).toBe(B);

    next.answer();
    const counted = async (): Promise<boolean> => {
      const text = await (await fetch(`http://${odgm.at("health")}/metrics`)).text();
      return /odgm_invocation_seconds_count\{collection="shop.B",function="run".*\} 1/.test(text);
    };
    await waitUntil(counted, { what: "the call of B in the metrics", deadlineMs: 20_000 });
  }, 60_000);

  it("call each other through the gateway, and a resting one calls nothing", async () => {
    const [gateway, fn] = [new EventTarget(), new EventTarget()];
    for (const server of [gateway, fn]) {
      await server.start();
      opened.push({ close: () => server.stop() });
    }
    const bed = await Bed.start("Basic", 1, { env: { ODGM_GATEWAY: new URL(gateway.url).host } });
    const beating = (name: string, target: object = {}): Content => {
      const timers = [{ name, intervalSeconds: 1, target: { function: name, ...target } }];
      const functions = ["a", "b"].map((one) => ({ name: one, url: fn.url, stateless: true }));
      return { resolvedClassJson: JSON.stringify({ timers }), functions };
    };
    const [ofA, ofB] = [beating("a", { class: B }), beating("b")];
    await bed.rollOut([0, A, ofA], [1, B, ofB]);
    const beats = (count: number): Promise<unknown> =>
      waitUntil(() => fn.about("b").length >= count, { what: "timers of B", deadlineMs: 20_000 });
    await waitUntil(() => gateway.about("a").length > 0, {
      what: "a call at the gateway",
      deadlineMs: 20_000,
    });
    expect(fn.about("a")).toEqual([]);

    await bed.rollOut([0, A, { ...ofA, resting: true }], [1, B, ofB]);
    await beats(fn.about("b").length + 2);
    const calls = gateway.told.length;
    await beats(fn.about("b").length + 2);
    expect(gateway.told).toHaveLength(calls);
  }, 60_000);
});
