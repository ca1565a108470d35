// Changes of objects, as a subscriber of Zenoh's own runtime receives them from the real program.
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { freePorts } from "#test/support/free-ports.ts";
import { waitUntil } from "#test/support/wait.ts";
import { CALLER_HEADER } from "#workloads/core/grid/call-metadata/index.ts";
import { systemClock } from "#workloads/platform/clock/index.ts";
import { CallerCredentials } from "#workloads/platform/tls/index.ts";

import { DataClient } from "../odgm/support/data-client.ts";
import { COLLECTION, Grid, MEMBER } from "../odgm/support/members.ts";
import { clearAll } from "../odgm/support/odgm-process.ts";
import { endNodes, ZenohNode, type HeardEvent } from "./runtime.ts";

const ASKED = { zenoh_event_publish: "true" };

describe.each([
  ["Basic", 1],
  ["Raft", 2],
  ["Mst", 2],
])("a %s class on %i pods", (shardType, count) => {
  let grid: Grid;
  let clients: readonly DataClient[];
  let heard: () => Promise<readonly HeardEvent[]>;
  let rollOut: (options: Record<string, string>, resolvedClassJson?: string) => Promise<unknown>;
  let markers = 0;

  beforeAll(async () => {
    const [port = 0] = await freePorts(1);
    await ZenohNode.start("router", port);
    heard = await (await ZenohNode.start("client", port)).subscribe("oprc/*/*/events/**");
    grid = await Grid.make({ env: { OPRC_ZENOH_PEERS: `tcp/127.0.0.1:${port}` } });
    for (let ordinal = 0; ordinal < count; ordinal += 1) await grid.start(ordinal);
    const incarnations = await grid.format();
    const members = grid.spec(1).members.map((member) => {
      return { ...member, incarnation: incarnations[member.ordinal] ?? "" };
    });
    const founders = shardType === "Raft" ? [...incarnations] : [];
    const partitions = [{ partition: 0, members: [1n, 2n].slice(0, count), founded: 1n, founders }];
    let generation = 0n;
    rollOut = (options, resolvedClassJson = "{}") =>
      grid.rollOut(
        generation++,
        grid.spec(1, {
          shardType,
          members,
          partitions,
          options,
          resolvedClassJson,
          objectIds: "Exact",
        }),
      );
    // A class may write its own objects, whatever its rules.
    const credentials = new CallerCredentials(await grid.tls(MEMBER), systemClock);
    const own = { [CALLER_HEADER]: credentials.issue(COLLECTION) };
    clients = grid.pods.map(({ odgm }) => new DataClient(odgm.at("grpc"), COLLECTION, 0, own));
    await rollOut(ASKED);
    await flush();
  });

  afterAll(async () => {
    for (const client of clients) client.close();
    grid.close();
    await endNodes();
    await clearAll();
  });

  const eventsOf = async (id: string) => (await heard()).filter((one) => one.object_id === id);

  /** Waits for the event of a new write at each pod, which follows all its earlier events. */
  async function flush(): Promise<void> {
    for (const client of clients) {
      const id = `marker-${(markers += 1)}`;
      const isHeard = async (): Promise<boolean> => {
        await client.set(id, { x: "1" });
        return (await eventsOf(id)).length > 0;
      };
      await waitUntil(isHeard, { what: `the event of ${id}`, deadlineMs: 30_000 });
    }
  }

  it("publishes each write once and in order, under upstream's key", async () => {
    const [id, client] = ["A/*", clients[0]];
    await client?.set(id, { x: "1" });
    const version = Number(await client?.version(id));
    await client?.set(id, { x: "2", y: "1" });
    await client?.deleteValue(id, "x");
    await client?.delete(id);
    await flush();
    const [first, ...later] = await eventsOf(id);
    expect(first).toEqual({
      key: `oprc/${COLLECTION}/0/events/A%2F%2A`,
      object_id: id,
      cls_id: COLLECTION,
      partition_id: 0,
      source: "local",
      version,
      changes: [{ key: "x", action: "create" }],
    });
    const changes = later.map((one) => one.changes.map(({ key, action }) => `${action} ${key}`));
    expect(changes).toEqual([["update x", "create y"], ["delete x"], ["delete y"]]);
    expect(later.map(({ deleted }) => deleted)).toEqual([undefined, undefined, true]);
  });

  it.each([
    ["without the option", {}, {}],
    ["while it has rules", ASKED, { allow: {} }],
  ])("publishes nothing %s", async (name, options, settings) => {
    await rollOut(options, JSON.stringify(settings));
    await clients[0]?.set(name, { x: "1" });
    await rollOut(ASKED);
    await flush();
    expect(await eventsOf(name)).toEqual([]);
  });
});
