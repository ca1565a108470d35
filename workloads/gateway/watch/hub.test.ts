import { describe, expect, it } from "@jest/globals";

import { AccessModifier } from "#api/gen/oprc-route_pb.ts";
import { ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import { TYPE_NOTE } from "#api/workload/oaas/classes/code.ts";
import { TYPED_JSON } from "#api/workload/oaas/classes/typed-json.ts";
import { WATCH_OPTION } from "#api/workload/oaas/calls/watch.ts";

import { TICK_MS } from "./hub.ts";
import { RUN_SPACING_MS, RUNS_MAX } from "./query.ts";
import { CLASS_RUNS_MAX } from "./run-places.ts";
import { KEY, READONLY, resultOf, RUN_MS, SIGNED_IN, WatchBed } from "./testing/bed.ts";
import { HEARTBEAT_MS, RECHECK_MS, UNREAD_MS_MAX } from "./watcher.ts";

/** Enough time for a poll, a tick and a run. */
const SOON_MS = TICK_MS + 2 * RUN_SPACING_MS;
const PROTECTED = { protection: SIGNED_IN };

/** Creates a test bed with one open stream, which has received its first result. */
async function opened(route: ConstructorParameters<typeof WatchBed>[0] = {}, as?: string) {
  const bed = new WatchBed(route);
  const client = bed.watch(as === undefined ? {} : { as });
  await bed.time.pass(SOON_MS);
  expect(client.values).toEqual([1]);
  return { bed, client };
}

function nameIn(principal: string): string {
  return ["alice", "bob"].find((name) => principal.includes(name)) ?? "";
}

describe("a stream", () => {
  it("has the documented format, CORS headers, and asks proxies not to buffer", async () => {
    const bed = new WatchBed();
    const { headers } = resultOf(0, 1);
    const payload = Buffer.from('{\n"at": 5}');
    bed.method = () => ({ payload, headers: { ...headers, [TYPE_NOTE]: '[["at"]]' } });
    const client = bed.watch({ headers: { origin: "https://page.example" } });
    await bed.time.pass(HEARTBEAT_MS + SOON_MS);
    expect(client.text).toBe(
      'event: result\nid: 1\ndata: {"value":{ "at": 5},"types":[["at"]]}\n\n:\n\n',
    );
    expect(client.fields).toMatchObject({
      "content-type": "text/event-stream",
      "cache-control": "no-store, no-transform",
      "x-accel-buffering": "no",
      "access-control-allow-origin": "https://page.example",
    });
  });

  it("passes a typed body and options on, but no key, trace or reserved option", async () => {
    const bed = new WatchBed(PROTECTED);
    const headers = {
      "content-type": TYPED_JSON,
      "idempotency-key": "k",
      traceparent: "t",
      "x-oprc-opt-page": "2",
      "x-oprc-opt-oaas-alarm": "1",
    };
    bed.watch({ as: "alice", body: '{"value":7,"types":[]}', headers });
    await bed.time.pass(SOON_MS);
    const options = { "content-type": "application/json", page: "2", [TYPE_NOTE]: "[]" };
    expect(bed.runs.map((run) => [run.payload, run.options])).toEqual([
      ["7", { ...options, [WATCH_OPTION]: "true" }],
    ]);
  });

  it("does not repeat an equal result", async () => {
    const { bed, client } = await opened();
    bed.method = () => resultOf(1, 2);
    bed.write();
    await bed.time.pass(SOON_MS);
    expect([bed.runs.length, client.values]).toEqual([2, [1]]);
  });

  it("runs nothing while the object and the code stay the same", async () => {
    const { bed, client } = await opened(PROTECTED, "alice");
    bed.route({ ...PROTECTED, generation: 2n });
    bed.refusePolls("NO_LEADER");
    await bed.time.pass(RECHECK_MS);
    bed.refusePolls();
    await bed.time.pass(RECHECK_MS);
    expect([bed.runs.length, bed.polls.size, client.end]).toEqual([1, 1, undefined]);
  });

  it("gets the result of new code", async () => {
    const { bed, client } = await opened();
    bed.method = () => resultOf("new", 1);
    bed.route({ codeRevision: "2" });
    await bed.time.pass(SOON_MS);
    expect(client.values).toEqual([1, "new"]);
  });

  it("follows a deletion, and a restore to the same or a lower version", async () => {
    const { bed, client } = await opened();
    const steps = [5, 5, 3, 0, 1];
    for (const [at, version] of steps.entries()) {
      bed.method = () => resultOf(`step ${at}`, version);
      bed.write(version);
      await bed.time.pass(SOON_MS);
    }
    expect(client.values).toEqual([1, ...steps.map((_, at) => `step ${at}`)]);
  });

  it("ends with the method's error; before the first result that is an ordinary one", async () => {
    const { bed, client } = await opened();
    const status = ResponseStatus.APP_ERROR;
    bed.method = () => ({ ...resultOf(0, 2), status, payload: Buffer.from("closed\n") });
    bed.write();
    const late = bed.watch({ body: "1" });
    await bed.time.pass(SOON_MS);
    expect(client.error).toEqual({ status: 422, code: "APP_ERROR", message: "closed\n" });
    expect([client.end, late.status, late.text]).toEqual(["ended", 422, "closed\n"]);
    expect([bed.hub.size, bed.polls.size]).toEqual([0, 0]);
  });

  it("ends without an event at shutdown, and later watches are refused", async () => {
    const { bed, client } = await opened();
    const opening = bed.watch();
    bed.hub.close();
    expect([client.end, client.error]).toEqual(["ended", undefined]);
    expect([opening.status, bed.watch().status, bed.polls.size]).toEqual([503, 503, 0]);
  });
});

describe("the final result arrives", () => {
  it("after a write during a run", async () => {
    const { bed, client } = await opened();
    bed.write();
    await bed.time.pass(RUN_MS / 2);
    bed.write();
    await bed.time.pass(SOON_MS);
    expect(client.values).toEqual([1, 2, 3]);
  });

  it("from a lagging replica, without an older result or its error in between", async () => {
    const { bed, client } = await opened();
    bed.write(5);
    await bed.time.pass(SOON_MS);
    const missing = { ...resultOf("no such object", 0), status: ResponseStatus.APP_ERROR };
    const answers = [resultOf(4, 4), missing, resultOf(5, 5), resultOf(6, 6)];
    bed.method = () => answers.shift() ?? "INTERNAL";
    bed.write();
    await bed.time.pass(5_000);
    expect([client.values, client.end, bed.runs.length]).toEqual([[1, 5, 6], undefined, 6]);
  });

  it("after an outage of the leader and then of the class", async () => {
    const { bed, client } = await opened();
    const { method } = bed;
    bed.refusePolls("LINK_LOST");
    bed.write();
    await bed.time.pass(2_000);
    bed.method = () => "FUNCTION_UNAVAILABLE";
    bed.refusePolls();
    await bed.time.pass(10_000);
    expect(bed.runs.length).toBeGreaterThan(2);
    expect(bed.runs.length).toBeLessThan(10);
    bed.method = method;
    await bed.time.pass(5_000 + SOON_MS);
    expect([client.values, client.end]).toEqual([[1, 2], undefined]);
  });
});

describe("sharing", () => {
  it("an object has one poll, and a payload ten runs a second", async () => {
    const bed = new WatchBed(PROTECTED);
    const clients = Array.from({ length: 60 }, (_, at) =>
      bed.watch({ as: `user${at}`, body: String(at % 2) }),
    );
    for (let step = 0; step < 100; step += 1) {
      await bed.time.pass(10);
      bed.write();
    }
    for (const payload of ["0", "1"]) {
      const { length } = bed.runs.filter((run) => run.payload === payload);
      expect([10, 11]).toContain(length);
    }
    await bed.time.pass(SOON_MS);
    expect(new Set(clients.map(({ values }) => values.at(-1)))).toEqual(new Set([101]));
    expect(bed.polls.size).toBe(1);
    for (const client of clients) client.leave();
    expect([bed.polls.size, bed.hub.size, bed.hub.objectCount]).toEqual([0, 0, 0]);
  });

  it("is decided by each run, also after runs that were shareable", async () => {
    const bed = new WatchBed(PROTECTED);
    const clients = ["alice", "bob", "alice"].map((as) => bed.watch({ as }));
    await bed.time.pass(SOON_MS);
    expect(bed.runs).toHaveLength(1);
    bed.method = ({ principal }) => resultOf(nameIn(principal), 2, false);
    bed.write();
    await bed.time.pass(SOON_MS);
    expect(clients.map(({ values }) => values.join())).toEqual(["1,alice", "1,bob", "1,alice"]);
    expect(bed.runs).toHaveLength(3);
  });

  it("one caller's error ends no other caller's stream", async () => {
    const bed = new WatchBed(PROTECTED);
    const denied = { ...resultOf("no", 1, false), status: ResponseStatus.APP_ERROR };
    bed.method = ({ principal }) =>
      nameIn(principal) === "alice" ? denied : resultOf(1, 1, false);
    const clients = ["alice", "bob"].map((as) => bed.watch({ as }));
    await bed.time.pass(SOON_MS);
    expect(clients.map(({ status }) => status)).toEqual([422, 200]);
  });

  it("runs for different callers overlap, within a bound", async () => {
    const bed = new WatchBed(PROTECTED);
    bed.method = () => resultOf(1, 1, false);
    const clients = Array.from({ length: 100 }, (_, at) => bed.watch({ as: `user${at}` }));
    await bed.time.pass(SOON_MS);
    expect(clients.filter(({ status }) => status === 200)).toHaveLength(100);
    expect([bed.runs.length, bed.runningMost]).toEqual([100, RUNS_MAX]);
  });

  it("the runs of a class are bounded over all payloads, and none waits for ever", async () => {
    const bed = new WatchBed();
    const clients = Array.from({ length: 3 * CLASS_RUNS_MAX }, (_, at) =>
      bed.watch({ body: String(at) }),
    );
    await bed.time.pass(RUN_MS / 2);
    expect(bed.runs).toHaveLength(CLASS_RUNS_MAX);
    // Watchers that leave during their runs, or while they wait, free their run slots.
    for (const client of clients.splice(0, CLASS_RUNS_MAX + 1)) client.leave();
    await bed.time.pass(SOON_MS);
    const before = bed.runs.length;
    bed.write();
    await bed.time.pass(RUN_MS / 2);
    expect(bed.runs.length - before).toBe(CLASS_RUNS_MAX);
    await bed.time.pass(SOON_MS);
    expect(new Set(clients.map(({ values }) => values.join()))).toEqual(new Set(["1,2"]));
  });

  it("a watcher gets no result of a run that began before its request", async () => {
    const bed = new WatchBed();
    bed.watch();
    await bed.time.pass(RUN_MS / 2);
    bed.method = () => resultOf("later", 1);
    const second = bed.watch();
    await bed.time.pass(SOON_MS);
    expect(second.values).toEqual(["later"]);
  });

  it("callers of a class that gains rules stop sharing", async () => {
    const bed = new WatchBed();
    const clients = ["alice", "bob"].map((as) => bed.watch({ as }));
    bed.method = ({ principal }) => resultOf(nameIn(principal), 1, false);
    await bed.time.pass(SOON_MS);
    bed.route(PROTECTED);
    await bed.time.pass(SOON_MS);
    expect(clients.map(({ values }) => values.join())).toEqual([",alice", ",bob"]);
  });
});

describe("a slow client", () => {
  it("gets only the newest result, and delays no other", async () => {
    const { bed, client } = await opened();
    const other = bed.watch();
    client.pause();
    for (let step = 0; step < 5; step += 1) {
      await bed.time.pass(SOON_MS);
      bed.write();
    }
    await bed.time.pass(SOON_MS);
    client.resume();
    await bed.time.pass(SOON_MS);
    expect([client.values, other.values]).toEqual([
      [1, 2, 6],
      [1, 2, 3, 4, 5, 6],
    ]);
  });

  it("causes no runs while it does not read, and is closed in the end", async () => {
    const { bed, client } = await opened();
    client.pause();
    bed.write();
    await bed.time.pass(SOON_MS);
    bed.write();
    await bed.time.pass(UNREAD_MS_MAX - 2 * SOON_MS);
    expect([client.end, bed.runs.length]).toEqual([undefined, 2]);
    await bed.time.pass(2 * SOON_MS);
    expect([client.end, bed.ended, bed.hub.size]).toEqual(["aborted", ["unread"], 0]);
  });
});

describe("a watch is refused", () => {
  it.each([
    ["a method that writes", { functions: [{ ...READONLY, immutable: false }] }, 400],
    ["a durable method", { functions: [{ ...READONLY, durable: true }] }, 400],
    ["an unknown method", { functions: [] }, 404],
    ["a Private method", { functions: [{ ...READONLY, access: AccessModifier.PRIVATE }] }, 403],
    ["an Internal method", { functions: [{ ...READONLY, access: AccessModifier.INTERNAL }] }, 403],
    ["an Mst class", { shardType: "Mst" }, 501],
    ["an anonymous caller of a protected class", PROTECTED, 401],
  ])("and a running one ends: %s", async (_what, route, status) => {
    const { bed, client } = await opened();
    bed.route(route);
    bed.write();
    expect(bed.watch().status).toBe(status);
    await bed.time.pass(SOON_MS);
    expect([client.values, client.error]).toMatchObject([[1], { status }]);
    expect(bed.runs).toHaveLength(1);
  });

  it.each([
    ["no version", { payload: Buffer.from("1") }, 501],
    ["no JSON", { ...resultOf(1, 1), payload: Buffer.from("1\n\nevent: error") }, 502],
    ["a false condition", "CONDITION_FALSE", 409],
    ["an absent class", "FUNCTION_UNAVAILABLE", 502],
  ] as const)("if its first run meets %s", async (_what, answer, status) => {
    const bed = new WatchBed();
    bed.method = () => answer;
    const client = bed.watch();
    await bed.time.pass(SOON_MS);
    expect([client.status, bed.hub.size]).toEqual([status, 0]);
  });

  it("retryably by a member that does not know the poll", async () => {
    const bed = new WatchBed();
    bed.refusePolls("UNSUPPORTED");
    const client = bed.watch();
    await bed.time.pass(SOON_MS);
    expect([client.status, client.fields["retry-after"], bed.runs]).toEqual([503, "1", []]);
  });

  it("if its first result is late, or its body large", async () => {
    const bed = new WatchBed();
    bed.method = () => resultOf("lagging", 0);
    const client = bed.watch({ headers: { "x-oprc-timeout-ms": "1000" } });
    await bed.time.pass(1_000 + TICK_MS);
    expect([client.status, bed.watch({ body: "1".repeat(20_000) }).status]).toEqual([504, 413]);
  });

  it("beyond the caller's share and the gateway's limit, until a stream ends", () => {
    const bed = new WatchBed({ protection: { call: "true" } }, 20);
    const open = (count: number, as?: string) =>
      Array.from({ length: count }, () => bed.watch(as === undefined ? {} : { as }));
    const ofAlice = open(3, "alice");
    expect(ofAlice.map(({ status }) => status)).toEqual([undefined, undefined, 429]);
    expect(open(17).findIndex(({ status }) => status === 429)).toBe(16);
    open(2, "bob");
    expect(bed.watch({ as: "carol" }).status).toBe(503);
    ofAlice[0]?.leave();
    expect(bed.watch({ as: "alice" }).status).toBeUndefined();
  });
});

describe("a running stream of a protected class", () => {
  it("gets no result after its token has expired, and ends with 401", async () => {
    const bed = new WatchBed(PROTECTED);
    bed.tokensExpireAtMs = bed.time.nowMs() + 1_000 + RUN_MS;
    const client = bed.watch({ as: "alice" });
    await bed.time.pass(1_000 + RUN_MS / 2);
    bed.write();
    await bed.time.pass(SOON_MS);
    expect([client.values, client.error]).toMatchObject([[1], { status: 401 }]);
  });

  it("gets no shared result that was computed while the rules changed", async () => {
    const { bed, client: alice } = await opened(PROTECTED, "alice");
    const bob = bed.watch({ as: "bob" });
    await bed.time.pass(SOON_MS);
    bed.write();
    await bed.time.pass(RUN_MS / 2);
    const functions = [{ ...READONLY, allow: 'caller.subject == "alice"' }];
    bed.route({ ...PROTECTED, functions });
    await bed.time.pass(SOON_MS);
    expect([bob.values, bob.error]).toMatchObject([[1], { status: 403, code: "ACCESS_DENIED" }]);
    expect([alice.values, alice.end]).toEqual([[1, 2], undefined]);
    expect(bed.logged).toMatchObject([{ message: "audit: call refused", caller: "login:bob" }]);
  });

  it("ends when its API key is revoked", async () => {
    const { bed, client } = await opened(PROTECTED, KEY);
    bed.route({ protection: { ...SIGNED_IN, apiKeys: [] } });
    await bed.time.pass(TICK_MS);
    expect(client.error).toMatchObject({ status: 401 });
  });

  it("outlasts an outage of the issuer, but not the withdrawal of its signing key", async () => {
    const { bed, client } = await opened(PROTECTED, "alice");
    bed.verdict = { kind: "refused", reason: "ISSUER_UNAVAILABLE", message: "" };
    await bed.time.pass(RECHECK_MS);
    bed.write();
    await bed.time.pass(SOON_MS);
    expect([client.values, client.end]).toEqual([[1, 2], undefined]);
    bed.verdict = { kind: "refused", reason: "UNAUTHENTICATED", message: "" };
    await bed.time.pass(RECHECK_MS);
    expect(client.error).toMatchObject({ status: 401 });
  });

  it("counts once for the rate limit and the audit log", async () => {
    const route = {
      protection: { ...SIGNED_IN, auditAll: true },
      rateLimit: { perSecond: 1, burst: 1 },
    };
    const bed = new WatchBed(route);
    const [client, second] = [bed.watch({ as: "alice" }), bed.watch({ as: "alice" })];
    await bed.time.pass(SOON_MS);
    bed.route(route);
    bed.write();
    await bed.time.pass(SOON_MS);
    expect([client.values, second.status]).toEqual([[1, 2], 429]);
    const lines = bed.logged.map(({ message }) => message);
    expect(lines).toEqual(["audit: call allowed", "audit: call refused"]);
  });

  it("does not see the text of a system error, of the method or of a poll", async () => {
    const { bed, client } = await opened(PROTECTED, "alice");
    bed.method = () => ({ status: ResponseStatus.SYSTEM_ERROR, payload: Buffer.from("a secret") });
    bed.write();
    await bed.time.pass(SOON_MS);
    bed.refusePolls("LINK_DOWN");
    const late = bed.watch({ as: "alice" });
    await bed.time.pass(SOON_MS);
    expect([client.error, late.status]).toMatchObject([{ code: "SYSTEM_ERROR" }, 502]);
    expect(client.text + late.text).not.toContain("secret");
    expect(bed.logged.map(({ error }) => error)).toEqual(["a secret", "a secret address"]);
  });
});
