// A year in the life of a cluster. Each month has new objects, which get calls, sends, alarms and
// keyed writes, are backed up and are deleted. No month may leave more records than the first.
import { Backup } from "#api/gen/oaas-backup_pb.ts";
import { DataService } from "#api/gen/oprc-data_pb.ts";
import { IDEMPOTENCY_HEADER } from "#workloads/core/grid/call-metadata/index.ts";
import { parseKey } from "#workloads/core/grid/store/index.ts";
import { createGrpcClient } from "#workloads/platform/grpc/index.ts";

import { machine } from "../machine/globals.ts";
import type { History } from "../program/history.ts";
import type { Stage } from "../program/interpreter.ts";
import { addressOf, callsOf, CLASSES, type Action, type Call, type Plan } from "../program/plan.ts";
import { Client } from "./client.ts";
import { Cluster } from "./cluster.ts";
import { endpointOf, GATEWAY, ordinalsOf } from "./layout.ts";
import { loggerOf } from "./pod.ts";
import { eventually, orFailure } from "./polling.ts";
import type { Versions } from "./product.ts";

const MONTHS = 12;
const OBJECTS_PER_MONTH = 4;
const HOUR_MS = 3_600_000;
/** Dead letters stay longest, for 30 days. */
const MONTH_MS = 30 * 24 * HOUR_MS;
/** Purges and the checks of receipts advance by at most one pass in each of these hours. */
const AWAKE_HOURS = 6;
const CALL = { timeoutMs: 30_000 };
const SHARD_TYPES = ["Raft", "Basic", "Mst"] as const;
const ALL_KEYS = { start: Uint8Array.of(0), end: Uint8Array.of(0xff) };
/** A Raft log is cut by its length, which a year of this load does not reach. */
const RAFT_LOG_KIND = 0xf0;

/** The seed chooses the shard type. */
export function yearPlan(seed: number): Plan {
  const shardType = SHARD_TYPES[seed % SHARD_TYPES.length] ?? "Basic";
  const members = shardType === "Basic" ? 1 : 3;
  const cls = { shardType, members, partitions: 1, holds: true, isIsolated: true };
  return {
    seed,
    isDev: false,
    classes: [cls, cls],
    syncMs: 3,
    hasTinyLimits: false,
    awaitsExpiry: false,
    requests: [],
    faults: [],
  };
}

/** Directs the year, and notes in the history each month that ends with other records. */
export async function directYear(versions: Versions, plan: Plan, history: History): Promise<void> {
  const { kernel } = machine();
  const calls = new Map<number, Call>();
  const stage: Stage = { kernel, history, calls, reached: new Map(), onRun: () => undefined };
  const cluster = new Cluster(versions, plan, stage, loggerOf(undefined));
  const user = new User(plan, history, calls);
  await cluster.ready();
  let first: string | undefined;
  for (let month = 0; month < MONTHS; month += 1) {
    const objects = Array.from({ length: OBJECTS_PER_MONTH }, (_, at) => {
      return month * OBJECTS_PER_MONTH + at;
    });
    await user.use(objects);
    kernel.skip(MONTH_MS);
    for (let hour = 0; hour < AWAKE_HOURS; hour += 1) {
      await kernel.sleep(2_500);
      kernel.skip(HOUR_MS);
    }
    const records = countRecords(cluster);
    history.note(`month ${month + 1}: ${records}`);
    first ??= records;
    if (records !== first) history.problems.push(`growth: from ${first} to ${records}`);
  }
}

/** The records of all members, counted by their kind. */
function countRecords({ deployments }: Cluster): string {
  const disks = deployments.flatMap(({ members }) => members.flatMap(({ disk }) => disk ?? []));
  const counts = new Map<string, number>();
  for (const { key } of disks.flatMap((disk) => disk.scan(ALL_KEYS))) {
    const isOwn = key[4] === 0;
    if (isOwn && key[5] === RAFT_LOG_KIND) continue;
    const kind = isOwn ? `kind ${key[5]}` : `object kind ${parseKey(key).kind}`;
    counts.set(kind, (counts.get(kind) ?? 0) + 1);
  }
  return JSON.stringify(Object.fromEntries([...counts].sort()));
}

/** Does the work of one month at a time. */
class User {
  readonly #plan: Plan;
  readonly #history: History;
  readonly #calls: Map<number, Call>;
  readonly #client: Client;
  readonly #data = createGrpcClient(DataService, { address: GATEWAY });

  constructor(plan: Plan, history: History, calls: Map<number, Call>) {
    this.#plan = plan;
    this.#history = history;
    this.#calls = calls;
    this.#client = new Client(history);
  }

  async use(objects: readonly number[]): Promise<void> {
    // Mst replicas cannot give a method the exclusive use of its object.
    const hasMethods = this.#plan.classes.every(({ shardType }) => shardType !== "Mst");
    for (const object of objects) {
      const request = { ...addressOf(object), key: "direct", value: { data: Buffer.from("1") } };
      const headers = hasMethods ? { [IDEMPOTENCY_HEADER]: `write-${object}` } : {};
      await eventually("a write", () => this.#data.setValue(request, { ...CALL, headers }));
      if (hasMethods) await this.#call(object);
    }
    if (hasMethods)
      await eventually("calls to end", async () => !(await this.#client.hasPending()));
    for (const index of CLASSES.keys()) await eventually("a backup", () => this.#backUp(index));
    for (const object of objects) {
      await eventually("a deletion", () => this.#data.delete(addressOf(object), CALL));
    }
  }

  /** A durable call with a step, a nested call, an alarm, a send, and a send that is refused. */
  async #call(object: number): Promise<void> {
    const id = 10 * object + 1;
    const other = object ^ 1;
    const inner = (at: number, on: number, body: readonly Action[] = []): Call => {
      return { id: id + at, object: on, isDurable: false, body };
    };
    const body: readonly Action[] = [
      { kind: "step", id: id + 1, ms: 2, failures: 0 },
      { kind: "invoke", call: inner(2, other), ms: 0, isCaught: false, isStamped: false },
      { kind: "alarm", call: inner(3, object), ms: 0 },
      { kind: "send", call: inner(4, other), ms: 0 },
      { kind: "send", call: inner(5, other, [{ kind: "refuse" }]), ms: 0 },
    ];
    const call: Call = { id, object, isDurable: true, body };
    for (const one of callsOf(call)) this.#calls.set(one.id, one);
    await this.#client.call({ call, key: `call-${object}` });
    if (this.#history.requests.at(-1)?.result !== undefined) return;
    this.#history.problems.push(`progress: the call of object ${object} has no result`);
  }

  /** Whether a member of the class has exported records. */
  async #backUp(index: number): Promise<boolean> {
    const cls = this.#plan.classes[index];
    for (const ordinal of cls === undefined ? [] : ordinalsOf(cls)) {
      const backup = createGrpcClient(Backup, { address: endpointOf(index, "link", ordinal) });
      const read = async (): Promise<boolean> => {
        const asked = { collection: CLASSES[index] ?? "", withCalls: true };
        let records = 0;
        for await (const part of backup.export(asked, CALL)) records += part.records.length;
        return records > 0;
      };
      const hasExported = await orFailure(read());
      backup.close();
      if (hasExported === true) return true;
    }
    return false;
  }
}
