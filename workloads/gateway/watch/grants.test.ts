// Feeds and presence at gateways, with the real rooms and pages of a leader, in virtual time.
import { fromBinary } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";

import { joined } from "#api/base/index.ts";
import { ReadFeedRequestSchema, ReadFeedResponseSchema } from "#api/gen/oaas-live_pb.ts";
import { AwaitVersionResponseSchema, Method } from "#api/gen/oaas-stream_pb.ts";
import { InvocationResponseSchema, ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import { GRANT_HEADER, GRANT_MS } from "#api/workload/oaas/calls/grants.ts";
import { PRESENCE_MAX } from "#api/workload/oaas/calls/presence-limits.ts";
import { REASON_ROWS, type Reason } from "#api/workload/reasons.ts";
import { computeFeedPage } from "#workloads/core/grid/feeds/index.ts";
import { TestTable } from "#workloads/core/grid/feeds/testing/table.ts";
import { LEASE_MS } from "#workloads/core/grid/presence/index.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import type { Member } from "#workloads/odgm/member/member.ts";
import { LeaderPolls } from "#workloads/odgm/watch/leader-polls.ts";
import { PresenceRooms } from "#workloads/odgm/watch/presence-rooms.ts";
import { VirtualTimers } from "#workloads/platform/kv/testing/virtual-timers.ts";
import { failedReply, type OnReply, type StreamCall } from "#workloads/platform/stream/index.ts";

import { LINGER_MS } from "./presence-link.ts";
import { UNREAD_BYTES_MAX } from "./presence-member.ts";
import { resultOf, SIGNED_IN, WatchBed, type Answer } from "./testing/bed.ts";
import type { TestClient } from "./testing/client.ts";

const SOON_MS = 300;

/** Gateways before one leader, and a method that grants to each user outside `banned`. */
class Stage {
  readonly time = new VirtualTimers();
  readonly table = new TestTable();
  readonly banned = new Set<string>();
  /** The gateways whose requests do not reach the leader. */
  readonly cut = new Set<WatchBed>();
  readonly gateways: readonly [WatchBed, WatchBed];
  readonly requests: number[] = [];
  /** Fails all runs of the method. */
  outage: Reason | undefined;
  /** Fails all requests at the leader. */
  refusal: Reason | undefined;
  /** How long the leader's answers take. */
  delayMs = 1;
  tableName = "t";
  #leader = this.#newLeader();
  #sessions = 0;

  constructor(kind: "feed" | "presence") {
    const start = (): WatchBed => {
      const bed = new WatchBed({ protection: SIGNED_IN }, 100_000, this.time);
      bed.method = ({ principal }) => this.#answer(kind, principal);
      bed.member = (call, reply) => this.#receive(bed, call, reply);
      return bed;
    };
    this.gateways = [start(), start()];
  }

  get runs(): number {
    return this.gateways.reduce((sum, { runs }) => sum + runs.length, 0);
  }

  pass(ms = SOON_MS): Promise<void> {
    return this.time.pass(ms);
  }

  changed(): void {
    for (const bed of this.gateways) bed.write();
  }

  push(text: string): void {
    this.table.push(text);
    this.changed();
  }

  follow(as: string, cursor?: string): TestClient {
    const headers = cursor === undefined ? {} : { "last-event-id": cursor };
    return this.gateways[0].watch({ route: "feeds", as, headers });
  }

  join(as: string, at: 0 | 1, more: object = {}): TestClient {
    const session = String((this.#sessions += 1)).padStart(16, "0");
    const body = JSON.stringify({ session, ...more });
    return this.gateways[at].watch({ route: "presence", as, body });
  }

  failOver(bytesMax?: number): void {
    this.#leader.polls.close();
    this.#leader.rooms.close();
    this.#leader = this.#newLeader(bytesMax);
  }

  #newLeader(bytesMax?: number) {
    const { time } = this;
    const every = (ms: number, run: () => void): (() => void) => {
      const tick = (): void => {
        stop = time.schedule(ms, tick);
        run();
      };
      let stop = time.schedule(ms, tick);
      return () => stop();
    };
    const whenReadable = (_wish: unknown, done: (failure: undefined) => void) => done(undefined);
    const shard = { partition: 0, lead: { kind: "here" }, whenReadable };
    const collection = {
      name: "p.C",
      spec: { shardType: "Basic", members: [] },
      objectIds: "Folded",
      partitionOf: () => 0,
      ownerOf: () => ({ kind: "local", shard }),
      refusalAt: () => undefined,
    };
    const member = { collection: () => collection } as unknown as Member;
    const world = { clock: time, timers: { schedule: time.schedule, every, endOfTurn: time.soon } };
    const polls = new LeaderPolls(member, { idLengthMax: 160, entryKeys: true }, world);
    return { polls, rooms: new PresenceRooms(polls, world, bytesMax) };
  }

  #answer(kind: "feed" | "presence", principal: string): Answer {
    const user =
      /login:(\w+)/.exec(`${principal} ${Buffer.from(principal, "base64url")}`)?.[1] ?? "";
    const granted = resultOf({ kind, table: this.tableName, user }, 1_000, false);
    if (this.outage !== undefined) return this.outage;
    if (this.banned.has(user)) return { ...granted, status: ResponseStatus.APP_ERROR };
    return { ...granted, headers: { ...granted.headers, [GRANT_HEADER]: "true" } };
  }

  #receive(bed: WatchBed, call: StreamCall, reply: OnReply): (() => void) | undefined {
    const { method } = call;
    if (method !== Method.READ_FEED && method !== Method.SYNC_PRESENCE) return undefined;
    if (this.cut.has(bed)) return () => undefined;
    this.requests.push(method);
    const request = call.request instanceof Uint8Array ? call.request : joined(call.request);
    let isCancelled = false;
    const later = (answer: Parameters<OnReply>[0]): void =>
      void this.time.schedule(this.delayMs, () => isCancelled || reply(answer));
    const ok = ([response = new Uint8Array(0)]: readonly Uint8Array[]): void =>
      later({ ...failedReply(0, 0, "", ""), response });
    const fail = ({ code }: { readonly code: string }): void =>
      later(failedReply(0, REASON_ROWS[code as Reason].code, code, "refused"));
    let cancel: (() => void) | undefined;
    if (this.refusal !== undefined) fail({ code: this.refusal });
    else if (method === Method.READ_FEED) {
      const page = computeFeedPage(this.table, fromBinary(ReadFeedRequestSchema, request));
      if (page.kind === "page") ok([encoded(ReadFeedResponseSchema, page)]);
    } else {
      const asked = { method, request, timeoutMs: 6_000, headers: {}, forwarded: false };
      cancel = this.#leader.rooms.answer({ ...asked, isFromMember: true }, { ok, fail });
    }
    return () => {
      isCancelled = true;
      cancel?.();
    };
  }
}

interface Change {
  readonly id: string;
  readonly user: string;
  readonly state?: unknown;
  readonly broadcast?: unknown;
  readonly left?: true;
}

function rowsOf(client: TestClient): unknown[] {
  const pages = client.dataOf("rows") as { reset: boolean; rows: { value: unknown }[] }[];
  return pages.flatMap(({ reset, rows }) => [
    ...(reset ? ["reset"] : []),
    ...rows.map((row) => row.value),
  ]);
}

function changesOf(client: TestClient): Change[] {
  return (client.dataOf("changes") as Change[][]).flat();
}

function broadcastsOf(client: TestClient): unknown[] {
  return changesOf(client).flatMap(({ broadcast }) => broadcast ?? []);
}

/** The members that the client's events add up to, as "user=state". */
function listOf(client: TestClient): string[] {
  const members = new Map<string, string>();
  for (const [, event, json = ""] of client.text.matchAll(
    /^event: (members|changes)\ndata: (.*)$/gm,
  )) {
    if (event === "members") members.clear();
    for (const { id, user, state, left } of JSON.parse(json) as Change[]) {
      if (left) members.delete(id);
      else if (state !== undefined) members.set(id, `${user}=${JSON.stringify(state)}`);
    }
  }
  return [...members.values()].sort();
}

describe("a feed", () => {
  it("shares one read among its followers, and runs the method only to renew the grant", async () => {
    const stage = new Stage("feed");
    const clients = ["anna", "ben", "cleo"].map((user) => stage.follow(user));
    await stage.pass();
    stage.requests.length = 0;
    const texts = Array.from({ length: 60 }, (_, at) => `m${at}`);
    for (const text of texts) {
      stage.push(text);
      await stage.pass(100);
    }
    for (const client of clients) expect(rowsOf(client)).toEqual(["reset", ...texts]);
    expect(stage.requests).toHaveLength(texts.length);
    await stage.pass(GRANT_MS);
    const { runs } = stage;
    expect(runs).toBeLessThanOrEqual(4 * clients.length);
    await stage.pass(4 * GRANT_MS);
    expect(stage.runs).toBe(runs);
  });

  it("gives a slow client every row, and continues after its cursor", async () => {
    const stage = new Stage("feed");
    const client = stage.follow("anna");
    client.pause();
    const texts = Array.from({ length: 600 }, (_, at) => `m${at}`);
    await stage.pass();
    for (const text of texts) stage.push(text);
    await stage.pass(2 * GRANT_MS);
    expect(rowsOf(client)).toEqual(["reset"]);
    client.resume();
    await stage.pass();
    expect(rowsOf(client)).toEqual(["reset", ...texts]);
    client.leave();
    stage.push("later");
    const again = stage.follow("anna", [...client.text.matchAll(/^id: (.*)$/gm)].at(-1)?.[1]);
    await stage.pass();
    expect(rowsOf(again)).toEqual(["later"]);
  });

  it("ends for a removed member, also if nothing else happens", async () => {
    const stage = new Stage("feed");
    const client = stage.follow("anna");
    await stage.pass();
    stage.banned.add("anna");
    stage.changed();
    await stage.pass(GRANT_MS);
    expect([client.error, stage.gateways[0].hub.size]).toMatchObject([{ status: 422 }, 0]);
  });

  it("ends without an error when the method grants another table", async () => {
    const stage = new Stage("feed");
    const client = stage.follow("anna");
    await stage.pass();
    stage.tableName = "other";
    stage.changed();
    await stage.pass(GRANT_MS);
    expect([client.end, client.error]).toEqual(["ended", undefined]);
  });

  it.each([
    ["before the read", GRANT_MS, 1],
    ["during the read", 0, GRANT_MS],
  ])("pauses if its grant runs out %s, and loses nothing", async (_when, waitMs, delayMs) => {
    const stage = new Stage("feed");
    const client = stage.follow("anna");
    await stage.pass();
    stage.outage = "NO_LEADER";
    await stage.pass(waitMs);
    stage.delayMs = delayMs;
    stage.push("secret");
    await stage.pass(GRANT_MS + SOON_MS);
    stage.delayMs = 1;
    expect([rowsOf(client), client.end]).toEqual([["reset"], undefined]);
    stage.outage = undefined;
    await stage.pass(2 * GRANT_MS);
    expect(rowsOf(client)).toEqual(["reset", "secret"]);
  });

  it("tells its client while the method cannot run", async () => {
    const stage = new Stage("feed");
    const client = stage.follow("anna");
    await stage.pass(GRANT_MS);
    stage.outage = "NO_LEADER";
    stage.push("one");
    await stage.pass(2 * GRANT_MS);
    expect(client.text.match(/^: .*/gm)).toEqual([": paused NO_LEADER"]);
    stage.outage = undefined;
    await stage.pass(2 * GRANT_MS);
    expect(client.text.match(/^: .*/gm)).toEqual([": paused NO_LEADER", ": resumed"]);
  });

  it("outlasts an election, and asks for a retry at an older data pod", async () => {
    const stage = new Stage("feed");
    const client = stage.follow("anna");
    await stage.pass();
    stage.refusal = "NO_LEADER";
    stage.push("one");
    await stage.pass();
    stage.refusal = undefined;
    await stage.pass(GRANT_MS);
    expect(rowsOf(client)).toEqual(["reset", "one"]);
    stage.refusal = "UNSUPPORTED";
    stage.push("two");
    await stage.pass();
    expect(client.error).toMatchObject({ status: 503 });
  });

  it("begins when the leader has named the version", async () => {
    const stage = new Stage("feed");
    const [bed] = stage.gateways;
    const { member } = bed;
    bed.member = (call, reply) => {
      if (call.method !== Method.AWAIT_VERSION) return member?.(call, reply);
      return stage.time.schedule(20, () => reply(version));
    };
    const response = encoded(AwaitVersionResponseSchema, { version: 1n, stamp: "1" });
    const version = { ...failedReply(0, 0, "", ""), response };
    const client = stage.follow("anna");
    await stage.pass();
    expect(rowsOf(client)).toEqual(["reset"]);
  });

  it("is refused if the method is slower than its grant lasts", async () => {
    const stage = new Stage("feed");
    const [bed] = stage.gateways;
    const { member } = bed;
    bed.member = (call, reply) => {
      if (call.method !== Method.INVOKE_OBJ) return member?.(call, reply);
      const answer = bed.method({ payload: "", options: {}, principal: "" });
      const response = encoded(InvocationResponseSchema, typeof answer === "string" ? {} : answer);
      return stage.time.schedule(GRANT_MS, () => reply({ ...failedReply(0, 0, "", ""), response }));
    };
    const client = stage.follow("anna");
    await stage.pass(2 * GRANT_MS + SOON_MS);
    expect([client.status, client.text]).toEqual([504, expect.stringContaining("within 5000 ms")]);
  });

  it("is refused if the method grants something else", async () => {
    const stage = new Stage("presence");
    const client = stage.follow("anna");
    await stage.pass();
    expect([client.status, client.text]).toEqual([400, expect.stringContaining("grants no feed")]);
  });
});

describe("presence", () => {
  async function twoMembers() {
    const stage = new Stage("presence");
    const [anna, ben] = [stage.join("anna", 0, { state: 1 }), stage.join("ben", 1)];
    await stage.pass();
    return { stage, anna, ben };
  }

  it("shows states and broadcasts across gateways, and a member that leaves", async () => {
    const { stage, anna, ben } = await twoMembers();
    expect([listOf(anna), listOf(ben)]).toEqual(Array(2).fill(["anna=1", "ben=null"]));
    ben.send('{"state":{"user":"anna"}}');
    for (const n of [1, 2, 3]) ben.send(`{"broadcast":${n}}`);
    await stage.pass();
    expect([listOf(anna), broadcastsOf(anna)]).toEqual([
      ["anna=1", 'ben={"user":"anna"}'],
      [1, 2, 3],
    ]);
    ben.leave();
    await stage.pass(LINGER_MS + SOON_MS);
    expect(listOf(anna)).toEqual(["anna=1"]);
    anna.leave();
    await stage.pass(LINGER_MS + SOON_MS);
    stage.requests.length = 0;
    await stage.pass(LEASE_MS);
    expect(stage.requests).toEqual([]);
  });

  it("keeps idle members without running the method, and delays the next broadcast for a check", async () => {
    const { stage, anna, ben } = await twoMembers();
    await stage.pass(GRANT_MS);
    const { runs } = stage;
    await stage.pass(2 * LEASE_MS);
    expect([stage.runs, listOf(anna).length]).toEqual([runs, 2]);
    ben.send('{"broadcast":"hello"}');
    await stage.pass();
    expect([stage.runs, broadcastsOf(anna)]).toEqual([runs + 2, ["hello"]]);
  });

  it.each(["anna", "ben"])("passes nothing on once %s was removed elsewhere", async (removed) => {
    const { stage, anna, ben } = await twoMembers();
    await stage.pass(GRANT_MS);
    stage.banned.add(removed);
    await stage.pass(GRANT_MS);
    ben.send('{"broadcast":"secret"}');
    await stage.pass(LINGER_MS + SOON_MS);
    expect([broadcastsOf(anna), { anna, ben }[removed]?.error]).toMatchObject([
      [],
      { status: 422 },
    ]);
  });

  it("is announced again to a new leader, without repeating a broadcast", async () => {
    const { stage, anna, ben } = await twoMembers();
    ben.send('{"broadcast":"once"}');
    await stage.pass();
    stage.failOver();
    ben.send('{"state":2}');
    await stage.pass(2_000);
    expect([listOf(anna), broadcastsOf(anna)]).toEqual([["anna=1", "ben=2"], ["once"]]);
  });

  it("announces a state again whose request has failed", async () => {
    const { stage, anna, ben } = await twoMembers();
    stage.refusal = "OVERLOADED";
    ben.send('{"state":2}');
    await stage.pass();
    stage.refusal = undefined;
    await stage.pass(2_000);
    expect(listOf(anna)).toEqual(["anna=1", "ben=2"]);
  });

  it("drops the members of a silent gateway, except one that has reconnected", async () => {
    const { stage, anna } = await twoMembers();
    const session = "s".repeat(16);
    stage.join("cleo", 1, { session, connection: 1 });
    await stage.pass();
    stage.cut.add(stage.gateways[1]);
    stage.join("cleo", 0, { session, connection: 2, state: 3 });
    await stage.pass(LEASE_MS + SOON_MS);
    expect(listOf(anna)).toEqual(["anna=1", "cleo=3"]);
    expect(changesOf(anna).filter(({ left }) => left)).toHaveLength(1);
  });

  it("forgets members who leave while their states wait", async () => {
    const { stage, anna } = await twoMembers();
    const writers = Array.from({ length: 200 }, (_, at) => stage.join(`w${at}`, 1));
    await stage.pass();
    for (const writer of writers) {
      writer.send(`{"state":"${"x".repeat(4_000)}"}`);
      writer.leave();
    }
    await stage.pass(GRANT_MS);
    expect(listOf(anna)).toEqual(["anna=1", "ben=null"]);
  });

  it("loses no member to the log that a lost gateway has not fetched", async () => {
    const stage = new Stage("presence");
    stage.failOver(20_000);
    const [anna] = [stage.join("anna", 0), stage.join("ben", 1)];
    await stage.pass();
    stage.cut.add(stage.gateways[1]);
    for (let length = 3_000; length < 3_020; length += 1) {
      anna.send(`{"state":"${"x".repeat(length)}"}`);
      await stage.pass(50);
    }
    expect([anna.error, listOf(anna)[0]?.length]).toEqual([undefined, 'anna=""'.length + 3_019]);
  });

  it("gives a client that does not read the list instead of its backlog", async () => {
    const { stage, anna, ben } = await twoMembers();
    const cleo = stage.join("cleo", 0);
    await stage.pass();
    anna.pause();
    const text = "x".repeat(4_000);
    const count = Math.ceil(UNREAD_BYTES_MAX / text.length) + 5;
    for (let sent = 0; sent < count; sent += 1) {
      ben.send(JSON.stringify({ broadcast: text }));
      await stage.pass(40);
    }
    ben.send('{"state":2}');
    await stage.pass();
    anna.resume();
    await stage.pass();
    expect(broadcastsOf(cleo)).toHaveLength(count);
    expect(broadcastsOf(anna).length).toBeLessThan(5);
    expect(listOf(anna)).toEqual(["anna=1", "ben=2", "cleo=null"]);
  });

  it("passes on no more than its bytes in a second, and then the newest states", async () => {
    const { stage, anna } = await twoMembers();
    const writers = Array.from({ length: 20 }, (_, at) => stage.join(`w${at}`, 1));
    await stage.pass();
    const before = anna.text.length;
    for (let round = 10; round < 50; round += 1) {
      for (const writer of writers) writer.send(`{"state":"${String(round).repeat(2_000)}"}`);
      await stage.pass(50);
    }
    expect(anna.text.length - before).toBeLessThan(3.2 * PRESENCE_MAX.byteRate);
    await stage.pass(2_000);
    expect(listOf(anna).filter((member) => member.includes('"4949'))).toHaveLength(20);
  });

  it.each<[string, readonly string[], number]>([
    ["no JSON", ["{"], 400],
    // JSON.stringify recurses only for some objects, such as those with numbers as keys.
    ["deep objects", [`{"state":${'{"0":'.repeat(10_000)}1${"}".repeat(10_000)}}`], 400],
    ["deep lists", [`{"state":${"[".repeat(30_000)}${"]".repeat(30_000)}}`], 413],
    ["another kind", ['{"left":true}'], 400],
    ["a large state", [JSON.stringify({ state: "é".repeat(3_000) })], 413],
    ["a flood", Array(400).fill('{"state":1}'), 429],
    [
      "many large broadcasts",
      Array(40).fill(JSON.stringify({ broadcast: "x".repeat(4_000) })),
      429,
    ],
  ])("ends for %s", async (_what, texts, status) => {
    const { ben } = await twoMembers();
    for (const text of texts) ben.send(text);
    expect(ben.error).toMatchObject({ status });
  });

  it("refuses a request without a session, and a member for whom a pod has no memory", async () => {
    const stage = new Stage("presence");
    stage.failOver(1);
    const [anna, nameless] = [stage.join("anna", 0), stage.join("ben", 0, { session: 1 })];
    await stage.pass();
    const late = stage.join("cleo", 0);
    await stage.pass();
    expect([anna.status, nameless.status, late.status]).toEqual([200, 400, 429]);
  });
});
