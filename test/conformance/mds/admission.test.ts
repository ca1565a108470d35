// Which ServiceAccount reaches which volume through mds. A server on loopback plays the Kubernetes
// API, for which a token is the name of its ServiceAccount.
import { once } from "node:events";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";

import { KubeConfig } from "@kubernetes/client-node";
import { afterEach, beforeEach, expect, it, jest } from "@jest/globals";

import { Mds } from "#api/gen/rawstor-mds_pb.ts";
import { ANNOTATIONS } from "#api/meta/index.ts";
import { newMap } from "#api/workload/rawstor/volume/volume-map.ts";
import { OneMapStore } from "#test/support/one-map-store.ts";
import { admitAccounts } from "#workloads/mds/admission.ts";
import { addMds } from "#workloads/mds/services.ts";
import type { GrpcClient, GrpcServer } from "#workloads/platform/grpc/index.ts";
import { createGrpcClient, startGrpcServer, status } from "#workloads/platform/grpc/index.ts";

const volumeId = "0195f6c2-7a1e-7c3d-9b40-5e2f10a4c6d8";
const opening = { volumeId, holder: "h", node: "n" };
const NOT_ADMITTED = { code: "NotAdmitted" };
const as = (token: string) => ({
  timeoutMs: 30_000,
  headers: { authorization: `Bearer ${token}` },
});

let api: Server;
let apiMode: "normal" | "ignores-audiences" | "hangs";
let reviews: number;
let maps: OneMapStore;
let mds: GrpcServer;
let client: GrpcClient<typeof Mds>;

jest.setTimeout(60_000);

beforeEach(async () => {
  [apiMode, reviews] = ["normal", 0];
  api = createServer((request, response) => {
    void json(request).then((body) => {
      reviews += 1;
      if (apiMode === "hangs") return;
      const { spec } = body as { spec: { token: string; audiences: string[] } };
      const user = { username: `system:serviceaccount:${spec.token}` };
      const audiences = apiMode === "normal" ? spec.audiences : undefined;
      response.writeHead(201, { "content-type": "application/json" });
      response.end(JSON.stringify({ spec, status: { authenticated: true, user, audiences } }));
    });
  });
  await once(api.listen(0, "127.0.0.1"), "listening");
  const config = new KubeConfig();
  const server = `http://127.0.0.1:${(api.address() as AddressInfo).port}`;
  config.loadFromClusterAndUser({ name: "test", server, skipTLSVerify: true }, { name: "mds" });
  const policy = { copies: 1, minCopies: 1, failureDomain: "Host" } as const;
  const spec = newMap({ sizeBytes: 4096, policy, copies: [{ target: "a", address: "a:1" }] });
  maps = new OneMapStore(volumeId, { ...spec, epoch: 1 }, {});
  const admit = admitAccounts(config, ["csi/n", "s3/gateway"], ["s3/gateway"]);
  const parts = { maps, keyOf: () => new Uint8Array(32), admit };
  const listen = { host: "127.0.0.1", port: 0 };
  mds = await startGrpcServer({ listen }, (services) => addMds(services, parts));
  client = createGrpcClient(Mds, { address: `127.0.0.1:${mds.port}` });
});

afterEach(async () => {
  client.close();
  await mds.close(100);
  api.closeAllConnections();
  api.close();
});

function place(namespace: string | undefined, adoptableBy: string | undefined): void {
  const { map } = maps;
  const annotations = adoptableBy === undefined ? {} : { [ANNOTATIONS.adoptableBy]: adoptableBy };
  const owner = namespace === undefined ? {} : { volume: { namespace, name: "v", uid: "u" } };
  const metadata = { ...map.metadata, annotations };
  maps.map = { ...map, metadata, spec: { ...map.spec, ...owner } };
}

it("an export reaches its own volume, and nothing else", async () => {
  await maps.change(volumeId, { kind: "export", export: { account: "system/own" } });
  const own = as("system:own");
  await expect(client.openVolume(opening, as("system:other"))).rejects.toMatchObject(NOT_ADMITTED);
  expect((await client.openVolume(opening, own)).key).toHaveLength(32);
  await expect(client.getVolume({ volumeId: "other" }, own)).rejects.toMatchObject(NOT_ADMITTED);
  await expect(client.listTargets({}, own)).rejects.toMatchObject(NOT_ADMITTED);
  await expect(client.listAttachments({ node: "n" }, own)).rejects.toMatchObject(NOT_ADMITTED);
  await maps.change(volumeId, { kind: "export" });
  await expect(client.getVolume({ volumeId }, own)).rejects.toMatchObject(NOT_ADMITTED);
  await client.getVolume({ volumeId }, as("csi:n"));
});

it.each([
  ["s3", undefined],
  ["s3", "shop"],
  [undefined, "s3"],
])(
  "a confined account opens a map of namespace %p, adoptable by %p",
  async (namespace, adoptableBy) => {
    place(namespace, adoptableBy);
    expect((await client.openVolume(opening, as("s3:gateway"))).key).toHaveLength(32);
  },
);

it.each([
  ["shop", undefined],
  ["shop", "s3"],
  [undefined, "shop"],
  [undefined, undefined],
])(
  "a confined account has no call for a map of %p, adoptable by %p",
  async (namespace, adoptableBy) => {
    place(namespace, adoptableBy);
    const gateway = as("s3:gateway");
    const calls = [
      () => client.getVolume({ volumeId }, gateway),
      () => client.watchVolume({ volumeId }, gateway)[Symbol.asyncIterator]().next(),
      () => client.getRange({ volumeId }, gateway),
      () => client.openVolume(opening, gateway),
      () => client.changeVolume({ volumeId, change: { case: "seal", value: {} } }, gateway),
      () => client.reportWork({ volumeId }, gateway),
      () => client.reportSnapshots({ volumeId }, gateway),
      () => client.listAttachments({ node: "n" }, gateway),
      () => client.listTargets({}, gateway),
    ];
    expect(calls).toHaveLength(Mds.methods.length);
    for (const call of calls) await expect(call()).rejects.toMatchObject(NOT_ADMITTED);
  },
);

it("the stored map decides about a confined account while the cache lacks it", async () => {
  const gateway = as("s3:gateway");
  jest.spyOn(maps, "get").mockReturnValue(undefined);
  place("shop", undefined);
  await expect(client.openVolume(opening, gateway)).rejects.toMatchObject(NOT_ADMITTED);
  place("s3", undefined);
  expect((await client.openVolume(opening, gateway)).key).toHaveLength(32);
  for (const missing of ["", "0195f6c2-7a1e-7c3d-9b40-000000000000"]) {
    const opened = client.openVolume({ ...opening, volumeId: missing }, gateway);
    await expect(opened).rejects.toMatchObject({ status: status.NOT_FOUND, code: "Missing" });
  }
});

it("refuses a token whose review does not confirm the audience", async () => {
  apiMode = "ignores-audiences";
  await expect(client.getVolume({ volumeId }, as("csi:n"))).rejects.toThrow("audience rawstor-mds");
});

it("reviews a valid token once for many calls, also if its account is not admitted", async () => {
  const ask = (token: string) => client.getVolume({ volumeId }, as(token));
  await Promise.all(Array.from({ length: 20 }, () => ask("csi:n")));
  for (let n = 0; n < 3; n++) await expect(ask("shop:app")).rejects.toMatchObject(NOT_ADMITTED);
  expect(reviews).toBe(2);
});

it("gives up a review that hangs, and reviews the token again for the next call", async () => {
  apiMode = "hangs";
  const hung = client.getVolume({ volumeId }, as("csi:n"));
  await expect(hung).rejects.toMatchObject({ status: status.UNAVAILABLE });
  apiMode = "normal";
  expect(await client.getVolume({ volumeId }, as("csi:n"))).toMatchObject({ epoch: 1n });
});
