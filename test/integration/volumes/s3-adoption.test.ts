// The disks of an S3 store move into a new cluster, with the operator, mds, real targets and real
// API servers. Volumes that were open at the time are adopted, sealed and read there.
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";

import { ANNOTATIONS, LABELS } from "#api/meta/index.ts";
import { S3_NAMESPACE } from "#api/workload/s3/s3.ts";
import { journalVolumeNameOf } from "#api/workload/s3/s3-journal.ts";
import { MAP } from "#controllers/rawstor-volume/observe.ts";
import { adoptionCalls } from "#controllers/s3/plan/segments.ts";
import { reconstruct } from "#workloads/mds/reconstruct/command.ts";
import type { KubeClient } from "#workloads/platform/kube/index.ts";
import { silentLogger as log } from "#workloads/platform/log/index.ts";
import { ImmutableClient } from "#workloads/rawstor/index.ts";
import type { ChunkPlace } from "#workloads/s3/segments/port.ts";
import { openVolumeSegments } from "#workloads/s3/segments/volume-segments.ts";

import { startStorageBed, type StorageBed } from "./storage-bed.ts";

jest.setTimeout(300_000);

const MIB = 2 ** 20;
const store = "main";
const SEGMENT = "main-0a1b";
const JOURNAL = journalVolumeNameOf({
  store,
  role: "changes",
  journal: "0123abcd",
  term: 1,
  serial: 1,
});
const policy = { redundancy: { copies: 3 }, encryption: { secretRef: { name: "passphrase" } } };
const [CHUNK, RECORD] = [randomBytes(100_000), randomBytes(5_000)];

let shelf: string;
let bed: StorageBed;
let written: { readonly segment: string; readonly journal: string; readonly place: ChunkPlace };

async function startCluster(): Promise<void> {
  bed = await startStorageBed("s3-adoption", { count: 3, capacityBytes: 256 * MIB });
  await bed.cluster.kubectl(["create", "namespace", S3_NAMESPACE]);
}

const kube: KubeClient = async ({ method, path, body = {} }) => {
  const [input, name = ""] = [JSON.stringify(body), path.split("/").at(-1)];
  const patch = ["patch", "rvol", "-n", S3_NAMESPACE, name, "--type=merge", "-o=json", "-p", input];
  const raw = method === "POST" ? ["create", "--raw", path, "-f", "-"] : ["get", "--raw", path];
  const { stdout } = await bed.cluster.kubectl(method === "PATCH" ? patch : raw, { input });
  return JSON.parse(stdout) as unknown;
};

function openGateway(node: string) {
  const [mds, passphraseFile] = [{ address: bed.mds }, join(shelf, "passphrase")];
  return openVolumeSegments({
    kube,
    namespace: S3_NAMESPACE,
    store,
    policy,
    mds,
    node,
    passphraseFile,
    log,
  });
}

async function reconstructMaps(...volume: readonly string[]): Promise<string> {
  const lines: string[] = [];
  const flags = { keyFile: join(bed.folder, "key"), kubeconfig: bed.cluster.kubeconfigPath };
  const all = { ...flags, without: [], volume, write: true };
  expect(await reconstruct(all, (line) => lines.push(line))).toBe(0);
  return lines.join("\n");
}

async function incompleteMarks(): Promise<readonly unknown[]> {
  const maps = await bed.client.list(MAP, { labelSelector: `${LABELS.s3Store}=${store}` });
  return maps.map(({ metadata }) => metadata.annotations?.[ANNOTATIONS.s3Incomplete]);
}

beforeAll(async () => {
  shelf = await mkdtemp(join(tmpdir(), "s3-disks-"));
  await writeFile(join(shelf, "passphrase"), "correct horse battery staple");
  await startCluster();
  const gateway = await openGateway("old-node");
  const segment = await gateway.create(SEGMENT, 16 * MIB);
  const journal = await gateway.createRecords(JOURNAL, 16 * MIB);
  written = { segment: segment.id, journal: journal.id, place: await segment.append(CHUNK) };
  await journal.append(RECORD);
  // The targets run in this process, so they stand still during a synchronous copy.
  execFileSync("cp", ["-a", ...bed.targets.map(({ name }) => join(bed.folder, name)), shelf]);
  await gateway.close();
  await bed.stop();

  await startCluster();
  await bed.withoutMds(async () => {
    await writeFile(join(bed.folder, "key"), "n".repeat(32));
    for (const target of bed.targets) {
      await target.stop();
      await rm(join(bed.folder, target.name), { recursive: true });
      execFileSync("cp", ["-a", join(shelf, target.name), bed.folder]);
      await target.start();
    }
  });
});

afterAll(async () => {
  await bed?.stop();
  await rm(shelf, { recursive: true });
});

it("the maps of a store are marked as incomplete until it has all of them", async () => {
  expect(await reconstructMaps(written.segment)).toContain("S3Store main still lacks");
  expect(await incompleteMarks()).toEqual(["true"]);
  await reconstructMaps();
  expect(await incompleteMarks()).toEqual([undefined, undefined]);
});

it("a map without marks gets them, also after a takeover while it had no volume", async () => {
  const client = await ImmutableClient.open({
    mds: { address: bed.mds },
    node: "a",
    compress: false,
  });
  await client.seal(written.segment).finally(() => client.close());
  await bed.cluster.kubectl(["label", "rmap", written.segment, `${LABELS.s3Store}-`]);
  await reconstructMaps();
  expect(await incompleteMarks()).toEqual([undefined, undefined]);
});

it("a new gateway seals and reads the adopted volumes", async () => {
  const retained = (await bed.client.list(MAP, {})).map(({ metadata, spec: map }) => {
    const name = metadata.annotations?.[ANNOTATIONS.s3Segment] ?? "";
    return { name, volumeId: metadata.name, map };
  });
  const head = { apiVersion: "rawstor.io/v1alpha1", kind: "S3Store" } as const;
  const owner = { ...head, metadata: { name: store, uid: "new" }, spec: { policy } };
  const calls = adoptionCalls(owner, retained);
  await bed.apply(...calls.flatMap((call) => ("volume" in call ? [call.volume] : [])));
  const ready = ["--for=condition=Ready", "--timeout=120s"];
  await bed.cluster.kubectl(["wait", "-n", S3_NAMESPACE, "rvol", SEGMENT, JOURNAL, ...ready]);

  const gateway = await openGateway("new-node");
  try {
    for (const name of [SEGMENT, JOURNAL]) await gateway.seal(name);
    const segment = { name: SEGMENT, id: written.segment, sealed: true };
    const journal = { name: JOURNAL, id: written.journal, sealed: true };
    expect(await gateway.list()).toMatchObject([segment, journal]);
    expect(await gateway.adoptKey((await gateway.readKeyCheck(journal)) ?? "")).toBe(true);
    const records: Buffer[] = [];
    for await (const record of gateway.readRecords(journal)) records.push(Buffer.from(record));
    expect(records).toEqual([RECORD]);
    expect(CHUNK.equals(await gateway.read(segment, written.place))).toBe(true);
  } finally {
    await gateway.close();
  }
});
