// Tests what an outside client sees when the Raft leader dies, and when the majority is gone. The
// gateway and three replicas are real, and use mutual TLS. An object's version counts the executed
// writes, so a single lost or duplicated write shows.
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { RaftRole } from "#api/gen/oaas-admin_pb.ts";
import { waitUntil } from "#test/support/wait.ts";

import { handedOn, HeldFunction, type Begun } from "../odgm/support/held-function.ts";
import type { MemberPod } from "../odgm/support/members.ts";
import { COLLECTION, GATEWAY, Grid, MEMBER, options } from "../odgm/support/members.ts";
import { clearAll } from "../odgm/support/odgm-process.ts";
import { makeFolder, startGatewayProgram, type GatewayProgram } from "./support/process.ts";
import { explicitClass, writeRoutes } from "./support/routes.ts";

let folder: Awaited<ReturnType<typeof makeFolder>>;
let grid: Grid;
let gateway: GatewayProgram;
let held: HeldFunction;

function pod(ordinal: number): MemberPod {
  const found = grid.pods.find((candidate) => candidate.ordinal === ordinal);
  if (found === undefined) throw new Error(`no member ${ordinal}`);
  return found;
}

async function leader(): Promise<number> {
  let found: number | undefined;
  await waitUntil(
    async () => {
      for (const { ordinal, admin } of grid.pods) {
        const status = await admin.getStatus({}, options).catch(() => undefined);
        if (status?.shards[0]?.raft?.role === RaftRole.LEADER) found = ordinal;
      }
      return found !== undefined;
    },
    { what: "a leader", deadlineMs: 20_000 },
  );
  return found ?? 0;
}

async function kill(ordinal: number): Promise<void> {
  pod(ordinal).odgm.kill("SIGKILL");
  await pod(ordinal).odgm.ended;
}

/** Restarts a member at the address where the other members and the gateway expect it. */
async function restart(ordinal: number): Promise<void> {
  const { ports } = pod(ordinal).odgm;
  await grid.start(ordinal, [
    ...["--listen", `127.0.0.1:${ports.grpc}`],
    ...["--link-listen", `127.0.0.1:${ports.link}`],
    ...["--admin-listen", `127.0.0.1:${ports.admin}`],
  ]);
}

beforeAll(async () => {
  folder = await makeFolder();
  held = await HeldFunction.start();
  grid = await Grid.make();
  await Promise.all([0, 1, 2].map((ordinal) => grid.start(ordinal)));
  grid.pods.sort((one, two) => one.ordinal - two.ordinal);
  const incarnations = [...(await grid.format())];
  const { members } = grid.spec(1);
  const replicas = members.map(({ id, linkAddress }) => ({ member: id, linkAddress }));
  await grid.rollOut(
    0n,
    grid.spec(1, {
      members: members.map((member) => {
        return { ...member, incarnation: incarnations[member.ordinal] ?? "" };
      }),
      functions: [
        { name: "count", url: held.url, concurrency: "Exclusive" },
        { name: "enter", url: held.url, concurrency: "Reentrant" },
      ],
      partitioning: "Explicit",
      slots: [],
      shardType: "Raft",
      partitions: [
        { partition: 0, members: [1n, 2n, 3n], founded: 1n, founders: [...incarnations] },
      ],
    }),
  );
  const routesFile = join(folder.path, "routes.json");
  await writeRoutes(routesFile, [
    explicitClass(COLLECTION, "", {
      partitions: 1,
      linkIdentity: MEMBER,
      shardType: "Raft",
      functions: ["count", "enter"].map((name) => ({ name, url: held.url })),
      routing: [{ data: { linkAddress: members[0]?.linkAddress ?? "" }, replicas }],
    }),
  ]);
  gateway = await startGatewayProgram(["--tls-dir", grid.tlsDir(GATEWAY), "--routes", routesFile]);
  await leader();
}, 90_000);

afterAll(async () => {
  await gateway.stop();
  held.close();
  grid.close();
  await clearAll();
  await folder.remove();
}, 30_000);

const url = (id: string): string => `${gateway.url}/api/class/${COLLECTION}/0/objects/${id}`;

function write(id: string, text: string, headers: Record<string, string> = {}) {
  const data = Buffer.from(text).toString("base64");
  return fetch(`${url(id)}/entries/k`, {
    method: "PUT",
    headers: { "content-type": "application/json", ...headers },
    body: JSON.stringify({ data, type: 0 }),
  });
}

async function codeOf(response: Response): Promise<string> {
  return ((await response.json()) as { error: { code: string } }).error.code;
}

/** Reads the object's write count and its content. */
async function read(id: string, headers: Record<string, string> = {}) {
  const response = await fetch(`${url(id)}/entries/k`, { headers });
  return [response.headers.get("etag"), await response.text()];
}

describe("when the leader dies under writes from outside", () => {
  it("every write is answered, and was carried out exactly once", async () => {
    const writers = 6;
    const writes = 40;
    const answeredAtMs: number[] = [];
    const ends: number[] = [];
    let killedAtMs = 0;
    let dead = 0;
    const run = async (writer: number): Promise<void> => {
      for (let at = 1; at <= writes; at += 1) {
        ends.push((await write(`o-${writer}`, String(at))).status);
        answeredAtMs.push(performance.now());
        if (ends.length === (writers * writes) / 4) {
          dead = await leader();
          killedAtMs = performance.now();
          await kill(dead);
        }
      }
    };
    await Promise.all(Array.from({ length: writers }, (_, writer) => run(writer)));
    expect(new Set(ends)).toEqual(new Set([200]));
    for (let writer = 0; writer < writers; writer += 1) {
      expect(await read(`o-${writer}`)).toEqual([`"${writes}"`, String(writes)]);
    }
    const gaps = answeredAtMs.map((ms, at) => ms - (answeredAtMs[at - 1] ?? ms));
    const gapMs = Math.round(
      Math.max(...gaps.filter((_, at) => (answeredAtMs[at] ?? 0) > killedAtMs)),
    );
    process.stdout.write(`gateway: ${ends.length} writes, longest gap ${gapMs} ms\n`);
    await restart(dead);
  });

  it("a session reads its writes wherever it is answered", async () => {
    const first = await write("session", "1", { "x-oprc-session": "" });
    const token = { "x-oprc-session": first.headers.get("x-oprc-session") ?? "" };
    expect(await read("session", token)).toEqual(['"1"', "1"]);
    await kill(await leader());
    expect(await read("session", token)).toEqual(['"1"', "1"]);
    for (const { ordinal, odgm } of grid.pods) {
      if ((await Promise.race([odgm.ended, Promise.resolve("runs")])) !== "runs")
        await restart(ordinal);
    }
  });

  it("an Idempotency-Key holds over the change of leaders", async () => {
    const key = { "Idempotency-Key": "order-1" };
    expect((await write("order", "new", key)).status).toBe(200);
    expect((await write("order", "paid")).status).toBe(200);
    const dead = await leader();
    await kill(dead);
    const again = await write("order", "new", key);
    expect([again.status, again.headers.get("idempotent-replayed")]).toEqual([200, "true"]);
    expect(await read("order")).toEqual(['"2"', "paid"]);
    const other = await write("order", "other", key);
    expect([other.status, await codeOf(other)]).toEqual([422, "KEY_REUSED"]);
    await restart(dead);
  });
});

describe("when the leader goes silent and no connection ends", () => {
  /**
   * Returns the leader on which all three members agree. A member that was silent may still
   * consider itself the leader.
   */
  async function agreed(): Promise<MemberPod> {
    return waitUntil(
      async () => {
        const all = await Promise.all(grid.pods.map(({ admin }) => admin.getStatus({}, options)));
        const groups = all.map(({ shards }) => shards[0]?.raft);
        const isSame = groups.every((raft) => raft?.leader === groups[0]?.leader);
        return isSame && grid.pods[groups.findIndex((raft) => raft?.role === RaftRole.LEADER)];
      },
      { what: "one leader", deadlineMs: 20_000 },
    );
  }

  it("the next writes go to another one, and none is carried out twice", async () => {
    const tookMs: number[] = [];
    for (const round of ["1", "2", "3", "4", "5"]) {
      const { odgm } = await agreed();
      expect((await write("before", round)).status).toBe(200);
      const during = write("during", round);
      odgm.kill("SIGSTOP");
      const sinceMs = performance.now();
      const after = await write("after", round).finally(() => odgm.kill("SIGCONT"));
      tookMs.push(Math.round(performance.now() - sinceMs));
      expect([after.status, (await during).status]).toEqual([200, 200]);
    }
    process.stdout.write(`gateway: a write after the leader's silence ${tookMs.join(", ")} ms\n`);
    await agreed();
    for (const id of ["before", "during", "after"])
      expect([id, ...(await read(id))]).toEqual([id, '"5"', "5"]);
  });
});

describe("without a majority", () => {
  it("writes and reads are refused in time, and work again by themselves", async () => {
    await leader();
    await write("lonely", "before");
    await kill(1);
    await kill(2);
    const brief = { "x-oprc-timeout-ms": "1500" };
    const refused = await write("lonely", "during", brief);
    expect([502, 503, 504]).toContain(refused.status);
    expect(["NO_LEADER", "OUTCOME_UNKNOWN", "TIMEOUT", "UNAVAILABLE"]).toContain(
      await codeOf(refused),
    );
    await restart(1);
    expect((await write("lonely", "after")).status).toBe(200);
    expect((await read("lonely"))[1]).toBe("after");
    await restart(2);
  });
});

describe("when the leader dies under an exclusive invocation from outside", () => {
  /** Increments the entry, acting as the function that received this token. */
  async function count(id: string, { token }: Begun): Promise<void> {
    const mine = { "x-oprc-exclusive": token };
    const [, before] = await read(id, mine);
    const next = String((Number(before) || 0) + 1);
    expect((await write(id, next, mine)).status).toBe(200);
  }

  async function killLeader(): Promise<number> {
    const dead = await leader();
    await kill(dead);
    return dead;
  }

  it("with a key it has its effect once, and one answer", async () => {
    held.begun.length = 0;
    const invoke = () =>
      fetch(`${url("stock")}/invokes/count`, {
        method: "POST",
        headers: { "Idempotency-Key": "count-1" },
        body: "p",
      });
    const first = invoke();
    await count("stock", await held.whenBegun(1));
    const dead = await killLeader();
    const begun = await held.whenBegun(2);
    await count("stock", begun);
    begun.answer("counted");
    expect(await (await first).text()).toBe("counted");
    const again = await invoke();
    expect(again.headers.get("idempotent-replayed")).toBe("true");
    expect(await again.text()).toBe("counted");
    expect(await read("stock")).toEqual(['"1"', "1"]);
    expect(held.begun.length).toBe(2);
    await restart(dead);
  });

  it("what came back to the object was part of it: both are there once", async () => {
    held.begun.length = 0;
    const invoke = (headers: Record<string, string>) =>
      fetch(`${url("nested")}/invokes/enter`, { method: "POST", headers, body: "p" });
    /** Calls the same object again from within this call, and increments it in the nested call. */
    const comeBack = async (from: Begun, nth: number): Promise<void> => {
      const back = invoke(handedOn(from));
      const begun = await held.whenBegun(nth);
      await count("nested", begun);
      begun.answer();
      expect((await back).status).toBe(200);
    };
    const outer = invoke({ "Idempotency-Key": "enter-1" });
    const first = await held.whenBegun(1);
    await count("nested", first);
    await comeBack(first, 2);
    const dead = await killLeader();
    const again = await held.whenBegun(3);
    expect(await codeOf(await invoke(handedOn(first)))).toBe("TOKEN_STALE");
    await count("nested", again);
    await comeBack(again, 4);
    again.answer("counted");
    expect(await (await outer).text()).toBe("counted");
    expect(await read("nested")).toEqual(['"2"', "2"]);
    await restart(dead);
  });

  it("that nobody waits for is carried out by the next one, and can be asked for", async () => {
    held.begun.length = 0;
    const accepted = await fetch(`${url("later")}/invokes/count/async/l-1`, { method: "PUT" });
    expect([accepted.status, await accepted.json()]).toEqual([
      202,
      { invocation_id: "l-1", state: "queued" },
    ]);
    const place = `${gateway.url}${accepted.headers.get("location") ?? ""}`;
    await count("later", await held.whenBegun(1));
    expect((await fetch(place)).status).toBe(202);
    const dead = await killLeader();
    const begun = await held.whenBegun(2);
    await count("later", begun);
    begun.answer("counted");
    await waitUntil(async () => (await fetch(place)).status === 200, {
      what: "the result",
      deadlineMs: 20_000,
    });
    expect(await (await fetch(place)).text()).toBe("counted");
    expect(await read("later")).toEqual(['"1"', "1"]);
    expect((await fetch(`${place}-other`)).status).toBe(404);
    await restart(dead);
  });
});
