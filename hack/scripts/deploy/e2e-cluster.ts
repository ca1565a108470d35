// Manages the cluster of the end-to-end tests. It is started and installed once for all files,
// before any test timeout runs. This file also saves its logs after a failure, and removes it.
import { createHash } from "node:crypto";
import { mkdir, readdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";

import { ensureBinaries } from "#hack/cluster/build/binaries.ts";
import { provideFirewall } from "#hack/cluster/engines/local/firewall.ts";
import { chooseEngine, nameInCheckout, openCluster, type Cluster } from "#hack/cluster/index.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";

import { deploySystem, renderSystem, shipImages } from "./deploy.ts";
import { ensureHostPrograms, TEST_PROGRAMS } from "../../cluster/host-packages.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..");

/** The name of the e2e cluster. Every checkout has its own. */
export const E2E_CLUSTER = nameInCheckout("e2e");

/** The number of nodes that a Raft group needs to survive the loss of one. */
const NODES = 3;
/** The name of the marker that records on the cluster which system is installed. */
const MARKER = "e2e-installed";

/** Where the logs of failed tests are kept, below the repository root. */
export const FAILURE_LOGS = join(".build", "logs", "test");

function say(line: string): void {
  process.stderr.write(`cluster: ${line}\n`);
}

/** Installs and builds the programs that the tests will use, unless they are there. */
export async function prepareClusterPrograms(): Promise<void> {
  await ensureHostPrograms(hostRunner, say, TEST_PROGRAMS);
  const engine = await chooseEngine({ say });
  if (engine.name !== "local") return;
  await ensureHostPrograms(hostRunner, say);
  await ensureBinaries(hostRunner, say);
  await provideFirewall(hostRunner, say);
}

/** Starts or reuses the cluster, and switches every node on. The system may not be installed. */
export async function openE2eCluster(): Promise<Cluster> {
  return await openCluster({ name: E2E_CLUSTER, nodes: NODES, networkPolicies: true, say });
}

/**
 * Starts the cluster and installs the system, unless the same build is already installed. The nodes
 * get the images of these names, or all.
 */
export async function bringUpE2eCluster(imageNames?: readonly string[]): Promise<void> {
  const cluster = await openE2eCluster();
  const images = await shipImages(cluster, say, imageNames);
  const hash = createHash("sha256").update(await renderSystem(cluster, images));
  for (const image of images) hash.update(image.digest);
  const crds = join(ROOT, "crds");
  for (const file of (await readdir(crds)).sort()) hash.update(await readFile(join(crds, file)));
  const wanted = hash.digest("hex");
  const get = ["get", "configmap", MARKER, "--ignore-not-found", "-o", "jsonpath={.data.system}"];
  if ((await cluster.kubectl(get)).stdout === wanted) return;
  await deploySystem(cluster, images, say);
  const metadata = { name: MARKER, namespace: "default" };
  const marker = { apiVersion: "v1", kind: "ConfigMap", metadata, data: { system: wanted } };
  await cluster.kubectl(["apply", "--server-side", "-f", "-"], { input: JSON.stringify(marker) });
}

/**
 * Writes the cluster's objects, events and logs if it is up. Returns the folder, relative to the
 * repository root.
 */
export async function keepE2eLogs(name = "e2e"): Promise<string | undefined> {
  const engine = await chooseEngine({ say });
  const cluster = await engine.find({ name: E2E_CLUSTER });
  if (cluster === undefined) return undefined;
  const folder = join(FAILURE_LOGS, name);
  await rm(join(ROOT, folder), { recursive: true, force: true });
  await mkdir(join(ROOT, folder), { recursive: true });
  await cluster.logs(join(ROOT, folder));
  return folder;
}

/** Removes the cluster and everything that it made. Does nothing if there is none. */
export async function removeE2eCluster(): Promise<void> {
  const engine = await chooseEngine({ say });
  await engine.down({ name: E2E_CLUSTER });
}
