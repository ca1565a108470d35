import { readdirSync } from "node:fs";
import { join } from "node:path";
import { Writable } from "node:stream";

import { afterEach, beforeEach, expect, it } from "@jest/globals";

import { ISSUER, OPACKAGE } from "#api/oaas/v1alpha1/index.ts";
import { FakeApiServer } from "#controllers/runtime/testing/fake-api-server.ts";
import { fakeWorld } from "#controllers/runtime/testing/fake-clock.ts";
import { memoryLogger } from "#controllers/runtime/testing/memory-logger.ts";

import { ResourceFeed } from "./feed.ts";
import { CONSOLE_KINDS } from "./kinds.ts";
import type { ResourceEvent } from "./protocol.ts";
import { watchCluster } from "./watches.ts";

const SHOP = { namespace: "team", name: "shop" };

let world: ReturnType<typeof fakeWorld>;
let server: FakeApiServer;
let stop: AbortController;
let reader: Writable;
let events: ResourceEvent[];

function applyShop(): void {
  const source = "class Cart {}";
  const annotations = { "kubectl.kubernetes.io/last-applied-configuration": source };
  const shop = {
    apiVersion: "oaas.io/v1alpha1",
    kind: "OPackage",
    metadata: { ...SHOP, annotations },
    spec: { classes: [{ name: "Cart", code: { source, env: [] } }] },
  };
  server.userApply(OPACKAGE, shop);
}

async function packageEventsWithin(ms: number): Promise<readonly ResourceEvent[]> {
  await world.clock.advance(ms);
  return events.splice(0).filter(({ kind }) => kind === OPACKAGE.kind);
}

beforeEach(async () => {
  [world, stop, events] = [fakeWorld(), new AbortController(), []];
  const kinds = CONSOLE_KINDS.filter((kind) => kind !== ISSUER);
  server = new FakeApiServer({ clock: world.clock, kinds });
  applyShop();
  reader = new Writable({
    write: (frame: Buffer, _encoding, done) => {
      const data = /^data: (.*)/.exec(frame.toString())?.[1];
      if (data !== undefined) events.push(JSON.parse(data) as ResourceEvent);
      done();
    },
  });
  const feed = new ResourceFeed();
  feed.stream(reader);
  const logger = memoryLogger();
  watchCluster(feed, {
    transport: server,
    namespace: undefined,
    world,
    logger,
    signal: stop.signal,
  });
  await world.clock.advance(2000);
});

afterEach(() => {
  stop.abort();
  reader.destroy();
});

it("reads every CRD and the nodes, and nothing else", () => {
  const crds = readdirSync(join(import.meta.dirname, "../../crds"))
    .filter((file) => file.endsWith(".yaml"))
    .map((file) => `GET ${file.split(".")[0]}`);
  const asked = server.log.map(({ method, path }) => `${method} ${path.split("/").at(-1)}`);
  expect(new Set(asked)).toEqual(new Set([...crds, "GET nodes"]));
  expect(events).toHaveLength(CONSOLE_KINDS.length);
  expect(events.filter(({ type }) => type !== "list")).toMatchObject([
    { kind: "Issuer", reason: "NotInstalled" },
  ]);
});

it("sends neither source code nor managed fields", () => {
  expect(JSON.stringify(events)).toContain('"code":{"env":[]}');
  expect(JSON.stringify(events)).not.toMatch(/class Cart|managedFields/);
});

it("catches up after a 410 without reporting an outage", async () => {
  events.length = 0;
  server.breakWatches();
  server.userDelete(OPACKAGE, SHOP);
  server.compact();
  expect(await packageEventsWithin(10_000)).toMatchObject([{ type: "delete" }]);
});

it.each([
  [{ kind: "lost-request" }, "Unreachable", ""],
  [{ kind: "answer", status: 401 }, "Unreachable", "log in again"],
  [{ kind: "answer", status: 403 }, "Forbidden", "list and watch on opackages.oaas.io"],
] as const)("reports %j, and recovers", async (fault, reason, advice) => {
  events.length = 0;
  server.intercept = () => fault;
  server.breakWatches();
  server.userDelete(OPACKAGE, SHOP);
  const message = expect.stringContaining(advice);
  expect(await packageEventsWithin(5000)).toMatchObject([{ reason, message }]);
  server.intercept = () => undefined;
  expect(await packageEventsWithin(30_000)).toMatchObject([{ type: "list" }, { type: "delete" }]);
});
