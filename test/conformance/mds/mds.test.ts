// rawstor.v1.Mds as clients see it: the real service and the client of the volume library over
// loopback, on a map in memory.
import { connect, createServer, type AddressInfo, type Socket } from "node:net";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { newMap } from "#api/workload/rawstor/volume/volume-map.ts";
import { OneMapStore } from "#test/support/one-map-store.ts";
import { addMds } from "#workloads/mds/services.ts";
import { startGrpcServer, type GrpcServer } from "#workloads/platform/grpc/index.ts";
import { MdsClient } from "#workloads/rawstor/volume/mds-client.ts";

const ID = "0195f6c2-7a1e-7c3d-9b40-5e2f10a4c6d8";
const place = (target: string) => ({ target, address: `${target}:7777` });

const store = new OneMapStore(
  ID,
  newMap({
    sizeBytes: 8192,
    policy: { copies: 2, minCopies: 1, failureDomain: "Rack" },
    copies: [place("a"), place("b")],
  }),
  { a: "node-1" },
);

const clientOf = (volumeId: string, holder: string): MdsClient =>
  new MdsClient({ address: `127.0.0.1:${server.port}`, volumeId, holder });

let server: GrpcServer;
let client: MdsClient;

beforeAll(async () => {
  server = await startGrpcServer({ listen: { host: "127.0.0.1", port: 0 } }, (services) =>
    addMds(services, { maps: store, keyOf: () => Uint8Array.of(7) }),
  );
  client = clientOf(ID, "h");
});

afterAll(async () => {
  client.close();
  await server.close(100);
});

const open = { kind: "open", holder: "h", node: "node-1" } as const;

it("gives no lease before the objects exist, and one after that", async () => {
  expect(await client.change(open)).toMatchObject({ kind: "refused", reason: "NotMade" });
  await store.change(ID, { kind: "made" });
  const answer = await client.change(open);
  expect(client.key).toEqual(Uint8Array.of(7));
  expect(answer).toEqual({
    kind: "ok",
    view: {
      nodes: { a: "node-1", b: "" },
      spec: { ...store.map.spec, lease: { ...store.map.spec.lease, background: false } },
    },
  });
});

it("changes the map for the holder only, and tells those who watch", async () => {
  let told = 0;
  const seen = new Promise<void>((resolve) => {
    client.watch(() => {
      told += 1;
      if (told === 2) resolve();
    });
  });
  const leave = { kind: "leave-out", holder: "h", target: "b" } as const;
  while (told === 0) await new Promise((resolve) => setImmediate(resolve));
  expect(await client.change(leave)).toMatchObject({ kind: "ok" });
  await seen;
  expect((await client.get())?.spec.copies[1]).toEqual({ ...place("b"), state: "Out" });
  const last = await client.change({ ...leave, target: "a" });
  expect(last).toMatchObject({ kind: "refused", reason: "LastCopy" });
  const other = clientOf(ID, "other");
  expect(await other.change(leave)).toMatchObject({ kind: "refused", reason: "Fenced" });
  await expect(other.report({ trouble: "x" })).rejects.toThrow("another client");
  other.close();
});

it("takes reports of progress", async () => {
  await client.report({ totalBytes: 10, doneBytes: 5 });
  expect(store.map.status?.work).toEqual({ totalBytes: 10, doneBytes: 5 });
});

it("knows a volume that there is not", async () => {
  const other = clientOf("x", "h");
  expect(await other.get()).toBeUndefined();
  expect(await other.change(open)).toMatchObject({ kind: "refused", reason: "Missing" });
  other.close();
});

it("is asked over a new connection when a replica falls silent, as on a lost node", async () => {
  const taken: Socket[] = [];
  const way = createServer((socket) => {
    const onward = connect({ host: "127.0.0.1", port: server.port });
    taken.push(socket, onward);
    for (const one of [socket, onward]) one.on("error", () => undefined);
    socket.pipe(onward).pipe(socket);
  });
  await new Promise<void>((resolve) => way.listen(0, "127.0.0.1", resolve));
  const { port } = way.address() as AddressInfo;
  const other = new MdsClient({ address: `127.0.0.1:${port}`, volumeId: ID, holder: "h" });
  expect(await other.get()).toBeDefined();
  // Stop forwarding in both directions, without closing either side.
  for (const socket of taken) socket.unpipe().pause();
  await expect(other.get()).rejects.toThrow();
  expect(await other.get()).toBeDefined();
  other.close();
  for (const socket of taken) socket.destroy();
  await new Promise((resolve) => way.close(resolve));
});
