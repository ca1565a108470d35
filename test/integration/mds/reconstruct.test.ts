// The cluster's store is lost with all maps. The targets still have the data, and
// `mds reconstruct` brings the maps back.
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";

import { parseOstSettings } from "#api/workload/rawstor/ost.ts";
import { MAP_FINALIZER, newMap } from "#api/workload/rawstor/volume/volume-map.ts";
import { waitForCrds } from "#hack/cluster/crds.ts";
import { openControlPlane, type Cluster } from "#hack/cluster/index.ts";
import { waitUntil } from "#test/support/wait.ts";
import { startMds, type RunningMds } from "#workloads/mds/program.ts";
import { reconstruct } from "#workloads/mds/reconstruct/command.ts";
import { startOst, type RunningOst } from "#workloads/ost/ost.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";
import { openVolume } from "#workloads/rawstor/index.ts";

jest.setTimeout(180_000);

const ID = "0195f6c2-7a1e-7c3d-9b40-5e2f10a4c6d8";
const NAMES = ["a", "b"];
const head = { apiVersion: "rawstor.io/v1alpha1" };
const loopback = { host: "127.0.0.1", port: 0 };

let cluster: Cluster;
let folder: string;
let keyFile: string;
let mds: RunningMds | undefined;
const osts: RunningOst[] = [];

async function apply(object: object, ...more: readonly string[]): Promise<void> {
  const input = JSON.stringify(object);
  await cluster.kubectl(["apply", "--server-side", ...more, "-f", "-"], { input });
}

async function serve(): Promise<RunningMds> {
  const config = { listen: loopback, healthListen: loopback, keyFile, node: "node-1", admit: [] };
  return startMds({ ...config, kubeconfig: cluster.kubeconfigPath }, silentLogger);
}

/** Runs the command, and returns its output and exit code. */
async function run(isWritten: boolean): Promise<{ readonly code: number; readonly text: string }> {
  const lines: string[] = [];
  const flags = { keyFile, kubeconfig: cluster.kubeconfigPath, without: [], volume: [] };
  const code = await reconstruct({ ...flags, write: isWritten }, (line) => lines.push(line));
  return { code, text: lines.join("\n") };
}

async function mapNames(): Promise<string> {
  return (await cluster.kubectl(["get", "rawstormaps", "-o", "name"])).stdout.trim();
}

beforeAll(async () => {
  cluster = await openControlPlane("reconstruct", false);
  await cluster.kubectl(["apply", "--server-side", "-k", "crds"]);
  await waitForCrds(cluster);
  folder = await mkdtemp(join(tmpdir(), "reconstruct-"));
  keyFile = join(folder, "key");
  await writeFile(keyFile, "k".repeat(32));
  for (const name of NAMES) {
    const dataDir = join(folder, name);
    await mkdir(dataDir);
    const settings = parseOstSettings({
      listen: "127.0.0.1:0",
      dataDir,
      keyFile,
      format: "IfBlank",
    });
    if (settings.kind !== "ok") throw new Error(JSON.stringify(settings));
    const ost = await startOst(settings.config, silentLogger);
    osts.push(ost);
    const spec = { nodeName: `node-${name}`, path: `/var/lib/rawstor/disks/${name}` };
    const status = { address: `127.0.0.1:${ost.port}` };
    const target = { ...head, kind: "OstTarget", metadata: { name } };
    await apply({ ...target, spec });
    await apply({ ...target, status }, "--subresource=status", "--field-manager=test");
  }
});

afterAll(async () => {
  await mds?.close(100);
  for (const ost of osts) await ost.close();
  await cluster?.down();
  if (folder !== undefined) await rm(folder, { recursive: true });
});

it("brings back the map of a volume with its data, after a dry run", async () => {
  const copies = NAMES.map((target, at) => ({ target, address: `127.0.0.1:${osts[at]?.port}` }));
  const policy = { copies: 2, minCopies: 1, failureDomain: "Host" } as const;
  const owner = { namespace: "shop", name: "archive", uid: ID };
  const spec = newMap({ sizeBytes: 1 << 20, policy, copies, volume: owner });
  const metadata = { name: ID, finalizers: [MAP_FINALIZER] };
  await apply({ ...head, kind: "RawstorMap", metadata, spec });
  mds = await serve();
  const open = () =>
    openVolume({ mds: `127.0.0.1:${mds?.port}`, volumeId: ID, node: "node-1", timeoutMs: 60_000 });
  const volume = await open();
  const data = new Uint8Array(8192).fill(7);
  await volume.write(4096, data, { sync: true });
  await volume.close();
  expect((await run(true)).text).toContain("0 of 1 maps stored");

  // Simulate the loss of the store, in which mds is never told to release the objects.
  await mds.close(100);
  const unfinished = JSON.stringify({ metadata: { finalizers: null } });
  await cluster.kubectl(["patch", "rawstormap", ID, "--type=merge", "-p", unfinished]);
  await cluster.kubectl(["delete", "rawstormap", ID]);

  const dry = await run(false);
  expect(dry.code).toBe(0);
  expect(dry.text).toMatch(new RegExp(`${ID} .* a Current, b Current +create`));
  expect(dry.text).toContain("1 of 1 maps to be stored: run it again with --write");
  expect(await mapNames()).toBe("");
  expect((await run(true)).text).toContain("1 of 1 maps stored");
  const annotations = ["get", "rawstormap", ID, "-o=jsonpath={.metadata.annotations}"];
  expect(JSON.parse((await cluster.kubectl(annotations)).stdout)).toEqual({
    "rawstor.io/adoptable-by": "shop",
  });
  mds = await serve();
  const again = await open();
  expect(await again.read(4096, 8192)).toEqual(data);
  await again.close();
  const what = "both copies to be current";
  await waitUntil(async () => (await run(false)).text.includes("keep: its map has epoch"), {
    what,
    deadlineMs: 10_000,
  });
});
