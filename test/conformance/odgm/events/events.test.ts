// Tests the triggers of a class and of objects on a real process: which changes fire them, in which
// order, and that no event is lost when the process or the function dies.
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "@jest/globals";

import { Events } from "#api/gen/oaas-events_pb.ts";
import { OprcFunction, ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import type { Trigger, TriggerEvent } from "#api/oaas/v1alpha1/index.ts";
import { waitUntil } from "#test/support/wait.ts";
import type { GrpcClient } from "#workloads/platform/index.ts";
import { createGrpcClient, silentLogger as log } from "#workloads/platform/index.ts";
import type { Answer, FunctionServer, Invocation } from "#workloads/sdk/index.ts";
import { ObjectClient, serveFunctions } from "#workloads/sdk/index.ts";

import { DataClient, values } from "../support/data-client.ts";
import { EventTarget, type EventInfoJson } from "../support/event-target.ts";
import { COLLECTION, Grid, options } from "../support/members.ts";
import { clearAll } from "../support/odgm-process.ts";

const target = new EventTarget();
let grid: Grid;
let client: DataClient;
let invoker: GrpcClient<typeof OprcFunction>;
let looping: FunctionServer;
let loops = 0;

interface Triggered {
  readonly event_info: EventInfoJson;
}

function onKey(name: string, key: string, events: TriggerEvent[], more = {}): Trigger {
  return { name, source: { key, events }, target: { function: name, ...more } };
}

const TRIGGERS: readonly Trigger[] = [
  onKey("watch", "state", ["Created", "Updated", "Deleted"]),
  onKey("item", "item.*", ["Created", "Deleted"], { object: "$source" }),
  onKey("loop", "loop", ["Created", "Updated"]),
  onKey("refuse", "refuse", ["Created"]),
  onKey("brief", "brief", ["Created", "Updated", "Deleted"]),
  {
    name: "after",
    source: { function: "work", events: ["Completed"] },
    target: { function: "after" },
  },
  {
    name: "alarm",
    source: { function: "work", events: ["Failed"] },
    target: { function: "alarm" },
  },
];

/** A function that modifies the object of the event that it receives. */
async function writeAgain({ payload }: Invocation): Promise<Answer> {
  loops += 1;
  const { event_info: info } = JSON.parse(Buffer.from(payload).toString()) as Triggered;
  const objects = new ObjectClient({ address: grid.pod(0).odgm.at("grpc") });
  const ref = { class: COLLECTION, partition: 0, object: info.source_object_id ?? "" };
  await objects.setValue(ref, "loop", "again");
  objects.close();
  return {};
}

function connect(): void {
  const address = grid.pod(0).odgm.at("grpc");
  client = new DataClient(address, COLLECTION);
  invoker = createGrpcClient(OprcFunction, { address });
}

function disconnect(): void {
  client.close();
  invoker.close();
}

async function told(fn: string, count: number, object?: string): Promise<readonly string[]> {
  const seen = await waitUntil(
    () => {
      const calls = target.about(fn, object);
      return calls.length >= count && calls;
    },
    { what: `${count} calls of ${fn}`, deadlineMs: 20_000, intervalMs: 10 },
  );
  return seen.map(({ info }) => `${info?.event_type ?? "?"} ${info?.key ?? info?.fn_id ?? ""}`);
}

beforeAll(async () => {
  await target.start();
  grid = await Grid.make();
  await grid.start(0);
  await grid.format();
  const names = [
    "watch",
    "item",
    "loop",
    "refuse",
    "after",
    "alarm",
    "work",
    "own",
    "beat",
    "brief",
  ];
  looping = await serveFunctions({ loop: writeAgain }, { host: "127.0.0.1", port: 0, log });
  const functions = names.map((name) => {
    const url = name === "loop" ? `http://127.0.0.1:${looping.port}` : target.url;
    return { name, url, concurrency: "Shared" };
  });
  const timers = [{ name: "beat", intervalSeconds: 1, target: { function: "beat" } }];
  const keys = [{ name: "brief", ttlSeconds: 1 }];
  const cls = { keys, triggers: TRIGGERS, timers, events: { maxDepth: 4 } };
  const resolvedClassJson = JSON.stringify(cls);
  await grid.rollOut(0n, grid.spec(1, { functions, resolvedClassJson }));
  connect();
});

beforeEach(() => {
  target.told.length = 0;
  target.answer = () => ResponseStatus.OKAY;
});

afterAll(async () => {
  disconnect();
  grid.close();
  target.stop();
  await looping.close(0);
  await clearAll();
});

describe("triggers of a class", () => {
  it("fire on what every rpc does to an entry, in its order", async () => {
    await client.set("a", { state: "1", other: "1" });
    await client.setValue("a", "state", "2");
    await client.deleteValue("a", "state");
    await client.batch("a", { state: "3" });
    await client.batch("a", {}, { deleteKeys: ["state", "absent"] });
    await client.merge("a", { state: "4" });
    await client.delete("a");
    expect(await told("watch", 7, "a")).toEqual(
      ["3", "4", "5", "3", "5", "3", "5"].map((type) => `${type} state`),
    );
    const [first] = target.about("watch", "a");
    expect(first?.info).toMatchObject({ source_cls_id: COLLECTION, source_partition_id: 0 });
    expect(first?.options).toEqual({ "content-type": "application/json" });
    const ids = target.about("watch", "a").map(({ headers }) => headers["idempotency-key"]);
    expect(new Set(ids).size).toBe(7);
    expect(first?.info?.context["event_id"]).toBe(ids[0]);
  });

  it("know keys by their beginning and call the object where it happened", async () => {
    await client.set("b", { "item.1": "x", "item.2": "y", items: "z" });
    await client.setValue("b", "item.1", "again");
    await client.delete("b");
    expect((await told("item", 4, "b")).toSorted()).toEqual([
      "3 item.1",
      "3 item.2",
      "5 item.1",
      "5 item.2",
    ]);
    expect(target.about("item").map(({ object }) => object)).toEqual(["b", "b", "b", "b"]);
  });

  it("fire when a function has ended, by how it ended", async () => {
    const call = { ...client.to("c"), fnId: "work" };
    await invoker.invokeObj(call, options);
    expect(await told("after", 1, "c")).toEqual(["1 work"]);
    target.answer = ({ fn }) => (fn === "work" ? ResponseStatus.APP_ERROR : ResponseStatus.OKAY);
    await invoker.invokeObj(call, options);
    expect(await told("alarm", 1, "c")).toEqual(["2 work"]);
    expect(target.about("alarm")[0]?.info?.context["code"]).toBe("APP_ERROR");
    expect(target.about("after")).toHaveLength(1);
  });

  it("do not fire on what ends by itself", async () => {
    const isGone = async (): Promise<boolean> => (await client.get("i"))?.["brief"] === undefined;
    await client.set("i", { brief: "1" });
    await waitUntil(isGone, { what: "the end of an entry", deadlineMs: 10_000 });
    await client.setValue("i", "brief", "2");
    await client.deleteValue("i", "brief");
    // Events arrive in order, so an event for the entry's expiry would come second.
    expect(await told("brief", 3)).toEqual(["3 brief", "3 brief", "5 brief"]);
  });
});

describe("triggers of an object", () => {
  it("fire beside those of the class, from the write that brings them on", async () => {
    const call = { clsId: COLLECTION, partitionId: 0, fnId: "own", reqOptions: { tone: "low" } };
    const event = {
      dataTrigger: { note: { onCreate: [call], onUpdate: [], onDelete: [call] } },
      funcTrigger: { work: { onComplete: [call], onError: [] } },
    };
    const object = { entries: values({ note: "1" }), event };
    await client.raw.set({ ...client.to("d"), object }, options);
    await client.setValue("d", "note", "2");
    await invoker.invokeObj({ ...client.to("d"), fnId: "work" }, options);
    await client.delete("d");
    expect(await told("own", 3, "d")).toEqual(["3 note", "1 work", "5 note"]);
    expect(target.about("own")[0]?.options["tone"]).toBe("low");
  });
});

describe("events", () => {
  it("wait while their function is away, and come in their order when it is back", async () => {
    target.stop();
    for (const text of ["1", "2", "3"]) await client.setValue("e", "state", text);
    await client.delete("e");
    await target.start();
    expect(await told("watch", 4, "e")).toEqual(["3 state", "4 state", "4 state", "5 state"]);
  });

  it("come again to a function that said it could not, until it can", async () => {
    let left = 2;
    // The timer calls another function, which never fails.
    target.answer = ({ fn }) => {
      if (fn === "watch") left -= 1;
      return fn === "watch" && left >= 0 ? ResponseStatus.APP_ERROR : ResponseStatus.OKAY;
    };
    await client.setValue("i", "state", "1");
    await client.setValue("i", "state", "2");
    expect(await told("watch", 4, "i")).toEqual(["3 state", "3 state", "3 state", "4 state"]);
  });

  it("outlive the process that was killed before it handed them out", async () => {
    target.stop();
    for (let at = 0; at < 20; at += 1) await client.set(`f${at}`, { state: "1" });
    disconnect();
    await grid.kill(0);
    await target.start();
    await grid.start(0);
    connect();
    for (let at = 0; at < 20; at += 1) expect(await told("watch", 1, `f${at}`)).toHaveLength(1);
  });

  it("that start each other end at the depth of their class", async () => {
    await client.setValue("g", "loop", "1");
    await waitUntil(() => /dead letter.*object=g/.test(grid.pod(0).odgm.log()), {
      what: "a dead letter",
      deadlineMs: 20_000,
      intervalMs: 20,
    });
    expect(loops).toBe(4);
  });

  it("that are refused become dead letters", async () => {
    // A refused call of the timer would add a letter between the two listings.
    target.answer = ({ fn }) =>
      fn === "refuse" ? ResponseStatus.INVALID_REQUEST : ResponseStatus.OKAY;
    await client.setValue("h", "refuse", "1");
    await waitUntil(() => /dead letter.*object=h/.test(grid.pod(0).odgm.log()), {
      what: "a dead letter",
      deadlineMs: 20_000,
      intervalMs: 20,
    });
    expect(target.about("refuse", "h")).toHaveLength(1);
    const reader = createGrpcClient(Events, { address: grid.pod(0).odgm.at("grpc") });
    const { letters } = await reader.listDeadLetters({ clsId: COLLECTION }, options);
    const page = await reader.listDeadLetters({ clsId: COLLECTION, limit: 1 }, options);
    const rest = { clsId: COLLECTION, cursor: page.next };
    expect((await reader.listDeadLetters(rest, options)).letters).toEqual(letters.slice(1));
    reader.close();
    const eventId = target.about("refuse", "h")[0]?.info?.context["event_id"];
    expect(letters.find((letter) => letter.eventId === eventId)).toMatchObject({
      why: expect.stringMatching(/^INVALID_REQUEST/),
      event: { sourceObjectId: "h", key: "refuse" },
      target: { fnId: "refuse" },
    });
  });
});

describe("timers", () => {
  it("call at their interval, each time once, also over a death of the process", async () => {
    const due = (): readonly number[] =>
      target.about("beat").map(({ info }) => Number(info?.context["due"]));
    await told("beat", 2);
    disconnect();
    await grid.kill(0);
    const before = due().length;
    await grid.start(0);
    connect();
    await told("beat", before + 2);
    const times = [...new Set(due())];
    // An event whose delivery was not recorded yet is delivered again with the same id.
    const ids = new Set(target.about("beat").map(({ headers }) => headers["idempotency-key"]));
    expect(ids.size).toBe(times.length);
    const gaps = times.slice(1).map((time, at) => time - (times[at] ?? 0));
    expect(gaps.every((gap) => gap > 0 && gap % 1000 === 0)).toBe(true);
  });
});
