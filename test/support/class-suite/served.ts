// Runs the suite for a class behind a gateway, and adds the tests that need servers: REST,
// deadlines and a process.
import { setTimeout as delay } from "node:timers/promises";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { silentLogger } from "#workloads/platform/index.ts";
import { GridWorld } from "#workloads/sdk/classes/host/grid-world.ts";
import { ObjectProxy, ObjectRef } from "#workloads/sdk/classes/index.ts";

import { describeClasses, logged, PROBE, until, type Place } from "./everywhere.ts";
import { describeLedger, LEDGER } from "./ledger.ts";
import { LONG_MS } from "./source.ts";

/** Servers that run the class. */
export interface Servers {
  /** host:port of the gateway. */
  readonly gateway: () => string;
  readonly log: Place["log"];
}

/** Declares the tests; the servers are up after the caller's beforeAll. */
export function describeServedClasses(servers: Servers): void {
  let world: GridWorld;
  let long: Promise<readonly string[]>;
  const place: Place = {
    object: (id, cls = PROBE) => new ObjectProxy(ObjectRef.from(cls, 0, id), world),
    pass: (ms) => delay(ms),
    log: servers.log,
  };
  const post = (id: string, method: string, body: unknown, headers = {}): Promise<Response> => {
    const url = `http://${servers.gateway()}/api/class/${PROBE}/objects/${id}/invokes/${method}`;
    return fetch(url, { method: "POST", body: JSON.stringify(body), headers });
  };
  const call = async (...args: Parameters<typeof post>): Promise<string> => {
    const answer = await post(...args);
    return `${answer.status} ${await answer.text()}`;
  };
  const overrun = (): Promise<string> =>
    call("overrun", "overrun", LONG_MS, { "idempotency-key": "once" });

  beforeAll(() => {
    const gateway = servers.gateway();
    world = new GridWorld({ dataService: gateway, class: "none", gateway, log: silentLogger });
    // These run beside all other tests, including those that throw in the same process.
    long = Promise.all([
      call("slow", "slow", LONG_MS),
      call("outer", "slowOther", { to: "inner", ms: LONG_MS }),
      overrun().then(overrun),
    ]).catch((cause: unknown) => [String(cause)]);
  });
  afterAll(() => world.close());

  describeClasses(place);
  describeLedger(place);

  describe("REST", () => {
    it("shows plain JSON and no type note", async () => {
      await place.object("rest").invoke("keep", new Map([["at", new Date(0)]]));
      const answer = await post("rest", "kept", null);
      expect(await answer.json()).toEqual([["at", "1970-01-01T00:00:00.000Z"]]);
      expect([...answer.headers.keys()].filter((name) => name.includes("types"))).toEqual([]);
    });

    it("answers a violation of the input schema with 400 and its paths", async () => {
      const url = `http://${servers.gateway()}/api/class/${LEDGER}/objects/rest/invokes/check`;
      const answer = await fetch(url, { method: "POST", body: '{"cents":0}' });
      expect([answer.status, await answer.json()]).toEqual([
        400,
        {
          error: "argument.cents: must be positive",
          issues: [{ path: ["cents"], message: "must be positive" }],
        },
      ]);
    });

    it("destroys an object in a call without an idempotency key", async () => {
      await call("plain", "arm", 60_000);
      expect(await call("plain", "close", { tell: "plain-heir" })).toBe('200 "closed"');
      expect(await world.read(place.object("plain").ref)).toBeUndefined();
      await until(
        place,
        "the send",
        async () => (await place.object("plain-heir").get("count")) === 1,
      );
    });
  });

  describe("the process", () => {
    it("logs unhandled errors with their object", async () => {
      await call("rejecting", "reject", null);
      await call("throwing", "throwLater", null);
      await logged(place, "webhook failed");
      await logged(place, "timer failed");
      const lines = (await place.log()).split("\n");
      const lineWith = (text: string): string | undefined =>
        lines.find((line) => line.includes(text));
      expect(lineWith("unhandled promise rejection")).toContain("rejecting");
      expect(lineWith("uncaught exception")).toContain("throwing");
    });

    it("outlives them, and runs a method once for as long as its timeout allows", async () => {
      expect(await long).toEqual([
        "200 1",
        "200 1",
        expect.stringMatching(/^502 overrun took longer/),
      ]);
      const runs = (await place.log()).match(/(?<=long run of )\w+/g);
      expect(runs?.toSorted()).toEqual(["inner", "overrun", "slow"]);
    }, 120_000);
  });
}
