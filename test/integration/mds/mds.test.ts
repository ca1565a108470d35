// Tests mds on a real API server with a real target: maps are watched, changed by compare-and-swap,
// and released.
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";
import { KubeConfig } from "@kubernetes/client-node";

import type { RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { MDS_AUDIENCE } from "#api/workload/rawstor/mds.ts";
import { parseOstSettings } from "#api/workload/rawstor/ost.ts";
import { MAP_FINALIZER, newMap } from "#api/workload/rawstor/volume/volume-map.ts";
import { waitForCrds } from "#hack/cluster/crds.ts";
import { openControlPlane, type Cluster } from "#hack/cluster/index.ts";
import { waitUntil } from "#test/support/wait.ts";
import { parseObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { admitAccounts } from "#workloads/mds/admission.ts";
import { KubeMaps, uidOf } from "#workloads/mds/maps.ts";
import { startMds, type RunningMds } from "#workloads/mds/program.ts";
import { startOst, type RunningOst } from "#workloads/ost/ost.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";
import { OstClient } from "#workloads/rawstor/index.ts";
import { MdsClient } from "#workloads/rawstor/volume/mds-client.ts";

jest.setTimeout(120_000);

const ID = "0195f6c2-7a1e-7c3d-9b40-5e2f10a4c6d8";
const SIZE_BYTES = 1 << 20;
const loopback = { host: "127.0.0.1", port: 0 };

let cluster: Cluster;
let folder: string;
let ost: RunningOst;
let mds: RunningMds;
let target: OstClient;

async function apply(object: object): Promise<void> {
  const input = JSON.stringify(object);
  await cluster.kubectl(["apply", "--server-side", "-f", "-"], { input });
}

async function mapNow(): Promise<RawstorMap | undefined> {
  const get = ["get", "rawstormap", ID, "-o", "json", "--ignore-not-found"];
  const { stdout } = await cluster.kubectl(get);
  return stdout === "" ? undefined : (JSON.parse(stdout) as RawstorMap);
}

beforeAll(async () => {
  cluster = await openControlPlane("mds", false);
  await cluster.kubectl(["apply", "--server-side", "-k", "crds"]);
  await waitForCrds(cluster);
  folder = await mkdtemp(join(tmpdir(), "mds-"));
  const keyFile = join(folder, "key");
  const dataDir = join(folder, "disk");
  await mkdir(dataDir);
  await writeFile(keyFile, "k".repeat(32));
  const listen = "127.0.0.1:0";
  const settings = parseOstSettings({ listen, dataDir, keyFile, format: "IfBlank" });
  if (settings.kind !== "ok") throw new Error(JSON.stringify(settings));
  ost = await startOst(settings.config, silentLogger);
  target = new OstClient({ address: { host: "127.0.0.1", port: ost.port } });
  mds = await startMds(
    {
      listen: loopback,
      healthListen: loopback,
      kubeconfig: cluster.kubeconfigPath,
      keyFile,
      node: "node-1",
      admit: [],
    },
    silentLogger,
  );
});

afterAll(async () => {
  target?.close();
  await mds?.close(100);
  await ost?.close();
  await cluster?.down();
  if (folder !== undefined) await rm(folder, { recursive: true });
});

it("makes the object of a new map, gives a lease, and releases both in the end", async () => {
  const nodeName = "node-1";
  const head = { apiVersion: "rawstor.io/v1alpha1" };
  const path = "/var/lib/rawstor/disks/a";
  await apply({ ...head, kind: "OstTarget", metadata: { name: "a" }, spec: { nodeName, path } });
  const spec = newMap({
    sizeBytes: SIZE_BYTES,
    policy: { copies: 1, minCopies: 1, failureDomain: "Host" },
    copies: [{ target: "a", address: `127.0.0.1:${ost.port}` }],
  });
  const metadata = { name: ID, finalizers: [MAP_FINALIZER] };
  await apply({ ...head, kind: "RawstorMap", metadata, spec });
  const what = "its object to be made";
  await waitUntil(async () => (await mapNow())?.spec.epoch === 1, { what, deadlineMs: 60_000 });
  const id = parseObjectId(ID);
  if (id === undefined) throw new Error("no id");
  expect(await target.spec(id)).toBe(SIZE_BYTES);

  const client = new MdsClient({
    address: `127.0.0.1:${mds.port}`,
    volumeId: ID,
    holder: "holder",
  });
  const opened = await client.change({ kind: "open", holder: "holder", node: nodeName });
  expect(opened).toMatchObject({ kind: "ok", view: { nodes: { a: nodeName } } });
  expect((await mapNow())?.spec.lease).toMatchObject({ node: nodeName, epoch: 2 });
  await client.report({ totalBytes: 2, doneBytes: 1 });
  expect((await mapNow())?.status?.work).toEqual({ totalBytes: 2, doneBytes: 1 });

  await cluster.kubectl(["annotate", "rawstormap", ID, "rawstor.io/paused=true"]);
  expect((await cluster.kubectl(["get", "rmap", ID])).stdout).toMatch(/PAUSED[^]* true /);
  const open = client.change({ kind: "open", holder: "another", node: nodeName });
  await expect(open).rejects.toThrow("is paused");
  expect(await client.change({ kind: "close", holder: "holder" })).toMatchObject({ kind: "ok" });
  await cluster.kubectl(["annotate", "rawstormap", ID, "rawstor.io/paused-"]);
  client.close();

  await cluster.kubectl(["delete", "rawstormap", ID, "--timeout=60s"]);
  expect(await target.spec(id)).toBeUndefined();
});

it("work on a deleted map does not change a new map of the same name", async () => {
  const policy = { copies: 1, minCopies: 1, failureDomain: "Host" } as const;
  // The running mds cannot allocate this map, because its name is no UUID.
  const name = "recreated";
  const copies = [{ target: "none", address: `127.0.0.1:${ost.port}` }];
  const map = {
    apiVersion: "rawstor.io/v1alpha1",
    kind: "RawstorMap",
    metadata: { name, finalizers: [MAP_FINALIZER] },
    spec: newMap({ sizeBytes: SIZE_BYTES, policy, copies }),
  };
  const config = new KubeConfig();
  config.loadFromFile(cluster.kubeconfigPath);
  const maps = await KubeMaps.open(config, silentLogger);
  try {
    await apply(map);
    const old = await maps.read(name);
    await cluster.kubectl(["delete", "rawstormap", name, "--timeout=60s"]);
    expect(await maps.confirmObjects(old)).toBe(false);
    await apply(map);
    expect(await maps.confirmObjects(old)).toBe(false);
    await maps.finish(name, uidOf(old));
    const stored = await maps.read(name);
    expect(stored).toMatchObject({ metadata: { finalizers: [MAP_FINALIZER] }, spec: { epoch: 0 } });
    expect(await maps.confirmObjects(stored)).toBe(true);
    await cluster.kubectl(["delete", "rawstormap", name, "--timeout=60s"]);
  } finally {
    await maps.close();
  }
});

it.each(["returns", "is-deleted"])("removes a retired copy when its target %s", async (name) => {
  const head = { apiVersion: "rawstor.io/v1alpha1" };
  const disk = { nodeName: "node-2", path: `/var/lib/rawstor/disks/${name}` };
  await apply({ ...head, kind: "OstTarget", metadata: { name }, spec: disk });
  const address = `127.0.0.1:${ost.port}`;
  const policy = { copies: 1, minCopies: 1, failureDomain: "Host" } as const;
  const made = newMap({ sizeBytes: SIZE_BYTES, policy, copies: [{ target: "kept", address }] });
  const client = new MdsClient({ address: `127.0.0.1:${mds.port}`, volumeId: ID, holder: "h" });
  const store = async (retiring: boolean): Promise<void> => {
    const copies = [...made.copies, { target: name, address, state: "Out", retiring }];
    // A lease keeps mds from rebuilding the copy.
    const lease = { holder: "h", node: "node-1", epoch: 2 };
    const spec = { ...made, epoch: 2, lease, copies };
    await apply({ ...head, kind: "RawstorMap", metadata: { name: ID }, spec });
    const isSeen = async (): Promise<boolean> => {
      const view = await client.get();
      return (
        view?.nodes[name] === disk.nodeName && (view.spec.copies[1]?.retiring ?? false) === retiring
      );
    };
    await waitUntil(isSeen, { what: "mds to know the map and the target", deadlineMs: 30_000 });
  };
  await store(false);
  await store(true);
  client.close();
  expect((await mapNow())?.spec.copies).toHaveLength(2);

  const lastTransitionTime = "2026-01-01T00:00:00Z";
  const ready = {
    type: "Ready",
    status: "True",
    reason: "Available",
    message: "",
    lastTransitionTime,
  };
  const patch = [
    "--subresource=status",
    "--type=merge",
    "-p",
    JSON.stringify({ status: { conditions: [ready] } }),
  ];
  await cluster.kubectl(
    name === "returns" ? ["patch", "osttarget", name, ...patch] : ["delete", "osttarget", name],
  );
  const isRemoved = async (): Promise<boolean> => (await mapNow())?.spec.copies.length === 1;
  await waitUntil(isRemoved, { what: "the copy to be removed", deadlineMs: 15_000 });
  await cluster.kubectl(["delete", "rawstormap", ID]);
});

it("admits real tokens for the audience of mds, and no others", async () => {
  await cluster.kubectl(["create", "serviceaccount", "gateway", "-n", "default"]);
  const config = new KubeConfig();
  config.loadFromFile(cluster.kubeconfigPath);
  const admit = admitAccounts(config, [], ["default/gateway"]);
  const callWith = async (...flags: readonly string[]) => {
    const create = ["create", "token", "gateway", "-n", "default", ...flags];
    const token = (await cluster.kubectl(create)).stdout.trim();
    return await admit({ header: () => `Bearer ${token}`, peerAddress: "127.0.0.1" });
  };
  expect(await callWith("--audience", MDS_AUDIENCE)).toMatchObject({ namespace: "default" });
  await expect(callWith()).rejects.toMatchObject({ code: "NotAdmitted" });
});
