// Feeds and presence on real programs: two gateways, a class from its source, and three Raft
// replicas, through the client and its hooks.
import { writeFile } from "node:fs/promises";
import { join } from "node:path";

import { afterAll, afterEach, beforeAll, expect, it, jest } from "@jest/globals";

import { assert } from "#api/base/index.ts";
import { waitUntil } from "#test/support/wait.ts";
import { connect, feed, presence } from "#workloads/sdk/client/index.ts";
import type { ConnectOptions, Feed, Member, Presence } from "#workloads/sdk/client/index.ts";
import { useFeed, usePresence } from "#workloads/sdk/react/index.ts";
import { renderHook } from "#workloads/sdk/react/testing/render-hook.ts";

import { BackupBed, type RunOf } from "../odgm/support/backup-bed.ts";
import { COLLECTION, options } from "../odgm/support/members.ts";
import { scratch } from "../odgm/support/odgm-process.ts";
import type { GatewayProgram } from "./support/process.ts";
import { keyOf, pathOf, WatchBed } from "./support/watch-bed.ts";

jest.setTimeout(120_000);

const SOURCE = `import { method, OaaSError, OaaSObject, presence, Table } from "oaas";

export default class Room extends OaaSObject {
  banned = "";
  messages = new Table<unknown>();

  @method()
  add(asked: { text?: unknown; ban?: string }) {
    if (asked.ban === undefined) this.messages.push(asked.text);
    else this.banned = "key:" + asked.ban;
  }

  @method({ readonly: true })
  history(since?: Date) {
    this.member();
    return this.messages.feed({ last: since?.getTime() });
  }

  @method({ readonly: true })
  enter(at?: Date) {
    return presence({ user: this.member() + (at?.getTime() ?? "") });
  }

  private member() {
    if (this.banned === "key:bug") throw new TypeError("a bug");
    if (this.caller!.id === this.banned) throw new OaaSError("members only");
    return this.caller!.id.slice("key:".length);
  }
}
`;

interface Room {
  add(asked: { text?: unknown; ban?: string }): void;
  history(since?: Date): Feed<unknown>;
  enter(at?: Date): Presence<number, string>;
}

const bed = new WatchBed({ source: SOURCE, readonly: ["history", "enter"] });
const folder = { kind: "folder", path: scratch() } as const;
let backups: BackupBed;
let second: GatewayProgram;
let ending = new AbortController();

function roomOf(id: string, user = "user0", more: Partial<ConnectOptions> = {}) {
  return connect({ url: bed.gateway.url, token: keyOf(user), ...more }).object<Room>(
    COLLECTION,
    id,
  );
}

function until(check: () => boolean): Promise<unknown> {
  return waitUntil(check, { what: String(check), deadlineMs: 60_000, intervalMs: 10 });
}

function follow(room: ReturnType<typeof roomOf>) {
  const seen = { values: [] as unknown[], resets: 0, error: undefined as unknown };
  const read = async (): Promise<void> => {
    for await (const { reset, rows } of feed(room).history(undefined, ending)) {
      seen.values = [...(reset ? [] : seen.values), ...rows.map(({ value }) => value)];
      seen.resets += Number(reset);
    }
  };
  read().catch((cause: unknown) => (seen.error = cause));
  return seen;
}

function enter(room: ReturnType<typeof roomOf>, signal = ending.signal) {
  const heard: string[] = [];
  const onBroadcast = (text: string, from: { user: string }) =>
    void heard.push(`${from.user}: ${text}`);
  const own = presence(room).enter(undefined, { onBroadcast, signal });
  const lists: string[] = [];
  const seen = {
    set: own.set,
    broadcast: own.broadcast,
    heard,
    lists,
    error: undefined as unknown,
  };
  const textOf = ({ user, state }: Member<number>): string => `${user}=${state}`;
  const read = async (): Promise<void> => {
    for await (const others of own) lists.push(others.map(textOf).sort().join());
  };
  read().catch((cause: unknown) => (seen.error = cause));
  return seen;
}

async function runJob(job: RunOf): Promise<void> {
  const report = await backups.run(folder, job);
  assert(report.kind === "done", JSON.stringify(report));
}

beforeAll(async () => {
  bed.flags = ["--sockets"];
  await bed.start("Raft");
  second = await bed.startGatewayAt(0);
  await bed.leader();
  backups = new BackupBed(bed.grid);
});
afterEach(() => {
  ending.abort();
  ending = new AbortController();
});
afterAll(async () => {
  backups.data.close();
  await second.kill();
  await bed.close();
});

it("passes states and broadcasts between gateways without a write, until a member leaves", async () => {
  const appliedOf = async () => {
    const { shards } = await bed.grid.pod(await bed.leader()).admin.getStatus({}, options);
    return shards[0]?.appliedIndex;
  };
  await roomOf("quiet").add({ text: "the log has an entry" });
  const applied = await appliedOf();
  const leaving = new AbortController();
  const anna = enter(roomOf("quiet", "user1"));
  const ben = enter(roomOf("quiet", "user2", { url: second.url }), leaving.signal);
  await until(() => anna.lists.at(-1) === "user2=null" && ben.lists.at(-1) === "user1=null");
  for (let state = 1; state <= 1_000; state += 1) ben.set(state);
  expect([ben.broadcast("one"), ben.broadcast("two")]).toEqual([true, true]);
  await until(() => anna.lists.at(-1) === "user2=1000" && anna.heard.length === 2);
  expect([anna.heard, ben.heard]).toEqual([["user2: one", "user2: two"], []]);
  expect(() => ben.broadcast("x".repeat(5_000))).toThrow("the broadcast has 5002 bytes");
  expect(() => Array.from({ length: 1_000 }, () => ben.broadcast(""))).toThrow("30 messages");
  leaving.abort();
  await until(() => anna.lists.at(-1) === "");
  expect([applied === undefined, await appliedOf()]).toEqual([false, applied]);
});

it("falls back to server-sent events, where a state reopens the stream unnoticed", async () => {
  const anna = enter(roomOf("plain", "user1"));
  const room = roomOf("plain", "user2", { fetch });
  const [ben, rows] = [enter(room), follow(room)];
  await until(() => anna.lists.at(-1) === "user2=null" && ben.lists.length > 0);
  const shown = anna.lists.length;
  expect(() => ben.broadcast("one")).toThrow("broadcasts need a WebSocket");
  ben.set(1);
  await room.add({ text: new Date(7) });
  await until(() => anna.lists.at(-1) === "user2=1" && rows.values.length > 0);
  expect([anna.lists.slice(shown), rows.values]).toEqual([["user2=1"], [new Date(7)]]);
});

it("ends feed and presence of a removed member", async () => {
  const room = roomOf("club", "user1");
  const [rows, anna, ben] = [follow(room), enter(room), enter(roomOf("club", "user2"))];
  await until(() => rows.resets === 1 && ben.lists.at(-1) === "user1=null");
  await roomOf("club").add({ ban: "user1" });
  await until(
    () => rows.error !== undefined && anna.error !== undefined && ben.lists.at(-1) === "",
  );
  const refusal = { status: 422, message: "members only" };
  expect([rows.error, anna.error]).toMatchObject([refusal, refusal]);
  await expect(roomOf("club").history()).rejects.toMatchObject({ status: 400 });
});

it("continues when a bug in the granting method is fixed", async () => {
  const room = roomOf("buggy", "user1");
  const rows = follow(room);
  const errors = () => bed.metric('oaas_gateway_watches_ended_total{reason="error"}');
  const before = await errors();
  await until(() => rows.resets === 1);
  await room.add({ ban: "bug" });
  await waitUntil(async () => (await errors()) > before, { what: "an error", deadlineMs: 60_000 });
  await room.add({ text: "meanwhile" });
  await room.add({ ban: "none" });
  await until(() => rows.values.length > 0 || rows.error !== undefined);
  expect(rows).toEqual({ values: ["meanwhile"], resets: 1, error: undefined });
});

it("renders through the hooks, with typed arguments", async () => {
  const room = roomOf("page", "user1");
  for (const text of ["a", "b"]) await room.add({ text });
  const ben = enter(roomOf("page", "user2"));
  const heard: string[] = [];
  const usePage = (prefix: string) => {
    const onBroadcast = (text: string): void => void heard.push(prefix + text);
    const { others, set } = usePresence(room, "enter", new Date(9), { state: 1, onBroadcast });
    return { others, set, rows: useFeed(room, "history", new Date(1)).rows };
  };
  const page = renderHook<string, ReturnType<typeof usePage>>(usePage, "old ");
  try {
    await page.until(({ rows, others }) => rows.length === 1 && others.length === 1);
    page.rerender("new ");
    page.current.set(2);
    await until(() => ben.lists.at(-1) === "user19=2");
    ben.broadcast("wave");
    await room.add({ text: "c" });
    await page.until(({ rows }) => rows.map(({ value }) => value).join() === "b,c");
    await until(() => heard.length > 0);
    expect(heard).toEqual(["new wave"]);
  } finally {
    await page.unmount();
  }
  await until(() => ben.lists.at(-1) === "");
});

it("resets a feed for an import and a restore, and ends all for an erasure", async () => {
  const room = roomOf("kept");
  const [rows, anna] = [follow(room), enter(room)];
  await room.add({ text: "saved" });
  await runJob({ keep: 1 });
  await bed.send("PUT", `${pathOf("kept")}/entries/messages%2F000000000000`, '"edited"');
  await until(() => rows.values.join() === "edited");
  await runJob({ restore: 1, replace: true });
  await until(() => rows.values.join() === "saved");
  await room.add({ text: "lost" });
  await until(() => rows.values.join() === "saved,lost");
  await runJob({ restore: 2, replace: true });
  await until(() => rows.values.join() === "saved");
  for (const [at, value] of ["tpyo", "typo"].entries()) {
    const own = { class: COLLECTION, id: "kept" };
    const lines = [
      { ...own, fields: {} },
      { ...own, table: "messages", key: "000000000000", value },
    ];
    await writeFile(
      join(folder.path, "in.jsonl"),
      lines.map((line) => JSON.stringify(line)).join("\n"),
    );
    await runJob({ restore: 3 + at, jsonLines: "in.jsonl", replace: true });
    await until(() => rows.values.join() === value);
  }
  await room.add({ text: "new" });
  await until(() => rows.values.join() === "typo,new");
  await bed.send("PUT", `${pathOf("kept")}/erasure`);
  await until(() => rows.error !== undefined && anna.error !== undefined);
  expect([rows.error, anna.error]).toMatchObject([{ status: 410 }, { status: 410 }]);
});

it("resets a feed for an edit over REST, but not for later appends", async () => {
  const room = roomOf("edited");
  const rows = follow(room);
  for (const text of ["a", "b", "c"]) await room.add({ text });
  await until(() => rows.values.join() === "a,b,c");
  const entry = (key: string): string => `${pathOf("edited")}/entries/messages%2F${key}`;
  const batch = { delete_keys: ["messages/000000000002"] };
  for (const [method, path, body, values] of [
    ["PUT", entry("000000000000"), '"A"', "A,b,c"],
    ["DELETE", entry("000000000001"), undefined, "A,c"],
    ["PUT", entry("0"), '"first"', "first,A,c"],
    ["POST", `${pathOf("edited")}/batch-set`, JSON.stringify(batch), "first,A"],
  ] as const) {
    const headers = {
      authorization: `Bearer ${keyOf("user0")}`,
      "content-type": method === "POST" ? "application/json" : "text/plain",
    };
    await fetch(bed.gateway.url + path, { method, headers, body: body ?? null });
    await until(() => rows.values.join() === values);
  }
  await bed.send("PUT", `${pathOf("edited")}/entries/banned`, '"nobody"');
  await room.add({ text: "d" });
  await until(() => rows.values.join() === "first,A,d");
  expect(rows.resets).toBe(5);
});

it("delivers each row once while the leader, a gateway and the runner are killed", async () => {
  const leader = await bed.leader();
  const other = (leader + 1) % 3;
  const [near, far] = [roomOf("rough", "user1"), roomOf("rough", "user2", { url: second.url })];
  const [feeds, anna, ben] = [[follow(near), follow(far)], enter(near), enter(far)];
  await until(() => anna.lists.at(-1) === "user2=null" && ben.lists.at(-1) === "user1=null");
  const posted: number[] = [];
  let isPosting = true;
  const post = async (): Promise<void> => {
    while (isPosting) await far.add({ text: posted.push(posted.length) - 1 });
  };
  const posting = post();
  const faults = [
    () => bed.runner.kill().then(() => bed.startRunner(other)),
    () => bed.grid.kill(leader),
    () => bed.gateway.kill().then(() => bed.startGateway()),
  ];
  for (const fault of faults) {
    await fault();
    const count = posted.length + 20;
    await until(() => feeds.every(({ values }) => values.length >= count));
  }
  isPosting = false;
  await posting;
  anna.set(1);
  ben.set(2);
  await until(() => feeds.every(({ values }) => values.length >= posted.length));
  await until(() => anna.lists.at(-1) === "user2=2" && ben.lists.at(-1) === "user1=1");
  expect(feeds).toEqual(Array(2).fill({ values: posted, resets: 1, error: undefined }));
});
