// The REST routes of stored calls, on a real gateway and data pods. The test plays the function.
import { hash } from "node:crypto";
import { join } from "node:path";

import { afterAll, afterEach, beforeAll, describe, expect, it, jest } from "@jest/globals";

import { Partitioning } from "#api/gen/oprc-route_pb.ts";
import type { CallPage, CallSummary } from "#api/workload/oaas/calls/call-inspection.ts";
import { sourcesAt } from "#test/support/release-at.ts";
import { EARLY_RELEASES } from "#test/support/releases.ts";
import { waitUntil } from "#test/support/wait.ts";

import { DurableBed } from "../odgm/support/durable-bed.ts";
import { DurableFunction, eventually } from "../odgm/support/durable-function.ts";
import { COLLECTION, GATEWAY, Grid, MEMBER, type MemberProgram } from "../odgm/support/members.ts";
import { clearAll, scratch } from "../odgm/support/odgm-process.ts";
import { startGatewayProgram, type GatewayProgram } from "./support/process.ts";
import { hashedClass, writeRoutes } from "./support/routes.ts";
import { keyOf } from "./support/watch-bed.ts";

jest.setTimeout(120_000);

const PROTECTED = JSON.stringify({ allow: {} });
/** Owners read and write their object, the auditor reads all, and the admin writes all but one. */
const RULES = {
  call: 'caller.id != ""',
  read: 'caller.subject in [object.id, "auditor", "admin"]',
  write: 'caller.subject == object.id || (caller.subject == "admin" && object.id != "anna")',
  apiKeys: ["anna", "ben", "auditor", "admin"].map((name) => {
    return { name, sha256: hash("sha256", keyOf(name)) };
  }),
};

let gateway: GatewayProgram;

async function startGateway(grid: Grid, more: Parameters<typeof hashedClass>[2]): Promise<void> {
  const link = (at: number): string => grid.pod(at % grid.pods.length).odgm.at("link");
  const routes = join(scratch(), "routes.json");
  const entry = { namespace: "shop", linkIdentity: MEMBER, ...more };
  await writeRoutes(routes, [hashedClass(COLLECTION, [link(0), link(1)], entry)]);
  gateway = await startGatewayProgram(["--routes", routes, "--tls-dir", grid.tlsDir(GATEWAY)]);
}

/** Sends "METHOD /path" with the key of a user; anonymously if the user is empty. */
function send(user: string, request: string, body?: string): Promise<Response> {
  const [method = "", path = ""] = request.split(" ");
  const headers = user === "" ? {} : { authorization: `Bearer ${keyOf(user)}` };
  const url = `${gateway.url}/api/class/${COLLECTION}${path}`;
  return fetch(url, { method, headers, body: body ?? null });
}

/** The status, followed by the code and message of an error. */
async function outcome(user: string, request: string, body?: string): Promise<string> {
  const response = await send(user, request, body);
  const text = await response.text();
  if (response.ok) return String(response.status);
  const { error } = JSON.parse(text) as { error: { code: string; message: string } };
  return `${response.status} ${error.code}: ${error.message}`;
}

async function read(user: string, path: string): Promise<unknown> {
  const response = await send(user, `GET ${path}`);
  if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  return await response.json();
}

/** Lists all calls, with one call per page. */
async function list(user: string, owner = "", filter = ""): Promise<readonly CallSummary[]> {
  const calls: CallSummary[] = [];
  for (let cursor: string | undefined = ""; cursor !== undefined;) {
    const page = (await read(
      user,
      `${owner}/calls?limit=1&cursor=${cursor}&${filter}`,
    )) as CallPage;
    expect(page.calls.length).toBeLessThanOrEqual(1);
    calls.push(...page.calls);
    cursor = page.next_cursor;
  }
  return calls;
}

async function idOf(object: string): Promise<string> {
  const calls = await list("admin", `/objects/${object}`);
  expect(calls).toHaveLength(1);
  return calls[0]?.id ?? "";
}

describe("a protected class on two Raft partitions", () => {
  const OBJECTS = ["anna", "ben", "carl", "dora", "emil"];
  let shop: DurableBed;

  beforeAll(async () => {
    const shape = { shardType: "Raft", members: 2, partitions: 2 } as const;
    shop = await DurableBed.start({ ...shape, resolvedClassJson: PROTECTED });
    const functions = [
      { name: "pay", url: shop.fn.url, durable: true, timeoutMs: 600_000 },
      { name: "plain", url: shop.fn.url },
    ];
    await startGateway(shop.bed.grid, { shardType: "Raft", functions, protection: RULES });
    // Each call has failed once, and stays in its second attempt.
    const begin = async (object: string): Promise<void> => {
      const request = `PUT /objects/${object}/invokes/pay/async/${object}`;
      expect(await outcome("admin", request, "secret card")).toBe("202");
      const first = await shop.fn.attempt(object, 1);
      await first.record(shop.address(), "charge", "secret receipt");
      first.crash("secret trace");
      await shop.fn.attempt(object, 2);
    };
    await Promise.all(OBJECTS.map(begin));
  });

  afterAll(async () => {
    await gateway.kill();
    shop.close();
    await clearAll();
  });

  it("lists all partitions page by page, and filters", async () => {
    const calls = await list("auditor", "", "state=running,dead&kind=durable&function=pay");
    expect(calls.map(({ object }) => object).toSorted()).toEqual(OBJECTS);
    expect(new Set(calls.map(({ partition }) => partition))).toEqual(new Set([0, 1]));
    for (const filter of ["state=dead", "kind=send", "function=plain"]) {
      expect(await list("auditor", "", filter)).toEqual([]);
    }
  });

  it("shows values only to a caller who may write the call's object", async () => {
    const path = `/objects/anna/calls/${await idOf("anna")}`;
    expect(await read("anna", path)).toMatchObject({
      attempts: 2,
      argument: { text: "secret card" },
      steps: [{ name: "charge", result: { text: "secret receipt" } }],
      last_error: { code: "SYSTEM_ERROR", message: expect.stringContaining("secret trace") },
    });
    const audited = await read("auditor", path);
    expect(audited).toMatchObject({
      steps: [{ name: "charge" }],
      last_error: { code: "SYSTEM_ERROR" },
    });
    expect(JSON.stringify([audited, await list("auditor")])).not.toContain("secret");
    const hidden = (await list("admin")).filter((call) => call.last_error?.message === undefined);
    expect(hidden.map(({ object }) => object)).toEqual(["anna"]);
  });

  it.each([
    ["", "GET /objects/anna/calls", "401"],
    ["ben", "GET /calls", "403"],
    ["ben", "GET /objects/anna/calls/ID", "403"],
    ["ben", "GET /objects/anna/changes", "403"],
    ["auditor", "POST /objects/anna/calls/ID/cancel", "403"],
    ["auditor", "POST /objects/anna/calls/ID/retry", "403"],
    ["ben", "GET /objects/ben/calls/ID", "404 NO_CALL"],
    ["ben", "POST /objects/ben/calls/ID/cancel", "404 NO_CALL"],
    ["admin", "GET /calls/ID", "404 NO_CALL"],
    ["admin", "POST /calls/ID/cancel", "404 NO_CALL"],
    ["admin", "POST /calls/ID/retry", "404 NO_CALL"],
    ["anna", "GET /objects/anna/calls/%00", "404 NO_CALL"],
    ["admin", "GET /calls?cursor=%21", "400 INVALID_CURSOR"],
    ["admin", "GET /calls?state=failed", "400 INVALID_REQUEST"],
    ["admin", "GET /2/calls", "404 NO_PARTITION"],
  ])("answers %j on %s, with the id of anna's call, by %s", async (user, request, want) => {
    const said = await outcome(user, request.replace("ID", await idOf("anna")));
    expect(said).toMatch(new RegExp(`^${want}`));
  });

  it("lists no other object's calls under a cursor of the class", async () => {
    const { next_cursor: cursor } = (await read("admin", "/calls?limit=1")) as CallPage;
    expect(cursor).toBeDefined();
    const response = await send("ben", `GET /objects/ben/calls?cursor=${cursor}`);
    expect([200, 400]).toContain(response.status);
    expect(await response.text()).not.toMatch(/"object":"(?!ben")/);
  });

  it("cancels a running call, tells its caller, and writes an audit line", async () => {
    const waiting = outcome("anna", "POST /objects/fred/invokes/pay");
    await shop.fn.attempt("fred", 1);
    const id = await idOf("fred");
    const cancel = `POST /objects/fred/calls/${id}/cancel`;
    expect(await outcome("admin", cancel)).toBe("204");
    expect(await waiting).toMatch(/^409 CALL_CANCELLED/);
    expect(await outcome("admin", cancel)).toMatch(/^404 NO_CALL/);
    const logged = (): string | undefined => gateway.lines.find((line) => line.includes('"fred"'));
    expect(JSON.parse(await waitUntil(logged, eventually("the audit line")))).toMatchObject({
      message: "audit: call allowed",
      method: "CANCEL_CALL",
      caller: "key:admin",
      call: id,
    });
  });

  it("retries a dead letter as its original caller", async () => {
    expect(await outcome("ben", "PUT /objects/hal/invokes/plain/async/hal", "work")).toBe("202");
    (await shop.fn.attempt("hal", 1)).crash();
    const dead = async () => (await list("admin", "/objects/hal", "state=dead"))[0];
    const { id } = await waitUntil(dead, eventually("the dead letter"));
    expect(await outcome("admin", `POST /objects/hal/calls/${id}/retry`)).toBe("204");
    const second = await shop.fn.attempt("hal", 2);
    expect(second.payload).toBe("work");
    expect(second.header("x-oprc-principal")).toContain("ben");
    const cancel = `POST /objects/hal/calls/${await idOf("hal")}/cancel`;
    expect(await outcome("admin", cancel)).toMatch(/^409 CALL_RUNNING/);
    second.answer();
  });

  it("streams an object's versions from its creation to its deletion", async () => {
    expect(await outcome("auditor", "HEAD /objects/gus/changes")).toBe("200");
    const { body } = await send("auditor", "GET /objects/gus/changes");
    const events = body?.pipeThrough(new TextDecoderStream()).getReader();
    const next = async (): Promise<string | undefined> => {
      const text = (await events?.read())?.value?.replaceAll(":\n\n", "");
      return text === "" ? await next() : text;
    };
    expect(await next()).toBe('event: change\ndata: {"version":0}\n\n');
    expect(await outcome("admin", "PUT /objects/gus/entries/n", "1")).toBe("200");
    expect(await next()).toContain('{"version":1}');
    expect(await outcome("admin", "DELETE /objects/gus")).toBe("204");
    expect(await next()).toContain('{"version":0}');
    await events?.cancel();
  });
});

describe("one data pod", () => {
  const fn = new DurableFunction();
  let grid: Grid;

  async function start(spec: Parameters<Grid["spec"]>[1], program?: MemberProgram): Promise<void> {
    grid = await Grid.make(program);
    await grid.start(0);
    await grid.format();
    await grid.rollOut(0n, grid.spec(2, spec));
  }

  beforeAll(() => fn.start());
  afterAll(() => fn.close());
  afterEach(async () => {
    await gateway.kill();
    grid.close();
    await clearAll();
  });

  it("finds the calls of an Explicit class without their partition", async () => {
    const functions = [{ name: "work", url: fn.url, timeoutMs: 600_000 }];
    await start({ partitioning: "Explicit", slots: [], functions });
    await startGateway(grid, { partitioning: Partitioning.EXPLICIT, slots: [], functions });
    for (const owner of ["/0/objects/anna", "/1/objects/anna", "/1"]) {
      expect(
        await outcome("", `PUT ${owner}/invokes/work/async/${encodeURIComponent(owner)}`, owner),
      ).toBe("202");
    }
    const calls = await list("");
    expect([calls.length, (await list("", "/objects/anna")).length]).toEqual([3, 2]);
    for (const { id, object, partition } of calls) {
      const owner = object === undefined ? "" : `/objects/${object}`;
      const argument = { text: `/${partition}${owner}` };
      expect(await read("", `${owner}/calls/${id}`)).toMatchObject({ kind: "queued", argument });
    }
  });

  it("tells an outside caller that an Mst class cannot be inspected", async () => {
    await start({ shardType: "Mst", resolvedClassJson: PROTECTED });
    await startGateway(grid, { shardType: "Mst", protection: RULES });
    expect(await outcome("auditor", "GET /calls")).toMatch(/^501 UNSUPPORTED: .*Mst/);
  });

  it.each(EARLY_RELEASES)("of release %s is reported as not upgraded", async (commit) => {
    await start({}, { main: join(await sourcesAt(commit), "workloads", "odgm", "main.ts") });
    await startGateway(grid, {});
    for (const request of ["GET /calls", "POST /calls/a/cancel", "GET /objects/a/changes"]) {
      expect(await outcome("", request)).toMatch(/^503 SHARD_NOT_READY: .* pods are upgraded$/);
    }
  });
});
