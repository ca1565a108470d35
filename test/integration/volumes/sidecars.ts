// The CSI controller in this process, with the real sidecars and the snapshot controller as child
// processes. The sidecars have the arguments and rights of `config/csi`.
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { parseAllDocuments } from "yaml";

import { Controller, Identity } from "#api/gen/csi_pb.ts";
import { CSI_DRIVER_NAME, CSI_TOPOLOGY } from "#api/workload/rawstor/csi.ts";
import type { PublishedProgram } from "#hack/cluster/build/published.ts";
import { PROVISIONER, SNAPSHOT_CONTROLLER, SNAPSHOTTER } from "#hack/cluster/build/published.ts";
import { buildPublished, sidecarImage } from "#hack/cluster/build/sidecars.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import { deploySnapshotCrds } from "#hack/scripts/deploy/snapshots.ts";
import { startDaemon } from "#test/support/daemon.ts";
import { freePorts } from "#test/support/free-ports.ts";
import { LeftoverSweeper } from "#workloads/csi-driver/controller/leftover-sweeper.ts";
import { rawstorVolumes } from "#workloads/csi-driver/controller/rawstor-volumes.ts";
import { controllerService } from "#workloads/csi-driver/controller/service.ts";
import { identityService } from "#workloads/csi-driver/identity.ts";
import { addPart } from "#workloads/csi-driver/services.ts";
import { startGrpcServer } from "#workloads/platform/grpc/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";
import { KeyedSerialQueue } from "#workloads/platform/serial/index.ts";

import { controllerClient } from "./controller-client.ts";
import type { StorageBed } from "./storage-bed.ts";

const HOST = "127.0.0.1";
const SWEEP_MS = 3_000;
/** Matches the arguments that apply only inside the pod. */
const OF_POD = /^--(csi-address|leader-election|http-endpoint)/;

interface Container {
  readonly image: string;
  readonly args: readonly string[];
}

/** The sidecars that {@link startSidecars} has started. */
export interface Sidecars {
  /** The names of the CSI calls that have failed, in order. */
  readonly failedCalls: readonly string[];
  stop(): Promise<void>;
}

/** The provisioner starts before the snapshot CRDs exist, which turns its own cleanup off. */
export async function startSidecars(bed: StorageBed): Promise<Sidecars> {
  const { cluster, folder } = bed;
  await cluster.kubectl(["apply", "--server-side", "-k", "config/csi"]);
  await bed.apply(...nodeObjects("n1"));
  const kube = await controllerClient(cluster, folder);
  const failedCalls: string[] = [];
  const onFailure = (call: string): void => void failedCalls.push(call);
  const socket = join(folder, "csi.sock");
  const server = await startGrpcServer({ listen: { path: socket } }, (services) => {
    const controller = controllerService(rawstorVolumes(kube), new KeyedSerialQueue());
    addPart(
      services,
      Identity,
      identityService(() => true),
      onFailure,
    );
    addPart(services, Controller, controller, onFailure);
  });
  const stopSweeping = new LeftoverSweeper(kube).start(silentLogger, SWEEP_MS);
  const own = [`--csi-address=${socket}`, `--kubeconfig=${await writeKubeconfig(bed)}`];
  const stops = [await run(bed, PROVISIONER, [...own, ...(await argumentsOf(PROVISIONER))])];
  await deploySnapshotCrds(cluster);
  await cluster.kubectl(["apply", "--server-side", "-k", "config/optional/snapshots"]);
  stops.push(await run(bed, SNAPSHOTTER, [...own, ...(await argumentsOf(SNAPSHOTTER))]));
  stops.push(await run(bed, SNAPSHOT_CONTROLLER, [`--kubeconfig=${cluster.kubeconfigPath}`]));
  const stop = async (): Promise<void> => {
    stopSweeping();
    await Promise.all(stops.map((one) => one()));
    await server.close(100);
  };
  return { failedCalls, stop };
}

/** The provisioner needs one node that has the driver. */
function nodeObjects(name: string): readonly object[] {
  const driver = { name: CSI_DRIVER_NAME, nodeID: name, topologyKeys: Object.keys(CSI_TOPOLOGY) };
  const head = { apiVersion: "storage.k8s.io/v1", kind: "CSINode", metadata: { name } };
  return [
    { apiVersion: "v1", kind: "Node", metadata: { name, labels: CSI_TOPOLOGY } },
    { ...head, spec: { drivers: [driver] } },
  ];
}

/** Writes a kubeconfig with the token that `controllerClient` has written. */
async function writeKubeconfig({ cluster, folder }: StorageBed): Promise<string> {
  const view = await cluster.kubectl(["config", "view", "--minify", "--flatten", "-o", "json"]);
  const config = JSON.parse(view.stdout) as { readonly users: readonly object[] };
  const users = config.users.map((one) => ({ ...one, user: { tokenFile: join(folder, "token") } }));
  const path = join(folder, "kubeconfig");
  await writeFile(path, JSON.stringify({ ...config, users }));
  return path;
}

async function argumentsOf(program: PublishedProgram): Promise<readonly string[]> {
  const [deployment] = parseAllDocuments(await readFile("config/csi/controller.yaml", "utf8"));
  const { spec } = deployment?.toJS() as {
    readonly spec: { readonly template: { readonly spec: { readonly containers: Container[] } } };
  };
  return spec.template.spec.containers
    .filter(({ image }) => image === sidecarImage(program))
    .flatMap(({ args }) => args.filter((one) => !OF_POD.test(one)));
}

async function run(
  { folder }: StorageBed,
  program: PublishedProgram,
  args: readonly string[],
): Promise<() => Promise<void>> {
  const path = await buildPublished(hostRunner, console.error, program);
  const [port = 0] = await freePorts(1);
  return await startDaemon({
    argv: [path, ...args, `--http-endpoint=${HOST}:${port}`],
    env: { NAMESPACE: "rawstor-csi" },
    logPath: join(folder, `${program.name}.log`),
    host: HOST,
    port,
  });
}
