// A Basic collection becomes Raft under load through a gateway, driven by the operator's planner.
// Each owner dies after every kind of commit of its conversion.
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { waitUntil } from "#test/support/wait.ts";
import { ObjectClient } from "#workloads/sdk/index.ts";

import { DataClient } from "../support/data-client.ts";
import { EventTarget } from "../support/event-target.ts";
import { COLLECTION } from "../support/members.ts";
import { Bed, PATIENT, read, soon } from "../support/slot-bed.ts";

const PROGRAM = {
  nodeArgs: ["--import", join(import.meta.dirname, "conversion-faults.ts")],
  env: { CONVERSION_FAULT: "crash" },
};
const CLASS = {
  triggers: ["watch", "away"].map((name) => ({
    name,
    source: { key: `${name}*`, events: ["Created"] },
    target: { function: name },
  })),
};
const WRITERS = ["a", "b", "c", "d"];
/** More keys than one commit rewrites. */
const OLD_KEYS = 1_100;
/** Undelivered events per writer. Writes outrun deliveries, so a slow run would pile them up. */
const BACKLOG_MAX = 150;

const watcher = new EventTarget();
const away = new EventTarget();
const crashes: string[] = [];
let bed: Bed;
let isWriting = true;

const routes = () => [
  { name: "watch", url: watcher.url },
  { name: "away", url: away.url },
  { name: "alarm", url: away.url },
];

beforeAll(async () => {
  await Promise.all([watcher.start(), away.start()]);
  const shape = { replicas: 1, partitions: 2, options: {}, routes: routes() };
  const resolvedClassJson = JSON.stringify(CLASS);
  bed = await Bed.make(3, { ...shape, shardType: "Basic", resolvedClassJson }, PROGRAM);
  for (const id of WRITERS) {
    await waitUntil(async () => (await read(bed, id)).status === 404, soon("the gateway's links"));
  }
}, 180_000);

afterAll(async () => {
  isWriting = false;
  watcher.stop();
  away.stop();
  await bed.close();
}, 30_000);

/** Creates an entry through the gateway, which repeats the keyed write across crashes. */
async function create(id: string, entry: string): Promise<Response> {
  const headers = { "idempotency-key": `${id}-${entry}`, "x-oprc-session": "" };
  const response = await fetch(bed.url(`/${id}/entries/${entry}`), {
    method: "PUT",
    headers: { "content-type": "application/json", "x-oprc-timeout-ms": "120000", ...headers },
    body: JSON.stringify({ data: "", type: 0 }),
  });
  expect([response.status, await response.text()]).toEqual([200, expect.any(String)]);
  return response;
}

/** Writes the object "old" once per key. */
async function writeOldKeys(): Promise<bigint | undefined> {
  const client = new DataClient(bed.grid.pod(0).odgm.at("grpc"), COLLECTION);
  for (let first = 0; first < OLD_KEYS; first += 100) {
    const writes = Array.from({ length: 100 }, (_, at) => {
      const key = `old-${first + at}`;
      const request = { ...client.to("old"), key: "k", value: { data: Buffer.from(key) } };
      return client.raw.setValue(request, {
        timeoutMs: 30_000,
        headers: { "idempotency-key": key },
      });
    });
    await Promise.all(writes);
  }
  const version = await client.version("old");
  client.close();
  return version;
}

/** Queues a call of a function that is away, with the credential that an event has brought. */
async function setAlarm(): Promise<void> {
  await create("first", "watch-0");
  const [event] = await watcher.whenTold("first", 1);
  const headers = { "x-oprc-caller": event?.headers["x-oprc-caller"] ?? "" };
  const objects = new ObjectClient({ address: bed.grid.pod(0).odgm.at("grpc"), headers });
  const ref = { class: COLLECTION, partition: 0, object: "first" };
  const call = { ref, fn: "alarm", payload: Buffer.from("ring"), key: "alarm-1" };
  await objects.batchSet(ref, { later: [{ name: "alarm", afterMs: 0, call }] });
  objects.close();
}

/** Restarts a member after each crash, until it has died after its founding commit. */
async function restartUntilConverted(ordinal: number): Promise<void> {
  const pointIn = (log: string): string => /crash after (\w+)/.exec(log)?.[1] ?? log;
  const nextCrash = async () => pointIn((await bed.grid.pod(ordinal).odgm.ended).log);
  for (let point = await nextCrash(); ;) {
    expect(["format", "rewriteKeys", "foundGroup"]).toContain(point);
    crashes.push(`${ordinal} ${point}`);
    if (point === "foundGroup") return await bed.strike(ordinal);
    // The next crash may come before the process reports its ports, which fails the start.
    point = await bed.strike(ordinal).then(nextCrash, (cause: unknown) => pointIn(String(cause)));
  }
}

it("loses no write, alarm, event or idempotency key, and reuses no event name", async () => {
  expect(await writeOldKeys()).toBe(BigInt(OLD_KEYS));
  away.stop();
  await setAlarm();
  const session = (await create("waiting", "away-0")).headers.get("x-oprc-session") ?? "";
  expect(session).not.toBe("");
  const writers = WRITERS.map(async (id) => {
    let count = 0;
    for (; isWriting; count += 1) {
      const isNear = (): boolean => count - watcher.about("watch", id).length <= BACKLOG_MAX;
      await waitUntil(isNear, soon(`the events of ${id} to catch up`));
      await create(id, `watch-${count}`);
    }
    return count;
  });
  await Promise.all(WRITERS.map((id) => watcher.whenTold(id, 3)));

  bed.expander.want({ shardType: "Raft", replicas: 3 });
  await Promise.race([Promise.all([0, 1].map(restartUntilConverted)), Promise.all(writers)]);
  await bed.done();
  isWriting = false;
  const counts = await Promise.all(writers);
  for (const point of ["format", "rewriteKeys", "foundGroup"]) {
    expect(crashes).toEqual(expect.arrayContaining([`0 ${point}`, `1 ${point}`]));
  }
  expect(crashes.filter((crash) => crash.endsWith("rewriteKeys")).length).toBeGreaterThan(2);

  // The replicas have taken snapshots, which they refuse unless the digest is right.
  expect(bed.expander.committed?.shardType).toBe("Raft");
  expect(await writeOldKeys()).toBe(BigInt(OLD_KEYS));
  const client = new DataClient(bed.grid.pod(2).odgm.at("grpc"), COLLECTION);
  for (const [at, id] of WRITERS.entries()) {
    expect((await create(id, "watch-0")).headers.get("idempotent-replayed")).toBe("true");
    expect([id, await client.version(id)]).toEqual([id, BigInt(counts[at] ?? 0)]);
  }
  client.close();
  const headers = { ...PATIENT, "x-oprc-session": session };
  expect((await fetch(bed.url("/waiting"), { headers })).status).toBe(200);

  await away.start();
  await waitUntil(() => away.about("away", "waiting").length > 0, soon("the waiting event"));
  await waitUntil(() => away.about("alarm").length > 0, soon("the alarm"));
  const total = 1 + counts.reduce((sum, count) => sum + count);
  const changes = () =>
    new Set(watcher.about("watch").map(({ info }) => `${info?.source_object_id} ${info?.key}`));
  await waitUntil(() => changes().size === total, soon("an event for every write"));
  const names = watcher.about("watch").map((told) => told.headers["idempotency-key"]);
  expect(new Set(names).size).toBe(total);
}, 300_000);
