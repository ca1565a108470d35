// The course of a seed with indexes. While the events of the plan happen, one client writes, and
// another pages through queries between full scans. In the end, each index must equal a scan.
import { isDeepStrictEqual } from "node:util";

import type { IndexDefinition } from "#api/oaas/v1alpha1/index.ts";
import type { Query } from "#api/workload/oaas/classes/indexes.ts";
import { INDEX_KINDS } from "#workloads/core/grid/indexes/index.ts";
import type { StoreItem } from "#workloads/core/grid/store/index.ts";
import { GrpcFailure } from "#workloads/platform/grpc/index.ts";

import { pagingViolationOf, type Known, type Paging, type Seen } from "../check/indexes.ts";
import { machine } from "../machine/globals.ts";
import type { History, Span } from "../program/history.ts";
import type { IndexEvent, IndexPlan } from "../program/index-plan.ts";
import { drawQuery, EXPIRING_FIELD, INDEXED_OBJECTS, pick } from "../program/index-plan.ts";
import type { Stage } from "../program/interpreter.ts";
import { addressOf, type Call } from "../program/plan.ts";
import { Client } from "./client.ts";
import { Cluster, type Deployment } from "./cluster.ts";
import { Faults } from "./faults.ts";
import { IndexClient } from "./index-client.ts";
import { loggerOf } from "./pod.ts";
import { eventually, orFailure } from "./polling.ts";
import type { Versions } from "./product.ts";

const ALL_KEYS = { start: Uint8Array.of(0), end: Uint8Array.of(0xff) };
/** The clients make at most this many writes and rounds of queries, however long a fault lasts. */
const WRITES_MAX = 40;
const ROUNDS_MAX = 6;
/** A member looks for a changed definition at least once in this time. */
const BUILD_START_MS = 700;
/** The refusals of a query whose index a deploy has removed or replaced. */
const REPLACED = ["INVALID_QUERY", "INVALID_CURSOR"];

/** A full scan, and the time at which it began. */
interface Scan {
  readonly startMs: number;
  readonly objects: readonly (Seen | undefined)[];
}

/** Directs one seed, and notes its violations in the history. */
export class IndexDirector {
  readonly #plan: IndexPlan;
  readonly #history: History;
  readonly #calls = new Map<number, Call>();
  readonly #cluster: Cluster;
  readonly #deployment: Deployment;
  readonly #client: Client;
  readonly #data: IndexClient;
  readonly #faults: Faults;
  /** The indexes of each generation, from the start of its deploy to the end of the next one. */
  readonly #declared: (Span & { readonly indexes: readonly IndexDefinition[] })[];
  readonly #writes: (Span & { readonly object: number })[] = [];
  readonly #splits: Span[] = [];
  /** Set when the restore begins to replace objects. */
  #restore: Span | undefined;
  /** Set once the events and their faults have ended, which stops the clients. */
  #isOver = false;

  constructor(versions: Versions, plan: IndexPlan, history: History, showsLogs: boolean) {
    this.#plan = plan;
    this.#history = history;
    const { kernel } = machine();
    const calls = this.#calls;
    const stage: Stage = { kernel, history, calls, reached: new Map(), onRun: () => undefined };
    const log = loggerOf(showsLogs ? (line) => history.note(line) : undefined);
    this.#cluster = new Cluster(versions, plan, stage, log);
    this.#deployment = this.#cluster.of(0);
    this.#client = new Client(history);
    this.#data = new IndexClient(this.#deployment.members.length);
    this.#faults = new Faults([], this.#cluster, this.#client, history);
    this.#declared = [{ startMs: 0, indexes: plan.settings?.indexes ?? [] }];
  }

  async direct(): Promise<void> {
    await this.#cluster.ready();
    const create = (object: number) => eventually("a write", () => this.#data.write(object));
    await Promise.all(INDEXED_OBJECTS.map(create));
    await Promise.all([this.#runEvents(), this.#keepWriting(), this.#keepQuerying()]);
    await this.#finish();
  }

  async #runEvents(): Promise<void> {
    const { kernel } = machine();
    let atMs = 0;
    await Promise.all(
      this.#plan.events.map(async (event) => {
        await kernel.sleep((atMs += pick(kernel.rng, [0, 30, 200, 500])));
        await Promise.all([this.#runEvent(event), this.#disturb(event)]);
      }),
    );
    while (this.#faults.active > 0) await kernel.sleep(50);
    this.#isOver = true;
  }

  async #runEvent(event: IndexEvent): Promise<void> {
    const { operator } = this.#deployment;
    this.#history.note(`${event.kind} begins`);
    if (event.kind === "deploy") await this.#deploy(event.indexes);
    else if (event.kind === "split") await this.#split(event.object);
    else await operator.withoutMoves(() => this.#rollBack(event.object));
    this.#history.note(`${event.kind} has ended`);
  }

  /** Begins the faults of an event. Those of a deploy wait until an index is being built. */
  async #disturb({ kind, faults, ...event }: IndexEvent): Promise<void> {
    const { kernel } = machine();
    const isBuilding = ({ value }: StoreItem): boolean => Buffer.from(value).includes("builtTo");
    const untilMs = kind === "deploy" && faults.length > 0 ? kernel.nowMs + BUILD_START_MS : 0;
    while (kernel.nowMs < untilMs && !this.#records(INDEX_KINDS.catalog).some(isBuilding)) {
      await kernel.sleep(10);
    }
    const object = "object" in event ? event.object : 0;
    for (const fault of faults) {
      const leader = await this.#deployment.operator.leaderOf(addressOf(object).objectId);
      this.#faults.begin(fault, object, this.#deployment.members[leader]?.process.name);
    }
  }

  async #deploy(indexes: readonly IndexDefinition[]): Promise<void> {
    const declared = this.#declared;
    const before = declared.at(-1);
    declared.push({ startMs: performance.now(), indexes });
    await this.#deployment.operator.configure({ ...this.#plan.settings, indexes });
    if (before !== undefined) before.endMs = performance.now();
  }

  async #split(object: number): Promise<void> {
    const split: Span = { startMs: performance.now() };
    this.#splits.push(split);
    await this.#deployment.operator.move(addressOf(object).objectId);
    split.endMs = performance.now();
  }

  /** Backs up the partition of an object, lets the writes go on, and restores it. */
  async #rollBack(object: number): Promise<void> {
    const partition = this.#deployment.operator.partitionOf(addressOf(object).objectId);
    const records = await this.#data.backUp(partition);
    await machine().kernel.sleep(machine().kernel.between(0, 200));
    const restore: Span = { startMs: performance.now() };
    this.#restore = restore;
    await this.#data.restore(partition, records);
    restore.endMs = performance.now();
  }

  /** Writes directly, deletes, or calls a method. A third of the objects are left alone. */
  async #keepWriting(): Promise<void> {
    const { kernel } = machine();
    const objects = INDEXED_OBJECTS.filter((object) => object % 3 > 0);
    const writes: Promise<void>[] = [];
    while (!this.#isOver && writes.length < WRITES_MAX) {
      writes.push(this.#write(pick(kernel.rng, objects)));
      await kernel.sleep(pick(kernel.rng, [0, 2, 40, 120]));
    }
    await Promise.all(writes);
  }

  /** A write without an answer has no end, because it may still commit. */
  async #write(object: number): Promise<void> {
    const kind = pick(machine().kernel.rng, ["write", "write", "write", "delete", "call"]);
    const write: Span & { object: number } = { object, startMs: performance.now() };
    const id = this.#writes.push(write);
    this.#history.note(`${kind} ${addressOf(object).objectId}`);
    if (kind === "call") {
      const call: Call = { id, object, isDurable: false, body: [{ kind: "sell" }] };
      this.#calls.set(id, call);
      await this.#client.call({ call, key: undefined });
    } else if (!((await orFailure(this.#data[kind](object))) instanceof GrpcFailure)) {
      write.endMs = performance.now();
    }
  }

  async #keepQuerying(): Promise<void> {
    const { kernel } = machine();
    const unswept = this.#plan.expires === "field" ? EXPIRING_FIELD : undefined;
    let before = await this.#scan();
    for (let round = 0; round < ROUNDS_MAX && !this.#isOver; round += 1) {
      const pagings: Paging[] = [];
      for (let count = 0; count < 2; count += 1) {
        await kernel.sleep(kernel.between(0, 100));
        const indexes = this.#declaredSince(performance.now());
        if (indexes.length === 0) continue;
        const query = drawQuery(kernel.rng, pick(kernel.rng, indexes));
        pagings.push(...(await this.#page(query, pick(kernel.rng, [2, 5, 100]))));
      }
      const after = await this.#scan();
      const known = { unchanged: this.#unchanged(before, after), unswept };
      this.#history.problems.push(...this.#violationsOf(pagings, before, known));
      before = after;
    }
  }

  /** Waits until the indexes equal a scan, and the disks have no other records of indexes. */
  async #finish(): Promise<void> {
    const indexes = this.#declaredSince(performance.now());
    const replicas = this.#plan.classes[0]?.shardType === "Raft" ? 3 : 1;
    let violations: readonly string[] = [];
    const isSettled = async (): Promise<boolean> => {
      const before = await this.#scan();
      const pagings: Paging[] = [];
      for (const index of new Set(indexes.map(({ name }) => name))) {
        pagings.push(...(await this.#page({ index, where: {}, reverse: false }, 100)));
      }
      const after = await this.#scan();
      const known = { unchanged: this.#unchanged(before, after), unswept: undefined };
      violations = this.#violationsOf(pagings, before, known);
      // Only the sweep of an expired field is a reason to wait for the right results.
      if (violations.length > 0) return this.#plan.expires !== "field";
      const copies = replicas * after.objects.filter((one) => one !== undefined).length;
      const counts = [INDEX_KINDS.position, INDEX_KINDS.object].map((kind) => this.#records(kind));
      const [found, wanted] = [
        counts.map(({ length }) => length),
        [copies * indexes.length, copies],
      ];
      if (isDeepStrictEqual(found, wanted)) return true;
      violations = [`records: there are ${found.join(" and ")}, not ${wanted.join(" and ")}`];
      return false;
    };
    await eventually("the indexes to settle", isSettled).finally(() => {
      this.#history.problems.push(...violations);
    });
  }

  /** The paging of a query, or nothing if it was refused. */
  async #page(query: Query, limit: number): Promise<readonly Paging[]> {
    const startMs = performance.now();
    const results = await this.#data.query(query, limit);
    const isRefused = results instanceof GrpcFailure;
    const outcome = isRefused ? `${results.code} ${results.message}` : results.map(({ id }) => id);
    const text = `${JSON.stringify(query)} gives ${String(outcome)}`;
    this.#history.queries.push(`${startMs} ${text}`);
    this.#history.note(`since ${startMs.toFixed(1)}, in pages of ${limit}: ${text}`);
    if (!isRefused) return [{ query, results }];
    const hasMetDeploy = this.#declared.some(({ endMs = Infinity }, at, all) => {
      return at < all.length - 1 && endMs >= startMs;
    });
    if (!hasMetDeploy || !REPLACED.includes(results.code)) {
      this.#history.problems.push(`refusals: ${text}`);
    }
    return [];
  }

  async #scan(): Promise<Scan> {
    return { startMs: performance.now(), objects: await this.#data.scan() };
  }

  /**
   * The objects that have had one state from one scan to the other. Equal versions prove that,
   * unless the restore has undone a write. An absent object may have existed in between. A split
   * of a Raft partition can undo an expiry for a moment (docs/design/collections.md).
   */
  #unchanged({ startMs, objects }: Scan, after: Scan): Known["unchanged"] {
    const overlaps = ({ endMs = Infinity }: Span): boolean => endMs >= startMs;
    const { expires, classes } = this.#plan;
    const mayRevive = expires !== "nothing" && classes[0]?.shardType === "Raft";
    if (mayRevive && this.#splits.some(overlaps)) return new Map();
    const isRestored = this.#restore !== undefined && overlaps(this.#restore);
    const unchanged = INDEXED_OBJECTS.flatMap((object, at) => {
      const seen = objects[at];
      const isWritten = this.#writes.some((write) => write.object === object && overlaps(write));
      const isDoubtful = seen === undefined ? isWritten || isRestored : isWritten && isRestored;
      if (isDoubtful || !isDeepStrictEqual(seen, after.objects[at])) return [];
      return [[addressOf(object).objectId, seen] as const];
    });
    return new Map(unchanged);
  }

  #violationsOf(pagings: readonly Paging[], before: Scan, known: Known): readonly string[] {
    const definitions = this.#declaredSince(before.startMs);
    return pagings.flatMap((paging) => pagingViolationOf(paging, definitions, known) ?? []);
  }

  /** The indexes that a member can have had at this time or later. */
  #declaredSince(atMs: number): readonly IndexDefinition[] {
    const current = this.#declared.filter(({ endMs = Infinity }) => endMs > atMs);
    return [...new Set(current.flatMap(({ indexes }) => indexes))];
  }

  /** The records of this kind that belong to no object, on all disks of the class. */
  #records(kind: number): readonly StoreItem[] {
    return this.#deployment.members
      .flatMap(({ disk }) => disk?.scan(ALL_KEYS) ?? [])
      .filter(({ key }) => key[4] === 0 && key[5] === kind);
  }
}
