// mds admits the ServiceAccount of an export to its own volume only. A server on loopback plays the
// Kubernetes API, for which a token is the name of its ServiceAccount.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";

import { KubeConfig } from "@kubernetes/client-node";
import { expect, it } from "@jest/globals";

import { Mds } from "#api/gen/rawstor-mds_pb.ts";
import { newMap } from "#api/workload/volume-map.ts";
import { OneMapStore } from "#test/support/one-map-store.ts";
import { admitAccounts } from "#workloads/mds/admission.ts";
import { addMds } from "#workloads/mds/services.ts";
import { createGrpcClient, startGrpcServer } from "#workloads/platform/grpc/index.ts";

const volumeId = "0195f6c2-7a1e-7c3d-9b40-5e2f10a4c6d8";
const NOT_ADMITTED = { code: "NotAdmitted" };

it("an export reaches its own volume, and nothing else", async () => {
  const api = createServer((request, response) => {
    void json(request).then((body) => {
      const { spec } = body as { spec: { token: string } };
      const user = { username: `system:serviceaccount:${spec.token}` };
      response.writeHead(201, { "content-type": "application/json" });
      response.end(JSON.stringify({ spec, status: { authenticated: true, user } }));
    });
  });
  await once(api.listen(0, "127.0.0.1"), "listening");
  const config = new KubeConfig();
  const server = `http://127.0.0.1:${(api.address() as AddressInfo).port}`;
  config.loadFromClusterAndUser({ name: "test", server, skipTLSVerify: true }, { name: "mds" });
  const policy = { copies: 1, minCopies: 1, failureDomain: "Host" } as const;
  const spec = newMap({ sizeBytes: 4096, policy, copies: [{ target: "a", address: "a:1" }] });
  const maps = new OneMapStore(volumeId, { ...spec, epoch: 1 }, {});
  await maps.change(volumeId, { kind: "export", export: { account: "system/own" } });
  const parts = { maps, keyOf: () => new Uint8Array(32), admit: admitAccounts(config, ["csi/n"]) };
  const listen = { host: "127.0.0.1", port: 0 };
  const mds = await startGrpcServer({ listen }, (services) => addMds(services, parts));
  const client = createGrpcClient(Mds, { address: `127.0.0.1:${mds.port}` });
  const as = (token: string) => ({
    timeoutMs: 30_000,
    headers: { authorization: `Bearer ${token}` },
  });
  const opening = { volumeId, holder: "h", node: "n" };
  const own = as("system:own");
  try {
    await expect(client.openVolume(opening, as("system:other"))).rejects.toMatchObject(
      NOT_ADMITTED,
    );
    expect((await client.openVolume(opening, own)).key).toHaveLength(32);
    await expect(client.getVolume({ volumeId: "other" }, own)).rejects.toMatchObject(NOT_ADMITTED);
    await expect(client.listTargets({}, own)).rejects.toMatchObject(NOT_ADMITTED);
    await expect(client.listAttachments({ node: "n" }, own)).rejects.toMatchObject(NOT_ADMITTED);
    await maps.change(volumeId, { kind: "export" });
    await expect(client.getVolume({ volumeId }, own)).rejects.toMatchObject(NOT_ADMITTED);
    await client.getVolume({ volumeId }, as("csi:n"));
  } finally {
    client.close();
    await mds.close(100);
    api.closeAllConnections();
    api.close();
  }
}, 60_000);
