// Watches on real programs: a gateway, a class from its source, and three Raft replicas.
import { afterAll, afterEach, beforeAll, describe, expect, it } from "@jest/globals";

import { waitUntil } from "#test/support/wait.ts";
import { connect, watch } from "#workloads/sdk/client/index.ts";

import { COLLECTION } from "../odgm/support/members.ts";
import { keyOf, ORIGIN, pathOf, USERS, WatchBed } from "./support/watch-bed.ts";
import { openWatch, PROTOCOLS, type Watched, type WatchStream } from "./support/watch-stream.ts";

const TEST_MS = 120_000;
const bed = new WatchBed();
const streams: WatchStream[] = [];

async function open(watched: Watched): Promise<WatchStream> {
  const stream = await openWatch(bed, watched);
  streams.push(stream);
  return stream;
}

function setCount(object: string, count: number): Promise<string> {
  return bed.send("PUT", `${pathOf(object)}/entries/count`, String(count));
}

beforeAll(async () => {
  await bed.start("Raft");
  await bed.leader();
}, TEST_MS);
afterEach(async () => {
  for (const stream of streams.splice(0)) stream.close();
  const isEmpty = async () => (await bed.metric("oaas_gateway_watched_objects")) === 0;
  await waitUntil(isEmpty, { what: "the gateway forgets closed watches", deadlineMs: 20_000 });
}, TEST_MS);
afterAll(() => bed.close(), TEST_MS);

it.each(PROTOCOLS)(
  "%s streams creation, writes and deletion, and ends with the method's error",
  async (protocol) => {
    const object = `room${PROTOCOLS.indexOf(protocol)}`;
    const [stream] = [await open({ object, protocol }), await open({ object: "left", protocol })];
    expect(stream.headers).toMatchObject({
      "content-type": "text/event-stream",
      "access-control-allow-origin": ORIGIN,
    });
    await stream.shows(0);
    await stream.shows(await bed.add(object));
    await bed.send("DELETE", pathOf(object));
    await stream.shows(0);
    await setCount(object, -1);
    await stream.ends();
    expect(stream.values).toEqual([0, 1, 0]);
    expect(stream.error).toEqual({ status: 422, code: "APP_ERROR", message: "closed" });
  },
  TEST_MS,
);

it(
  "two callers do not see each other's results, and a revoked key ends its stream",
  async () => {
    const watched = { object: "private", method: "mine" };
    const one = await open({ ...watched, user: "user1" });
    const two = await open({ ...watched, user: "user2" });
    for (const count of [1, 2]) {
      await bed.add("private");
      await Promise.all([one.shows(`key:user1 ${count}`), two.shows(`key:user2 ${count}`)]);
    }
    await bed.publish(USERS.filter((user) => user !== "user2"));
    await two.ends();
    await bed.add("private");
    await one.shows("key:user1 3");
    expect(one.values).toEqual(["nobody", "key:user1 1", "key:user1 2", "key:user1 3"]);
    expect(two.values).toEqual(["nobody", "key:user2 1", "key:user2 2"]);
    expect(two.error).toMatchObject({ status: 401 });
  },
  TEST_MS,
);

it.each(["HTTP/1.1", "HTTP/2"] as const)(
  "a reader that stops on %s is sent nothing more, and then gets the newest result",
  async (protocol) => {
    const watched = { object: `slow${PROTOCOLS.indexOf(protocol)}`, method: "large" };
    const [slow, fast] = [await open({ ...watched, protocol }), await open(watched)];
    await slow.shows(0);
    slow.body.pause();
    // Each result has 1 MB, so together they exceed the buffers of the kernel.
    const writes = 30;
    for (let at = 0; at < writes; at += 1) await fast.shows(await bed.add(watched.object));
    slow.body.resume();
    await slow.shows(writes);
    expect(slow.values.length).toBeLessThan(writes / 2);
  },
  TEST_MS,
);

describe("the final result arrives", () => {
  it.each(["SIGKILL", "SIGTERM"] as const)(
    "on the same stream when the leader gets %s under writes",
    async (signal) => {
      const object = signal.toLowerCase();
      const leader = await bed.leader();
      await bed.runner.stop();
      await bed.startRunner((leader + 1) % 3);
      const stream = await open({ object });
      const { odgm } = bed.grid.pod(leader);
      for (let count = 1; count <= 40; count += 1) {
        if (count === 20) odgm.kill(signal);
        await setCount(object, count);
      }
      await stream.shows(40);
      await odgm.ended;
      await setCount(object, 41);
      await stream.shows(41);
      expect(stream.values).toEqual(stream.values.toSorted((a, b) => Number(a) - Number(b)));
      await bed.restartMember(leader);
    },
    TEST_MS,
  );

  it(
    "after the class had no process while its object changed",
    async () => {
      const stream = await open({ object: "asleep" });
      await bed.runner.stop();
      await setCount("asleep", 7);
      await bed.startRunner(0);
      await stream.shows(7);
    },
    TEST_MS,
  );

  it(
    "at oaas/client across a restart of the gateway, which ends its streams in good order",
    async () => {
      const client = connect({ url: bed.gateway.url, token: keyOf("user0") });
      const room = client.object<{ total(): number }>(COLLECTION, "restart");
      const raw = await Promise.all(PROTOCOLS.map((protocol) => open({ object: "a", protocol })));
      const seen: number[] = [];
      for await (const count of watch(room).total()) {
        seen.push(count);
        if (count > 0) break;
        if (seen.length > 1) continue;
        expect(await bed.gateway.stop()).toBe(0);
        await bed.startGateway();
        await setCount("restart", 5);
      }
      expect(seen.at(-1)).toBe(5);
      expect(raw.map(({ isEnded, error }) => [isEnded, error])).toEqual(
        PROTOCOLS.map(() => [true, undefined]),
      );
    },
    TEST_MS,
  );
});
