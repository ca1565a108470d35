// Tests partitions with three replicas that each have their own session. A publication reaches all
// replicas and takes effect once. A query gets one reply, even if a replica is down.
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { create, toBinary } from "@bufbuild/protobuf";

import { RaftRole } from "#api/gen/oaas-admin_pb.ts";
import { ObjDataSchema } from "#api/gen/oprc-data_pb.ts";
import { freePorts } from "#test/support/free-ports.ts";
import { waitUntil } from "#test/support/wait.ts";

import { DataClient, values } from "../odgm/support/data-client.ts";
import { COLLECTION, Grid, options } from "../odgm/support/members.ts";
import { clearAll } from "../odgm/support/odgm-process.ts";
import { endNodes, ZenohNode } from "./runtime.ts";

const ROOT = `oprc/${COLLECTION}/0`;
/** Objects of all three partitions. */
const IDS = Array.from({ length: 10 }, (_, at) => `a-${at}`);
const objectOf = (entries: Record<string, string>) =>
  toBinary(ObjDataSchema, create(ObjDataSchema, { entries: values(entries) }));

describe.each(["Raft", "Mst"])("%s replicas", (shardType) => {
  let grid: Grid;
  let node: ZenohNode;
  const clients: DataClient[] = [];

  beforeAll(async () => {
    const [port = 0] = await freePorts(1);
    await ZenohNode.start("router", port);
    node = await ZenohNode.start("client", port);
    grid = await Grid.make({ env: { OPRC_ZENOH_PEERS: `tcp/127.0.0.1:${port}` } });
    for (const ordinal of [0, 1, 2]) await grid.start(ordinal);
    const incarnations = await grid.format();
    const { members } = grid.spec(1);
    const founders = shardType === "Raft" ? incarnations : [];
    // Each partition has a different leader, and objects must be found in all of them.
    const partitions = [0, 1, 2].map((partition) => {
      const order = [1n, 2n, 3n, 1n, 2n].slice(partition, partition + 3);
      return { partition, members: order, founded: 1n, founders: [...founders] };
    });
    const named = members.map((member) => {
      return { ...member, incarnation: incarnations[member.ordinal] ?? "" };
    });
    await grid.rollOut(0n, grid.spec(3, { shardType, members: named, partitions }));
    for (const { odgm } of grid.pods) clients.push(new DataClient(odgm.at("grpc"), COLLECTION));
  });

  afterAll(async () => {
    for (const client of clients) client.close();
    grid.close();
    await endNodes();
    await clearAll();
  });

  /**
   * Counts the writes from the versions of the objects. A merging replica counts the writes that it
   * accepts.
   */
  async function writes(): Promise<number> {
    const versions = await Promise.all(IDS.map(async (id) => clients[0]?.version(id)));
    return shardType === "Raft" ? versions.reduce((sum, one) => sum + Number(one), 0) : taken();
  }

  async function taken(): Promise<number> {
    const counts = grid.pods.map(async ({ odgm }) => {
      const metrics = await (await fetch(`http://${odgm.at("health")}/metrics`)).text();
      return Number(/^odgm_calls_total{method="SET",code="OK"} (\d+)$/m.exec(metrics)?.[1] ?? 0);
    });
    return (await Promise.all(counts)).reduce((sum, count) => sum + count, 0);
  }

  /**
   * Whether every leadership has reached its preferred member. A publication may be lost while one
   * moves.
   */
  async function isSettled(): Promise<boolean> {
    if (shardType === "Mst") return true;
    const statuses = grid.pods.map(({ admin }) => admin.getStatus({}, options));
    return (await Promise.all(statuses)).every(({ shards }, ordinal) => {
      const own = shards.find(({ partition }) => partition === ordinal);
      return own?.raft?.role === RaftRole.LEADER;
    });
  }

  /** Whether every partition has a replica that accepts writes. */
  async function isServed(): Promise<boolean> {
    const sets = IDS.map((id) => node.get(`${ROOT}/objects/${id}/set`, objectOf({ x: "0" })));
    return (await Promise.all(sets)).every(([reply]) => reply instanceof Buffer);
  }

  /** Publishes two values to each object, and resolves once the later values are stored. */
  async function publish(values: readonly [string, string], client?: DataClient): Promise<void> {
    for (const x of values) {
      for (const id of IDS) await node.put(`${ROOT}/objects/${id}`, objectOf({ x }));
    }
    const arrived = async () => {
      const found = await Promise.all(IDS.map(async (id) => client?.get(id)));
      return found.every((entries) => entries?.["x"] === values[1]);
    };
    await waitUntil(arrived, { what: "all publications", deadlineMs: 20_000 });
  }

  it("carry out a publication once", async () => {
    await waitUntil(isServed, { what: "a leader of every partition", deadlineMs: 60_000 });
    // The test proves nothing unless all three members receive publications.
    const all = async () => (await node.get(`${ROOT}/objects/a-1`, undefined, true)).length === 3;
    await waitUntil(all, { what: "replies of all replicas", deadlineMs: 20_000 });
    await waitUntil(isSettled, { what: "the leaders", deadlineMs: 60_000 });
    const before = await writes();
    await publish(["1", "2"], clients[0]);
    expect((await writes()) - before).toBe(2 * IDS.length);
  });

  it("go on when the one that did so is gone", async () => {
    await grid.kill(0);
    await waitUntil(isServed, { what: "a leader of every partition", deadlineMs: 60_000 });
    await publish(["3", "4"], clients[1]);
    expect(await node.get(`${ROOT}/objects/a-1`)).toHaveLength(1);
  });
});
